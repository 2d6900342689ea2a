import { RECORDS_SCHEMA } from '../../documents/inventory-head.js';
import { InventoryScan } from '../../documents/inventory-scan.js';
import type { RecordsPart } from './take-records.js';
import { algorithmOf } from '../../policy/segment/digests/range-hash.js';
import type { RangeRule } from '../../policy/segment/model/digested-range.js';
import { jsonLine } from '../../json/json-output.js';

export interface RecordsHead extends RangeRule {
  readonly takenAt: number;
  /** The cluster name, or `null` if no log directory records it. */
  readonly cluster: string | null;
  readonly host: string;
  /** The version of `malachi`. */
  readonly version: string;
}

/**
 * Streams a record inventory as JSON, one line per copy. The last key is a digest of the preceding
 * text, which lets readers detect a truncated or corrupt transfer.
 */
export class InventoryPage {
  readonly #scan = new InventoryScan();
  #between = '';

  start({ takenAt, cluster, host, version, ...rule }: RecordsHead): string {
    const { rangeRecords, rangeBytes, exact } = rule;
    const algorithm = algorithmOf(rule);
    const head = { schema: RECORDS_SCHEMA, takenAt, cluster, host, version, algorithm };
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
