import { diagnosedSealSentences } from '../../control-plane/lost-safeguards.js';
import { count, offsetRangesText, MAX_LISTED_RANGES, number } from '../../basics/counting.js';
import { rfc3339 } from '../../basics/timestamp.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { RAFT_FAULT } from '../../engine/raft/raft-sources.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { isMissingEverywhere } from '../../policy/segment/assess/diagnose-segment.js';
import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import { placeholderLines } from '../../policy/segment/findings/placeholders.js';
import { notKnownSentences } from '../../policy/segment/findings/segments.js';
import { ignoredPaths, neededStrayFiles } from '../../policy/segment/model/stray-file.js';
import { fetchableCopies } from '../../policy/advice/steps/backfills.js';
import { offeredBan } from '../../policy/advice/steps/rebuild-offer.js';
import { awaitsMovedLog } from '../../policy/nodes/start/start-hazards.js';
import type { Note } from '../../report-viewer/data/diagnosis-model.js';
import { note, warning } from '../notes.js';
import {
  firstOf,
  sentenceList,
  offsetsText,
  shortList,
  leftoversText,
  ignoredFilesRemarks,
} from '../words.js';
import { raftNotes } from './start-text.js';
import { excludedNodeWarnings } from './step-text.js';
import { rejoinNotes } from './rejoin-text.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';
import { expiredSentences, possiblyExpiredSentences } from '../expiry-text.js';
import { situationRemarks, behindRemarks, hasLiveAdvice } from './situation-text.js';
import { isMisnamed } from '../../format/layout/names.js';
import { segmentsOfDeletedTopics } from '../../policy/metadata/deleted-topics.js';
import { deletedTopicNotes } from '../deleted-topic-text.js';
import { lostOffsetNotes } from './lost-offset-text.js';
import { possibleCauseOf, type RangeGap } from '../../policy/metadata/range-gaps.js';
import { isNewerData } from '../../format/newer-data.js';

const MAX_LISTED_BACKUPS = 3;

/** The remarks and warnings that apply whether or not the cluster is healthy. */
export function remarksOf(diagnosis: Diagnosis): Note[] {
  const ban = offeredBan(diagnosis.steps);
  return [
    ...diagnosedSealSentences(diagnosis).map(warning),
    ...wrongSizeRemarks(diagnosis).map(note),
    ...sizeOnlyRemarks(diagnosis).map(note),
    ...noticeSentences(diagnosis).map(warning),
    ...pastLossRemarks(diagnosis).map(warning),
    ...lostOffsetNotes(diagnosis),
    ...leftoverRemarks(diagnosis).map(note),
    ...deletedTopicNotes(diagnosis, diagnosis.exportInputs),
    ...expiredSentences(diagnosis).map(note),
    ...reuseWarnings(diagnosis).map(warning),
    ...sweepWarnings(diagnosis).map(warning),
    ...unreadHolderRemarks(diagnosis).map(warning),
    ...uncheckedRemarks(diagnosis).map(warning),
    ...ignoredFilesRemarks(ignoredPaths(diagnosis.strayFiles)).map(note),
    ...misnamedRemarks(diagnosis).map(note),
    ...raftNotes(diagnosis),
    ...uncertaintySentences(diagnosis).map(note),
    ...filelessRemarks(diagnosis).map(warning),
    ...tornRemarks(diagnosis).map(note),
    ...nodeNotes(diagnosis),
    ...backfillRemarks(diagnosis).map(note),
    ...(ban === null ? [] : [warning(ban)]),
  ];
}

function wrongSizeRemarks({ wrongSealedSizes }: Diagnosis): string[] {
  if (!wrongSealedSizes) return [];
  return [
    `The metadata gives ${shortList(wrongSealedSizes, SHOWN_NAMES)} the right length, but a wrong size. A replica with the sealed offsets counts as intact, and the size needs no action.`,
  ];
}

function sizeOnlyRemarks({ summary: { sizeOnly } }: Diagnosis): string[] {
  if (sizeOnly === undefined) return [];
  const advice =
    sizeOnly > 0
      ? ' Corruption in them would be missed. Once the nodes are up, diagnose with --running and without --quick, or scrub each node.'
      : " --quick skips only sealed segments whose copies have the sealed size and are 10 minutes older than their host's newest segment.";
  return [`${count(sizeOnly, 'segment was', 'segments were')} checked by size only.${advice}`];
}

