import { join } from 'node:path';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import { newHashKey } from '../../format/digest/keyed-hash.js';
import { contentOf } from '../../policy/segment/model/compare-verdict.js';
import {
  hasIntactLogs,
  isMeasured,
  withoutDeclaredGaps,
} from '../../policy/segment/model/copy-holding.js';
import { differByRanges } from '../../policy/segment/digests/differ-by-ranges.js';
import { differByRecords } from '../../policy/segment/digests/differ-by-records.js';
import type { DifferingRun } from '../../policy/segment/model/differing-run.js';
import type { RangeRule } from '../../policy/segment/model/digested-range.js';
import { digestRuns, type Digests } from '../../policy/segment/digests/digests.js';
import {
  previewRepairFromDigests,
  type RemoteCopy,
} from '../../policy/segment/digests/preview-from-digests.js';
import type { ExportSource, ExportTarget } from '../../policy/segment/digests/plan-exports.js';
import type { RepairPreview } from '../../policy/segment/assess/repair-preview.js';
import {
  isCommittedBeyond,
  sourceFor,
  whySkipped,
  declaredHoles,
  type SegmentTarget,
} from '../../policy/segment/model/assessment-request.js';
import { readEntries, type InventoryEntry } from '../../engine/inventory/inventory-entry.js';
import type { EntryTexts } from '../../engine/inventory/entry-texts.js';
import { previewRepairSteps, type RepairPreviewInput } from '../../engine/repair/preview-repair.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import { mergeRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import { rangeOfRun } from '../../policy/segment/model/outline.js';
import { OpenFiles } from '../../engine/reading/open-files.js';
import {
  readCopiesSteps,
  runsOf,
  flawsOf,
  whyUnchangeable,
  backupRunsOf,
  type CopiesRead,
  type CopiesToRead,
  type ReadCopy,
} from '../../engine/reading/read-copies.js';
import { sumUpCopy } from '../../engine/reading/sum-up-copy.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { directoriesOf, unreadAt, type CopyToCompare } from './copy-location.js';
import { matchesLogGlob } from '../../format/layout/names.js';
import type { CachedListing } from '../../engine/copies/copy-files.js';
import { hasInvalidFrames } from '../../policy/common/file-offsets.js';

export interface CopiesToCompare extends Pick<CopiesToRead, 'cachedListings' | 'live' | 'drawn'> {
  readonly segment: string;
  readonly copies: readonly CopyToCompare[];
  readonly target: SegmentTarget;
  /** How the inventories split records into digest ranges; `null` without inventories. */
  readonly rule: RangeRule | null;
  /** See `ListOptions.md5`. */
  readonly md5: boolean;
  /** The first copy is a local backup, and any second one is a replica. No repair is previewed. */
  readonly comparesBackup?: boolean;
  /** See `ListOptions.readsOnce`. */
  readonly readsOnce?: boolean;
  /**
   * Requests a repair preview. Copies on several hosts are always assessed, to determine which
   * ranges to export.
   */
  readonly previewOptions?: Pick<
    RepairPreviewInput,
    'kept' | 'donors' | 'unproven' | 'prefer' | 'reconstruction'
  > & {
    readonly isUnlisted: boolean;
  };
}

export interface CopiesCompared {
  /** Parallel to the requested copies. */
  readonly readings: readonly CopyReading[];
  /** Offset ranges in which the readable copies differ. */
  readonly differs: readonly DifferingRun[];
  /** Only for `comparesBackup`: the backup's intact records, also after corruption. Absent if it is unreadable. */
  readonly intactOffsets?: readonly OffsetRange[];
  /** Absent if no preview was requested or the copies are clearly healthy. */
  readonly repairPreview?: RepairPreview;
  /** Errors encountered during the assessment. */
  readonly problems?: readonly Problem[];
}

interface LoadedCopy extends CopyToCompare {
  readonly reading: CopyReading;
  readonly skipped: string | null;
  /** Set for a local copy; `entry` is set for a copy from an inventory. */
  readonly files: ReadCopy | null;
  readonly entry: InventoryEntry | null;
}

