import {
  CONTROLS,
  expectedAfter,
  expectedOf,
  NOTHING_EXPECTED,
  type ColumnBlock,
  type CopyColumns,
  type Expected,
  type Group,
} from './columns.js';
import type { CopySize, Integer, OffsetRun, SegmentRow } from './model.js';
import { overrunText } from './overrun.js';

type Writable<T> = {
  -readonly [Key in keyof T]: T[Key] extends readonly (infer Item)[] ? Item[] : T[Key];
};

/** A number of at most 15 digits, without leading zeros. */
const NUMERIC_SUFFIX = /^(.*?)(0|[1-9]\d{0,14})$/su;

/** Padding for rows that have fewer copies than others. */
const NO_COPY = { node: null, state: 0, records: null, bytes: null };

/** Encodes segment rows into column blocks. */
export class ColumnWriter {
  readonly #groups = new Map<string, number>();
  #block = emptyBlock();
  #expected = NOTHING_EXPECTED;

  get rows(): number {
    return this.#block.group.length;
  }

  add(row: SegmentRow): void {
    const block = this.#block;
    const [, prefix = row.name, digits] = NUMERIC_SUFFIX.exec(row.name) ?? [];
    const group = this.#groupOf({ topic: row.topic, prefix });
    const number = digits === undefined ? null : Number(digits);
    const forecast: Expected = expectedOf(this.#expected, group);
    this.#expected = expectedAfter(forecast, number, row);

    block.longestName = Math.max(block.longestName, row.name.length);
    for (const copy of row.copies) {
      block.longestOverrun = Math.max(block.longestOverrun, overrunText(copy, row).length);
    }
    block.group.push(group);
    block.number.push(number === null ? null : number - forecast.number);
    block.state.push(row.state);
    block.rank.push(row.rank);
    block.control.push(CONTROLS.indexOf(row.control));
    block.start.push(encodeDelta(row.start, forecast.start));
    block.length.push(encodeDelta(row.length, null));
    block.bytes.push(encodeDelta(row.bytes, null));
    if (row.holes) block.holes[block.group.length - 1] = row.holes.map(encodeRun);
    block.details.push(row.details);
    addCopies(block.copies, block.group.length - 1, row);
  }

  /** Returns the current block and starts a new one. */
  take(): ColumnBlock {
    const block = this.#block;
    this.#block = emptyBlock();
    this.#expected = NOTHING_EXPECTED;
    return block;
  }

  #groupOf(group: Group): number {
    const key = JSON.stringify(group);
    const number = this.#groups.get(key);
    if (number !== undefined) return number;
    this.#groups.set(key, this.#groups.size);
    this.#block.groups.push(group);
    return this.#groups.size - 1;
  }
}

/** @param at the row's index in the block. */
function addCopies(
  columns: CopyColumns[],
  at: number,
  { copies, length, bytes }: SegmentRow,
): void {
  while (columns.length < copies.length) columns.push(emptyCopies(at));
  let previousSize: CopySize = { records: length, bytes };
  for (const [n, column] of (columns as Writable<CopyColumns>[]).entries()) {
    const copy = copies[n] ?? NO_COPY;
    column.node.push(copy.node);
    column.state.push(copy.state);
    column.records.push(encodeDelta(copy.records, previousSize.records));
    column.bytes.push(encodeDelta(copy.bytes, previousSize.bytes));
    previousSize = {
      records: copy.records ?? previousSize.records,
      bytes: copy.bytes ?? previousSize.bytes,
    };
  }
}

function encodeRun({ first, last }: OffsetRun): OffsetRun {
  return { first: String(first), last: String(last) };
}

function encodeDelta(value: Integer | null, forecast: Integer | null): Integer | null {
  if (value === null) return null;
  const difference = forecast === null ? BigInt(value) : BigInt(value) - BigInt(forecast);
  const number = Number(difference);
  return Number.isSafeInteger(number) ? number : difference.toString();
}

function emptyBlock(): Writable<ColumnBlock> {
  const lists = { group: [], number: [], state: [], control: [], start: [], length: [], bytes: [] };
  return {
    groups: [],
    longestName: 0,
    longestOverrun: 0,
    ...lists,
    holes: {},
    rank: [],
    details: [],
    copies: [],
  };
}

/** Creates the columns for an additional copy, padded for the rows already written. */
function emptyCopies(rows: number): CopyColumns {
  const nothing = Array.from({ length: rows }, () => null);
  return { node: nothing, state: nothing.map(() => 0), records: [...nothing], bytes: [...nothing] };
}
