import { itemAt } from '../../basics/lists.js';
import { KEY_BYTES } from './file-key.js';

/*
 * A hash table of the scrub state of each sealed file. Rows have a fixed size, so a million files
 * take 96 MB and load in one read:
 *
 * key 16 | digest 32 | valid bytes f64 | checked f64 | good f64 | copy 8 |
 * turn f64 | node u32 | unused 4
 *
 * `key` identifies the node and path, and `copy` identifies the file's directory. Both derive from
 * SHA-256. Negative valid bytes mean that the file was never seen intact. Times are epoch
 * milliseconds, or 0 for never. `turn` is a sequence number that orders the checks even if the
 * clock goes backwards.
 */
const DIGEST_AT = 16;
const VALID_AT = 48;
const CHECKED_AT = 56;
const GOOD_AT = 64;
const COPY_AT = 72;
const TURN_AT = 80;
const NODE_AT = 88;
export const COPY_BYTES = TURN_AT - COPY_AT;
/** The stored value of an unknown `copy`. */
const UNKNOWN_COPY = Buffer.alloc(COPY_BYTES);
export const ROW_BYTES = 96;
/** The table grows page by page, so that growth never needs a second copy in memory. */
const PAGE_BITS = 14;
const PAGE_ROWS = 2 ** PAGE_BITS;
const PAGE_BYTES = PAGE_ROWS * ROW_BYTES;
const NEVER_INTACT = -1;
const NEVER_MS = 0;
const MIN_SLOTS = 128;

export interface FileRow {
  readonly digest: Buffer;
  /** `null` if the file was never seen intact. */
  readonly validBytes: number | null;
  readonly checkedMs: number | null;
  /** When the file last passed a check. */
  readonly goodMs: number | null;
  /** `null` in rows migrated from version 1. */
  readonly copy: Buffer | null;
  /** The sequence number of the last check. */
  readonly turn: number;
  readonly node: number;
}

export class FileTable {
  readonly #pages: Buffer[] = [];
  #count: number;
  /** Open-addressing index with at least twice as many slots as rows. */
  #slots = new Int32Array(MIN_SLOTS);
  /** Flags the files listed in this run. Not persisted. */
  #marks = new Uint8Array(MIN_SLOTS / 2);
  #lastTurn: number | null = null;

  /** @param rows serialized rows. The table takes ownership of the buffer. */
  constructor(rows: Buffer = Buffer.alloc(0)) {
    this.#count = rows.length / ROW_BYTES;
    for (let at = 0; at < rows.length; at += PAGE_BYTES) {
      const page = rows.subarray(at, at + PAGE_BYTES);
      this.#pages.push(page.length === PAGE_BYTES ? page : Buffer.concat([page], PAGE_BYTES));
    }
    this.#index();
  }

  get count(): number {
    return this.#count;
  }

