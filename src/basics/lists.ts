export function addTo<K, T>(groups: Map<K, T[]>, key: K, item: T): void {
  const group = groups.get(key);
  if (group) group.push(item);
  else groups.set(key, [item]);
}

/** Counts the occurrences of each kind in `cases`. Keys follow the order of `kinds`. */
export function countsOf<Kind extends string>(
  kinds: readonly Kind[],
  cases: readonly NoInfer<Kind>[] = [],
): Record<Kind, number> {
  const counts = kinds.map((kind) => [kind, cases.filter((one) => one === kind).length]);
  return Object.fromEntries(counts) as Record<Kind, number>;
}

/**
 * Returns the item at an index that must exist.
 *
 * @throws RangeError if it does not. A fallback value would silently produce a wrong result.
 */
export function itemAt<T>(items: ArrayLike<T>, index: number): T {
  const item = items[index];
  if (item === undefined) throw new RangeError(`no item ${index} among ${items.length}`);
  return item;
}

export function sumOf<T>(items: Iterable<T>, amountOf: (item: T) => number): number {
  let sum = 0;
  for (const item of items) sum += amountOf(item);
  return sum;
}

/** Omits the empty lists, for a result whose keys are present only if they have something to report. */
export function nonEmptyLists<Lists extends Record<string, readonly unknown[]>>(
  lists: Lists,
): Partial<Lists> {
  const entries = Object.entries(lists).filter(([, list]) => list.length > 0);
  return Object.fromEntries(entries) as Partial<Lists>;
}
