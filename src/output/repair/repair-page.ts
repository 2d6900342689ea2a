import { sentenceList } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { safeText } from '../../basics/safe-text.js';
import { copyName } from '../../control-plane/copy-key.js';
import type { InterruptedRepair } from '../../engine/repair/repair-task.js';
import {
  type RepairedCopy,
  type RepairedSegment,
  type RepairEnd,
  type RepairOutcome,
} from '../../operations/repair/repair-result.js';
import { nodeToPrefer } from '../../policy/segment/assess/copy-reason.js';
import { placeholderLines } from '../../policy/segment/findings/placeholders.js';
import {
  unprovenBefore,
  unprovenOf,
  type SegmentUnproven,
} from '../../policy/segment/model/unproven.js';
import { changesFiles, outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { undoOf } from '../pages/follow-ups.js';
import { indented, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Column, type Row } from '../table.js';
import { renderUnproven, type RecordsPlace } from '../unproven-text.js';
import { number, numberOr } from '../words.js';
import {
  conflictText,
  consumerText,
  hasSeveralVersions,
  healedText,
  missingText,
  placeholderText,
  splicedText,
  unusedText,
  versionLines,
  unwrittenText,
} from './repair-findings.js';
import { nextSteps, remarksOf, verdictOf, type RepairTally } from './repair-summary.js';
import { subtractFromRange, subtractRanges } from '../../basics/offset-ranges.js';
import { exitCodeOf } from '../../basics/weights.js';
import { repairedSegmentWeights } from '../../operations/repair/repair-exit.js';

/** A segment is unresolved if it still has a finding after the repair. */
const AFTER_REPAIR = repairedSegmentWeights(true);

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  { group: 'KEPT', head: 'RECORDS', align: 'right' },
  { group: 'KEPT', head: 'BYTES', align: 'right' },
  { head: 'COPIED', align: 'right' },
  { head: 'FROM', nodes: true },
];