  /** The bytes of all rows, in order. */
  pieces(): Buffer[] {
    return this.#pages.map((page, at) =>
      page.subarray(0, Math.max(0, this.#count - at * PAGE_ROWS) * ROW_BYTES),
    );
  }

  /** A view of the row's bytes, not a copy. */
  rowBytes(row: number): Buffer {
    const start = startOf(row);
    return this.#pageOf(row).subarray(start, start + ROW_BYTES);
  }

  /** The row of a key; -1 if there is none. */
  find(key: Buffer): number {
    for (let at = this.#slotOf(key); ; at = (at + 1) & (this.#slots.length - 1)) {
      const row = itemAt(this.#slots, at) - 1;
      if (row < 0) return row;
      const start = startOf(row);
      if (this.#pageOf(row).compare(key, 0, KEY_BYTES, start, start + KEY_BYTES) === 0) return row;
    }
  }

  get(row: number): FileRow {
    const bytes = this.rowBytes(row);
    const validBytes = bytes.readDoubleLE(VALID_AT);
    const copy = bytes.subarray(COPY_AT, TURN_AT);
    return {
      digest: bytes.subarray(DIGEST_AT, VALID_AT),
      validBytes: validBytes < 0 ? null : validBytes,
      checkedMs: bytes.readDoubleLE(CHECKED_AT) || null,
      goodMs: bytes.readDoubleLE(GOOD_AT) || null,
      copy: copy.equals(UNKNOWN_COPY) ? null : copy,
      turn: bytes.readDoubleLE(TURN_AT),
      node: bytes.readUInt32LE(NODE_AT),
    };
  }

  /** The turn of each file's last check, in any order. */
  turns(): Float64Array {
    const turns = new Float64Array(this.#count);
    for (let row = 0; row < this.#count; row++) turns[row] = this.turnOf(row);
    return turns;
  }

  turnOf(row: number): number {
    return this.#pageOf(row).readDoubleLE(startOf(row) + TURN_AT);
  }

  /** Allocates the sequence number for a new check. */
  nextTurn(): number {
    this.#lastTurn ??= this.turns().reduce((last, turn) => Math.max(last, turn), 0);
    return ++this.#lastTurn;
  }

  /** Inserts or updates a row and returns its index. */
  set(key: Buffer, row: FileRow): number {
    const { digest, validBytes, checkedMs, goodMs, copy, turn, node } = row;
    const bytes = Buffer.alloc(ROW_BYTES);
    bytes.set(key);
    bytes.set(digest, DIGEST_AT);
    bytes.writeDoubleLE(validBytes ?? NEVER_INTACT, VALID_AT);
    bytes.writeDoubleLE(checkedMs ?? NEVER_MS, CHECKED_AT);
    bytes.writeDoubleLE(goodMs ?? NEVER_MS, GOOD_AT);
    if (copy) bytes.set(copy, COPY_AT);
    bytes.writeDoubleLE(turn, TURN_AT);
    bytes.writeUInt32LE(node, NODE_AT);
    return this.setBytes(bytes);
  }

  /** Inserts or updates a serialized row and returns its index. */
  setBytes(bytes: Buffer): number {
    const key = bytes.subarray(0, KEY_BYTES);
    let row = this.find(key);
    if (row < 0) {
      row = this.#count++;
      if (row === this.#pages.length * PAGE_ROWS) this.#pages.push(Buffer.alloc(PAGE_BYTES));
      this.rowBytes(row).set(bytes);
      if (this.#count * 2 > this.#slots.length) this.#index();
      else this.#enter(row);
    } else {
      this.rowBytes(row).set(bytes);
    }
    return row;
  }

  /** Records whether the file was listed in this run. */
  markSeen(row: number, isSeen: boolean): void {
    this.#marks[row] = Number(isSeen);
  }

  isSeen(row: number): boolean {
    return this.#marks[row] === 1;
  }

  /** Removes the rows for which `keeps` is false. Row indexes change. */
  filter(keeps: (row: number) => boolean): void {
    let count = 0;
    for (let row = 0; row < this.#count; row++) {
      if (!keeps(row)) continue;
      this.rowBytes(count).set(this.rowBytes(row));
      this.markSeen(count, this.isSeen(row));
      count++;
    }
    if (count === this.#count) return;
    this.#count = count;
    this.#index();
  }

  #pageOf(row: number): Buffer {
    return itemAt(this.#pages, row >>> PAGE_BITS);
  }

  #index(): void {
    const slots = Math.max(MIN_SLOTS, 2 ** Math.ceil(Math.log2(this.#count * 2)));
    this.#slots = new Int32Array(slots);
    const marks = new Uint8Array(slots / 2);
    marks.set(this.#marks.subarray(0, this.#count));
    this.#marks = marks;
    for (let row = 0; row < this.#count; row++) this.#enter(row);
  }

  #enter(row: number): void {
    let at = this.#slotOf(this.#pageOf(row), startOf(row));
    while (this.#slots[at] !== 0) at = (at + 1) & (this.#slots.length - 1);
    this.#slots[at] = row + 1;
  }

  /** @param keyAt where the key starts in `bytes`. */
  #slotOf(bytes: Buffer, keyAt = 0): number {
    return bytes.readUInt32LE(keyAt) & (this.#slots.length - 1);
  }
}

/** Where a row starts in its page. */
function startOf(row: number): number {
  return (row & (PAGE_ROWS - 1)) * ROW_BYTES;
}

/**
 * Migrates a version 1 row in place. Version 1 had no sequence numbers, and its copy IDs did not
 * survive a reboot.
 */
export function migrateRow(bytes: Buffer): void {
  bytes.set(UNKNOWN_COPY, COPY_AT);
  bytes.writeDoubleLE(bytes.readDoubleLE(CHECKED_AT), TURN_AT);
}
