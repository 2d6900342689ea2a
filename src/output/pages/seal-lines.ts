import { namesText } from '../../basics/counting.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { shellWord } from '../../basics/safe-text.js';
import type { OverrunPlanResult } from '../../engine/overruns/plan-overrun.js';
import { hasOption, type CommandCall } from '../../policy/commands/command-call.js';
import { segmentsOf } from '../../policy/metadata/batch-findings.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import type { UnreachedSegment } from '../../policy/overruns/seal-standing.js';
import {
  isSavedDirectory,
  type SkippedCopy,
  type SkipReason,
} from '../../policy/overruns/skipped-copies.js';
import { paragraph, paragraphs } from '../prose.js';
import { type Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Column, type Row } from '../table.js';
import {
  count,
  number,
  firstOf,
  ignoredFilesRemarks,
  numberOr,
  leftoversText,
  sentenceList,
} from '../words.js';
import { measuredNothing, type Coverage } from '../../policy/overruns/remaining-work.js';
import { shortened } from '../long-lists.js';
import { copyName } from '../../control-plane/copy-key.js';
import { segmentsOfDeletedTopics } from '../../policy/metadata/deleted-topics.js';
import { deletedTopicSentences } from '../deleted-topic-text.js';
import { isNewerData } from '../../format/newer-data.js';

/** Limit for text output. JSON output lists every segment. */
const SHOWN = 10;
const ALARM = 'NO COMPLETE COPY';

/**
 * Describes the segments in which no copy that was read reaches the sealed length. A replica that was not
 * read may be complete, so only the other segments raise the alarm.
 *
 * @param mayHaveExpired the segments that a running node may have deleted since the metadata was read.
 */
export function unreachedText(
  segments: readonly UnreachedSegment[],
  style: Style,
  mayHaveExpired: readonly string[] = [],
): string {
  const vanished = new Set(mayHaveExpired);
  const lost = segments.filter((one) => isIncompleteEverywhere(one) && !vanished.has(one.segment));
  const undecided = segments.filter((segment) => !isIncompleteEverywhere(segment));
  const sentences = [...undecidedSentences(undecided), ...expirySentences(mayHaveExpired)];
  return alarmText(lost, style) + paragraphs(sentences, style);
}

function expirySentences(segments: readonly string[]): string[] {
  if (segments.length === 0) return [];
  return [
    `No complete copy of ${namesText(segments)} was found. A node is running, so such a segment may have expired ` +
      'since the metadata was read. Confirm the finding with malachi diagnose before you start a stopped node.',
  ];
}

function isIncompleteEverywhere({ unknown }: UnreachedSegment): boolean {
  return unknown.length === 0;
}

function undecidedSentences(segments: readonly UnreachedSegment[]): string[] {
  if (segments.length === 0) return [];
  const nodes = [...new Set(segments.flatMap(({ unknown }) => unknown))].sort();
  return [
    `Incomplete on the nodes that were read: ${namesText(segmentsOf(segments))}. ${sentenceList(nodes)} may have every record.`,
  ];
}

function alarmText(segments: readonly UnreachedSegment[], style: Style): string {
  if (segments.length === 0) return '';
  const heads = firstOf(
    segments.map(headOf),
    SHOWN,
    (rest) => `${ALARM} of ${count(rest, 'more segment')}: see --json.`,
  );
  const advice =
    'Backfill needs a complete copy, so it cannot fix this. Back up every copy. Do not start a stopped node: it may ' +
    'discard the remaining records. Run malachi diagnose --plan-out to see whether the copies together contain every record. ' +
    'An old snapshot can also cause this finding. If the snapshot was written by hand, first check its topic name, length and byte_size.';
  return style.chalk.red.bold(paragraphs(heads, style)) + paragraph(advice, style);
}

const SKIP_TEXTS: Readonly<
  Record<
    Exclude<SkipReason, 'active' | 'replica_not_supplied'>,
    (amount: number, isPartial: boolean) => string
  >
> = {
  unreadable: (amount, isPartial) =>
    `${copies(amount)} that could not be measured${isPartial ? '' : '. Their segments wait: use --partial for the other copies'}`,
  failed: (amount) => `${copies(amount)} that --failed excludes`,
  under_replicated: (amount) =>
    `${count(amount, 'segment')} with fewer replicas than --replication-factor`,
  lost_offsets: (amount) =>
    `${count(amount, 'segment')} that the server sealed around corrupt records, and never truncates`,
  uncertain: (amount) => `${count(amount, 'segment')} whose seal the Raft state does not prove`,
  foreign_id: (amount) =>
    `${count(amount, 'segment ID')} without a matching directory name: a "seq" is null, or the topic name is not path-safe`,
  not_in_metadata: (amount) =>
    `${copies(amount)} that the metadata does not list. It may be old, or omit a topic`,
  not_a_replica: (amount) => `${copies(amount)} on a node outside the replica set`,
};

export function copies(amount: number): string {
  return count(amount, 'copy', 'copies');
}

export const LAST_BATCH = 'This is the last batch.';

/** Says where the rest of the list is, if the next step is not the next batch. */
export function cursorSentence(nextAfter: string): string {
  return `Use --no-wrap --after ${shellWord(nextAfter)} for the next batch.`;
}

