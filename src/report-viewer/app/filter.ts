import { itemAt } from '../../basics/lists.js';
import type { ColumnBlock } from '../data/columns.js';
import { namesOf } from '../data/read-columns.js';
import type { SegmentTable } from './segment-table.js';

/** Row selection criteria. A `null` field matches every row. */
export interface Filter {
  /** Substring of the segment name. */
  readonly search: string;
  /** Indexes into the segment states. */
  readonly states: ReadonlySet<number> | null;
  readonly topic: string | null;
  /** Matches segments whose copy on this node, present or expected, is in one of `states`. */
  readonly node: { readonly number: number; readonly states: ReadonlySet<number> } | null;
}

/**
 * Returns the indexes of the matching rows.
 *
 * @param worstFirst sort by severity instead of by name.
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
