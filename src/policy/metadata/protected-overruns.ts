/*
 * The overruns that only `--trust-metadata` may remove: those that a majority has or may have (exceeded-seals.ts).
 * `authorize` decides whether a seal can be relied on. Every route that then truncates a copy asks here too.
 */
import { larger } from '../../basics/bigints.js';
import { count, sentenceList } from '../../basics/counting.js';
import type { MeasuredCopy, NodeCopies } from '../../documents/inventory.js';
import { isSealedByOperator } from '../../control-plane/listed-segment.js';
import { isOperatorSeal } from '../../control-plane/lost-offsets.js';
import { sealOf, type Seal } from '../../control-plane/seal.js';
import { refusalFor, type Change, type Refusal, type SealEvidence } from './authorize.js';
import type { ClusterFiles, CopyProbe } from './cluster-files.js';
import { ownEntryOf, raftStanding } from './contradictions.js';
import {
  exceedingMajority,
  excessOf,
  sampleByWrittenBytes,
  type BlankSpace,
  type ExceedingMajority,
  type Excess,
  type ReplicaCopy,
} from './exceeded-seals.js';
import { isTrusted, type MajorityReason } from './staleness.js';

export interface SealClaim extends Pick<Change, 'segment' | 'saved'> {
  /** The nodes that were not given, although their copies may exceed the seal. */
  readonly unreadNodes?: readonly string[] | undefined;
}

export interface ExceededSeal extends ExceedingMajority {
  readonly seal: Seal;
  readonly copies: readonly ReplicaCopy[];
  readonly replicaSet: readonly string[];
  /** Only a saved batch shows the majority, because its other copies are on other hosts. */
  readonly isFromBatch?: true;
}

/**
 * Returns `null` if the segment has no seal, or if too few of its replicas exceed it.
 *
 * @param copies from `probedCopies` or `measuredCopies`.
 */
export function findExceededSeal(
  { snapshot, own, files }: SealEvidence,
  { segment, saved, unreadNodes = [] }: SealClaim,
  copies: readonly ReplicaCopy[],
  blankSpace?: BlankSpace,
): ExceededSeal | null {
  const entry = snapshot?.byName.get(segment);
  const seal = entry?.state === 'sealed' ? sealOf(entry) : saved?.seal;
  if (!seal) return null;

  const replicaSet = (entry ?? ownEntryOf(segment, own) ?? saved?.context)?.replicaSet ?? [];
  const related = copies.filter(
    ({ node }) =>
      replicaSet.includes(node) || !isOtherHistory(node, replicaSet, files.copiesOf(segment)),
  );
  const unknown = [
    ...replicaSet
      .filter((node) => files.unmountedNodes?.includes(node))
      .map((node): ReplicaCopy => ({ node, unknown: 'unmounted' })),
    ...unreadNodes.map((node): ReplicaCopy => ({ node, unknown: 'unread' })),
  ];

  // Without a replica set, nothing says how many copies are a majority.
  const majority =
    replicaSet.length > 0 &&
    exceedingMajority(seal, replicaSet, [...related, ...unknown], blankSpace);
  if (majority) return { ...majority, seal, copies, replicaSet };
  if (!saved?.majority) return null;

  const excesses = new Map<string, Excess>();
  for (const copy of copies.filter(({ bytes }) => bytes !== seal.byteSize)) {
    const excess = excessOf(copy, seal);
    if (excess) excesses.set(copy.node, excess);
  }
  const { majority: evidence } = saved;
  const isProtected = evidence !== 'sizes_only';
  return { evidence, excesses, isProtected, seal, copies, replicaSet, isFromBatch: true };
}

/**
 * Whether a stray starts with another record than the replicas. Its records then say nothing about this seal.
 * Example: n4 was down when s0 expired, and the name now belongs to a shorter segment on n1, n2 and n3.
 */
export function isOtherHistory(
  stray: string,
  replicaSet: readonly string[],
  probes: readonly CopyProbe[],
): boolean {
  const timesOn = (nodes: readonly string[]): bigint[] =>
    probes.filter(({ node }) => nodes.includes(node)).flatMap((one) => one.firstTimestamp() ?? []);

  const [strayTime] = timesOn([stray]);
  const replicaTimes = timesOn(replicaSet);
  return strayTime !== undefined && replicaTimes.length > 0 && !replicaTimes.includes(strayTime);
}

/** Lists the unconfirmed seals for which the empty log directory of `node` could complete a majority. */
export function segmentsHiddenBy(node: string, evidence: SealEvidence): string[] {
  const { snapshot, files, trusted } = evidence;
  const isHidden = (segment: string): boolean => {
    const copies = probedCopies(files, segment);
    const exceeded = findExceededSeal(evidence, { segment }, copies, 'beside_overrun');
    return exceeded?.evidence === 'unmounted' && exceeded.isProtected;
  };
  return (snapshot?.segments ?? [])
    .filter(({ state, replicaSet }) => state === 'sealed' && replicaSet.includes(node))
    .map(({ name }) => name)
    .filter((segment) => !isTrusted(segment, trusted, snapshot) && isHidden(segment));
}

