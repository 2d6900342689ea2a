import { itemAt } from '../../basics/lists.js';
import type { ColumnBlock } from '../data/columns.js';
import { namesOf } from '../data/read-columns.js';
import type { SegmentTable } from './segment-table.js';

/** Which rows are shown; `null` for any. */
export interface Filter {
  /** Part of a name. */
  readonly search: string;
  /** Places among the segments' states. */
  readonly states: ReadonlySet<number> | null;
  readonly topic: string | null;
  /** A node: the segments of which it has, or should have, a copy in one of these states. */
  readonly node: { readonly number: number; readonly states: ReadonlySet<number> } | null;
}

/**
 * Places of the rows that pass.
 *
 * @param worstFirst in the order of their states, not of their names.
 */
export function selectRows(table: SegmentTable, filter: Filter, worstFirst: boolean): Uint32Array {
  const byState: number[][] = [];
  let at = 0;
  for (const block of table.blocks) {
    const names = filter.search === '' ? null : namesOf(block, table.groups);
    for (let row = 0; row < block.group.length; row++, at++) {
      const name = names?.next().value;
      const state = itemAt(block.state, row);
      if (filter.states?.has(state) === false) continue;
      if (typeof name === 'string' && !name.includes(filter.search)) continue;
      const { topic } = itemAt(table.groups, itemAt(block.group, row));
      if (filter.topic !== null && topic !== filter.topic) continue;
      if (filter.node !== null && !hasCopy(block, row, filter.node)) continue;
      (byState[worstFirst ? state : 0] ??= []).push(at);
    }
  }
  return Uint32Array.from(byState.flat());
}

function hasCopy(
  { copies }: ColumnBlock,
  row: number,
  { number, states }: NonNullable<Filter['node']>,
): boolean {
  return copies.some(({ node, state }) => node[row] === number && states.has(itemAt(state, row)));
}
