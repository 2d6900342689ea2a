import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { hasCorruptCopy, type ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import {
  isMissingEverywhere,
  type SegmentDiagnosis,
} from '../../policy/segment/assess/diagnose-segment.js';
import {
  authorize,
  evidenceOf,
  type Change,
  type SealEvidence,
} from '../../policy/metadata/authorize.js';
import {
  NO_FILES,
  type ClusterFiles,
  type CopyProbe,
} from '../../policy/metadata/cluster-files.js';
import { ownEntryOf } from '../../policy/metadata/contradictions.js';
import { findExceededSeal, majorityReason } from '../../policy/metadata/protected-overruns.js';
import type { SealMajority, StalenessReason } from '../../policy/metadata/staleness.js';
import type { Unlisted } from '../../policy/metadata/unlisted.js';
import { endOfLongest, isMeasured } from '../../policy/segment/model/copy-holding.js';
import type { BackupRecords } from '../../policy/advice/steps/backups.js';
import { isOfEarlierSegment } from '../../policy/advice/steps/earlier-backup.js';
import { sealOf } from '../../control-plane/seal.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { directoriesOf, type CopyToCompare } from '../compare/copy-location.js';
import type { LocatedSegment } from './located-segment.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { mayBeExceeded, overrunNodes, surveyedReplicas } from './surveyed-replicas.js';
import type { Expiry } from '../../policy/metadata/expiry.js';
import { probeReading } from '../../engine/reading/probe-reading.js';

export interface MetadataFindings {
  readonly staleness: Map<string, StalenessReason>;
  /** The segments in which a majority exceeds the seal. `staleness` has them too, possibly for another reason. */
  readonly majorities: Map<string, SealMajority>;
  /** The segments with an overrun that could be on a majority, depending on a replica that was not given. */
  readonly awaitingReplicas: Set<string>;
  /** By segment, the nodes whose records beyond the seal are proven to be on no majority. */
  readonly minorityOverruns: Map<string, readonly string[]>;
  /** The listed segments that have or may have expired. */
  readonly expiries: Map<string, Expiry>;
  /** Omits the leftovers. */
  readonly unlisted: Map<string, Unlisted>;
  /** Expired or purged segments that a node has not deleted yet. */
  readonly leftovers: Set<string>;
  /** The unhealthy segments and their successors. */
  readonly files: ClusterFiles;
}

/** Collects the input of the metadata check during a survey of log directories and inventories. */
export class MetadataReview {
  /** Only the segments that a check can ask about are stored. */
  readonly #segments = new Map<string, Pick<ExaminedSegment, 'copies' | 'readings'>>();
  readonly #populatedNodes = new Set<string>();
  /** The first timestamps that the inventories give. Those of local copies are read on demand. */
  readonly #startTimes = new Map<string, bigint>();
  #roots: DiagnoseRequest['nodes'] = [];
  #unread: ReadonlySet<string> = new Set();
  #without: readonly string[] = [];

  /** Returns the request to pass to the survey. */
  observe(request: DiagnoseRequest, { own }: ClusterState): DiagnoseRequest {
    let wasHealthy = true;
    let hasListedCopy = false;
    this.#roots = request.nodes;
    if (request.unread) this.#unread = request.unread.names;
    if (request.without) this.#without = request.without;
    return {
      ...request,
      onCompared: (examined, healthy) => {
        const { copies, readings } = examined;
        const { segment, control } = examined.segment;
        const isUnknownToNodes = own.kind !== 'absent' && !ownEntryOf(segment, own);
        // `UnlistedSegments` asks whether any listed segment is stored, to tell idle nodes from lost volumes.
        const isFirstStored = !hasListedCopy && control !== null && copies.some(exists);
        if (isFirstStored) hasListedCopy = true;
        if (
          !healthy ||
          !wasHealthy ||
          isUnknownToNodes ||
          isFirstStored ||
          control?.state === 'active'
        )
          this.#segments.set(segment, { copies, readings });
        wasHealthy = healthy && !isUnknownToNodes;
        for (const copy of copies) if (exists(copy)) this.#populatedNodes.add(copy.node);
        for (const { firstTimestamp } of readings.values())
          if (firstTimestamp !== undefined && !this.#startTimes.has(segment))
            this.#startTimes.set(segment, firstTimestamp);
        request.onCompared?.(examined, healthy);
      },
    };
  }

  /** Reports the verdicts that a write would get. */
  findings(disk: Disk, state: ClusterState, survey: Survey): MetadataFindings {
    const { unhealthy, repairPreviews, placement, running } = survey;
    const files = state.snapshot ? this.#files(disk, state.snapshot, survey) : NO_FILES;
    const findings: MetadataFindings = {
      files,
      staleness: new Map(),
      majorities: new Map(),
      awaitingReplicas: new Set(),
      minorityOverruns: new Map(),
      expiries: new Map(),
      unlisted: new Map(),
      leftovers: new Set(),
    };
    if (!state.snapshot || (unhealthy.length === 0 && !state.separate)) return findings;
    const judge = (evidence: SealEvidence, change: Change): void => {
      // That refusal is no staleness, and would hide a later doubt.
      const ignores = [...(change.ignores ?? []), 'lost_offsets' as const];
      const verdict = authorize(evidence, { ...change, ignores });
      if (
        verdict.kind === 'refused' &&
        verdict.reason !== 'outdated' &&
        verdict.reason !== 'lost_offsets' &&
        !findings.staleness.has(change.segment)
      )
        findings.staleness.set(change.segment, verdict.reason);
    };
    const evidence = evidenceOf(state, files);
    for (const facts of unhealthy) {
      const { segment, copies, control } = facts;
      const agreeing =
        repairPreviews.get(segment)?.conflictRecords === 0n ? [...copies.values()] : [];
      const agreeingSizes = agreeing
        .filter(isMeasured)
        .map(({ files }) => sumOf(files, ({ size }) => size));
      // Running nodes seal segments at any time.
      const endOfCopies =
        running.length > 0 && control?.state === 'active' ? null : endOfLongest(facts.copies);
      judge(evidence, { segment, endOfCopies, agreeingSizes, isRepair: true });
      const readings = this.#segments.get(segment)?.readings ?? new Map();
      addMajority(findings, evidence, facts, readings, { without: this.#without, running });
      const unlisted = evidence.check?.classify(segment);
      if (unlisted === 'leftover') findings.leftovers.add(segment);
      else if (unlisted) findings.unlisted.set(segment, unlisted);
      const expiry = unlisted ? null : evidence.expiry.of(segment);
      const hasLoss = Boolean(repairPreviews.get(segment)?.lost.length);
      if (expiry && (hasLoss || expiry === 'deleted')) findings.expiries.set(segment, expiry);
    }
    if (!state.separate || running.length > 0) return findings;
    // Copies that agree with each other are still not healthy if the nodes' own state contradicts their entry.
    const ownOnly = evidenceOf(state, NO_FILES);
    for (const segment of [...placement.onDisk.keys(), ...this.#unread]) {
      const endOfCopies = placement.onDisk.get(segment) ?? null;
      judge(ownOnly, { segment, endOfCopies, ignores: ['uncertain'] });
    }
    return findings;
  }

  #startTimeOf(disk: Disk, segment: string): bigint | null {
    const localTimes = this.#roots.flatMap(
      ({ node, root }) => probeCopy(disk, node, join(root, segment)).firstIntactTimestamp() ?? [],
    );
    return localTimes[0] ?? this.#startTimes.get(segment) ?? null;
  }

  #files(disk: Disk, snapshot: Snapshot, survey: Survey): ClusterFiles {
    const { nodes, bareNodes, unhealthy } = survey;
    const corrupt = new Set(unhealthy.filter(hasCorruptCopy).map(({ segment }) => segment));
    const locationsOf = (segment: string) => this.#segments.get(segment)?.copies ?? [];
    const unreadOn = (segment: string): readonly string[] =>
      (this.#unread.has(segment) && snapshot.byName.get(segment)?.replicaSet) || [];
    for (const node of [...this.#unread].flatMap(unreadOn)) this.#populatedNodes.add(node);
    const probeOf = (segment: string, copy: CopyToCompare): CopyProbe => {
      const reading = this.#segments.get(segment)?.readings.get(copy.node);
      return reading && copy.place.kind === 'inventory'
        ? probeReading(copy.node, reading)
        : probeCopy(disk, copy.node, directoriesOf([copy])[0] ?? null);
    };
    return {
      segments: [...this.#segments.keys()],
      copiesOf: (segment) => [
        ...locationsOf(segment)
          .filter(exists)
          .map((copy) => probeOf(segment, copy)),
        ...unreadOn(segment).map((node) => probeCopy(disk, node, null)),
      ],
      startTimeOf: (segment) => this.#startTimeOf(disk, segment),
      hasCorruptCopy: (segment) => corrupt.has(segment),
      emptyNodes: [...nodes.keys()].filter((node) => !this.#populatedNodes.has(node)),
      unmountedNodes: bareNodes
        .map(({ node }) => node)
        .filter((node) => !this.#without.includes(node)),
      missingOn: (segment) =>
        locationsOf(segment).flatMap(({ node, place }) =>
          place.kind === 'missing' && this.#populatedNodes.has(node) ? node : [],
        ),
    };
  }
}

function addMajority(
  findings: MetadataFindings,
  evidence: SealEvidence,
  facts: ComparedFacts,
  readings: ExaminedSegment['readings'],
  { without, running }: Readonly<Record<'without' | 'running', readonly string[]>>,
): void {
  const { segment } = facts;
  const entry = evidence.snapshot?.byName.get(segment);
  if (entry?.state !== 'sealed') return;

  const isOnReplica = mayBeExceeded(facts.copies, readings, sealOf(entry));
  if (!isOnReplica && !mayBeExceeded(facts.strays, readings, sealOf(entry))) return;

  const replicas = surveyedReplicas(facts, readings, evidence.files.copiesOf(segment));
  const unreadNodes = facts.notSupplied.filter((node) => !without.includes(node));
  const exceeded = findExceededSeal(evidence, { segment, unreadNodes }, replicas);

  // Strays alone delay no start, because their own step saves them. But they do wait for a replica that is missing.
  const lacksReplica = exceeded?.evidence === 'unmounted' || exceeded?.evidence === 'unread';
  if (!isOnReplica && !lacksReplica) return;

  if (!exceeded) {
    findings.minorityOverruns.set(segment, overrunNodes(facts, sealOf(entry)));
    return;
  }

  // A replica that was not given raises no alarm, but the overrun waits for it, as in a `settle` without `--partial`.
  // Example: n2 and n3 exceed the seal. If a plan for n1 and n3 truncated n3, the next one would truncate n2 too.
  if (exceeded.evidence === 'unread') {
    findings.awaitingReplicas.add(segment);
    return;
  }

  // No step truncates the copy of a running node, so its overrun does not delay the return of a replaced disk.
  const holders = [...exceeded.excesses].filter(([, excess]) => excess !== 'unread');
  const isUntouched = holders.every(
    ([node, excess]) => excess === 'unmounted' || running.includes(node),
  );
  if (exceeded.evidence === 'unmounted' && isUntouched) return;

  const reason = majorityReason(evidence, { segment }, exceeded);
  findings.majorities.set(segment, { reason, nodes: holders.map(([node]) => node) });
  if (!findings.staleness.has(segment)) findings.staleness.set(segment, reason);
}

function exists({ place }: CopyToCompare): boolean {
  return place.kind === 'directory' || place.kind === 'inventory';
}

/** Replaces the planned changes to a segment whose metadata may be stale with a metadata refresh. */
export function awaitingMetadata(diagnosis: SegmentDiagnosis, expiry?: Expiry): SegmentDiagnosis {
  const copies = diagnosis.copies.map((copy) =>
    copy.need === 'repair' ||
    copy.need === 'settle' ||
    (copy.need === 'keep' && copy.status === 'missing')
      ? { ...copy, need: 'retake' as const }
      : copy,
  );
  const hasNoKnownLoss = expiry === 'deleted' || isMissingEverywhere(diagnosis);
  return { ...diagnosis, copies, ...(hasNoKnownLoss && { lost: [] }) };
}

export function isEarlierBackup(
  disk: Disk,
  backup: BackupRecords,
  { locations, firstTimestamp }: LocatedSegment,
  openedAt: bigint | null,
): boolean {
  const [current = null] = directoriesOf(locations.filter(({ isStray }) => !isStray));
  const startedAt =
    openedAt ?? firstTimestamp ?? probeCopy(disk, 'cluster', current).firstTimestamp();
  return isOfEarlierSegment(backup, probeCopy(disk, 'backup', backup.directory), startedAt);
}
