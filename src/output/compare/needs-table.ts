import { itemAt } from '../../basics/lists.js';
import { mismatchedNodes, type ComparedSegment } from '../../policy/model/compare-verdict.js';
import { NEEDS, needAtSeal, type Need } from '../../policy/model/need.js';
import type { SegmentStanding } from '../../policy/seal/seal-standing.js';
import { NEED_TEXT, paintNeed } from '../diagnosis/needs.js';
import { listEntry } from '../prose.js';
import type { Style } from '../style.js';
import type { Column } from '../table-layout.js';
import { BufferedTable, READABLE_OF_SEALED } from '../table.js';
import { recordsOfSeal } from '../words.js';
import { labelOf } from '../labels.js';

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', title: true },
  { head: 'NODE', flexible: true, nodes: true },
  READABLE_OF_SEALED,
  { head: 'STATE' },
  { head: 'NEEDS', nodes: true },
];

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
    const { segment, seal, control, copies } = compared;
    const length = control?.length ?? null;
    if (!seal || length === null || seal.good.length === seal.copies.size) return;
    const mismatched = mismatchedNodes(compared);
    for (const [node, copy] of seal.copies) {
      const isInDoubt =
        isUncertain && (copy.standing === 'good_after_settle' || copy.standing === 'short');
      const isMismatch = mismatched.includes(node);
      const need = isInDoubt || isMismatch ? 'retake' : needAtSeal(copy.standing, seal.reached);
      this.#needs.add(need);
      const label = isMismatch ? 'mismatch' : labelOf(copy.standing);
      const text = `${isInDoubt ? 'possibly ' : ''}${label}`;
      const standing = { text, paint: paintNeed(need, this.#style) };
      const isCounted = copy.standing === 'good_after_settle' || isMismatch;
      const stored = isCounted ? copies.get(node)?.records : null;
      const records = recordsOfSeal(
        typeof stored === 'number' ? BigInt(stored) : copy.records,
        length,
      );
      this.#table.add([segment, node, records, standing, needText(need, seal)]);
    }
  }

  end(): string {
    const legend = NEEDS.filter((need) => this.#needs.has(need)).flatMap((need) => {
      const { atSeal, label } = NEED_TEXT[need];
      return atSeal === undefined ? [] : listEntry('', `${label}: ${atSeal}`, this.#style, 2);
    });
    return this.#table.end(`${legend.join('')}\n`);
  }
}

function needText(need: Need, { good, goodAfterSettle }: SegmentStanding): string {
  return need === 'repair'
    ? `repair from ${itemAt([...good, ...goodAfterSettle], 0)}`
    : NEED_TEXT[need].label;
}
