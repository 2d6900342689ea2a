import { basename, dirname } from 'node:path';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { isBytes } from '../../basics/realms.js';
import type { Disk } from '../../disk/disk.js';
import { requireUnchanged, type FileSource } from '../../disk/file-source.js';
import { applyFileChanges } from '../../engine/commit/apply-file-changes.js';
import { requireUntouched, type WriteOptions } from '../../engine/commit/change-copy.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { occupied, requireSpace, writeOf, type SpaceNeed } from '../../engine/commit/space.js';
import type { WriteSession } from '../../engine/commit/write-session.js';
import { listPlace, placeOf, volumeOfTarget } from '../../engine/copies/copy-targets.js';
import { sizeOf, type FileTarget } from '../../engine/copies/file-targets.js';
import {
  builderLike,
  findIndex,
  validateIndex,
  endInIndex,
} from '../../engine/reading/check-index.js';
import {
  findManifest,
  manifestStatus,
  endInManifest,
  summaryOfScan,
} from '../../engine/reading/check-manifest.js';
import { withLogFile } from '../../engine/reading/scan-log-file.js';
import { StorageError, isMissing } from '../../errors.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { manifestPath, sidecarPath } from '../../format/layout/names.js';
import { classOfTail } from '../../format/scan/judge-tail.js';
import { readLogFile, type ReadLogFileOptions } from '../../format/scan/read-log-file.js';
import { isDamage, type TailClass } from '../../format/scan/tail.js';
import { mapPositions } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import { manifestToLeave } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { ManifestStatus } from '../../policy/segment/findings/file-facts.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { declaredHolesOf } from '../../engine/copies/declared-holes.js';
import { requireKnownBatches } from '../../engine/reading/newer-files.js';

export interface ReindexOptions extends WriteOptions, Previewed {
  /**
   * Minimum distance between index entries, in bytes. `null` uses the server's default and
   * preserves valid indexes that have another interval.
   */
  readonly indexInterval: number | null;
}

/**
 * The state of a sidecar index:
 *
 * - `ok`: identical to a rebuilt index
 * - `other`: valid, but with different entries than a rebuilt index
 * - `partial`: correct, but lacks the entry for the first record
 * - `stale`: correct, but lacks entries that any fixed interval would produce
 * - `bad`: points to a wrong position, or its entries are out of order
 * - `missing`: a sealed file has no index
 * - `damaged`: the log file is corrupt, so no index can be trusted
 * - `lost_end`: refers to records missing from the sealed file, and is evidence of that loss
 */
export type IndexState = (typeof INDEX_STATES)[number];

export const INDEX_STATES = [
  'ok',
  'other',
  'partial',
  'stale',
  'bad',
  'missing',
  'damaged',
  'lost_end',
] as const;

export interface ReindexedFile {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly classification: TailClass;
  readonly state: IndexState;
  /** Number of entries in the existing index. */
  readonly entries: number | null;
  readonly rebuiltEntries: number | null;
  /** The file's manifest, written by Malachi 0.26 and later. A missing one is not created, and that of an empty file is removed. */
  readonly manifest: { readonly status: ManifestStatus };
  /** Whether the index or manifest was rebuilt, or would be in a dry run. */
  readonly rebuilt: boolean;
}

/**
 * Checks the sidecars of one copy's files and, with `apply`, rebuilds them as needed. Skips corrupt
 * log files. Yields the bytes read so far and can be cancelled at any yield.
 *
 * @param onFailed called for a file that cannot be read or reindexed. Other files continue.
 * @param forecast receives the space that a dry run finds necessary.
 * @throws RefusedError if the copy must not be modified.
 * @throws StorageError
 */
export function* reindexFilesSteps(
  disk: Disk,
  targets: readonly [FileTarget, ...FileTarget[]],
  session: Pick<WriteSession, 'open'>,
  options: ReindexOptions,
  onFailed: (path: string, error: unknown) => void,
  forecast: SpaceNeed[] = [],
): Interruptible<ReindexedFile[]> {
  const place = placeOf(disk, targets[0]);
  const volume = options.apply ? session.open(volumeOfTarget(place, targets[0])) : null;
  const { presentFiles } = listPlace(disk, place);
  const changesByFile = new Map<ReindexedFile, FileChange[]>();
  const fileOf = new Map(presentFiles.map((file) => [file.name, file]));
  const spaceFor = (changes: readonly FileChange[]): SpaceNeed[] =>
    changes.map(writeOf).flatMap(({ name, newBytes }) => {
      const path = place.directory;
      const old = fileOf.get(name);
      const released = old ? [{ path, bytes: -occupied(Math.min(newBytes, old.sizeBytes)) }] : [];
      return [{ path, bytes: occupied(newBytes) }, ...released];
    });
  let doneBytes = 0;
  for (const target of targets) {
    try {
      const steps = withLogFile(disk, target.path, (source, kernel) =>
        planSteps(disk, target, source, kernel, options),
      );
      const [file, changes] = yield* mapPositions(steps, (at) => doneBytes + at);
      if (file.rebuilt) options.preview?.require(options.apply, file.path);
      changesByFile.set(file, changes);
      if (!volume) forecast.push(...spaceFor(changes));
    } catch (error) {
      onFailed(target.path, error);
    }
    doneBytes += sizeOf(disk, target);
  }
  const rebuilds = [...changesByFile].filter(([file]) => options.apply && file.rebuilt);
  const fail = (file: ReindexedFile, error: unknown): void => {
    if (changesByFile.delete(file)) onFailed(file.path, error);
  };
  try {
    if (volume && rebuilds.length > 0) requireUntouched(disk, volume, { ...place, presentFiles });
  } catch (error) {
    for (const [file] of rebuilds.splice(0)) fail(file, error);
  }
  // Sidecars are replaced atomically and contain no records, so no quarantine entry or intent
  // marker is needed.
  for (const [file, changes] of rebuilds) {
    try {
      requireSpace(disk, spaceFor(changes));
      applyFileChanges(disk, place.directory, changes);
    } catch (error) {
      fail(file, error);
    }
  }
  return [...changesByFile.keys()];
}