/** Text output of `repair`. Intact copies are counted but not listed. */
export class RepairPage {
  readonly #run: ChangeView;
  readonly #rows: Row[] = [];
  readonly #findings: string[] = [];
  readonly #unproven: SegmentUnproven[] = [];
  /** The copies of the segments with unproven records. */
  readonly #copies = new Map<string, readonly RepairedCopy[]>();
  readonly #tally: RepairTally = {
    segments: 0,
    unresolvedSegments: 0,
    areNew: false,
    conflicts: new Set(),
    absent: new Set(),
    absentSegments: 0,
    preferences: [],
  };

  constructor(run: ChangeView) {
    this.#run = run;
  }

  item(segment: RepairedSegment): string {
    const { applied, style } = this.#run;
    this.#tally.segments++;
    if (exitCodeOf(segment, AFTER_REPAIR) > 0) this.#tally.unresolvedSegments++;
    const node = nodeToPrefer(segment);
    if (node !== null) this.#tally.preferences.push({ segment: segment.segment, node });
    for (const conflict of segment.conflicts)
      this.#tally.conflicts.add(
        conflict.cause ?? (hasSeveralVersions(conflict) ? 'conflict' : 'reusedName'),
      );
    const isRead = segment.copies.some(({ records }) => records !== null);
    if (segment.control?.state === 'active' && segment.absent.length > 0 && isRead) {
      this.#tally.absentSegments++;
      for (const node of segment.absent) this.#tally.absent.add(node);
    }
    for (const copy of segment.copies) {
      const { outcome, replica } = copy;
      this.#tally.areNew ||= replica === null;
      if (outcome !== 'whole' || replica === null) {
        this.#rows.push(rowOf(segment.segment, copy, this.#run));
      }
    }
    this.#findings.push(findingsText(segment, applied, style));
    const end = segment.control?.state === 'sealed' ? segment.endOffset : null;
    this.#unproven.push(...unprovenBefore(unprovenOf(segment), end));
    if (segment.unproven) this.#copies.set(segment.segment, segment.copies);
    return '';
  }

  end(end: RepairEnd): string {
    const view = this.#run;
    const placeOf = ({ segment }: SegmentUnproven, node: string): RecordsPlace => {
      const copy = this.#copies.get(segment)?.find(({ replica }) => replica === node);
      // The backup has the original files. A donor's name is its path.
      return { path: copy?.quarantine ?? copy?.directory ?? node, isRemote: false };
    };
    const unproven = renderUnproven(this.#unproven, { style: view.style, placeOf });
    const sections = [...this.#findings, unproven].filter((text) => text !== '');
    const parts = {
      verdict: verdictOf(end, this.#tally, view),
      rows: this.#rows.length === 0 ? '' : renderTable(COLUMNS, this.#rows, view.style),
      exceptions: [...sections.map((text) => `${text}\n`), ...remarksOf(end, this.#tally, view)],
      undo: undoOf(end.run),
      errors: end.errors,
      next: nextSteps(end, this.#tally, view),
    };
    return renderResult(parts, view);
  }
}

function rowOf(segment: string, copy: RepairedCopy, { applied, style }: ChangeView): Row {
  const { replica, outcome, records, bytes, taken } = copy;

  const takenRecords = taken.reduce((sum, one) => sum + one.records, 0n);
  const from = [...new Set(taken.map((one) => one.from))].join(' ');
  return [
    replica === null ? copy.directory : copyName({ segment, replica }),
    { text: outcomeLabel(outcome, applied), paint: painter(outcome, style) },
    numberOr('-', records),
    numberOr('-', bytes),
    taken.length === 0 ? '' : number(takenRecords),
    from,
  ];
}

const WARNING_OUTCOMES: ReadonlySet<RepairOutcome> = new Set([
  'short',
  'unsettled',
  'skipped',
  'stale',
]);

function painter(outcome: RepairOutcome, style: Style): (text: string) => string {
  const { green, yellow, red } = style.chalk;
  if (outcome === 'whole' || outcome === 'mended') return green;
  if (outcome === 'healed' || outcome === 'spliced' || outcome === 'filled') return yellow;
  return WARNING_OUTCOMES.has(outcome) ? yellow : red;
}

/** Describes a segment's lost and conflicting records, and why any copy was left unchanged. */
function findingsText(
  { segment, ...rest }: RepairedSegment,
  isApplied: boolean,
  style: Style,
): string {
  const { missing, conflicts, conflictRecords, healed, spliced, copies, unwritten = [] } = rest;
  const lines = [
    ...unwrittenText(unwritten),
    ...missingText(
      missing.flatMap((range) =>
        subtractFromRange(range, unwritten).map((part) => ({ ...range, ...part })),
      ),
      copies.every(({ error }) => error === null),
    ),
    ...consumerText(segment, rest.consumerGroups),
    ...conflictText(conflicts, conflictRecords),
    ...unusedText(rest),
    ...healedText(healed),
    ...splicedText(spliced),
    ...(copies.some(({ outcome }) => outcome === 'filled')
      ? placeholderText(subtractRanges(rest.filled, unwritten), isApplied)
      : placeholderLines(rest.filled.map((range) => ({ ...range, segment })))),
    ...copies.flatMap((copy) =>
      copy.begun ? `${nameOf(copy)}: ${interruptedText(copy.begun, isApplied)}` : [],
    ),
    ...reasonLines(copies, isApplied),
  ];
  if (lines.length === 0) return '';
  return `${safeText(segment)}\n${paragraphs(lines, style, 2)}${indented(versionLines(conflicts, copies), 4)}`;
}

/** The segment name is already in the heading. */
function nameOf({ replica, directory }: RepairedCopy): string {
  return replica ?? directory;
}

/** Copies with the same outcome and reason share a line. One legend explains all overruns. */
function reasonLines(copies: readonly RepairedCopy[], isApplied: boolean): string[] {
  const explained = copies.filter(
    ({ outcome, reason }) => reason !== null && outcome !== 'unsettled',
  );
  const groups = Map.groupBy(explained, ({ outcome, reason }) => `${outcome} ${reason}`);
  return [...groups.values()].map((group) => {
    const { outcome, reason, reasonCode } = itemAt(group, 0);
    const names = sentenceList(group.map(nameOf));
    return changesFiles(outcome) && reasonCode === 'data_loss'
      ? `${DATA_LOSS}on ${names}, ${reason}.`
      : `${outcomeLabel(outcome, isApplied)}, ${names}: ${reason}.`;
  });
}

function interruptedText({ reason }: InterruptedRepair, isApplied: boolean): string {
  const verb = isApplied ? 'was' : 'would be';
  return reason === null
    ? `an interrupted repair ${verb} completed.`
    : `an interrupted repair ${verb} abandoned and the copy reassessed: ${reason}.`;
}
