import { groupBy } from '../../basics/lists.js';
import { rfc3339 } from '../../basics/timestamp.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { fetchableCopies } from '../../policy/runbook/backfills.js';
import { notKnownSentences } from '../../policy/findings/segments/not-known.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import { count, stretchesText, SHOWN_LOSSES, number } from '../../basics/counting.js';
import { givenUpLines } from '../../policy/findings/given-up.js';
import { SEGMENT_FINDINGS } from '../../policy/findings/kinds.js';
import { firstOf, sentenceList } from '../words.js';
import { withoutSentences } from './step-text.js';

const SHOWN_KEPT = 3;

/** What is worth knowing of a cluster, healthy or not: a sentence or two each. */
export function remarksOf(diagnosis: Diagnosis): string[] {
  return [
    ...pastLossRemarks(diagnosis),
    ...leftoverRemarks(diagnosis),
    ...nodeRemarks(diagnosis),
    ...backfillRemarks(diagnosis),
  ];
}

function leftoverRemarks({ leftovers, earlierBackups }: Diagnosis): string[] {
  const list = (names: readonly string[]): string =>
    sentenceList(firstOf(names, SHOWN_KEPT, (rest) => `${number(rest)} more`));
  const remarks: string[] = [];
  if (leftovers)
    remarks.push(
      `Expired or purged, but still on disk: ${list(leftovers)}. Running nodes delete such copies.`,
    );
  if (earlierBackups)
    remarks.push(
      `Ignored backups whose timestamps suggest a deleted segment of the same name: ${list(earlierBackups)}.`,
    );
  return remarks;
}

/** More missing copies than these are a lost disk, which takes long to fill while all nodes stand still. */
const FEW_COPIES = 20;

function backfillRemarks({ segments }: Diagnosis): string[] {
  return [...groupBy(segments.flatMap(fetchableCopies), ({ node }) => node)]
    .filter(([, { length }]) => length > FEW_COPIES)
    .map(
      ([node, { length }]) =>
        `${node} lacks ${count(length, 'sealed segment')} that it can fetch itself while it runs. For shorter steps that leave them to it, add --backfill.`,
    );
}

/** Records that were given up, or that only a kept copy still has. */
export function pastLossRemarks({ filled, kept, steps }: Diagnosis): string[] {
  const remarks = givenUpLines(filled);
  for (const { directory, offsets } of kept.slice(0, SHOWN_KEPT)) {
    remarks.push(`${directory} has records that the cluster does not: ${stretchesText(offsets)}.`);
  }
  if (kept.length > SHOWN_KEPT)
    remarks.push(
      `--json names ${count(kept.length - SHOWN_KEPT, 'more such copy', 'more such copies')}.`,
    );
  if (kept.length > 0 && steps.length === 0)
    remarks.push('To get them out: malachi explain rescue.');
  return remarks;
}

function filelessRemarks({ activeWithoutFiles = [] }: Diagnosis): string[] {
  if (activeWithoutFiles.length === 0) return [];
  const names = activeWithoutFiles.map(({ segment, openedAt }) =>
    openedAt === null ? segment : `${segment} (opened at ${rfc3339(openedAt) ?? openedAt})`,
  );
  return [
    `No replica has a log file for ${sentenceList(firstOf(names, SHOWN_LOSSES, (rest) => `${rest} more (see --json)`))}. ` +
      'This is normal for an active segment that has received no records. ' +
      'Any records produced since the segment was opened are lost, and the nodes will reuse their offsets.',
  ];
}

/** Nodes that run, and those that are done without. */
export function nodeRemarks(diagnosis: Diagnosis): string[] {
  const { running, without, lagging, notKnown, steps } = diagnosis;
  const remarks = filelessRemarks(diagnosis);
  if (running.length > 0) remarks.push(`Running: ${sentenceList(running)}.`);
  if (lagging.length > 0) {
    remarks.push(
      `The copies of ${count(lagging.length, 'active segment')} end at different offsets, as is usual while nodes write.`,
      ...notKnownSentences(notKnown),
    );
  }
  return steps.some(({ kind }) => kind === 'start')
    ? remarks
    : [...remarks, ...withoutSentences(without)];
}

/** Which records cannot be had any more, and when they were written: a sentence each. */
export function lossSentences(segments: readonly SegmentDiagnosis[]): string[] {
  // The step that decides a conflict tells of it.
  const { conflict, notKnown } = SEGMENT_FINDINGS;
  const byKind = Object.values(SEGMENT_FINDINGS)
    .filter((kind) => kind !== conflict && kind !== notKnown)
    .map((kind) => kind.tell(segments));
  const sentences = byKind.flatMap((ofKind) => ofKind.slice(0, SHOWN_LOSSES));
  const rest = byKind.flat().length - sentences.length;
  if (rest > 0) sentences.push(`And ${number(rest)} more: see --json.`);
  return [...sentences, ...notKnown.tell(segments)];
}

/** From when inventories are, the oldest of which was taken then (ms since 1970). */
export function ageSentence(takenAt: bigint): string {
  return `As the inventories have it, the oldest of which was taken at ${rfc3339(takenAt) ?? takenAt}: later damage is not in them.`;
}