function misnamedRemarks({ segments, rejoin }: Diagnosis): string[] {
  const explained = new Set(rejoin?.obstacles.map(({ segment }) => segment));
  const names = segments
    .map(({ segment }) => segment)
    .filter((name) => isMisnamed(name) && !explained.has(name));
  if (names.length === 0) return [];
  return [
    `The nodes ignore ${shortList(names, SHOWN_NAMES)}, because no segment has such a name. Move a backup out of the log directory. If a copy was renamed, restore its name while its node is stopped.`,
  ];
}

/** The leftovers that need no attention. */
export function ignoredLeftovers({ leftovers = [], segments }: Diagnosis): string[] {
  const findings = new Set(segments.map(({ segment }) => segment));
  return leftovers.filter((segment) => !findings.has(segment));
}

function leftoverRemarks(diagnosis: Diagnosis): string[] {
  const { presumedLeftovers, earlierBackups } = diagnosis;
  const list = (names: readonly string[]): string =>
    sentenceList(firstOf(names, MAX_LISTED_BACKUPS, (rest) => `${number(rest)} more`));
  const remarks: string[] = [];
  const explained = segmentsOfDeletedTopics(diagnosis).union(new Set(presumedLeftovers));
  const expired = ignoredLeftovers(diagnosis).filter((segment) => !explained.has(segment));
  if (expired.length > 0) remarks.push(leftoversText(expired));
  if (presumedLeftovers)
    remarks.push(
      `Presumably expired or purged: ${list(presumedLeftovers)}. Running nodes delete any remaining copies. ` +
        'If you copied a segment back after a salvage, plan with --salvage-raft to list it again.',
    );
  if (earlierBackups)
    remarks.push(
      `Ignored backups whose timestamps suggest a deleted segment of the same name: ${list(earlierBackups)}.`,
    );
  return remarks;
}

function reuseWarnings({ reusableLeftovers, running, start }: Diagnosis): string[] {
  if (!reusableLeftovers || start?.order.kind === 'forbidden') return [];
  const advice =
    running.length > 0
      ? 'Pause the producers of each such topic until the nodes have deleted the old copies. A node deletes 50 copies every five minutes, beginning about 10 minutes after its start.'
      : "Before a start, diagnose with every node's ra/, so that a plan can remove the old copies. Otherwise, pause the producers until the nodes have deleted them.";
  return [
    `Warning: a new segment can get the name of ${shortList(reusableLeftovers, SHOWN_NAMES)}, and a node could then serve old records in place of new ones. ${advice}`,
  ];
}

function sweepWarnings({ unlistedFolders }: Diagnosis): string[] {
  if (!unlistedFolders) return [];

  const places = unlistedFolders.map(({ node, path }) => `${path} on ${node}`);
  const list = sentenceList(firstOf(places, SHOWN_NAMES, (rest) => `${rest} more (see --json)`));
  return [
    `Warning: the orphan sweep will delete ${list}, with all contents. ` +
      'About 10 minutes after its start, a node begins to delete the directories that have a segment name and are not in the metadata. ' +
      'Before that, move any files that you need out of the log directory.',
  ];
}

function unreadHolderRemarks({ unreadHolders }: Diagnosis): string[] {
  if (!unreadHolders) return [];
  return [
    `Not read: ${sentenceList(unreadHolders)}. A node that was down can have expired copies under reused names, so diagnose all volumes before you start it.`,
  ];
}

/** Without a lost node, the steps ask for the nodes that have these segments. */
function uncheckedRemarks({ uncheckedSegments, without, errors }: Diagnosis): string[] {
  if (!uncheckedSegments) return [];
  if (errors.some(isNewerData))
    return [`Not checked: ${shortList(uncheckedSegments, SHOWN_NAMES)}.`];
  if (without.length === 0) return [];
  return [
    `Not checked: ${shortList(uncheckedSegments, SHOWN_NAMES)}. A segment whose only replicas were on ${sentenceList(without)} is lost, unless you have a backup. ` +
      'To restore such a segment or accept its loss, give a new, empty volume for the node instead of --without.',
  ];
}

