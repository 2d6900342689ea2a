import { itemAt } from '../../basics/lists.js';
import type { ColumnBlock, Group } from '../data/columns.js';
import type { State } from '../data/diagnosis-model.js';
import type { SegmentRow } from '../data/model.js';
import { namesOf, readColumns } from '../data/read-columns.js';

/** Capacity of the LRU cache of decoded blocks. */
const MAX_CACHED_BLOCKS = 8;

/** Provides access to segments by index, decoding column blocks on demand. */
export class SegmentTable {
  readonly blocks: ColumnBlock[] = [];
  readonly groups: Group[] = [];
  /** The number of copies in each state, indexed like `copyStates`. Good copies are not counted. */
  readonly problemCopies: number[];
  hasFindings = false;
  longestName = 0;
  longestOverrun = 0;
  /** The index of each block's first row, followed by the total row count. */
  readonly #starts = [0];
  readonly #copyStates: readonly State[];
  readonly #read = new Map<number, readonly SegmentRow[]>();

  constructor(copyStates: readonly State[]) {
    this.#copyStates = copyStates;
    this.problemCopies = copyStates.map(() => 0);
  }

  add(block: ColumnBlock): void {
    this.blocks.push(block);
    for (const group of block.groups) this.groups.push(group);
    this.#starts.push(this.size + block.group.length);
    this.longestName = Math.max(this.longestName, block.longestName);
    this.longestOverrun = Math.max(this.longestOverrun, block.longestOverrun);
    block.rank.forEach((rank, row) => {
      if (rank !== null) this.#countFinding(block, row);
    });
  }

  get size(): number {
    return itemAt(this.#starts, this.#starts.length - 1);
  }

  row(at: number): SegmentRow {
    let block = 0;
    while (at >= itemAt(this.#starts, block + 1)) block++;
    return itemAt(this.#rowsOf(block), at - itemAt(this.#starts, block));
  }

  /** Returns the segment's index, or -1 if it is not found. */
  find(name: string): number {
    let at = 0;
    for (const block of this.blocks) {
      for (const one of namesOf(block, this.groups)) {
        if (one === name) return at;
        at++;
      }
    }
    return -1;
  }

  #countFinding({ copies }: ColumnBlock, row: number): void {
    this.hasFindings = true;
    for (const column of copies) {
      if (column.node[row] === null) break;
      const state = itemAt(column.state, row);
      if (itemAt(this.#copyStates, state).tone === 'good') continue;
      this.problemCopies[state] = itemAt(this.problemCopies, state) + 1;
    }
  }

  #rowsOf(number: number): readonly SegmentRow[] {
    const rows = this.#read.get(number) ?? readColumns(itemAt(this.blocks, number), this.groups);
    this.#read.delete(number);
    this.#read.set(number, rows);
    const [oldest] = this.#read.keys();
    if (this.#read.size > MAX_CACHED_BLOCKS && oldest !== undefined) this.#read.delete(oldest);
    return rows;
  }
}