/** Reads a segment's copies and finds where they differ. Periodically yields the bytes read. */
export function* compareCopiesSteps(
  disk: Disk,
  request: CopiesToCompare,
  texts: EntryTexts,
): Interruptible<CopiesCompared> {
  const { segment, target, rule, previewOptions } = request;
  const places = request.copies.map(({ place }) =>
    place.kind === 'inventory' ? place.entry : null,
  );
  const entries = readEntries(disk, texts, places, target.seal);
  // A local copy needs MD5 to be compared with an inventory entry.
  const needsMd5 = request.md5 || entries.some((entry) => entry !== null);
  const { segmentRead, labels } = yield* readLocalCopies(disk, request, needsMd5);
  let next = 0;
  const loaded = request.copies.map((copy, at): LoadedCopy => {
    const { node, root, place, isStray } = copy;
    const entry = itemAt(entries, at);
    const label = labels?.[next];
    const files = place.kind === 'directory' ? itemAt(segmentRead.copies, next++) : null;
    const reading = entry?.reading ?? (files ? sumUpCopy(disk, files, label) : unreadAt(place, []));
    const skipped = whySkipped(previewOptions?.isUnlisted === true, isStray);
    return { node, root, place, isStray, reading, files, entry, skipped };
  });
  const copies = acrossHoles(loaded, target);
  const readings = copies.map(({ reading }) => reading);
  if (request.comparesBackup)
    return { readings, ...(yield* compareBackup(disk, copies, segmentRead, rule)) };
  const isSame = areEqual(readings);
  if (isSame && (!previewOptions || areClearlyHealthy(copies, target)))
    return { readings, differs: [] };
  // Without metadata, it is unknown which nodes should have a copy.
  const isListed = target.seal !== null || target.activeFrom !== null;
  const participants = copies.filter(({ place }) => isListed || place.kind !== 'missing');
  // A donor can be a quarantine entry.
  const sourceDisk = previewOptions?.donors ? withPaddedBackups(disk) : disk;
  const openFiles = new OpenFiles(sourceDisk);
  const bytesOf = openFiles.of(segmentRead.files);
  try {
    if (rule) {
      // Identical copies have identical range digests, so reuse the inventory's.
      const twin = isSame ? entries.find((entry) => entry !== null)?.digests : undefined;
      const digest = function* (files: ReadCopy): Interruptible<Digests> {
        const { ranges, doubtful } = twin ?? (yield* digestRuns(runsOf(files), bytesOf, rule));
        return { ranges, doubtful, ...flawsOf(files, openFiles) };
      };
      const digestTarget = { ...target, crossChecks: previewOptions !== undefined };
      return { readings, ...(yield* compareByDigests(disk, participants, digestTarget, digest)) };
    }
    const replicas = copies.flatMap(({ node, isStray, files, reading }) =>
      files && reading.scanned && !isStray ? { node, reading, runs: runsOf(files) } : [],
    );
    const differs = areEqual(replicas.map(({ reading }) => reading))
      ? []
      : yield* differByRecords(replicas, bytesOf);
    if (!previewOptions) return { readings, differs };
    const previewRequest = {
      ...target,
      segment,
      ...previewOptions,
      copies: participants.flatMap((copy) => localCopy(copy, segment)),
    };
    return {
      readings,
      differs,
      ...(yield* previewRepairSteps(sourceDisk, previewRequest, segmentRead, openFiles)),
    };
  } finally {
    openFiles.close();
  }
}

/** Drops the gaps between files that are declared lost, so that no later check takes them for missing records. */
function acrossHoles(copies: readonly LoadedCopy[], target: SegmentTarget): readonly LoadedCopy[] {
  const files = copies.flatMap(({ reading }) => reading.holding.files);
  const holes = declaredHoles(target, files);
  if (holes.length === 0) return copies;

  return copies.map((copy) => {
    const holding = withoutDeclaredGaps(copy.reading.holding, holes);
    return { ...copy, reading: { ...copy.reading, holding } };
  });
}