/** Joins the clauses of a verdict into its one sentence. */
export function verdictSentence(clauses: readonly string[]): string {
  return `${clauses.join('; ')}.`;
}

export const SKIPPED_OVERRUN = 'overrun, skipped';

export const SIZE_ONLY = 'The copies were checked by size only.';

/** The offsets that `seal_at` takes. */
export const SEAL_COLUMNS: readonly Column[] = [
  { group: 'SEAL AT', head: 'START', align: 'right' },
  { group: 'SEAL AT', head: 'END', align: 'right' },
];

export const SEAL_LEGEND = 'START and END are offsets; END is exclusive.';

/** A copy that no batch settles. */
export interface OtherCopy extends CopyName {
  readonly state: string;
  /** For the extra columns. */
  readonly cells?: readonly string[];
}

/** Every batch repeats this table, and after a long outage it has each segment that a node has missed. */
export function renderOtherCopies(
  others: readonly OtherCopy[],
  style: Style,
  extraColumns: readonly Column[] = [],
): string {
  if (others.length === 0) return '';
  const { shown, rest } = shortened(others, 'copies', ({ state }) => state);
  const rows = shown.map((copy): Row => [
    copyName(copy),
    { text: copy.state, paint: style.chalk.red },
    ...(copy.cells ?? extraColumns.map(() => '')),
  ]);
  return (
    renderTable([COPY_COLUMN, { head: 'STATE' }, ...extraColumns], rows, style) +
    paragraphs(rest, style)
  );
}

export function nothingMeasuredSentences(
  result: Coverage &
    Pick<OverrunPlanResult, 'skippedByReason' | 'skippedOverruns' | 'unverifiedCopies' | 'errors'>,
): string[] {
  const needsPeers = result.skippedByReason.replica_not_supplied ?? result.unverifiedCopies;
  const hasOtherCause =
    Boolean(needsPeers) || result.skippedOverruns > 0 || result.errors.some(isNewerData);
  return measuredNothing(result) && !hasOtherCause
    ? ['Nothing was measured. Check that the metadata belongs to this cluster.']
    : [];
}

export function skippedOverrunClauses(amount: number): string[] {
  return amount > 0 ? [`${count(amount, 'skipped copy is', 'skipped copies are')} overrun`] : [];
}

/** Describes the copies that an earlier run has fenced without truncating them. */
export function confirmedSentences(amount: number): string[] {
  if (amount === 0) return [];
  return [
    `${count(amount, 'fenced copy keeps', 'fenced copies keep')} bytes after the seal, such as rot.`,
  ];
}

/** Intact records can follow the rot, and only a full read finds them. Like any such offer, it is the last finding. */
export const DROP_ROT_OFFER = `${DATA_LOSS}settle --drop-rot would truncate the rot, and any intact records after it. Its dry run counts those records.`;

/** Counts what was not compared with a seal, by reason. An active segment has no seal, so it is no exception. */
export function skippedSentences(
  result: Pick<OverrunPlanResult, 'skipped' | 'leftovers' | 'deletedTopics'>,
  call: CommandCall,
): string[] {
  const { skipped, leftovers = [] } = result;
  const expired = new Set(leftovers);
  const groups = Map.groupBy(
    skipped.filter((skip) => !expired.has(skip.segment) && !isSavedDirectory(skip)),
    ({ reason }) => reason,
  );
  const isPartial = hasOption(call, '--partial');
  const sentences: string[] = [];
  for (const [reason, skips] of groups) {
    if (reason === 'active') continue;
    if (reason === 'replica_not_supplied') sentences.push(unreadNodesSentence(skips, isPartial));
    else
      sentences.push(
        `Skipped ${SKIP_TEXTS[reason](skips.length, isPartial)} (${reason}). Affected: ${namesText(segmentsOf(skips))}.`,
      );
  }
  const presumed = [...expired.difference(segmentsOfDeletedTopics(result))];
  if (presumed.length > 0) sentences.push(leftoversText(presumed));
  sentences.push(...deletedTopicSentences(result));
  return [...sentences, ...ignoredFilesRemarks(segmentsOf(skipped.filter(isSavedDirectory)))];
}

function unreadNodesSentence(skips: readonly SkippedCopy[], isPartial: boolean): string {
  const nodes = [...new Set(skips.flatMap(({ replica }) => replica ?? []))].sort();
  const cause = `because ${sentenceList(nodes)} ${nodes.length === 1 ? 'was' : 'were'} not read (replica_not_supplied)`;
  if (isPartial) return `Skipped ${copies(skips.length)}, ${cause}.`;
  const segments = segmentsOf(skips);
  return `Skipped ${count(segments.length, 'segment')}, ${cause}: ${namesText(segments)}.`;
}

function headOf({
  segment,
  length,
  sealedRecords = length,
  byteSize,
  best,
}: UnreachedSegment): string {
  const has =
    best === null
      ? 'no copy matches the seal'
      : best.records === null
        ? `the best copy, on ${best.replica}, has at most ${numberOr('?', best.bytes)} of ${number(byteSize)} bytes`
        : `the best copy, on ${best.replica}, has ${number(best.records)} of ${count(sealedRecords, 'record')}`;
  return `${ALARM} of ${segment}: ${has}.`;
}
