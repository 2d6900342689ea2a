/*
 * Every change to an existing copy follows this protocol, under the log directory's lock:
 *
 * 1. Back up the data to be removed in a quarantine entry.
 * 2. Check that no process has the files open and that they are unchanged since the assessment.
 * 3. Write an intent marker.
 * 4. Apply the file changes in a crash-safe order, then verify the result.
 * 5. Remove the intent marker.
 *
 * Step 2 follows the backup because a large backup takes minutes. A node could start in that time
 * and append records that the backup lacks.
 */
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { isExpected } from '../../errors.js';
import {
  orderChanges,
  undoSteps,
  type ChangeStep,
  type FileChange,
  type FileUndo,
} from '../../policy/changes/copy-change.js';
import type { Permit } from '../../policy/metadata/authorize.js';
import { listForChange } from '../copies/copy-directory.js';
import { makeIfMissing, removeIfEmpty } from '../copies/copy-place.js';
import { allowBatches } from '../copies/root-release.js';
import type { CurrentRun } from '../quarantine/current-run.js';
import { discardEntry, quarantineCopy, type CopyToBackUp } from '../quarantine/quarantine-entry.js';
import { copyStampToRecord } from '../quarantine/volume-marks.js';
import type { Problem } from '../runtime/problem.js';
import { applyFileChanges, removeTemporaryFiles } from './apply-file-changes.js';
import { finalCheck, requireSameListing, type ListedDirectory } from './final-check.js';
import {
  entryInMarker,
  removeIntentMarkers,
  writeIntentMarker,
  type Intent,
} from './intent-markers.js';
import { requireSpace, spaceForChange, writeOf } from './space.js';
import { requireWritableSteps } from './writable.js';
import type { LockedVolume } from './write-session.js';

/** A copy and its file listing at the time of the assessment. */
type ListedCopy = Pick<CopyToBackUp, 'logRoot' | 'directory' | 'presentFiles'>;

export type CopyChange = CopyToBackUp &
  Intent & {
    /** An interrupted change. If it is resumed, its quarantine entry is reused. */
    readonly begun?: { readonly entry: string; readonly outcome: 'finished' | 'dropped' } | null;
    /** The change writes batch frames, so the log directory's format must allow them. */
    readonly bringsBatches?: boolean;
  };

interface Permitted {
  readonly segment: string;
  readonly permit: Permit;
  /** Set for a settle. */
  readonly seal?: { readonly endOffset: bigint };
}

/** A recovery discards only a torn tail, as a restart would. Every other change relies on a seal. */
export type AuthorizedChange = CopyChange & ({ readonly operation: 'recover' } | Permitted);

export interface WriteOptions {
  /** `false` for a dry run. */
  readonly apply: boolean;
  /** Proceed where a running node cannot be detected. A node that is detected is still refused. */
  readonly assumeStopped: boolean;
}

/** What a change that relies on a seal needs. */
export interface Clearance {
  readonly volume: LockedVolume;
  readonly permit: Permit;
}

export interface ChangeOptions {
  /** The directory returned by `resolveQuarantine`; `null` to make no backup. */
  readonly quarantine: string | null;
  /** The run to record in each entry that the change creates or reuses. */
  readonly run?: CurrentRun | undefined;
}

/**
 * Backs up and changes a copy.
 *
 * @param verify checks the changed copy. If it throws, the intent marker stays in place.
 * @returns the quarantine entry.
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`: the copy is unchanged, and no new entry
 *   or prepared file remains.
 * @throws StorageError
 */
export function changeCopy(
  disk: Disk,
  volume: LockedVolume,
  copy: AuthorizedChange,
  options: ChangeOptions,
  verify?: () => void,
): string | null {
  const { directory, logRoot, changes, begun } = copy;
  if ('permit' in copy) requirePermit(copy);
  let entry = begun?.outcome === 'finished' ? begun.entry : null;
  try {
    requireWritableSteps(disk, directory, changes);
    const quarantine = entry === null && changes.length > 0 ? options.quarantine : null;
    requireSpace(
      disk,
      spaceForChange(disk, copy, changes.map(writeOf), { ...options, quarantine }),
    );
    if (quarantine !== null) entry = backUp(disk, volume, copy, quarantine, options.run);
    else requireUntouched(disk, volume, copy);
    if (begun?.outcome === 'finished') options.run?.resume(disk, begun.entry);
    if (copy.bringsBatches === true) allowBatches(disk, logRoot);
    if (changes.length > 0) writeIntentMarker(disk, directory, copy, entry);
  } catch (error) {
    const hasReadyFiles = changes.some(({ kind }) => kind === 'replace' || kind === 'append');
    if (hasReadyFiles && isExpected(error)) discardPreparedFiles(disk, directory);
    throw error;
  }
  finish(disk, directory, orderChanges(changes), verify);
  return entry;
}