/** Compares exactly the runs that it reports as intact, so that no uncompared record counts as different. */
function* compareBackup(
  disk: Disk,
  [backup, replica]: readonly LoadedCopy[],
  segmentRead: CopiesRead,
  rule: RangeRule | null,
): Interruptible<Pick<CopiesCompared, 'differs' | 'intactOffsets'>> {
  if (!backup?.files || !backup.reading.scanned) return { differs: [] };
  const openFiles = new OpenFiles(disk);
  const bytesOf = openFiles.of(segmentRead.files);
  try {
    const runs = backupRunsOf(backup.files, openFiles);
    const intactOffsets = mergeRanges(runs.map(rangeOfRun));
    if (!replica?.reading.scanned || areEqual([backup.reading, replica.reading]))
      return { differs: [], intactOffsets };

    if (replica.files) {
      const own = { node: replica.node, runs: runsOf(replica.files) };
      const differs = yield* differByRecords([{ node: backup.node, runs }, own], bytesOf);
      return { differs, intactOffsets };
    }

    if (!replica.entry?.digests || !rule) return { differs: [], intactOffsets };
    const { ranges } = yield* digestRuns(runs, bytesOf, rule);
    const digested = { node: replica.node, ranges: replica.entry.digests.ranges };
    return { differs: differByRanges([{ node: backup.node, ranges }, digested]), intactOffsets };
  } finally {
    openFiles.close();
  }
}

/** Reads the local copies, with the cheapest digests that can compare them. */
function* readLocalCopies(
  disk: Disk,
  request: CopiesToCompare,
  needsMd5: boolean,
): Interruptible<{ segmentRead: CopiesRead; labels: readonly string[] | null }> {
  const { copies, target, previewOptions, cachedListings } = request;
  // Preallocation gives different copies one size, so only the sealed size suggests that they are identical.
  const areApart =
    request.readsOnce === true &&
    cachedListings?.some((listing) => listing?.bytes !== Number(target.seal?.byteSize));
  const toRead = {
    ...request,
    ...(areApart && { blockKey: newHashKey() }),
    paths: directoriesOf(copies),
    tolerant: previewOptions !== undefined,
    seal: target.seal,
    endOffset: target.seal && target.seal.endOffset,
  };
  if (!needsMd5 && !areApart && cachedListings && mayBeIdentical(cachedListings)) {
    const segmentRead = yield* readCopiesSteps(disk, {
      ...toRead,
      hashing: { key: null, scope: 'nothing' },
    });
    const labels = labelCopies(segmentRead.copies);
    if (labels) return { segmentRead, labels };
  }
  const hashing = { key: needsMd5 ? null : newHashKey(), scope: 'all' } as const;
  return { segmentRead: yield* readCopiesSteps(disk, { ...toRead, hashing }), labels: null };
}

/** @param digest computes the inventory digests of a local copy. */
function* compareByDigests(
  disk: Disk,
  copies: readonly LoadedCopy[],
  target: ExportTarget,
  digest: (files: ReadCopy) => Interruptible<Digests>,
): Interruptible<Pick<CopiesCompared, 'differs' | 'repairPreview'>> {
  const remoteCopies: RemoteCopy[] = [];
  for (const copy of copies) {
    const { root, entry, files, reading } = copy;
    const digests =
      files && reading.scanned
        ? { ...(yield* digest(files)), directory: files.path }
        : entry && { ...entry.digests, directory: join(root ?? '.', entry.directory) };
    remoteCopies.push(
      remoteCopy(copy, digests, files ? whyUnchangeable(disk, files) : entry && entry.refusal),
    );
  }
  const replicas = remoteCopies.flatMap(({ content }, at) =>
    typeof content === 'string' || itemAt(copies, at).isStray ? [] : content,
  );
  return {
    differs: differByRanges(replicas),
    repairPreview: previewRepairFromDigests(remoteCopies, target),
  };
}

function localCopy(
  { node, root, place, skipped }: LoadedCopy,
  segment: string,
): RepairPreviewInput['copies'] {
  if (root === null) return [];
  const exists = place.kind === 'directory';
  const readError = place.kind === 'unreadable' ? place.readError : null;
  return [
    {
      node,
      logRoot: root,
      directory: ('path' in place ? place.path : null) ?? join(root, segment),
      exists,
      readError,
      skipped,
    },
  ];
}

