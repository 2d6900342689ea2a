import { itemAt } from '../../basics/lists.js';
import type { ColumnBlock } from '../data/columns.js';
import { namesOf } from '../data/read-columns.js';
import type { SegmentTable } from './segment-table.js';

/** Row selection criteria. A `null` field matches every row. */
export interface Filter {
  /** Substring of the segment name, in any case. */
  readonly search: string;
  /** An index into the segment states, or `attention` for the segments that the diagnosis lists. */
  readonly state: number | 'attention' | null;
  readonly topic: string | null;
  /** Matches segments that have such a copy, present or expected. */
  readonly copy: CopyFilter | null;
}

export interface CopyFilter {
  readonly node: number | null;
  /** Indexes into the copy states. */
  readonly states: readonly number[];
}

export interface Matches {
  /** Table indexes in display order. */
  readonly rows: Uint32Array;
  /** The number of rows that the search finds but the other criteria exclude. */
  readonly hidden: number;
}

/** @param worstFirst list the segments of the diagnosis first, in its order, instead of by name. */
export function selectRows(table: SegmentTable, filter: Filter, worstFirst: boolean): Matches {
  const search = filter.search.toLowerCase();
  const ranked: { at: number; rank: number }[] = [];
  const others: number[] = [];
  let hidden = 0;
  let at = 0;
  for (const block of table.blocks) {
    const names = search === '' ? null : namesOf(block, table.groups);
    for (let row = 0; row < block.group.length; row++, at++) {
      const name = names?.next().value;
      if (typeof name === 'string' && !name.toLowerCase().includes(search)) continue;
      if (!passes(table, block, row, filter)) {
        if (names) hidden++;
        continue;
      }
      const rank = worstFirst ? itemAt(block.rank, row) : null;
      if (rank === null) others.push(at);
      else ranked.push({ at, rank });
    }
  }
  const worst = ranked.sort((a, b) => a.rank - b.rank).map((one) => one.at);
  return { rows: Uint32Array.from(worst.concat(others)), hidden };
}

/** Applies every criterion except the search. */
function passes(
  { groups }: SegmentTable,
  block: ColumnBlock,
  row: number,
  { state, topic, copy }: Filter,
): boolean {
  if (state === 'attention' && block.rank[row] === null) return false;
  if (typeof state === 'number' && block.state[row] !== state) return false;
  if (topic !== null && itemAt(groups, itemAt(block.group, row)).topic !== topic) return false;
  return copy === null || hasCopy(block, row, copy);
}

function hasCopy({ copies }: ColumnBlock, row: number, { node, states }: CopyFilter): boolean {
  return copies.some(
    (column) =>
      (node === null ? column.node[row] !== null : column.node[row] === node) &&
      states.includes(itemAt(column.state, row)),
  );
}