/** The copies of a segment, for a caller that has not measured them. */
export function probedCopies({ copiesOf }: ClusterFiles, segment: string): ReplicaCopy[] {
  return copiesOf(segment).map((probe) => ({
    node: probe.node,
    bytes: probe.logicalBytes(),
    records: probe,
  }));
}

/** The copies of a segment, with the sizes that were measured on their nodes or in inventories. */
export function measuredCopies(
  { copiesOf }: ClusterFiles,
  nodes: readonly NodeCopies[],
  segment: string,
): ReplicaCopy[] {
  const probes = copiesOf(segment);
  const found: ReplicaCopy[] = [];
  for (const { node, copies, complete } of nodes) {
    const copy = copies.get(segment);
    // An incomplete listing can hide the copy, which then counts as unreadable.
    if (copy === undefined && complete) continue;

    const records = probes.find((probe) => probe.node === node) ?? inventoriedRecords(copy);
    const hasFileFault = copy?.fileFault !== undefined;
    found.push({ node, bytes: copy?.storedBytes ?? null, records, hasFileFault });
  }
  return found;
}

function inventoriedRecords(copy: MeasuredCopy | null | undefined): ReplicaCopy['records'] {
  const end = copy?.recordsEnd;
  if (!end) return undefined;

  return {
    sampleSeal: sampleByWrittenBytes(end.writtenBytes),
    endOffset: () => end.endOffset,
    framesEndOffset: () => end.framesEndOffset,
  };
}

/**
 * Refuses to truncate the copies on `nodes`, if one of them belongs to the majority. That includes a corrupt copy.
 * Example: n2 has the record at the seal intact, and n3 has it with a flipped bit. Once n3 is truncated, the next
 * run would take the record on n2 for an ordinary overrun.
 */
export function refuseTruncation(
  evidence: SealEvidence,
  claim: SealClaim,
  exceeded: ExceededSeal | null,
  nodes: readonly string[],
): Refusal | null {
  if (!exceeded?.isProtected) return null;
  if (!nodes.some((node) => exceeded.excesses.has(node))) return null;
  if (isTrusted(claim.segment, evidence.trusted, evidence.snapshot)) return null;

  const doubt = {
    reason: majorityReason(evidence, claim, exceeded),
    detail: detailOf(exceeded),
    isOperatorSeal: isOperatorSeal(exceeded.seal.lost),
  };
  return refusalFor(evidence, claim, doubt);
}

/** The reason selects the remedy. Newer metadata cannot change a seal that a Raft majority has committed. */
export function majorityReason(
  { snapshot, own }: Pick<SealEvidence, 'snapshot' | 'own'>,
  { segment, saved }: SealClaim,
  { evidence }: Pick<ExceedingMajority, 'evidence'>,
): MajorityReason {
  if (evidence === 'unreadable') return 'unreadable_majority';
  if (evidence === 'unmounted') return 'unmounted_majority';
  if (evidence === 'sizes_only') return 'unread_majority';
  if (evidence === 'unread') return saved ? 'unread_majority' : 'absent_majority';

  // An operator's seal explains the majority, and only the cluster can have recorded it.
  const entry = snapshot?.byName.get(segment);
  if (isSealedByOperator(entry) || isOperatorSeal(saved?.seal.lost ?? []))
    return 'committed_majority';

  const isOnVolumes = raftStanding(segment, entry, own) === 'same';
  const isFromRaft = snapshot ? snapshot.isCurrent : Boolean(saved?.context?.currentAt);
  return isOnVolumes || isFromRaft ? 'committed_majority' : 'majority';
}

function detailOf({ seal, copies, excesses, isFromBatch }: ExceededSeal): string {
  const nodesWith = (kind: Excess): string[] =>
    [...excesses.keys()].filter((node) => excesses.get(node) === kind);
  const clauses = [`the seal ends at offset ${seal.endOffset}`];

  const intact = nodesWith('intact');
  if (intact.length > 0) {
    const ends = copies
      .filter(({ node }) => intact.includes(node))
      .flatMap(({ records }) => records?.endOffset() ?? []);
    const records = ends.reduce(larger, seal.endOffset + 1n) - seal.endOffset;
    clauses.push(
      `${count(records, 'record follows', 'records follow')} on ${sentenceList(intact)}`,
    );
  }

  const corrupt = nodesWith('corrupt');
  if (corrupt.length > 0) clauses.push(`a corrupt record follows on ${sentenceList(corrupt)}`);

  const unreadable = nodesWith('unreadable');
  if (unreadable.length > 0) clauses.push(`the copy on ${sentenceList(unreadable)} is unreadable`);

  const unmounted = nodesWith('unmounted');
  if (unmounted.length > 0) clauses.push(`no file was found on ${sentenceList(unmounted)}`);

  const unread = [...nodesWith('unread'), ...nodesWith('size_only')];
  if (unread.length > 0) clauses.push(`the records on ${sentenceList(unread)} were not read`);

  if (isFromBatch) clauses.push('the batch lists the segment in exceeded_seals');
  return sentenceList(clauses);
}
