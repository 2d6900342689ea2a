import { gzipSync } from 'node:zlib';
import type { SegmentDetails, SegmentRow } from '../../report-viewer/data/model.js';
import { ColumnWriter } from '../../report-viewer/data/write-columns.js';
import { safeText } from '../../basics/safe-text.js';

const ROWS_PER_BLOCK = 4096;
/** A details block is flushed once its JSON exceeds this many characters. */
const DETAILS_LENGTH = 256 * 1024;

/** A block of report data: gzipped JSON, encoded as base64. */
export interface DataBlock {
  readonly id: string;
  readonly base64: string;
}

/** Accumulates segments in compressed blocks, using about ten bytes per segment. */
export class DataBlocks {
  readonly blocks: DataBlock[] = [];
  readonly #rows = new ColumnWriter();
  #details: string[] = [];
  #detailsLength = 0;
  #rowBlocks = 0;
  #detailBlocks = 0;

  add(row: Omit<SegmentRow, 'details'>, details: SegmentDetails | null): void {
    const { name, topic } = row;
    const safeRow = { ...row, name: safeText(name), topic: safeText(topic) };
    this.#rows.add({ ...safeRow, details: details && this.#detailBlocks });
    if (details) {
      const text = dataText(details);
      this.#details.push(text);
      this.#detailsLength += text.length;
      if (this.#detailsLength > DETAILS_LENGTH) this.#endDetails();
    }
    if (this.#rows.rows === ROWS_PER_BLOCK) this.#endRows();
  }

  /** Flushes pending data and returns all blocks. Call after adding the last segment. */
  finish(): readonly DataBlock[] {
    if (this.#rows.rows > 0) this.#endRows();
    if (this.#details.length > 0) this.#endDetails();
    return this.blocks;
  }

  #endRows(): void {
    this.blocks.push(dataBlock(`rows-${this.#rowBlocks++}`, JSON.stringify(this.#rows.take())));
  }

  #endDetails(): void {
    this.blocks.push(dataBlock(`details-${this.#detailBlocks++}`, `[${this.#details.join(',')}]`));
    this.#details = [];
    this.#detailsLength = 0;
  }
}

export function dataBlock(name: string, json: string): DataBlock {
  return { id: `data-${name}`, base64: gzipSync(json, { level: 9 }).toString('base64') };
}

/**
 * Serializes a value for the browser. Integers that would lose precision as doubles become strings.
 * Control and bidirectional characters are replaced with visible escapes, which survive parsing.
 */
export function dataText(value: object): string {
  return JSON.stringify(value, (_, part: unknown) => {
    if (typeof part === 'string') return safeText(part);
    if (typeof part !== 'bigint') return part;
    const number = Number(part);
    return Number.isSafeInteger(number) ? number : part.toString();
  });
}
