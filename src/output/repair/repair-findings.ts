import { DATA_LOSS } from '../../basics/next-command.js';
import { itemAt } from '../../basics/lists.js';
import { REMOVED_RECORDS_SUFFIX } from '../../engine/quarantine/quarantine-name.js';
import type { RepairedCopy, RepairedSegment } from '../../operations/repair/repair-result.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import {
  countOffsets,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../basics/offset-ranges.js';
import { consumerSentences } from '../../policy/segment/findings/consumer-groups.js';
import type { LostRecords } from '../../policy/segment/findings/segment-facts.js';
import { writtenTimes, suspectSentence } from '../../policy/segment/findings/segments.js';
import { isWithinPaddingLimit, type ConsumerGap } from '../../policy/segment/model/consumer-gap.js';
import {
  recoveredOffsets,
  type Conflict,
  type HealedRecord,
  type SpanFindings,
  type SplicedRecord,
} from '../../policy/segment/repair/span-findings.js';
import { CAUSE_TEXT } from '../diagnosis/plan-steps.js';
import { count, number, offsetsText, sentenceList } from '../words.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';

/** Limit for text output. JSON output lists every item. */
const SHOWN = 10;
const SHOWN_DIGEST = 12;

/**
 * Lists the missing records and the time window in which they were written.
 *
 * @param allCopiesRead whether every copy could be read.
 */
export function missingText(losses: readonly LostRecords[], allCopiesRead: boolean): string[] {
  if (losses.length === 0) return [];
  const records = countOffsets(losses);
  const lines = losses
    .slice(0, SHOWN)
    .map((range) => `missing: ${[offsetsText(range), ...writtenTimes(range)].join(', ')}`);
  const where = allCopiesRead ? 'every copy and donor' : 'every copy that could be read';
  const sum = `${count(records, 'record is', 'records are')} corrupt or missing in ${where}.`;
  return [sum, ...lines, ...more(losses.length)];
}

export function unwrittenText(unwritten: readonly OffsetRange[]): string[] {
  return unwritten.map(
    (range) =>
      `No record was ever written at ${offsetsText(range)}, because the segment was sealed at the end of an expired copy. ` +
      'No backup is needed there, and the placeholders of --fill-lost are no loss.',
  );
}

/** Lists the groups that would skip new records after the repair. */
export function consumerText(segment: string, gaps: readonly ConsumerGap[] = []): string[] {
  // Alone, --fill-lost would also replace records that can be reconstructed, and those of other segments.
  const advice =
    `Pass any backup with --donor. ${DATA_LOSS}if no backup has the records, pad the segment with placeholders: ` +
    `add --segment ${segment} --heal-bits --splice --fill-lost.`;
  return [
    ...consumerSentences(gaps),
    ...(gaps.filter(provesRecords).some(isWithinPaddingLimit) ? [advice] : []),
  ];
}

/** Reports the segment's placeholders after a repair, including any from earlier repairs. */
export function placeholderText(ranges: SpanFindings['filled'], isApplied: boolean): string[] {
  const verb = isApplied ? 'has' : 'would have';
  const lines = ranges.slice(0, SHOWN).map((range) => {
    const placeholders = range.first === range.last ? 'an empty placeholder' : 'empty placeholders';
    return `DATA LOSS: the segment ${verb} ${placeholders} instead of ${count(countOffsets([range]), 'record')} (${offsetsText(range)}).`;
  });
  return [...lines, ...more(ranges.length)];
}

/** Lists the intact frames that the repair does not use, and why. Unproven records have their own section. */
export function unusedText({
  unverified: runs = [],
  rejected = [],
  unproven = [],
}: Pick<RepairedSegment, 'unverified' | 'rejected' | 'unproven'>): string[] {
  const unverified = runs.filter((run) => {
    const listed = unproven.flatMap(({ nodes, offsets }) =>
      nodes.includes(run.in) ? offsets : [],
    );
    return subtractRanges([run], mergeRanges(listed)).length > 0;
  });
  return [
    ...unverified
      .slice(0, SHOWN)
      .map(
        (run) =>
          `unverified: ${offsetsText(run)} in ${run.in}: not used, because nothing shows that these frames belong to this segment.`,
      ),
    ...more(unverified.length),
    ...rejected.map(
      (source) =>
        `rejected: ${source.in} contradicts the chosen history and is not used from offset ${source.fromOffset} ${source.toOffset === undefined ? 'onward' : `to ${source.toOffset}`}.`,
    ),
  ];
}

