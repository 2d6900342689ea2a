import { isInterruption } from '../../engine/copies/interrupted-copy.js';
import { addTo } from '../../basics/lists.js';
import type { ComparisonEnd } from '../../operations/compare/compare.js';
import { BY_RANGES, notKnownSentences } from '../../policy/segment/findings/segments.js';
import {
  COMPARE_VERDICTS,
  passes,
  type CompareVerdict,
  type ComparedSegment,
} from '../../policy/segment/model/compare-verdict.js';
import { gapText } from '../../policy/segment/findings/logs.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';
import { shownVerdicts, type Replacement } from './shown-verdict.js';
import { safeText } from '../../basics/safe-text.js';
import type { Style } from '../style.js';
import {
  count,
  number,
  offsetsText,
  sentenceList,
  firstOf,
  ignoredFilesRemarks,
} from '../words.js';
import { ignoredPaths } from '../../policy/segment/model/stray-file.js';

/** Limit for text output. JSON output lists every name. */
const SHOWN_NAMES = 10;

/** Verdicts that a repair from other copies may resolve. */
const REPAIRABLE: readonly CompareVerdict[] = [
  'damaged',
  'trailing_garbage',
  'missing',
  'empty',
  'lagging',
  'content',
];

/** Accumulates data for the notes below the tables, so that segments need not stay in memory. */
export class SegmentNotes {
  readonly nodes = new Set<string>();
  readonly gaps: string[] = [];
  readonly differences: string[] = [];
  /** Segment names by node: `strays` for unassigned copies, `missing` for replicas not supplied. */
  readonly strays = new Map<string, string[]>();
  readonly missing = new Map<string, string[]>();
  /** Number of segments whose copies match each other but not the seal. */
  offSeal = 0;
  /** Number of segments whose records match, but with a copy that needs settling. */
  unsettled = 0;
  /** Number of active segments whose copies differ in length, which is normal during writes. */
  activeLagging = 0;
  /** One entry for each segment for which the text shows a state in place of the verdict. */
  readonly replacements: Replacement[] = [];
  /** A repair or a settle may change a copy. */
  needsRepair = false;

  /** @param state what the text shows in place of the verdict. */
  add(comparison: ComparedSegment, isUncertain: boolean, state?: State): void {
    const { segment, copies, stray, notSupplied, verdict, offSeal, seal } = comparison;
    const nodesByGap = new Map<string, string[]>();
    for (const [node, { gaps }] of copies) {
      this.nodes.add(node);
      for (const gap of gaps) addTo(nodesByGap, safeText(gapText(gap)), node);
    }
    for (const [text, nodes] of nodesByGap) {
      this.gaps.push(`${safeText(segment)}: ${text} In ${safeText(nodes.join(', '))}.`);
    }
    this.differences.push(...differsText(comparison));
    for (const node of stray) addTo(this.strays, node, segment);
    for (const node of notSupplied) addTo(this.missing, node, segment);

    if (state) this.replacements.push({ verdict, state });
    if (verdict === 'lagging' && comparison.control?.state === 'active') this.activeLagging++;
    else if (REPAIRABLE.includes(verdict) && state?.tone !== 'good') this.needsRepair = true;
    if (passes(verdict) && offSeal.length > 0) this.offSeal++;
    else if (passes(verdict) && seal?.goodAfterSettle.length && !state) this.unsettled++;
    if (seal && seal.goodAfterSettle.length > 0 && !isUncertain) this.needsRepair = true;
  }
}