/** Best effort. Keeps the files if a repair's intent marker exists, because resuming needs them. */
export function discardPreparedFiles(disk: Disk, directory: string): void {
  bestEffort(() => {
    if (entryInMarker(disk, directory, 'repair') === null) removeTemporaryFiles(disk, directory);
  });
}

/**
 * Applies the rest of an interrupted change, whose backup and intent marker already exist.
 *
 * @param entry the backup that is reused, if any.
 * @param verify checks the changed copy. If it throws, the intent marker stays in place.
 */
export function finishChange(
  disk: Disk,
  volume: LockedVolume,
  copy: ListedCopy & Permitted,
  changes: readonly FileChange[],
  entry: string | null,
  run: CurrentRun | undefined,
  verify?: () => void,
): void {
  requirePermit(copy);
  requireUntouched(disk, volume, copy);
  if (entry !== null) run?.resume(disk, entry);
  finish(disk, copy.directory, orderChanges(changes), verify);
}

/**
 * Creates the directory of a copy that a change has removed, so that `undoChange` can fill it. A missing directory
 * allows only the check of the whole log directory, which is too slow to repeat for each copy.
 */
export function recreateCopy(disk: Disk, volume: LockedVolume, directory: string): void {
  if (volume.sinceUnusedMs > RECENT_CHECK_MS) volume.requireUnused(disk);
  if (!makeIfMissing(disk, directory)) return;

  try {
    volume.requireUnused(disk, directory);
  } catch (error) {
    bestEffort(() => removeIfEmpty(disk, directory));
    throw error;
  }
}

/** Rolls a copy back to the state saved in a quarantine entry. */
export function undoChange(
  disk: Disk,
  volume: LockedVolume,
  copy: ListedCopy,
  entry: string,
  undoing: readonly FileUndo[],
): void {
  requireUntouched(disk, volume, copy);
  if (undoing.length > 0)
    writeIntentMarker(disk, copy.directory, { operation: 'restore' }, disk.realPath(entry));
  finish(disk, copy.directory, undoSteps(undoing));
}

function requirePermit({ segment, permit, seal }: Permitted): void {
  if (permit.segment !== segment)
    throw new RangeError(`${segment} has the permit of ${permit.segment}`);
  if (seal && seal.endOffset !== permit.endOffset)
    throw new RangeError(`${segment} has no permit to end at offset ${seal.endOffset}`);
}

function finish(
  disk: Disk,
  directory: string,
  steps: readonly ChangeStep[],
  verify?: () => void,
): void {
  applyFileChanges(disk, directory, steps);
  verify?.();
  removeTemporaryFiles(disk, directory);
  removeIntentMarkers(disk, directory);
}

function backUp(
  disk: Disk,
  volume: LockedVolume,
  copy: CopyChange,
  quarantine: string,
  run: CurrentRun | undefined,
): string {
  if (volume.sinceUnusedMs > RECENT_CHECK_MS) requireUntouched(disk, volume, copy);
  else requireSameListing(listedCopy(disk, copy));
  let entry: string | null = null;
  try {
    const marks = { ...volume.marks(disk), copyStamp: copyStampToRecord(disk, copy.directory) };
    entry = quarantineCopy(
      disk,
      quarantine,
      { ...copy, walPaths: volume.walPaths, volume: marks },
      new Date(),
      run?.record,
    );
    requireUntouched(disk, volume, copy);
    run?.add(entry);
    return entry;
  } catch (error) {
    if (entry !== null && isExpected(error)) discardEntry(disk, entry);
    throw error;
  }
}

/**
 * Skip the open-file check before a backup or an empty directory if one passed this recently. That check
 * only avoids wasted work; the check before the first change to a file always runs.
 */
const RECENT_CHECK_MS = 1000;

/**
 * Guards every write to a copy.
 *
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`
 */
export function requireUntouched(disk: Disk, volume: LockedVolume, copy: ListedCopy): void {
  finalCheck(disk, volume, listedCopy(disk, copy), copy.directory);
}

function listedCopy(disk: Disk, { logRoot, directory, presentFiles }: ListedCopy): ListedDirectory {
  const list = () => listForChange(disk, logRoot, directory);
  return { path: directory, noun: 'copy', files: presentFiles, list };
}

/** Maps the error that prevented a change to the outcome reported for the copy. */
export function failureOf({
  code,
  exitCode,
}: Pick<Problem, 'code' | 'exitCode'>): 'stale' | 'refused' | 'failed' {
  if (code === 'EOUTDATED' || code === 'ECHANGED') return 'stale';
  return exitCode === 4 ? 'refused' : 'failed';
}