function remoteCopy(
  copy: LoadedCopy,
  digests: Pick<ExportSource, keyof Digests | 'directory'> | null,
  refusal: string | null,
): RemoteCopy {
  const { node, root, skipped } = copy;
  const { holding, scanned, settled, settledByNode = false } = copy.reading;
  const head = {
    node,
    skipped,
    refusal,
    fenced: holding.fenced === true,
    settled: settled !== null || settledByNode,
    settledByNode,
  };
  return isMeasured(holding) && scanned && digests
    ? { ...head, content: { node, root, holding, scanned, role: sourceFor(copy).role, ...digests } }
    : { ...head, content: holding.status === 'missing' ? 'missing' : 'unreadable' };
}

/** Whether the digests prove the copies identical, which requires that no copy is corrupt. */
function areEqual(readings: readonly CopyReading[]): boolean {
  const [one] = readings;
  return readings.every(
    ({ holding }) =>
      hasIntactLogs(holding) && one !== undefined && contentOf(holding) === contentOf(one.holding),
  );
}

/**
 * Whether identical copies can skip the assessment: every replica is present, matches the metadata
 * exactly and has no unexpected marker.
 */
function areClearlyHealthy(copies: readonly LoadedCopy[], target: SegmentTarget): boolean {
  const { absent, seal, activeFrom } = target;
  const isClearlyHealthy = ({
    holding,
    unfinished,
    settled,
    settledByNode = false,
  }: CopyReading): boolean =>
    holding.status === 'ok' &&
    !isCommittedBeyond(target, holding.nextOffset) &&
    unfinished === undefined &&
    holding.gaps.length === 0 &&
    holding.files.every(
      (file) => file.size === file.valid && file.namedEnd === undefined && !hasInvalidFrames(file),
    ) &&
    (seal
      ? holding.firstOffset === seal.startOffset &&
        holding.nextOffset === seal.endOffset &&
        holding.bytes === Number(seal.byteSize)
      : holding.firstOffset === activeFrom &&
        // Only the assessment sees whether an empty last file is sealed.
        holding.files.at(-1)?.records !== 0 &&
        !holding.fenced &&
        !settled &&
        !settledByNode);
  return (
    absent.length === 0 &&
    copies.every(({ skipped, reading }) => skipped === null && isClearlyHealthy(reading))
  );
}

/*
 * Compares local copies without hashing them. Reading in lockstep shows which copies are identical,
 * and copies whose records differ in total size cannot have the same records.
 */

/** Whether the listings allow the copies to be identical, so that labels are likely to suffice. */
function mayBeIdentical(listings: readonly (CachedListing | null)[]): boolean {
  const layouts = listings.flatMap((listing) => {
    const names = listing?.entries.map(({ name }) => name).filter(matchesLogGlob) ?? [];
    return listing && names.length > 0 ? `${listing.bytes} ${names.sort().join()}` : [];
  });
  return new Set(layouts).size <= 1;
}

/**
 * Labels the copies of a segment. Readable copies with the same label have identical log files, and
 * those with different labels have different records.
 *
 * @returns `null` if only digests can tell whether two copies have the same records.
 */
function labelCopies(copies: readonly ReadCopy[]): string[] | null {
  const originals: ReadCopy[] = [];
  const labels: string[] = [];
  for (const copy of copies) {
    if (copy.failures.length > 0 || copy.files.length === 0) {
      labels.push('none');
      continue;
    }
    let index = originals.findIndex((original) => areIdentical(original, copy));
    if (index < 0) {
      if (!originals.every((original) => mustDiffer(original, copy))) return null;
      index = originals.push(copy) - 1;
    }
    labels.push(`copy${index}`);
  }
  return labels;
}

/** Identical files share one scan result. */
function areIdentical(a: ReadCopy, b: ReadCopy): boolean {
  return (
    a.files.length === b.files.length &&
    a.files.every(({ scanned }, at) => scanned === b.files[at]?.scanned)
  );
}

function mustDiffer(a: ReadCopy, b: ReadCopy): boolean {
  // The size includes undecodable batches, which a digest omits.
  if ([...a.files, ...b.files].some(({ scanned }) => hasInvalidFrames(scanned))) return false;
  return recordBytes(a) !== recordBytes(b);
}

function recordBytes({ files }: ReadCopy): number {
  return sumOf(files, ({ scanned }) => scanned.logicalBytes);
}
