import { larger, smaller } from '../../basics/bigints.js';
import { endOffset, type SealedSegment } from '../../control-plane/listed-segment.js';
import type { SealContext } from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, segmentName } from '../../format/layout/names.js';
import type { Seal } from '../seal/seal-decision.js';
import { ownEntryOf, type OwnState } from './contradictions.js';
import type { Doubt } from './staleness.js';

/** Facts about one copy, read on demand. `null` means unknown. */
export interface CopyProbe {
  readonly node: string;
  readonly baseOffset: () => bigint | null;
  readonly firstTimestamp: () => bigint | null;
  /** The size that a node compares with the sealed size. */
  readonly logicalBytes: () => bigint | null;
}

const CLOCK_SKEW_MS = 60_000n;

export function sealContextOf(
  entry: SealedSegment,
  { unowned, byName, isCurrent, isExcerpt, changedAt }: Snapshot,
): SealContext {
  const { name, sealedAt = null } = entry;
  const successor = byName.get(successorOf(name));
  // An excerpt omits segments, so there only a gap before the direct successor counts.
  const gapFollows = unowned?.has(name) === true && (!isExcerpt || successor !== undefined);
  return {
    segment: name,
    sealedAt: isCurrent ? null : sealedAt,
    gapFollows,
    successorFollows: successor?.startOffset === endOffset(entry),
    // Complete Raft state can still be a backup that is older than the files.
    currentAt: isCurrent && sealedAt !== null ? larger(sealedAt, changedAt ?? sealedAt) : null,
  };
}

export interface SealFacts {
  readonly segment: string;
  /** Who claims the seal, for messages. */
  readonly source: string;
  readonly own: OwnState;
  /** `null` if the copies were not read. */
  readonly endOfCopies: bigint | null;
  readonly agreeingSizes: readonly number[];
}

type CopiesOf = (segment: string) => readonly CopyProbe[];

/** Checks whether the files contradict a seal to which the copies of a segment would be truncated or rewritten. */
export function checkSeal(
  seal: Seal,
  context: SealContext | null,
  facts: SealFacts,
  copiesOf: CopiesOf,
): Doubt | null {
  const { segment, endOfCopies, agreeingSizes } = facts;
  const gap = gapAfter(seal, context, facts, copiesOf);
  const isOverrun = (): boolean =>
    exceeds(endOfCopies, seal.endOffset) ||
    copiesOf(segment).some((copy) => exceeds(copy.logicalBytes(), seal.byteSize));
  if (gap !== null && isOverrun()) return { reason: 'unowned', detail: gap };
  const knownUntil = context?.sealedAt ?? context?.currentAt ?? null;
  if (knownUntil === null || agreeingSizes.includes(Number(seal.byteSize))) return null;
  return laterSegment(seal, knownUntil, facts, copiesOf);
}

/** Describes why the offsets after the seal would belong to no segment; `null` if they would belong to one. */
function gapAfter(
  seal: Seal,
  context: SealContext | null,
  { segment, source, own }: SealFacts,
  copiesOf: CopiesOf,
): string | null {
  const claim = `${source} seals it at offset ${seal.endOffset}`;
  const successor = successorOf(segment);
  const isFollowed =
    context?.successorFollows || ownEntryOf(successor, own)?.startOffset === seal.endOffset;
  if (isFollowed && !context?.gapFollows) return null;
  // A copy that has lost its first file starts later, so the earliest start counts.
  const starts = copiesOf(successor).flatMap((copy) => copy.baseOffset() ?? []);
  const start = starts.length > 0 ? starts.reduce(smaller) : null;
  if (exceeds(start, seal.endOffset))
    return `${claim}, but ${successor} starts at ${start} on disk`;
  return context?.gapFollows ? `${claim}, but starts the next segment later` : null;
}

/** A range that has expired completely restarts at segment 0, so a name can be used again. */
function laterSegment(
  seal: Seal,
  knownUntil: bigint,
  { segment, source }: SealFacts,
  copiesOf: CopiesOf,
): Doubt | null {
  const newer = copiesOf(segment).flatMap((copy) => {
    const writtenAt = copy.firstTimestamp();
    return exceeds(writtenAt, knownUntil + CLOCK_SKEW_MS) ? { copy, writtenAt } : [];
  });
  const [first] = newer;
  if (!first) return null;
  // Producers set timestamps, so files that confirm the seal take precedence.
  const successors = copiesOf(successorOf(segment)).filter(
    (copy) => copy.baseOffset() === seal.endOffset,
  );
  const isConfirmed = newer.some(
    ({ copy }) =>
      successors.some(({ node }) => node === copy.node) || copy.logicalBytes() === seal.byteSize,
  );
  const detail =
    `${source} describes it as of ${timeText(knownUntil)}, ` +
    `but its first record on ${first.copy.node} is from ${timeText(first.writtenAt)}`;
  return isConfirmed ? null : { reason: 'reused', detail };
}

/** A producer can set a time that is no date. */
function timeText(epochMs: bigint | null): string {
  return new Date(Number(epochMs)).toJSON() ?? `${epochMs} ms`;
}

function exceeds(value: bigint | null, limit: bigint): boolean {
  return value !== null && value > limit;
}

/** A library call can name a directory that is no segment's. The result then matches no copy. */
export function successorOf(segment: string): string {
  const id = parseSegmentName(segment);
  return id ? segmentName({ ...id, segment: id.segment + 1n }) : `${segment}-next`;
}
