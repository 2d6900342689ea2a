/** The keys outside the largest group of equal values: all keys on a tie, none if all agree. */
export function minorityOf<K>(traits: ReadonlyMap<K, string | number | null>): K[] {
  const groups = Map.groupBy([...traits.keys()], (who) => traits.get(who));
  const [largest, second] = [...groups.values()].sort((a, b) => b.length - a.length);
  if (!largest || !second) return [];
  return [...traits.keys()].filter(
    (who) => largest.length === second.length || !largest.includes(who),
  );
}
