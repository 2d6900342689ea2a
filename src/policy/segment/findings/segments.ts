/* Findings from comparing all copies of a segment. `kinds.ts` lists them in order of precedence. */
import { DATA_LOSS } from '../../../basics/next-command.js';
import {
  sentenceList,
  offsetRangesText,
  offsetsText,
  count,
  MAX_LISTED_RANGES,
} from '../../../basics/counting.js';
import { rfc3339 } from '../../../basics/timestamp.js';
import { FETCH_COMMAND } from '../../commands/command-call.js';
import {
  mergeRanges,
  subtractFromRange,
  intersectRanges,
  countOffsets,
  type OffsetRange,
  type SegmentOffsetRange,
} from '../../../basics/offset-ranges.js';
import { readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import { exactArguments } from '../model/digested-range.js';
import type {
  SegmentFinding,
  SegmentFacts,
  LostRecords,
  CopyNeed,
  NotKnown,
  SegmentLosses,
  SegmentNotKnown,
} from './segment-facts.js';

/** Describes records that have only one version, on sources that may hold an earlier segment. */
export function suspectSentence(records: string, suspects: readonly string[]): string {
  return `Found ${records} only on ${sentenceList(suspects)}, in files that may belong to an earlier segment of the same name.`;
}

export const reusedName: SegmentFinding = {
  term: 'reused name',
  summary: 'a copy that may belong to a deleted segment of the same name',
  what: 'A range that has expired completely starts again at segment 0. Before Malachi 0.30, a recreated topic also reuses its names. A node that missed the deletion still has the old files.',
  next: `Check the records with "malachi dump". To keep them, repair with --segment SEGMENT and --prefer for that node. ${DATA_LOSS}to discard them, prefer another node.`,
  describe: (segments) =>
    segments.flatMap(({ segment, copies }) =>
      copies
        .filter(({ reasonCode }) => reasonCode === 'reused_name')
        .map(({ node, reason }) => `${segment} on ${node}: ${reason}.`),
    ),
};

export const fencedFollowers: SegmentFinding = {
  term: 'fenced followers',
  aliases: ['fenced_followers'],
  summary: 'an interrupted failover blocks writes to a range',
  what: 'At least half the replicas of an active segment have a SEALED marker or are lost, but its primary has none.',
  node: 'Before 0.30, no write reaches a majority, and the server seals the segment only if the primary is fenced or down. Since 0.30, a failover seals it at the longest copy, so this is no finding if the volumes prove that release.',
  next: 'Run "malachi diagnose" on all volumes, and follow its steps. The repair resyncs the copies and fences the primary. The server seals the segment after the start.',
  describe: (segments) =>
    segments.flatMap(({ segment, primary, fencedFollowers: nodes }) =>
      nodes
        ? `${segment} can take no write: a failover fenced ${sentenceList(nodes)}, but the metadata has no seal. ` +
          `A repair also fences the primary, ${primary}, so that the server seals the segment after the start.`
        : [],
    ),
};

export const emptySealedFiles: SegmentFinding = {
  term: 'empty sealed file',
  aliases: ['empty_sealed_files'],
  summary: 'an empty sealed file blocks writes to a copy',
  what: 'The last log file of a copy of an active segment has no record, but has a .sealed marker.',
  node: 'Before 0.29.1, the node cannot create the next file, because the sealed one has its name. Each write to the copy fails. Later releases take over a file of 0 bytes, so this is no finding if the volumes prove such a release.',
  next: 'Run "malachi diagnose" on all volumes, and follow its steps. The repair removes the marker, and loses no record.',
  describe: (segments) =>
    segments.flatMap(({ segment, emptySealedFiles: nodes }) =>
      nodes
        ? `${segment} can take no write on ${sentenceList(nodes)}: the copy ends in an empty sealed file.`
        : [],
    ),
};

export const unwrittenOffsets: SegmentFinding = {
  term: 'unwritten',
  summary: 'sealed offsets that never had a record',
  what: 'A node still had the copy of an expired segment with the same name. A failover took it for the longest copy, and sealed the new segment at its end.',
  node: 'Consumers get the expired records instead of the acknowledged ones, and healing appends expired records to the other copies.',
  next: 'Run "malachi diagnose" on all volumes, and follow its steps. The repair replaces the expired copy, and fills the rest of the seal with placeholders. No record is lost, but consumers get the placeholders.',
  describe: (segments) =>
    segments.flatMap(({ segment, unwritten }) =>
      unwritten
        ? `${segment} was sealed at the end of an expired copy, whose records a start would serve. No record was ever written at ${offsetRangesText(unwritten)}.`
        : [],
    ),
};

export const expiredTails: SegmentFinding = {
  term: 'expired tail',
  summary: 'records at the end of a copy that may have expired',
  what:
    'A failover may have sealed the segment at the end of an expired copy with the same name. Healing then appends expired records to the ' +
    'live copies. Live records with old timestamps would look the same, so you decide.',
  node: 'Consumers get these records.',
  next: `Run "malachi diagnose" with --plan-out. It prints commands that show the records, and the cost of each choice. --prefer keeps them, but discards any other version. ${DATA_LOSS}--discard-unproven SEGMENT --fill-lost drops them.`,
  describe: (segments) =>
    segments
      .filter(({ conflictCause }) => conflictCause === 'expired')
      .map(
        ({ segment, differing }) =>
          `${segment}: the records at ${offsetRangesText(differing)} may belong to an expired segment of the same name.`,
      ),
};

export const recordsAtRisk: SegmentFinding = {
  term: 'at_risk',
  summary: 'records that the primary of an active segment lacks',
  what: 'Only followers have these records. Starting the nodes before a resync loses them.',
  node: 'The primary reuses their offsets for new records.',
  next: 'Resync the copies before starting any node. Run the repair that "malachi diagnose" prints.',
  describe: (segments) => segments.filter(({ atRisk }) => atRisk.length > 0).map(riskSentence),
};

export const lossAtStart: SegmentFinding = {
  term: 'loss_at_start',
  aliases: ['loss at start', 'lost_if_sealed'],
  summary: 'records that the server would declare lost to seal the only copy',
  what: 'The only copy of an active segment is corrupt. A plan can correct a flipped bit, and keeps the intact records after the corruption.',
  node: 'Since 0.30, the node seals the segment at the next read or write, and declares the corrupt offsets lost. If it cannot step over a corrupt frame, it also declares the rest of the file lost. No later repair brings those records back.',
  next: 'Keep the node stopped, and apply the plan that "malachi diagnose" offers.',
  describe: (segments) => segments.flatMap(lossAtStartSentence),
};

function lossAtStartSentence({ segment, primary, lossAtStart: loss }: SegmentFacts): string[] {
  if (!loss) return [];

  const names = loss.offsets.map(({ first, last }) =>
    last === null ? `everything from offset ${first} on` : offsetsText({ first, last }),
  );
  const shown =
    names.length > MAX_LISTED_RANGES
      ? [...names.slice(0, MAX_LISTED_RANGES), 'more (see --json)']
      : names;
  const intact = countOffsets(loss.intact);
  const including = intact > 0n ? `, including ${count(intact, 'intact record')}` : '';
  return [
    `Repair ${segment} before ${primary} serves it: the node would permanently discard ${sentenceList(shown)}${including}. ` +
      'A plan corrects a flipped bit, and keeps every intact record.',
  ];
}

/** Offsets readable on other replicas but absent on `node`. Empty if its copy was not read. */
export function offsetsMissingOn(
  node: string,
  copies: ReadonlyMap<string, CopyHolding>,
): OffsetRange[] {
  const copy = copies.get(node);
  if (!copy || copy.status === 'unreadable') return [];
  const survivors = copy.behindDamage?.filter(({ discarded }) => !discarded) ?? [];
  const ownOffsets = mergeRanges([...readableRangesOf(copy), ...survivors]);
  return mergeRanges([...copies.values()].flatMap(readableRangesOf)).flatMap((range) =>
    subtractFromRange(range, ownOffsets),
  );
}

/** Whether the primary has no copy. It would restart the segment empty and never backfill it. */
export function lacksPrimary({ copies, primary, atRisk }: SegmentFacts): boolean {
  return (
    atRisk.length > 0 &&
    copies.some(
      ({ node, status }) => node === primary && (status === 'missing' || status === 'empty'),
    )
  );
}

function riskSentence(diagnosis: SegmentFacts): string {
  const { segment, primary, atRisk } = diagnosis;
  return lacksPrimary(diagnosis)
    ? `DO NOT START ${primary} yet: it is the primary of ${segment} and has no copy. It would recreate the segment empty, and consumers would lose ${offsetRangesText(atRisk)}.`
    : `At risk until the copies are in sync: ${offsetRangesText(atRisk)} of ${segment}, missing on the primary, ${primary}.`;
}

export const unownedRecords: SegmentFinding = {
  term: 'unowned',
  summary: 'records whose offsets the metadata assigns to no segment',
  what: 'The records are between the sealed end of one segment and the start of the next. The metadata is probably stale or was edited.',
  next: `Do not truncate the records. Refresh the metadata with ${FETCH_COMMAND} (see refresh).`,
  describe: (segments) =>
    segments
      .filter(({ unowned }) => unowned.length > 0)
      .map(
        ({ segment, unowned }) =>
          `The metadata assigns ${offsetRangesText(unowned)}, after the end of ${segment}, to no segment.`,
      ),
};

/** The parts of `offsets` that are readable in at least one copy. */
export function recordsAmong(
  offsets: OffsetRange,
  copies: ReadonlyMap<string, CopyHolding>,
): OffsetRange[] {
  return intersectRanges(mergeRanges([...copies.values()].flatMap(readableRangesOf)), offsets);
}

export const lostRecords: SegmentFinding = {
  term: 'lost',
  aliases: ['unrecoverable'],
  summary: 'records that are corrupt or missing on every replica',
  what: 'No checked copy has these records intact. They may survive on another node, in a backup or in a quarantine entry.',
  next: 'Back up every copy. Pass any other source to "malachi repair --donor" (see heal). If there is none, see fill.',
  describe: (segments) => segments.flatMap(lossesOf),
};

function lossesOf(facts: SegmentFacts): string[] {
  const scope = scopeOfLoss(facts);
  const where = scope === null ? 'any replica' : `any replica ${scope}`;
  return facts.lost.map((loss) => {
    const times = writtenTimes(loss);
    const period = times.length > 0 ? ` (written ${sentenceList(times)})` : '';
    return `${facts.segment}: ${offsetsText(loss)} ${loss.first === loss.last ? 'is' : 'are'} not intact on ${where}${period}.`;
  });
}

/** A qualifier for "replica" if unchecked replicas may have the records; otherwise `null`. */
export function scopeOfLoss({ control, copies }: SegmentFacts): string | null {
  if (copies.some(({ status, need }) => need === 'look' && status !== null)) {
    return 'that could be read';
  }
  // Without metadata, the replica set is unknown.
  return control === null || copies.some(({ status }) => status === null) ? 'checked' : null;
}

/** Describes when lost records were written, based on their neighbours' timestamps. */
export function writtenTimes({
  timestampBefore: before,
  timestampAfter: after,
}: Pick<LostRecords, 'timestampBefore' | 'timestampAfter'>): string[] {
  if (before !== null && before === after) return [`at ${timeText(before)}`];
  // Producers set the timestamps, so they can be out of order and give no bounds.
  if (before !== null && after !== null && after < before) return [];
  return [
    ...(before === null ? [] : [`after ${timeText(before)}`]),
    ...(after === null ? [] : [`before ${timeText(after)}`]),
  ];
}

function timeText(epochMs: bigint): string {
  return rfc3339(epochMs) ?? `${epochMs} ms since 1970`;
}

export const unsureRecords: SegmentFinding = {
  term: 'unsure',
  summary: 'records that may be lost',
  what: "The only intact frames with these offsets may be embedded in a corrupt record's value. Inventories cannot show whether they are real records.",
  next: 'Run the repair that "malachi diagnose" prints. It checks the actual bytes.',
  describe: (segments) =>
    segments.flatMap(({ segment, unsure }) =>
      unsure.map(
        (run) => `${segment}: ${offsetsText(run)} may be lost. Run the repair to find out.`,
      ),
    ),
};

export const truncatedCorruption: SegmentFinding = {
  term: 'cut off',
  summary: 'a corrupt tail that may have contained records',
  what:
    'Neither a seal nor another replica shows where the copy should end, so repair truncates it after the last intact record. Repair also ' +
    'removes records whose offsets do not fit the segment, and replaces versions found after corruption with those that other nodes serve.',
  next: 'Back up the copy first, as "malachi diagnose" describes. See backup and heal.',
  describe: (segments) =>
    segments.flatMap(({ segment, copies }) =>
      [...Map.groupBy(copies.filter(truncatesCorruption), ({ reason }) => reason)].map(
        ([reason, group]) =>
          `${segment} on ${sentenceList(group.map(({ node }) => node))}: ${reason}.`,
      ),
    ),
};

/** Whether repair will truncate corrupt bytes that may have contained records. */
export function truncatesCorruption({ need, reasonCode }: CopyNeed): boolean {
  return need === 'repair' && reasonCode === 'data_loss';
}

export const unprovenRecords: SegmentFinding = {
  term: 'unproven',
  summary: 'intact records after corruption that may belong to another segment',
  what:
    'A valid checksum does not show which segment a record belongs to: a misdirected write can leave records of another topic, ' +
    'even with the same offsets. No other replica, donor or manifest confirms these records. A repair drops them if their position ' +
    'in the file or most replicas contradict them. Otherwise it keeps them in their own copy, provided that no record is missing. ' +
    'It also copies them to other replicas if they complete a sealed segment at exactly its sealed size. In any other case, you decide.',
  next: `Print the records with the given command. --prefer and --fill-lost keep them. ${DATA_LOSS}--discard-unproven SEGMENT drops them, unless the segment has an expired tail, which it drops instead.`,
  describe: (segments) =>
    segments.flatMap(({ segment, unproven = [] }) =>
      unproven
        .filter(({ kept }) => kept)
        .map(
          ({ nodes, offsets }) =>
            `${segment}: nothing proves that the intact records at ${offsetRangesText(offsets)} on ${sentenceList(nodes)} belong to this segment.`,
        ),
    ),
};

export const changedRecords: SegmentFinding = {
  term: 'changed records',
  summary: 'intact records that do not match the hash in the manifest of their sealed file',
  what: 'The file had other records when it was sealed. A misdirected write may have replaced some of them.',
  next: 'Review the records. Pass a backup with --donor and prefer it, or accept them with --segment SEGMENT --prefer NODE, which rebuilds the manifest.',
  describe: (segments) =>
    segments
      .filter(({ conflictCause }) => conflictCause === 'manifest')
      .map(({ segment, differing }) => `${segment}: ${changedText(differing)}.`),
};

function changedText(offsets: readonly OffsetRange[]): string {
  return `the records at ${offsetRangesText(offsets)} do not match the hash in their manifest, so some have changed since their file was sealed`;
}

export const conflictingRecords: SegmentFinding = {
  term: 'conflict',
  aliases: ['divergent replicas', 'divergent', 'diverge', 'two histories'],
  summary: 'replicas have different records at the same offset',
  what: 'Both versions are intact, so repair leaves the segment unchanged.',
  next: `The majority is not necessarily right. Review both versions with the commands that "malachi repair" prints. ${DATA_LOSS}to keep one node's version and discard the others, repair with --segment SEGMENT --prefer NODE.`,
  describe: (segments) =>
    segments.flatMap(({ conflictRecords, conflictCause }) =>
      conflictCause || conflictRecords === 0n
        ? []
        : `Copies hold different versions of ${count(conflictRecords, 'record')}.`,
    ),
};

/** Qualifies the differing offsets, and their number, if they come from digests. */
export const BY_RANGES =
  'Inventories are compared by range, so some records in these ranges may match.';

export const openQuestions: SegmentFinding = {
  term: 'not_known',
  aliases: ['not known', 'same_records', 'true_record', 'keeps_up'],
  summary: 'questions that inventories cannot answer',
  what:
    'An inventory has one digest and one size per range of records. It cannot show whether copies with different parts of a range ' +
    'agree (same_records), the size up to a seal inside a range (byte_size), or how many records a corrupt tail contained (damaged_end). ' +
    'A running node that appears to lag may have caught up since its inventory (keeps_up). A differing frame after corruption ' +
    'may be a record or part of a value (true_record).',
  next:
    'Follow the steps: repair and settle check the actual bytes, and new inventories verify the result before the nodes start. ' +
    'For an immediate answer, take all inventories with --exact SEGMENT:FIRST-LAST.',
  describe: (segments) =>
    notKnownSentences(segments.flatMap((facts) => notKnownOf(facts.segment, facts))),
};

const OPEN_QUESTIONS: Readonly<Record<NotKnown['what'], string>> = {
  same_records: 'agree on all shared records',
  true_record:
    'have conflicting records or differ only in embedded frames or placeholders. Run "malachi repair" with all copies to check',
  byte_size: 'match the sealed size. Repair and settle check this',
  damaged_end: 'together contain every record of a corrupt tail. Run "malachi repair" to check',
  keeps_up:
    'are keeping up. Check again later. If the same node is reported, diagnose the volumes instead of their inventories',
};

export function notKnownOf(segment: string, { notKnown }: SegmentLosses): SegmentNotKnown[] {
  return notKnown.map((question) => ({ segment, ...question }));
}

/** A sentence for each open question, with the command that answers it. */
export function notKnownSentences(questions: readonly SegmentNotKnown[] = []): string[] {
  return [...Map.groupBy(questions, ({ what }) => what)].map(([what, group]) => {
    const names = [...new Set(group.map(({ segment }) => segment))];
    const which =
      names.length > MAX_LISTED_RANGES ? count(names.length, 'segment') : sentenceList(names);
    const nodes = [...new Set(group.flatMap(({ node }) => node ?? []))];
    const where = nodes.length > 0 ? ` on ${sentenceList(nodes)}` : '';
    return `Not known from inventories: whether the copies of ${which}${where} ${OPEN_QUESTIONS[what]}.${exactInventoryHint(group)}`;
  });
}

/** The offsets that need per-record digests to answer these questions. */
export function offsetsToDigest(questions: readonly SegmentNotKnown[]): SegmentOffsetRange[] {
  return questions.flatMap(({ segment, what, first, last }) => {
    if (what === 'same_records') return { segment, first, last };
    return what === 'byte_size' ? { segment, first: last, last } : [];
  });
}

/** Keeps the optional command readable when many ranges are unverified. */
const MAX_EXACT_OPTIONS = 20;

function exactInventoryHint(questions: readonly SegmentNotKnown[]): string {
  const options = exactArguments(offsetsToDigest(questions)).map((word) => `--exact ${word}`);
  if (options.length === 0) return '';
  if (options.length > MAX_EXACT_OPTIONS)
    return ' To compare record by record, see malachi explain not_known. --json lists the offsets.';
  return ` Optional: to compare record by record, run "malachi inventory --records ${options.join(' ')}" on each host.`;
}
