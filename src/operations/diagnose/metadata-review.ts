import { sumOf } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import type { BackupRecords } from '../../policy/runbook/backups.js';
import type { Unlisted, StalenessReason } from '../../policy/metadata/staleness.js';
import { recordsAmong } from '../../policy/findings/segments.js';
import { isMeasured } from '../../policy/model/copy-holding.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import { MetadataCheck } from '../../policy/metadata/check-metadata.js';
import { isOfEarlierSegment } from '../../policy/runbook/earlier-backup.js';
import { directoriesOf, type CopyToCompare } from '../compare/copy-location.js';
import { probeCopy } from '../../engine/cluster/cluster-files.js';
import type { LocatedSegment } from './recheck.js';
import type { DiagnoseRequest, Survey } from './survey.js';

export interface MetadataFindings {
  readonly staleness: Map<string, StalenessReason>;
  readonly unlisted: Map<string, Unlisted>;
  /** Expired or purged segments that a node has not deleted yet. */
  readonly leftovers: Set<string>;
}

/** Collects the input of the metadata check during a survey of log directories and inventories. */
export class MetadataReview {
  /** Only unhealthy segments and their successors are stored. */
  readonly #locations = new Map<string, readonly CopyToCompare[]>();
  readonly #populatedNodes = new Set<string>();
  #unread: ReadonlySet<string> = new Set();

  /** Returns the request to pass to the survey. */
  observe(request: DiagnoseRequest): DiagnoseRequest {
    let wasHealthy = true;
    if (request.unread) this.#unread = request.unread.names;
    return {
      ...request,
      onCompared: (examined, healthy) => {
        const { segment, copies } = examined;
        if (!healthy || !wasHealthy) this.#locations.set(segment.segment, copies);
        wasHealthy = healthy;
        for (const copy of copies) if (exists(copy)) this.#populatedNodes.add(copy.node);
        request.onCompared?.(examined, healthy);
      },
    };
  }

  findings(
    disk: Disk,
    snapshot: Snapshot | null,
    { unhealthy, repairPreviews }: Survey,
  ): MetadataFindings {
    const findings: MetadataFindings = {
      staleness: new Map(),
      unlisted: new Map(),
      leftovers: new Set(),
    };
    if (!snapshot || unhealthy.length === 0) return findings;
    const locationsOf = (segment: string) => this.#locations.get(segment) ?? [];
    const unreadOn = (segment: string): readonly string[] =>
      (this.#unread.has(segment) && snapshot.byName.get(segment)?.replicaSet) || [];
    for (const node of [...this.#unread].flatMap(unreadOn)) this.#populatedNodes.add(node);
    const check = new MetadataCheck(snapshot, {
      segments: this.#locations.keys(),
      copiesOf: (segment) => [
        ...locationsOf(segment)
          .filter(exists)
          .map((copy) => probeCopy(disk, copy.node, directoriesOf([copy])[0] ?? null)),
        ...unreadOn(segment).map((node) => probeCopy(disk, node, null)),
      ],
      missingOn: (segment) =>
        locationsOf(segment).flatMap(({ node, place }) =>
          place.kind === 'missing' && this.#populatedNodes.has(node) ? node : [],
        ),
    });
    for (const { segment, unowned, copies } of unhealthy) {
      // Copies on other hosts cannot be probed, but their inventories list the offsets.
      const hasUnowned = unowned && recordsAmong(unowned, copies).length > 0;
      const agreeing =
        repairPreviews.get(segment)?.conflictRecords === 0n ? [...copies.values()] : [];
      const sizes = agreeing
        .filter(isMeasured)
        .map(({ files }) => sumOf(files, ({ size }) => size));
      const doubt = check.stalenessOf(segment, sizes) ?? (hasUnowned ? 'unowned' : null);
      const unlisted = check.whyUnlisted(segment);
      if (doubt !== null) findings.staleness.set(segment, doubt);
      if (unlisted !== null) findings.unlisted.set(segment, unlisted);
      if (check.isLeftover(segment)) findings.leftovers.add(segment);
    }
    return findings;
  }
}

function exists({ place }: CopyToCompare): boolean {
  return place.kind === 'directory' || place.kind === 'inventory';
}

/** If a segment's metadata may be stale, replaces its planned changes with a metadata refresh. */
export function deferIfMetadataStale(
  diagnosis: SegmentDiagnosis,
  doubt: StalenessReason | undefined,
): SegmentDiagnosis {
  if (doubt === undefined) return diagnosis;
  const copies = diagnosis.copies.map((copy) =>
    copy.need === 'repair' ||
    copy.need === 'settle' ||
    (copy.need === 'keep' && copy.status === 'missing')
      ? { ...copy, need: 'retake' as const }
      : copy,
  );
  const isGone = copies.every(({ status }) => status === 'missing');
  return { ...diagnosis, copies, ...(isGone && { lost: [] }) };
}

export function isEarlierBackup(
  disk: Disk,
  backup: BackupRecords,
  { locations }: LocatedSegment,
  openedAt: bigint | null,
): boolean {
  const [current = null] = directoriesOf(locations.filter(({ isStray }) => !isStray));
  const startedAt = openedAt ?? probeCopy(disk, 'cluster', current).firstTimestamp();
  return isOfEarlierSegment(backup, probeCopy(disk, 'backup', backup.directory), startedAt);
}
