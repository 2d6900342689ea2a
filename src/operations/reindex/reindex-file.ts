import { basename, join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { isMissing, replaceFile } from '../../disk/durable.js';
import type { FileSource } from '../../disk/file-source.js';
import { withFileSteps } from '../../disk/file-source.js';
import { StorageError, MalachiError } from '../../errors.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { reaching } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { TailClass } from '../../format/scan/tail.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import type { ManifestStatus } from '../../policy/findings/file-facts.js';
import { removeTemporaries } from '../changes/apply-changes.js';
import type { ChangeOptions } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import { sizeOf } from '../copies/file-targets.js';
import {
  findManifest,
  isBadManifest,
  manifestPath,
  manifestStatus,
  endInManifest,
} from '../reading/check-manifest.js';
import {
  builderLike,
  findIndex,
  judgeIndex,
  sidecarPath,
  endInIndex,
} from '../reading/check-index.js';
import { listPlace, placeOf } from '../copies/copy-targets.js';
import type { FileTarget } from '../copies/file-targets.js';
import type { WritableRoots } from '../changes/writable-roots.js';
import { isDamage } from '../../format/scan/tail.js';

export interface ReindexOptions extends ChangeOptions {
  readonly apply: boolean;
  /** Least distance of two entries, in bytes; `null`: a node's default, and other right indexes stay. */
  readonly indexInterval: number | null;
}

/**
 * How a sidecar stands:
 *
 * - `ok`: it is what a rebuild writes
 * - `other`: it is right, with other entries than a rebuild writes
 * - `partial`: it is right as far as it goes, and lacks the first record
 * - `stale`: its entries are right, and no interval makes them: others are lacking
 * - `bad`: it points to a wrong place, or its entries do not ascend
 * - `missing`: a sealed file has none
 * - `damaged`: the file's records are damaged, so that none can be trusted
 * - `lost_end`: it tells of records that the sealed file does not have any more, and is the proof of them
 */
export type IndexState =
  'ok' | 'other' | 'partial' | 'stale' | 'bad' | 'missing' | 'damaged' | 'lost_end';

export interface ReindexedFile {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly classification: TailClass;
  readonly state: IndexState;
  /** Entries that the sidecar has, and those that a rebuild gives it. */
  readonly entries: number | null;
  readonly rebuiltEntries: number | null;
  /** The manifest beside it, as nodes since 0.26 leave them; one that is missing is due to no file. */
  readonly manifest: { readonly status: ManifestStatus };
  /** The one or the other was rebuilt; in a dry run: it would be. */
  readonly rebuilt: boolean;
}

/** What is to be written, by the names of the files. */
type Sidecars = Map<string, Uint8Array>;

/**
 * Rebuilds the sidecars of files of one copy where that is due and their records are intact, or tells whether it is. Reads in
 * steps, which can be ended at any of them, and yields the bytes read so far.
 *
 * @param onFailed hears of a file that cannot be read, or whose sidecar cannot be written: that stops no other.
 * @throws RefusedError if the copy is not to be touched; StorageError.
 */
export function* reindexFilesSteps(
  disk: Disk,
  targets: readonly [FileTarget, ...FileTarget[]],
  roots: Pick<WritableRoots, 'lock'>,
  options: ReindexOptions,
  onFailed: (path: string, error: unknown) => void,
): Steps<ReindexedFile[]> {
  const place = placeOf(disk, targets[0]);
  if (options.apply) roots.lock(place.logRoot);
  const { present } = listPlace(disk, place);
  const plans = new Map<ReindexedFile, Sidecars>();
  let doneBytes = 0;
  for (const target of targets) {
    try {
      plans.set(...(yield* reaching(planSteps(disk, target, options), (at) => doneBytes + at)));
    } catch (error) {
      onFailed(target.path, error);
    }
    doneBytes += sizeOf(disk, target);
  }
  const due = new Map([...plans].filter(([file]) => file.rebuilt));
  const fail = (file: ReindexedFile, error: unknown): void => {
    if (plans.delete(file)) onFailed(file.path, error);
  };
  const change = (): void => {
    removeTemporaries(disk, place.directory);
    for (const [file, sidecars] of due) {
      try {
        for (const [name, bytes] of sidecars) replaceFile(disk, join(place.directory, name), bytes);
      } catch (error) {
        fail(file, error);
      }
    }
  };
  try {
    if (options.apply && due.size > 0) changeCopy(disk, { ...place, present }, { change }, options);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    for (const file of due.keys()) fail(file, error);
  }
  return [...plans.keys()];
}

function* planSteps(
  disk: Disk,
  target: FileTarget,
  options: ReindexOptions,
): Steps<[ReindexedFile, Sidecars]> {
  const { path, segment, baseOffset } = target;
  const { classification, rebuilt, state, entries, manifest, dueManifest } = yield* withFileSteps(
    disk,
    path,
    (source) => judgeSteps(disk, target, source, options.indexInterval ?? DEFAULT_INDEX_INTERVAL),
  );
  const known = { path, segment, baseOffset, classification, state, entries, manifest };
  const sidecars: Sidecars = new Map();
  if (state === 'damaged' || state === 'lost_end')
    return [{ ...known, rebuiltEntries: null, rebuilt: false }, sidecars];
  const isIndexDue = state === 'other' ? options.indexInterval !== null : state !== 'ok';
  if (isIndexDue) sidecars.set(basename(sidecarPath(path)), rebuilt.bytes());
  if (manifest.status === 'bad' && dueManifest)
    sidecars.set(basename(manifestPath(path)), dueManifest);
  return [{ ...known, rebuiltEntries: rebuilt.entries, rebuilt: sidecars.size > 0 }, sidecars];
}

interface Judged {
  readonly classification: TailClass;
  readonly state: IndexState;
  readonly entries: number | null;
  readonly rebuilt: SidecarBuilder;
  readonly manifest: { readonly status: ManifestStatus };
  /** What its manifest has to say; `null` if it has none, or one that nobody believes. */
  readonly dueManifest: Uint8Array | null;
}

function judgeSteps(
  disk: Disk,
  target: FileTarget,
  source: FileSource,
  interval: number,
): Steps<Judged> {
  return withKernel(function* (kernel) {
    const rebuilt = new SidecarBuilder(interval);
    const { baseOffset } = target;
    const found = findManifest(disk, target);
    const content = found ? new FileContent() : undefined;
    const options = { baseOffset, parse: true, sidecar: rebuilt, content };
    const { validBytes, classification, state } = yield* readLogFile(source, kernel, options);
    if (source.changed()) {
      const message = `${target.path} was written to while it was read: stop the node`;
      throw new StorageError('ECHANGED', target.path, message);
    }
    const isDamaged = isDamage(classification);
    const dueManifest = content?.manifest(source.size) ?? null;
    const isBad = isBadManifest(found, dueManifest);
    const manifest = { status: manifestStatus(target, found !== null && !isDamaged, isBad) };
    const known = { classification, rebuilt, manifest, dueManifest };
    if (isDamaged) return { ...known, state: 'damaged', entries: null };
    const judged = yield* judgeSidecarSteps(disk, target, rebuilt, source, kernel, validBytes);
    return {
      ...known,
      ...judged,
      ...(endInManifest(found, state, validBytes) !== null && { state: 'lost_end' }),
    };
  });
}

function* judgeSidecarSteps(
  disk: Disk,
  { path, baseOffset, sealed }: FileTarget,
  rebuilt: SidecarBuilder,
  source: FileSource,
  kernel: FrameKernel,
  validBytes: number,
): Steps<Pick<Judged, 'state' | 'entries'>> {
  const found = findIndex(disk, path, source.size);
  if (found instanceof StorageError && isMissing(found)) return { state: 'missing', entries: null };
  if (found instanceof Uint8Array && rebuilt.hasBytes(found)) {
    return { state: 'ok', entries: rebuilt.entries };
  }
  const like = builderLike(found);
  const reading = yield* readLogFile(source, kernel, { baseOffset, parse: true, sidecar: like });
  const judgement = judgeIndex(found, like, source, validBytes);
  const { status, entries } = judgement;
  if (sealed && endInIndex(found, reading) !== null) return { state: 'lost_end', entries };
  const state = status === 'ok' ? 'other' : status;
  return { state: status === 'stale' && judgement.detail === 'first' ? 'partial' : state, entries };
}
