import { comparedCopies } from '../../policy/segment/assess/compared-copies.js';
import {
  sealedRecordsIn,
  type ComparedSegment,
} from '../../policy/segment/model/compare-verdict.js';
import { NEEDS, type Need } from '../../policy/segment/model/need.js';
import type { SegmentStanding } from '../../policy/overruns/seal-standing.js';
import { ACTIONS, paintNeed } from '../diagnosis/actions.js';
import { readableRecords, stateOfCopy } from '../diagnosis/copy-states.js';
import { listEntry } from '../prose.js';
import type { Style } from '../style.js';
import type { Column } from '../table-layout.js';
import { BufferedTable, READABLE_OF_SEALED } from '../table.js';
import { recordsOfSeal } from '../words.js';

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', title: true },
  { head: 'NODE', flexible: true, nodes: true },
  READABLE_OF_SEALED,
  { head: 'STATE' },
  { head: 'NEEDS', nodes: true },
];

/** `compare` only checks each copy against the seal, so these say less than a diagnosis. */
const LEGENDS: Readonly<Partial<Record<Need, string>>> = {
  keep: 'no copy that was read is complete. Run malachi diagnose to check whether the copies together have every record.',
  look: 'the copy was not supplied or could not be read.',
  repair:
    'the listed node has every record. A node also backfills a short or missing copy when it starts.',
  settle: 'the copy has every sealed record, followed by an overrun.',
};

/** Lists the action each copy needs, for sealed segments where any copy does not match the seal. */
export class NeedsTable {
  readonly #needs = new Set<Need>();
  readonly #table: BufferedTable;
  readonly #style: Style;

  constructor(style: Style) {
    this.#table = new BufferedTable(COLUMNS, style);
    this.#style = style;
  }

  /** @param isUncertain the Raft state does not prove the seal, so no command acts on it. */
  add(compared: ComparedSegment, isUncertain: boolean): void {
    const { segment, seal, control } = compared;
    if (!seal || seal.good.length === seal.copies.size) return;

    for (const copy of comparedCopies(compared, isUncertain)) {
      const { node, need } = copy;
      this.#needs.add(need);
      const records = recordsOfSeal(readableRecords(copy), sealedRecordsIn(control));
      const state = {
        text: stateOfCopy(copy, isUncertain).word,
        paint: paintNeed(need, this.#style),
      };
      this.#table.add([segment, node, records, state, needText(need, seal)]);
    }
  }

  end(): string {
    const legend = NEEDS.filter((need) => this.#needs.has(need)).flatMap((need) => {
      const text = LEGENDS[need];
      return text ? listEntry('', `${ACTIONS[need].word}: ${text}`, this.#style, 2) : [];
    });
    return this.#table.end(`${legend.join('')}\n`);
  }
}

function needText(need: Need, { good, goodAfterSettle }: SegmentStanding): string {
  const [source] = [...good, ...goodAfterSettle];
  return need === 'repair' && source !== undefined ? `repair from ${source}` : ACTIONS[need].word;
}
