import { DATA_LOSS } from '../../../basics/next-command.js';
import { count, offsetRangesText } from '../../../basics/counting.js';
import { sumOf, itemAt } from '../../../basics/lists.js';
import { isDamage } from '../../../format/scan/tail.js';
import { countOffsets, mergeRanges, subtractRanges } from '../../../basics/offset-ranges.js';
import type { ReasonCode } from '../findings/segment-facts.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import { offsetsOf, type KnownSpan, type VersionOutline } from '../model/choice.js';
import { remainderOf } from '../model/evidence.js';
import {
  filesOf,
  isOnlyLeftover,
  runContains,
  ownerOf,
  segmentFormat,
  sourceOf,
  rangeOfRun,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import type { ReconstructionOptions } from '../model/reconstructed-record.js';
import type { CopyOutcome } from './assess-copy.js';
import type { CopyRange } from './copy-range.js';

export interface CopyReason {
  /** For the operator: why the copy cannot be repaired, or what its repair discards. */
  readonly reason: string | null;
  readonly reasonCode?: ReasonCode;
  /** A node with intact versions of the records that the repair truncates. Use with `--prefer`. */
  readonly prefer?: string;
  /** The only loss is the corrupt tail of a donor, so the repair removes nothing from the copy. */
  readonly isDonorLoss?: true;
}

const REUSED_NAME =
  'this copy may belong to an earlier segment of the same name: it shares no record with the ' +
  'other copies, and it is fenced or much older than the segment';
const FENCES_PRIMARY =
  'fenced followers block all writes, so the repair fences this primary too. The server then seals the segment';
const REPLACES_LEFTOVER =
  'the copy is left over from a deleted segment of the same name, so the repair replaces it';

export function reasonOf(
  outline: Outline,
  copy: CopyOutcome<VersionOutline>,
  question: AssessmentRequest,
  isSuspect: boolean,
): CopyReason {
  if (isSuspect && copy.outcome === 'conflict')
    return { reason: REUSED_NAME, reasonCode: 'reused_name' };
  if (copy.outcome === 'mended') {
    const { source } = copy.range;
    const own = source === null ? null : outline.sources[source];
    if (own && isOnlyLeftover(own)) return { reason: REPLACES_LEFTOVER };
    const cut = describeTruncation(outline, copy.range, question.reconstruction);
    const reasons = [
      describeRejection(outline, copy.range) ?? describeOutOfRange(outline, copy.range),
      describeUnverified(outline, copy.range),
      describeReplacedVersions(outline, copy.range, copy.spans),
      cut.reason,
    ].filter((one) => one !== null);
    const isDonorLoss = reasons.length === 1 && copy.range.damage?.isOfDonor;
    if (reasons.length > 0)
      return {
        ...cut,
        ...(isDonorLoss && { isDonorLoss }),
        reason: reasons.join('; '),
        reasonCode: 'data_loss',
      };
    return { reason: copy.range.isActive && copy.range.fence ? FENCES_PRIMARY : null };
  }
  return { reason: copy.outcome === 'incomplete' ? whyIncomplete(outline, question) : copy.reason };
}

function whyIncomplete(
  { unproven }: Outline,
  { unread, absent, reconstruction }: AssessmentRequest,
): string | null {
  const donor = unread.find(({ role }) => role === 'donor');
  if (donor)
    return `--donor ${donor.name} could not be read and may have the missing records. Fix or omit it`;
  if (unread.length > 0) return 'an unreadable copy may have the missing records';
  if (reconstruction.fillLost !== true) return null;
  if (absent.length === 0)
    return `no placeholders inserted: they do not fit the sealed size. Refresh the metadata${unproven?.size ? `. ${DATA_LOSS}to drop the unproven records instead, add --discard-unproven SEGMENT` : ''}`;
  const options = absent.map((node) => `--without ${node}`).join(' ');
  return `no placeholders inserted: ${absent.join(', ')} may have the missing records. Supply every copy. ${DATA_LOSS}only if ${absent.length === 1 ? 'that copy is' : 'those copies are'} permanently lost, add ${options}`;
}

function describeRejection({ sources }: Outline, { source }: CopyRange): string | null {
  const own = source === null ? null : sources[source];
  const { rejectedFrom: offset, rejectedRange, discardedFrom } = own ?? {};
  if (discardedFrom !== undefined)
    return `the repair replaces the records from offset ${discardedFrom} onward as expired. Do not produce expired records again`;
  if (rejectedRange)
    return `the repair replaces its records at ${offsetRangesText([rejectedRange])} with the chosen history`;
  return offset === undefined
    ? null
    : `the repair replaces its records from offset ${offset} onward with the chosen history`;
}

function describeUnverified(outline: Outline, { source }: CopyRange): string | null {
  const { unverified = [] } = outline;
  const offsets = mergeRanges(
    unverified.filter((run) => sourceOf(outline, run) === source).map(rangeOfRun),
  );
  return offsets.length > 0
    ? `the repair removes ${count(countOffsets(offsets), 'unverified frame')} (${offsetRangesText(offsets)}), which may belong to another segment`
    : null;
}

/** Reports frames after corruption that are replaced by default, although they may be divergent. */
function describeReplacedVersions(
  outline: Outline,
  { source }: CopyRange,
  spans: readonly KnownSpan<VersionOutline>[],
): string | null {
  const ownRuns = ({ holders }: VersionOutline): RunOutline[] =>
    holders.flatMap(({ run }) => (sourceOf(outline, run) === source ? run : []));
  const offsets = offsetsOf(
    spans.filter(
      ({ version, rivals }) =>
        rivals?.flatMap(ownRuns).some(({ chain }) => !chain) === true &&
        ownRuns(version).length === 0,
    ),
  );
  return offsets.length > 0
    ? `the repair replaces conflicting versions of ${offsetRangesText(offsets)}, found after the corruption`
    : null;
}

/**
 * Reports records outside the segment's range, which may be the last surviving records of another
 * segment. Overrun belongs to no segment and is not reported.
 */
function describeOutOfRange(
  outline: Outline,
  { source, start, end, isSeal }: CopyRange,
): string | null {
  // A frame found after corruption may be embedded in a record value.
  const isRecord = (run: RunOutline): boolean =>
    run.chain || (start < end && !isDamage(itemAt(outline.files, run.file).verdict));
  const runs = outline.runs.filter((run) => sourceOf(outline, run) === source && isRecord(run));
  const offsets = subtractRanges(mergeRanges(runs.map(rangeOfRun)), [
    { first: start, last: end - 1n },
  ]).filter(({ first }) => !isSeal || first < start);
  return offsets.length > 0
    ? `the repair removes ${offsetRangesText(offsets)}: intact, but outside this segment's range`
    : null;
}

/**
 * Reports the tail that the repair truncates. Records after a copy's last intact record are only
 * restored on request, because they may never have been acknowledged.
 */
function describeTruncation(
  outline: Outline,
  { source, start, end, damage }: CopyRange,
  { healBits }: ReconstructionOptions,
): CopyReason {
  if (!damage) {
    const records = start === end ? countMisplaced(outline, source) : 0;
    const reason = `the repair removes ${records} records: their offsets do not belong to this segment`;
    return { reason: records > 0 ? reason : null };
  }
  if (damage.isReplaced)
    return {
      reason: `the repair replaces corrupt records before offset ${end} with other ones: their headers on a majority of the replicas show another history`,
    };
  const size = damage.bytes === null ? '' : `${damage.bytes} bytes of `;
  const cut = !damage.isOfDonor
    ? `the repair truncates ${size}corrupt data after the last intact record, from offset ${end} onward`
    : `the repair leaves out the corrupt tail of a donor, from offset ${end} onward`;
  const run = outline.runs.find((one) => one.chain && runContains(one, end));
  const supplier = run && ownerOf(outline, run);
  if (supplier && supplier.role !== 'donor') {
    const reason = `${cut}. Add --prefer ${supplier.name} to restore the records from that node. If other segments have conflicts, select only this segment with --segment`;
    return { reason, prefer: supplier.name };
  }
  if (!damage.isOfDonor && segmentFormat(outline, source) === 'batch') {
    const rest = remainderOf(damage, end);
    const loss = rest ? count(rest.end - end, 'record') : 'an unknown number of records';
    const advice = healBits
      ? ''
      : '. With --heal-bits --splice, a repair first tries to reconstruct it';
    return {
      reason: `the repair truncates the log after the last intact batch, from offset ${end} onward (${loss}): the next batch is corrupt or its offset cannot be verified${advice}`,
    };
  }
  return {
    reason: healBits
      ? `${cut}: no record could be reconstructed`
      : `${cut}. With --heal-bits, a repair first tries to reconstruct the records`,
  };
}

/** Counts the readable records of a copy whose offsets do not match their positions. */
function countMisplaced(outline: Outline, source: number | null): number {
  const chains = outline.runs.filter((run) => run.chain && sourceOf(outline, run) === source);
  return (
    sumOf(filesOf(outline.files, source), (file) => file.records) -
    sumOf(chains, (run) => run.records)
  );
}

/**
 * Returns the `--prefer` node that avoids truncating recoverable records. Returns `null` if there
 * is no such node, or if the option would also resolve a conflict.
 */
export function nodeToPrefer({
  copies,
  conflictRecords,
}: {
  readonly copies: readonly CopyReason[];
  readonly conflictRecords: bigint;
}): string | null {
  return conflictRecords > 0n ? null : (copies.flatMap(({ prefer }) => prefer ?? [])[0] ?? null);
}