/** For a diagnosis of selected segments, which cannot see that the metadata is outdated. */
export function selectionRemarks(diagnosis: Diagnosis): Note[] {
  const remarks = possiblyExpiredSentences(diagnosis);
  if (diagnosis.segments.some((one) => isMissingEverywhere(one) && one.lost.length > 0))
    remarks.push(
      'If the metadata is outdated, a segment that no node has may have expired. Run malachi diagnose on all volumes before you restore records or accept a loss.',
    );
  return remarks.map(warning);
}

/** More missing copies than this suggest a lost disk, whose offline repair prolongs the outage. */
const BACKFILL_HINT_THRESHOLD = 20;

function backfillRemarks({ segments }: Diagnosis): string[] {
  return [...Map.groupBy(segments.flatMap(fetchableCopies), ({ node }) => node)]
    .filter(([, { length }]) => length > BACKFILL_HINT_THRESHOLD)
    .map(
      ([node, { length }]) =>
        `${node} lacks ${count(length, 'sealed segment')} that it can fetch while running. Add --backfill to skip their offline repair.`,
    );
}

/** Reports records that were replaced with placeholders or that survive only in a backup. */
function pastLossRemarks({ filled, kept, steps }: Diagnosis): string[] {
  const remarks = placeholderLines(filled);
  for (const { directory, offsets } of kept.slice(0, MAX_LISTED_BACKUPS)) {
    remarks.push(
      `${directory} has records that the cluster does not: ${offsetRangesText(offsets)}.`,
    );
  }
  if (kept.length > MAX_LISTED_BACKUPS)
    remarks.push(`Use --json to list ${count(kept.length - MAX_LISTED_BACKUPS, 'more backup')}.`);
  if (kept.length > 0 && steps.length === 0)
    remarks.push('To export these records, see malachi explain replay.');
  return remarks;
}

function filelessRemarks({
  activeWithoutFiles = [],
  consumerGroups = [],
  strayFiles = [],
  hazards = [],
  hasOutdatedMetadata,
  running,
}: Diagnosis): string[] {
  // Such a segment may have expired since.
  if (hasOutdatedMetadata) return [];
  // A committed offset proves that the segment had records, which is reported as a loss. A stray or moved file has its own step.
  const reported = [...consumerGroups.filter(provesRecords), ...neededStrayFiles({ strayFiles })];
  const unproven = activeWithoutFiles.filter(
    ({ segment }) =>
      reported.every((one) => one.segment !== segment) && !awaitsMovedLog(segment, hazards),
  );
  if (unproven.length === 0) return [];
  const names = unproven.map(({ segment, openedAt }) =>
    openedAt === null ? segment : `${segment} (opened at ${rfc3339(openedAt) ?? openedAt})`,
  );
  return [
    `No replica has a log file for ${sentenceList(firstOf(names, MAX_LISTED_RANGES, (rest) => `${rest} more (see --json)`))}. ` +
      `This is normal before the first write. If such a segment had records, restore them with --donor before ${running.length > 0 ? 'the next write' : 'the start'}, or the nodes will reuse their offsets. After fsck, diagnose as root, which also searches lost+found.`,
  ];
}

function tornRemarks({ tornCopies }: Diagnosis): string[] {
  if (!tornCopies) return [];
  const places = [...Map.groupBy(tornCopies, ({ segment }) => segment)].map(
    ([segment, copies]) => `${segment} (${copies.map(({ node }) => node).join(', ')})`,
  );
  const subject = `${shortList(places, SHOWN_NAMES)} ${places.length === 1 ? 'ends' : 'end'}`;
  return [
    `${subject} in a torn write. This is normal after a crash, and the next start truncates it.`,
  ];
}

/** Reports running nodes, replication lag and nodes excluded with --without. */
function nodeNotes(diagnosis: Diagnosis): Note[] {
  const { without, steps, rejoin } = diagnosis;
  // A step that starts the nodes has that warning itself.
  const excluded = steps.some(({ kind }) => kind === 'start') ? [] : without;
  return [
    ...(rejoin ? rejoinNotes(rejoin, diagnosis) : situationRemarks(diagnosis).map(note)),
    ...behindRemarks(diagnosis).map(warning),
    ...writeRemarks(diagnosis).map(note),
    ...excludedNodeWarnings(excluded).map(warning),
  ];
}

