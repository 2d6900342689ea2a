import { RECORDS_SCHEMA } from '../../control-plane/inventory-head.js';
import { InventoryScan } from '../../control-plane/inventory-scan.js';
import type { RecordsPart } from '../../engine/inventory/take-records.js';
import type { RangeRule } from '../../policy/model/held-range.js';
import { jsonLine } from '../json.js';

export interface RecordsHead extends RangeRule {
  readonly takenAt: number;
  /** Its name; `null` if no log root tells it. */
  readonly cluster: string | null;
  readonly host: string;
  /** Of the toolkit. */
  readonly version: string;
}

/**
 * An inventory of records as a document, in pieces: a line a copy. Its last key is the digest of all that stands in
 * front, by which whoever reads it knows that it came whole.
 */
export class InventoryPage {
  readonly #scan = new InventoryScan();
  #between = '';

  start({ takenAt, cluster, host, version, rangeRecords, rangeBytes, exact }: RecordsHead): string {
    const head = { schema: RECORDS_SCHEMA, takenAt, cluster, host, version, algorithm: 'sha256' };
    const text = jsonLine({ ...head, rangeRecords, rangeBytes, ...(exact && { exact }) });
    return this.#digested(`${text.slice(0, -1)},"nodes":[`);
  }

  part(part: RecordsPart): string {
    const between = this.#between;
    this.#between = ',';
    switch (part.kind) {
      case 'node': {
        this.#between = '';
        return this.#digested(`${between}\n${jsonLine(part.node).slice(0, -1)},"copies":[`);
      }
      case 'copy':
        return this.#digested(`${between}\n${jsonLine(part.copy)}`);
      case 'node_end': {
        const { complete, errors, isEmpty } = part;
        return this.#digested(
          `\n],${jsonLine({ complete, errors, ...(isEmpty && { empty: true }) }).slice(1)}`,
        );
      }
    }
  }

  end(): string {
    return `${this.#digested('\n]')},"sha256":"${this.#scan.digest()}"}\n`;
  }

  #digested(text: string): string {
    this.#scan.push(Buffer.from(text));
    return text;
  }
}
