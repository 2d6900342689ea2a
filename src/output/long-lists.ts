/* Shortens the lists of text output, so that they do not bury the result. JSON output is complete. */
import { number } from '../basics/counting.js';

/** The most items of one list, which is about one screen. */
export const SHOWN_ITEMS = 20;

export interface Shortened<T> {
  /** In their original order. */
  readonly shown: readonly T[];
  /** A line with the total and the way to the other items, if any were omitted. */
  readonly rest: readonly string[];
}

/**
 * Selects the items to show. Their kinds take turns, so that 900 short copies do not hide one orphaned fence.
 *
 * @param noun in the plural.
 */
export function shortened<T>(
  items: readonly T[],
  noun: string,
  kindOf: (item: T) => string = () => '',
): Shortened<T> {
  if (items.length <= SHOWN_ITEMS) return { shown: items, rest: [] };
  const kinds = Map.groupBy([...items.entries()], ([, item]) => kindOf(item));
  const shown = [...kinds.values()]
    .flatMap((kind) =>
      kind.slice(0, SHOWN_ITEMS).map(([position, item], turn) => ({ position, item, turn })),
    )
    .sort((a, b) => a.turn - b.turn)
    .slice(0, SHOWN_ITEMS)
    .sort((a, b) => a.position - b.position)
    .map(({ item }) => item);
  return { shown, rest: [restLine(SHOWN_ITEMS, items.length, noun)] };
}

/** Like `shortened`, for items that are lines or sentences. */
export function shortenedLines(lines: readonly string[], noun: string): string[] {
  const { shown, rest } = shortened(lines, noun);
  return [...shown, ...rest];
}

export function restLine(shown: number, total: number, noun: string): string {
  return `And ${number(total - shown)} more (${number(total)} ${noun} in all): see --json.`;
}