/** Returns notes that supplement the verdicts. Each note lists the segments it applies to. */
export function compareRemarks(
  { skipped, summary, takenAt, notKnown, strayFiles }: ComparisonEnd,
  { gaps, differences, strays, missing, activeLagging }: SegmentNotes,
): string[] {
  const withoutNodes = skipped.filter(({ reason }) => reason === 'replica_not_supplied');
  const foreign = skipped.filter(({ reason }) => reason === 'foreign_id');
  const namesOf = (list: typeof skipped): string => names(list.map(({ segment }) => segment));
  const lines = [
    ...gaps,
    ...differences,
    ...(takenAt !== null && differences.length > 0 ? [BY_RANGES] : []),
    ...notKnownSentences(notKnown).map(safeText),
    ...ignoredFilesRemarks(ignoredPaths(strayFiles)).map(safeText),
    ...[...strays].map(
      ([node, ids]) =>
        `${safeText(node)}: has a copy but is not in the replica set: ${names(ids)}.`,
    ),
    ...[...missing].map(
      ([node, ids]) =>
        `${safeText(node)}: not given, so its copies are not compared: ${names(ids)}.`,
    ),
  ];
  if (activeLagging > 0) {
    lines.push(
      'Copies of an active segment differ in length while nodes write. Run "malachi diagnose" to check them, with --running if the nodes are running.',
    );
  }
  if (withoutNodes.length > 0) {
    lines.push(
      `Not compared, because no node in the replica set was given: ${namesOf(withoutNodes)}.`,
    );
  }
  if (foreign.length > 0) {
    lines.push(
      `Not compared, because the directory name cannot be derived from the segment ID: ${namesOf(foreign)}.`,
    );
  }
  if (summary.control === 'unavailable') {
    lines.push('No metadata: cannot check whether the copies are complete.');
  }
  return lines;
}

/** Maximum number of differing ranges per segment in text output. */
const SHOWN_RUNS = 3;

function differsText({ segment, differs, copies }: ComparedSegment): string[] {
  if (differs.length === 0) return [];
  const runs = differs.map(({ first, last, nodes }) => {
    return `${offsetsText({ first, last })} (${nodes.length === copies.size ? 'all' : safeText(nodes.join(', '))})`;
  });
  const places = firstOf(runs, SHOWN_RUNS, (rest) => count(rest, 'more range'));
  return [`${safeText(segment)}: the copies differ at ${sentenceList(places)}.`];
}

function names(list: readonly string[]): string {
  const rest = list.length - SHOWN_NAMES;
  const more = rest > 0 ? ` and ${number(rest)} more` : '';
  return `${safeText(list.slice(0, SHOWN_NAMES).join(', '))}${more}`;
}

/** The overall result, with the reasons for a failure, and the totals. */
export function compareVerdict(
  comparisonEnd: ComparisonEnd,
  notes: SegmentNotes,
  style: Style,
): string {
  const { control, passed, segments } = comparisonEnd.summary;
  const parts = shownVerdicts(comparisonEnd, notes.replacements, style).map(
    ({ word, amount, paint }) => paint(`${number(amount)} ${word}`),
  );
  const states = parts.length > 0 ? `: ${sentenceList(parts)}` : '';
  const why = passed ? '' : reasons(comparisonEnd, notes).join('; ');
  const result = passed ? style.chalk.green('Passed') : style.chalk.red('Not passed');
  const check = control === 'unavailable' ? '' : ` Metadata check: ${control}.`;
  return `${result}${why === '' ? '' : `: ${why}`}. ${count(segments, 'segment')}${states}.${check}`;
}

const ALL_EMPTY = 'every log directory is empty; check that the volumes are mounted';

/** Lists the reasons why a comparison failed, other than the verdicts that the totals show. */
function reasons(
  { skipped, errors, summary }: ComparisonEnd,
  { offSeal, unsettled, missing, replacements }: SegmentNotes,
): string[] {
  const hasBadVerdict =
    replacements.length > 0 ||
    COMPARE_VERDICTS.some((one) => !passes(one) && summary.verdicts[one] > 0);
  const total = count(summary.segments, 'segment');
  const interrupted = errors.filter(isInterruption).length;
  const unread = errors.length - interrupted;
  const failures = [
    ...(summary.control === 'unavailable' ? ['no metadata'] : []),
    ...(summary.content === null ? ['nothing to compare, no segment has two copies'] : []),
    ...(offSeal > 0
      ? [`${number(offSeal)} of ${total} with copies that match each other but not the seal`]
      : []),
    ...(unsettled > 0 ? [`${number(unsettled)} of ${total} with bytes after the sealed end`] : []),
    ...(summary.gaps > 0 ? [`${count(summary.gaps, 'gap')} between files`] : []),
    ...(missing.size > 0 ? [`replicas not given (${names([...missing.keys()])})`] : []),
    ...(skipped.length > 0 ? [`${count(skipped.length, 'segment')} not compared`] : []),
    ...(interrupted > 0 ? [count(interrupted, 'interrupted change')] : []),
    ...(unread > 0 ? [`${count(unread, 'path')} not read`] : []),
  ];
  return failures.length > 0 || hasBadVerdict ? failures : [ALL_EMPTY];
}
