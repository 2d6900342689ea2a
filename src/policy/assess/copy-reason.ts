import { sumOf, itemAt } from '../../basics/lists.js';
import { stretchesText } from '../../basics/counting.js';
import { isDamage } from '../../format/scan/tail.js';
import { REUSED_NAME_REASON } from '../findings/segments/reused-name.js';
import { joined, allWithout } from '../common/offset-ranges.js';
import type { Remaking } from '../model/made-record.js';
import { offsetsOf, type KnownSpan, type VersionOutline } from '../model/choice.js';
import type { CopyRange } from './copy-range.js';
import type { CopyOutcome } from './judge-copy.js';
import {
  filesOf,
  holds,
  ownerOf,
  segmentFormat,
  sourceOf,
  stretchOf,
  unverifiedOnly,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import type { Question } from '../model/question.js';

export interface CopyReason {
  /** Why a copy is not whole and not to be mended, or what a mend gives up; for a person. */
  readonly reason: string | null;
  /** A node that has whole what stood in the damage that mending cuts off: `--prefer` takes it from there. */
  readonly prefer?: string;
}

export function reasonOf(
  outline: Outline,
  copy: CopyOutcome<VersionOutline>,
  question: Question,
  isSuspect: boolean,
): CopyReason {
  if (isSuspect && copy.outcome === 'conflict') return { reason: REUSED_NAME_REASON };
  if (copy.outcome === 'mended') {
    const cut = whatIsCut(outline, copy.range, question.remaking);
    const reasons = [
      describeRejection(outline, copy.range) ?? whatIsOutside(outline, copy.range),
      describeUnverified(outline, copy.range),
      whatGivesWay(outline, copy.range, copy.spans),
      cut.reason,
    ].filter((one) => one !== null);
    return reasons.length > 0 ? { ...cut, reason: reasons.join('; ') } : cut;
  }
  return { reason: copy.outcome === 'incomplete' ? whyIncomplete(question) : copy.reason };
}

function whyIncomplete({ unread, absent, remaking }: Question): string | null {
  const donor = unread.find(({ role }) => role === 'donor');
  if (donor)
    return `--donor ${donor.name} could not be read and may have the missing records. Fix or omit it`;
  if (unread.length > 0) return 'a copy that cannot be read now may have what is missing';
  if (remaking.fillLost !== true) return null;
  if (absent.length === 0)
    return 'not filled: the metadata leaves no room for empty records there: take it anew';
  const options = absent.map((node) => `--without ${node}`).join(' ');
  return `not filled: ${absent.join(', ')} may have what is missing. Give every copy, or add ${options}`;
}

function describeRejection({ sources }: Outline, { source }: CopyRange): string | null {
  const offset = source === null ? undefined : sources[source]?.rejectedFrom;
  return offset === undefined
    ? null
    : `the repair replaces its records from offset ${offset} onward with the chosen history`;
}

function describeUnverified(outline: Outline, { source }: CopyRange): string | null {
  const { unverified = [] } = outline;
  const ownRuns = unverified.filter((run) => sourceOf(outline, run) === source);
  const offsets = unverifiedOnly(outline, ownRuns);
  return offsets.length > 0
    ? `the repair removes unverified frames (${stretchesText(offsets)}), which do not fit their position in the file`
    : null;
}

/** Frames that were only found give way unasked, though they may be another history. */
function whatGivesWay(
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
    ? `mending replaces other versions of ${stretchesText(offsets)}, which stand behind a damage`
    : null;
}

/** Records of other offsets than the segment's may be the last of another one. What stands behind a seal is nobody's. */
function whatIsOutside(outline: Outline, { source, start, end, isSeal }: CopyRange): string | null {
  // Behind a damage, a frame may be part of a value.
  const isRecord = (run: RunOutline): boolean =>
    run.chain || (start < end && !isDamage(itemAt(outline.files, run.file).verdict));
  const runs = outline.runs.filter((run) => sourceOf(outline, run) === source && isRecord(run));
  const offsets = allWithout(joined(runs.map(stretchOf)), [
    { first: start, last: end - 1n },
  ]).filter(({ first }) => !isSeal || first < start);
  return offsets.length > 0
    ? `mending cuts off ${stretchesText(offsets)}: whole, but with no place in this segment`
    : null;
}

/** No record is added behind a copy's last whole one unasked: it may never have been acknowledged. */
function whatIsCut(
  outline: Outline,
  { source, start, end, damage }: CopyRange,
  { healBits }: Remaking,
): CopyReason {
  if (!damage) {
    const records = start === end ? countMisplaced(outline, source) : 0;
    const reason = `mending cuts off ${records} records: none carries an offset that belongs here`;
    return { reason: records > 0 ? reason : null };
  }
  const size = damage.bytes === null ? '' : `${damage.bytes} bytes of `;
  const cut = `mending cuts off ${size}damage behind its last whole record, from offset ${end} on`;
  const run = outline.runs.find((one) => one.chain && holds(one, end));
  const giver = run && ownerOf(outline, run);
  if (giver && giver.role !== 'donor') {
    const reason = `${cut}: --prefer ${giver.name} takes the records that stood there from it, where they are whole`;
    return { reason, prefer: giver.name };
  }
  if (segmentFormat(outline, source) === 'batch') {
    return {
      reason: `what stands behind its last sound batch is cut off, from offset ${end} on: a damaged batch, or one whose offset nothing bears out`,
    };
  }
  return {
    reason: healBits
      ? `${cut}: no record could be made of them`
      : `${cut}; --heal-bits tries to make records of them`,
  };
}

/** How many records a node reads in a copy at other places than their offsets have. */
function countMisplaced(outline: Outline, source: number | null): number {
  const chains = outline.runs.filter((run) => run.chain && sourceOf(outline, run) === source);
  return (
    sumOf(filesOf(outline.files, source), (file) => file.records) -
    sumOf(chains, (run) => run.records)
  );
}

/** The node to prefer, so that no record is cut off that it has whole; `null` if there is none, or that would decide a conflict. */
export function nodeToPrefer({
  copies,
  conflictRecords,
}: {
  readonly copies: readonly CopyReason[];
  readonly conflictRecords: bigint;
}): string | null {
  return conflictRecords > 0n ? null : (copies.flatMap(({ prefer }) => prefer ?? [])[0] ?? null);
}