function* planSteps(
  disk: Disk,
  target: FileTarget,
  source: FileSource,
  kernel: FrameKernel,
  { indexInterval }: ReindexOptions,
): Interruptible<[ReindexedFile, FileChange[]]> {
  const { path, segment, baseOffset } = target;
  const sidecar = new SidecarBuilder(indexInterval ?? DEFAULT_INDEX_INTERVAL);
  const oldManifest = findManifest(disk, target);
  const content = oldManifest ? new FileContent() : undefined;
  const holes = declaredHolesOf(disk, target, { manifest: oldManifest, fileBytes: source.size });
  const scan = { baseOffset, holes, parse: true };
  const reading = yield* readLogFile(source, kernel, { ...scan, sidecar, content });
  yield* requireKnownBatches(path, source, reading);
  requireUnchanged(source, RETRY_IF_CHANGED);
  const { validBytes } = reading;
  const rules = rulesOfCopy(disk, dirname(path));
  const classification = classOfTail(source, reading, { rules, sealed: target.sealed });
  // A release that writes manifests also calls a repeated or skipped record corrupt.
  const isDamaged =
    isDamage(classification) || (oldManifest !== null && reading.state.outOfSequence > 0);
  const summary = summaryOfScan(content, reading, holes);
  const status = manifestStatus(target, oldManifest, isDamaged ? 'damaged' : summary, holes);
  const index = isDamaged
    ? ({ state: 'damaged', entries: null } as const)
    : yield* assessSidecarSteps(disk, target, sidecar, source, kernel, scan);
  const file = { path, segment, baseOffset, classification, ...index, manifest: { status } };
  if (!isDamaged && endInManifest(oldManifest, reading.state, validBytes) !== null)
    file.state = 'lost_end';
  if (isDamaged || file.state === 'lost_end')
    return [{ ...file, rebuiltEntries: null, rebuilt: false }, []];

  const changes: FileChange[] = [];
  if (file.state === 'other' ? indexInterval !== null : file.state !== 'ok')
    changes.push({ kind: 'write', name: basename(sidecarPath(path)), bytes: sidecar.bytes() });
  // No scan can rebuild a manifest that declares holes. A file that was restored from a backup no longer has any.
  if (status === 'bad' && reading.holes.length === 0) {
    const name = basename(manifestPath(path));
    const newManifest = manifestToLeave(null, summaryOfScan(content, reading, reading.holes));
    changes.push(
      newManifest ? { kind: 'write', name, bytes: newManifest } : { kind: 'remove', name },
    );
  }
  return [{ ...file, rebuiltEntries: sidecar.entries, rebuilt: changes.length > 0 }, changes];
}

function* assessSidecarSteps(
  disk: Disk,
  { path, sealed }: FileTarget,
  rebuilt: SidecarBuilder,
  source: FileSource,
  kernel: FrameKernel,
  scan: ReadLogFileOptions,
): Interruptible<Pick<ReindexedFile, 'state' | 'entries'>> {
  const index = findIndex(disk, path, source.size);
  if (index instanceof StorageError && isMissing(index)) return { state: 'missing', entries: null };
  if (isBytes(index) && rebuilt.hasBytes(index)) {
    return { state: 'ok', entries: rebuilt.entries };
  }
  const matchingBuilder = builderLike(index);
  const reading = yield* readLogFile(source, kernel, { ...scan, sidecar: matchingBuilder });
  const assessment = validateIndex(index, matchingBuilder, source, reading.validBytes);
  const { status, entries } = assessment;
  if (sealed && endInIndex(index, reading) !== null) return { state: 'lost_end', entries };
  const state = status === 'ok' ? 'other' : status;
  return {
    state: status === 'stale' && assessment.detail === 'first' ? 'partial' : state,
    entries,
  };
}
