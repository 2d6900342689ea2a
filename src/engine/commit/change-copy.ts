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
import { requireNoDeclaredHoles } from '../copies/declared-holes.js';
import { requireKnownManifests } from '../reading/newer-files.js';

/** A copy and its file listing at the time of the assessment. */
type ListedCopy = Pick<CopyToBackUp, 'logRoot' | 'directory' | 'presentFiles'>;

export type CopyChange = CopyToBackUp &
  Intent & {
    /** The quarantine entry of the interrupted change that this one resumes. No new backup is made. */
    readonly resumedEntry?: string | null;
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
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`, `ENEWER`: the copy is unchanged, and no new entry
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
  const { directory, logRoot, changes, resumedEntry = null } = copy;
  const { run } = options;
  const hasChanges = changes.length > 0;
  const quarantine = hasChanges && resumedEntry === null ? options.quarantine : null;
  let newEntry: string | null = null;

  if ('permit' in copy) requirePermit(copy);

  try {
    requireKnownManifests(disk, directory, copy.presentFiles);
    // A change with a permit has had its seal compared with the manifests.
    if (!('permit' in copy)) requireNoDeclaredHoles(disk, directory, copy.presentFiles);
    requireWritableSteps(disk, directory, changes);
    const space = spaceForChange(disk, copy, changes.map(writeOf), { ...options, quarantine });
    requireSpace(disk, space);

    // 1. Back up the data to be removed.
    if (quarantine !== null) {
      checkBeforeBackup(disk, volume, copy);
      newEntry = backUp(disk, volume, copy, quarantine, run);
    }

    // 2. Check that the files are unused and unchanged. If they are not, the new backup may be outdated.
    try {
      requireUntouched(disk, volume, copy);
    } catch (error) {
      if (newEntry !== null && isExpected(error)) discardEntry(disk, newEntry);
      throw error;
    }

    // The change will proceed, so the run's undo needs the entry, and the node must accept the new frames.
    if (newEntry !== null) run?.add(newEntry);
    if (resumedEntry !== null) run?.resume(disk, resumedEntry);
    if (copy.bringsBatches === true) allowBatches(disk, logRoot);

    // 3. Write the intent marker.
    if (hasChanges) writeIntentMarker(disk, directory, copy, newEntry ?? resumedEntry);
  } catch (error) {
    const hasPreparedFiles = changes.some(({ kind }) => kind === 'replace' || kind === 'append');
    if (hasPreparedFiles && isExpected(error)) discardPreparedFiles(disk, directory);
    throw error;
  }

  // 4. Apply and verify the changes. From here on, a failure leaves everything that a rerun needs.
  applyFileChanges(disk, directory, orderChanges(changes));
  verify?.();

  // 5. Remove the intent marker.
  markComplete(disk, directory);

  return newEntry ?? resumedEntry;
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
export function resumeChange(
  disk: Disk,
  volume: LockedVolume,
  copy: ListedCopy & Permitted,
  changes: readonly FileChange[],
  entry: string | null,
  run: CurrentRun | undefined,
  verify?: () => void,
): void {
  requirePermit(copy);
  requireKnownManifests(disk, copy.directory, copy.presentFiles);
  requireUntouched(disk, volume, copy);
  if (entry !== null) run?.resume(disk, entry);

  applyFileChanges(disk, copy.directory, orderChanges(changes));
  verify?.();

  markComplete(disk, copy.directory);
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
  applyFileChanges(disk, copy.directory, undoSteps(undoing));

  markComplete(disk, copy.directory);
}

function requirePermit({ segment, permit, seal }: Permitted): void {
  if (permit.segment !== segment)
    throw new RangeError(`${segment} has the permit of ${permit.segment}`);
  if (seal && seal.endOffset !== permit.endOffset)
    throw new RangeError(`${segment} has no permit to end at offset ${seal.endOffset}`);
}

/** Removes the temporary files, and then the intent marker. A crash in between leaves the marker for a rerun. */
function markComplete(disk: Disk, directory: string): void {
  removeTemporaryFiles(disk, directory);
  removeIntentMarkers(disk, directory);
}

/** Avoids a backup that step 2 would discard. This check does not replace that step. */
function checkBeforeBackup(disk: Disk, volume: LockedVolume, copy: ListedCopy): void {
  if (volume.sinceUnusedMs > RECENT_CHECK_MS) requireUntouched(disk, volume, copy);
  else requireSameListing(listedCopy(disk, copy));
}

/** @returns the new quarantine entry. */
function backUp(
  disk: Disk,
  volume: LockedVolume,
  copy: CopyChange,
  quarantine: string,
  run: CurrentRun | undefined,
): string {
  const marks = { ...volume.marks(disk), copyStamp: copyStampToRecord(disk, copy.directory) };
  const markedCopy = { ...copy, walPaths: volume.walPaths, volume: marks };
  return quarantineCopy(disk, quarantine, markedCopy, new Date(), run?.record);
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