/** The differences that ongoing writes cause. */
function writeRemarks(diagnosis: Diagnosis): string[] {
  const { lagging, failingOver, newerThanMetadata, notKnown, rejoin } = diagnosis;
  const remarks: string[] = [];
  if (lagging.length > 0 && !rejoin)
    remarks.push(
      `The copies of ${count(lagging.length, 'active segment')} end at different offsets, which is normal while nodes are writing.`,
    );
  if (failingOver && rejoin?.verdict !== 'wait' && rejoin?.verdict !== 'unknown')
    remarks.push(
      `The followers of ${shortList(failingOver, SHOWN_NAMES)} are fenced, which is normal during a failover. If they stay fenced, writes fail: stop the nodes and diagnose again.`,
    );
  if (newerThanMetadata && !rejoin)
    remarks.push(
      `${count(newerThanMetadata.length, 'segment was', 'segments were')} opened, sealed or deleted after the metadata was read, which is normal while nodes are running. To check such segments against the metadata, diagnose again with current metadata.`,
    );
  return [...remarks, ...notKnownSentences(notKnown)];
}

/** The errors that no remark or step reports. */
export function errorsBesidePage({ errors, start }: Diagnosis): Diagnosis['errors'] {
  const faultPaths = new Set(start?.findings.map(({ path }) => path));
  const isRemarked = ({ code, path }: Problem) => code === RAFT_FAULT && faultPaths.has(path);
  return errors.filter((error) => !isRemarked(error) && !isHeldLock(error) && !isNewerData(error));
}

export function ageRemarks({ takenAt }: Diagnosis): Note[] {
  if (takenAt === null) return [];
  return [note(`Based on inventories taken at ${rfc3339(takenAt) ?? takenAt} or later.`)];
}

const SHOWN_GAPS = 10;
const SHOWN_NAMES = 3;

const GAP_CAUSES = {
  ttl: 'A TTL may have deleted the segments between them.',
  operator_seal: "An operator's seal of a blocked range may have skipped those offsets.",
} as const;

function gapSentence(gap: RangeGap): string {
  const fact = `Gap between ${gap.after} and ${gap.before}: no supplied copy contains ${offsetsText(gap)}.`;
  const cause = possibleCauseOf(gap);
  return cause === null ? fact : `${fact} ${GAP_CAUSES[cause]}`;
}

/** Sentences about gaps and legal holds. */
function noticeSentences(diagnosis: Diagnosis): string[] {
  const { rangeGaps = [], legalHolds = [] } = diagnosis;
  const gaps = rangeGaps.map(gapSentence);
  return [
    ...firstOf(gaps, SHOWN_GAPS, (rest) => `${rest} more gaps: see --json.`),
    ...legalHolds.map(
      (topic) =>
        `Topic ${topic} is under legal hold. Check that changing its files is permitted, and keep the quarantine.`,
    ),
  ];
}

/** Explains the uncertain segments that count as healthy. The others have a step. */
function uncertaintySentences(diagnosis: Diagnosis): string[] {
  const { uncertainSegments = [], segments, start, running, nodes } = diagnosis;
  const unhealthy = new Set(segments.map(({ segment }) => segment));
  const healthy = uncertainSegments.filter((name) => !unhealthy.has(name));
  // Beside newer data, the steps explain the uncertainty.
  if (healthy.length === 0 || diagnosis.errors.some(isNewerData)) return [];
  const names = shortList(healthy, SHOWN_NAMES);
  const finding = `The Raft state does not prove the metadata of ${names}. No copy needs a change.`;
  if (start?.order.kind === 'forbidden') return [finding];
  // A busy cluster often has an entry in flight, and would outdate a snapshot at once.
  if (hasLiveAdvice(diagnosis)) return [`${finding} This is normal during a roll or an expiry.`];
  const fetch = running.length === nodes.length ? 'Fetch' : 'Once the nodes are running, fetch';
  return [`${finding} ${fetch} the metadata with ${FETCH_COMMAND} and diagnose again.`];
}
