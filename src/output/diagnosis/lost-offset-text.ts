/* What a diagnosis says about offsets that a seal has declared lost, or that an operator's seal would. */
import { count, offsetRangesText, MAX_LISTED_RANGES } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import { countOffsets, edgesOf } from '../../basics/offset-ranges.js';
import { isOperatorSeal, type LostStretch } from '../../control-plane/lost-offsets.js';
import type { LostOffsetFindings } from '../../operations/diagnose/lost-offset-findings.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import type { BlockedSegment } from '../../policy/metadata/blocked-segments.js';
import { lostStretchText } from '../../policy/segment/findings/declared-loss.js';
import type { Note } from '../../report-viewer/data/diagnosis-model.js';
import { note, warning } from '../notes.js';
import { firstOf, sentenceList } from '../words.js';
import { exportRecordsCommand } from '../../policy/advice/steps/backups.js';
import type { ExcludedRecords } from '../../operations/diagnose/excluded-records.js';

export function lostOffsetNotes(findings: LostOffsetFindings): Note[] {
  const { declaredLosses = [], excludedRecords = [], blockedSegments = [] } = findings;
  const sameRecords = Map.groupBy(excludedRecords, ({ segment, offsets, isReplica }) =>
    [segment, isReplica, ...offsets.flatMap(edgesOf)].join(),
  );
  return [
    ...shortList(blockedSegments.map(blockedSentences), 'blocked segment').map(warning),
    ...declaredSentences(declaredLosses).map(note),
    ...[...sameRecords.values()].map(excludedNote),
  ];
}

/** Names the lost offsets of one seal. */
function lostOffsetsText(lost: readonly LostStretch[]): string {
  if (isOperatorSeal(lost))
    return `the offsets from ${itemAt(lost, 0).from} on (an operator's seal)`;
  return sentenceList(
    firstOf(lost.map(lostStretchText), MAX_LISTED_RANGES, (rest) => `${rest} more`),
  );
}

function declaredSentences(losses: NonNullable<LostOffsetFindings['declaredLosses']>): string[] {
  if (losses.length === 0) return [];
  const sentences = [...Map.groupBy(losses, ({ segment }) => segment)].map(
    ([segment, lost]) => `${segment} was sealed without ${lostOffsetsText(lost)}.`,
  );
  // The corrupt frames of a hole are still in the original file.
  const advice = losses.every((stretch) => isOperatorSeal([stretch]))
    ? ''
    : ' To export what remains of such records, see "malachi explain lost_offsets".';
  return [
    `${shortList(sentences, 'such segment').join(' ')} Consumers skip lost offsets, which need no repair.${advice}`,
  ];
}

function blockedSentences({ segment, nodes, offsets }: BlockedSegment): string {
  const [have, are] = nodes.length === 1 ? ['has', 'is'] : ['have', 'are'];
  return (
    `${segment} takes no writes while ${sentenceList(nodes)} ${are} down. Do not seal the range manually: ` +
    `that would permanently discard ${recordsText({ offsets })}, which only ${nodes.length === 1 ? 'that node' : 'those nodes'} ${have}. ` +
    'Follow the advice below instead.'
  );
}

/** @param copies have the same records. */
function excludedNote(copies: readonly ExcludedRecords[]): Note {
  const first = itemAt(copies, 0);
  const { segment, node, directory, offsets, isReplica } = first;
  const nodes = sentenceList(copies.map((copy) => copy.node));
  const fate = isReplica
    ? 'The server truncates such records without a backup, so start those nodes only after a plan or settle has backed the records up. That needs --trust-metadata if a majority has them.'
    : 'No node serves these copies, which are outside the replica set. If healing adds such a node again, the server truncates the records without a backup.';
  return {
    text: `${segment}: ${recordsText(first)} on ${nodes} may have been acknowledged, but an operator's seal excludes those offsets. ${fate} To export the records from ${node}:`,
    commands: [renderCommand(exportRecordsCommand(directory, offsets))],
    ...(isReplica && { isWarning: true }),
  };
}

function recordsText({ offsets }: Pick<BlockedSegment, 'offsets'>): string {
  return `${count(countOffsets(offsets), 'record')} (${offsetRangesText(offsets)})`;
}

function shortList(sentences: readonly string[], noun: string): string[] {
  return firstOf(
    sentences,
    MAX_LISTED_RANGES,
    (rest) => `${count(rest, `more ${noun}`)}: see --json.`,
  );
}