/** Lists the conflicting records and the copies that have each version. */
export function conflictText(conflicts: readonly Conflict[], records: bigint): string[] {
  if (records === 0n) return [];
  const cause = conflicts.every((one) => one.cause) ? conflicts[0]?.cause : undefined;
  if (cause && !conflicts.some(hasSeveralVersions))
    return [`${count(records, 'record needs', 'records need')} a decision: ${CAUSE_TEXT[cause]}.`];
  const lines = conflicts.slice(0, SHOWN).map(({ offset, versions }) => {
    const texts = versions.map((version) => {
      return `${version.sha256.slice(0, SHOWN_DIGEST)} on ${sentenceList(version.in)}`;
    });
    return `${versions.length > 1 ? 'conflict' : 'only version'}: offset ${offset}: ${texts.join('; ')}`;
  });
  return [conflictSummary(conflicts, records), ...lines, ...more(records)];
}

/** A conflict has a single version if its only sources may hold an earlier segment of this name. */
export function hasSeveralVersions({ versions }: Conflict): boolean {
  return versions.length > 1;
}

function conflictSummary(conflicts: readonly Conflict[], records: bigint): string {
  const amount = count(records, 'record');
  if (conflicts.every(hasSeveralVersions))
    return `${amount} ${records === 1n ? 'differs' : 'differ'} between copies.`;
  if (conflicts.some(hasSeveralVersions))
    return `${amount} differ between copies or exist only in files that may belong to an earlier segment of the same name.`;
  const sources = conflicts.flatMap(({ versions }) => itemAt(versions, 0).in);
  return suspectSentence(amount, [...new Set(sources)]);
}

/**
 * Returns commands that print each version of the first conflicting record. They use `salvage`,
 * which can read past corruption.
 */
export function versionLines(
  [first]: readonly Conflict[],
  copies: readonly RepairedCopy[],
): string[] {
  if (!first) return [];
  const offset = `${first.offset}`;
  const options = [
    { flag: '--from-offset', value: offset },
    { flag: '--to-offset', value: offset },
    { flag: '--format', value: 'ndjson' },
    { flag: '--out', value: '-' },
  ];
  return first.versions.map((version) => {
    const name = itemAt(version.in, 0);
    if (name.endsWith(REMOVED_RECORDS_SUFFIX)) {
      // The entry has the other version too, which is printed first.
      const entry = name.slice(0, -REMOVED_RECORDS_SUFFIX.length);
      const both = [...options, { flag: '--include-out-of-sequence' }];
      return renderCommand({ name: 'salvage', operands: [entry], options: both });
    }
    const directory = copies.find(({ replica }) => replica === name)?.directory ?? name;
    return renderCommand({ name: 'salvage', operands: [directory], options });
  });
}

/** Lists the bit that was corrected in each healed record. */
export function healedText(records: readonly HealedRecord[]): string[] {
  const lines = records.slice(0, SHOWN).map((record) => {
    const { path, field, position, bit } = record;
    return `healed: ${offsetsText(recoveredOffsets(record))}: bit ${bit} of byte ${position} (${field}) of ${path}`;
  });
  return [...lines, ...more(records.length)];
}

/** Lists the records that were reassembled from fragments, with their source files. */
export function splicedText(records: readonly SplicedRecord[]): string[] {
  const lines = records.slice(0, SHOWN).map((record) => {
    const { blocks } = record;
    const paths = new Set(blocks.flatMap((block) => block.paths.slice(0, 1)));
    return `spliced: ${offsetsText(recoveredOffsets(record))}: ${count(blocks.length, 'part')} from ${sentenceList([...paths])}`;
  });
  return [...lines, ...more(records.length)];
}

function more(total: number | bigint): string[] {
  const rest = BigInt(total) - BigInt(SHOWN);
  return rest > 0n ? [`and ${number(rest)} more: see --json`] : [];
}
