import { gzipSync } from 'node:zlib';
import type { SegmentDetails, SegmentRow } from '../../report-viewer/data/model.js';
import { ColumnWriter } from '../../report-viewer/data/write-columns.js';
import { safeText } from '../safe-text.js';

const ROWS = 4096;
/** Characters of JSON after which a block of details ends. */
const DETAILS_LENGTH = 256 * 1024;

/** One block of the report's data, compressed, in base64. */
export interface DataBlock {
  readonly id: string;
  readonly base64: string;
}

/** Takes the segments one after another and holds them compressed: some ten bytes a segment. */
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
    if (this.#rows.rows === ROWS) this.#endRows();
  }

  /** Every block, once all segments are there. */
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
 * A value as JSON that a browser reads without loss: an integer that a double cannot hold is text. What could act on
 * a reader (controls, marks that reorder text) is escaped for good.
 */
export function dataText(value: object): string {
  return JSON.stringify(value, (_, part: unknown) => {
    if (typeof part === 'string') return safeText(part);
    if (typeof part !== 'bigint') return part;
    const number = Number(part);
    return Number.isSafeInteger(number) ? number : part.toString();
  });
}
