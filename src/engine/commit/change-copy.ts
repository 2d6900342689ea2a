import type { Disk } from '../../disk/disk.js';
import { attempt } from '../../disk/durable.js';
import { requireUnused } from '../../disk/in-use.js';
import { RefusedError, isExpected } from '../../errors.js';
import {
  orderChanges,
  undoSteps,
  type ChangeStep,
  type FileChange,
  type FileUndo,
} from '../../policy/changes/copy-change.js';
import { isSameListing, listForChange } from '../copies/copy-directory.js';
import { allowBatches } from '../copies/root-release.js';
import {
  discardEntry,
  quarantineCopy,
  type EndangeredCopy,
} from '../quarantine/quarantine-entry.js';
import type { Problem } from '../runtime/problem.js';
import { requireRoomForLinkedFiles } from './linked-files.js';
import { takeSteps, removeLeftOvers } from './take-steps.js';
import { removeNotes, writeNote, type Work } from './work-notes.js';

/** A copy, and its files as they were when it was judged what is to be done. */
type ListedCopy = Pick<EndangeredCopy, 'logRoot' | 'directory' | 'presentFiles'>;

export type CopyChange = EndangeredCopy &
  Work & {
    /** What a run that was cut short has begun: where that is to be finished, its entry serves. */
    readonly begun?: { readonly entry: string; readonly outcome: 'finished' | 'dropped' } | null;
    /** The copy gets batches, which the log root's format has to allow. */
    readonly bringsBatches?: boolean;
  };

export interface InUseOptions {
  /** Go on where open files cannot be checked for. */
  readonly assumeUnused: boolean;
}

export interface WriteOptions extends InUseOptions {
  /** Change the copy; else only tell what would be done. */
  readonly apply: boolean;
}

export interface ChangeOptions extends InUseOptions {
  /** The quarantine's directory, as `resolveQuarantine` gives it; `null` to keep nothing. */
  readonly quarantine: string | null;
}

/**
 * The one way to change a copy: what goes is kept; then nobody has a file of the log root open, and the copy's
 * are those that were judged; then a note, the changes, and the notes go. To keep gigabytes takes minutes, in which a
 * node can start: what it appends is then in no file but the copy's. The caller holds the log root's lock.
 *
 * @param verify looks at the changed copy; if it throws, the note stays.
 * @returns the quarantine entry.
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`: nothing was changed, and no new entry or ready file is left. @throws StorageError
 */
export function changeCopy(
  disk: Disk,
  copy: CopyChange,
  options: ChangeOptions,
  verify?: () => void,
): string | null {
  const { directory, logRoot, changes, begun } = copy;
  let entry = begun?.outcome === 'finished' ? begun.entry : null;
  try {
    requireRoomForLinkedFiles(disk, copy, changes);
    if (entry === null && changes.length > 0 && options.quarantine !== null)
      entry = keep(disk, copy, options.quarantine, options);
    else requireUntouched(disk, copy, options);
    if (copy.bringsBatches === true) allowBatches(disk, logRoot);
    if (changes.length > 0) writeNote(disk, directory, copy, entry);
  } catch (error) {
    const hasReadyFiles = changes.some(({ kind }) => kind === 'replace');
    if (hasReadyFiles && isExpected(error)) attempt(() => removeLeftOvers(disk, directory));
    throw error;
  }
  finish(disk, directory, orderChanges(changes), verify);
  return entry;
}

/** Makes the changes that a run which was cut short has left to do: its entry keeps what goes, and its note stands. */
export function finishChange(
  disk: Disk,
  copy: ListedCopy,
  changes: readonly FileChange[],
  options: InUseOptions,
): void {
  requireUntouched(disk, copy, options);
  finish(disk, copy.directory, orderChanges(changes));
}

/** The way back, to what an entry keeps. */
export function undoChange(
  disk: Disk,
  copy: ListedCopy,
  entry: string,
  undoing: readonly FileUndo[],
  options: InUseOptions,
): void {
  requireUntouched(disk, copy, options);
  requireRoomForLinkedFiles(disk, copy, undoing);
  if (undoing.length > 0)
    writeNote(disk, copy.directory, { operation: 'restore' }, disk.realPath(entry));
  finish(disk, copy.directory, undoSteps(undoing));
}

function finish(
  disk: Disk,
  directory: string,
  steps: readonly ChangeStep[],
  verify?: () => void,
): void {
  takeSteps(disk, directory, steps);
  verify?.();
  removeLeftOvers(disk, directory);
  removeNotes(disk, directory);
}

function keep(disk: Disk, copy: CopyChange, quarantine: string, options: InUseOptions): string {
  const sinceSeen = performance.now() - (unusedSince.get(copy.logRoot) ?? -Infinity);
  if (sinceSeen > SEEN_LATELY_MS) requireUntouched(disk, copy, options);
  else requireAsJudged(disk, copy);
  let entry: string | null = null;
  try {
    entry = quarantineCopy(disk, quarantine, copy, new Date());
    requireUntouched(disk, copy, options);
    return entry;
  } catch (error) {
    if (entry !== null && isExpected(error)) discardEntry(disk, entry);
    throw error;
  }
}

/** When each log root was seen without a process that has a file of it open. */
const unusedSince = new Map<string, number>();
/** To look once more before anything is kept spares the work, no more: one look a copy is enough where many follow each other. */
const SEEN_LATELY_MS = 1000;

/**
 * The gate in front of every write to a copy. Processes are asked for before the files are looked at: who opens one later has
 * to write to it before that.
 *
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`
 */
export function requireUntouched(disk: Disk, copy: ListedCopy, options: InUseOptions): void {
  requireUnused(disk, { root: copy.logRoot, directory: copy.directory }, options.assumeUnused);
  unusedSince.set(copy.logRoot, performance.now());
  requireAsJudged(disk, copy);
}

function requireAsJudged(disk: Disk, { logRoot, directory, presentFiles }: ListedCopy): void {
  if (isSameListing(presentFiles, listForChange(disk, logRoot, directory))) return;
  const reason = 'the copy was changed while it was looked at';
  throw new RefusedError('EOUTDATED', `${directory}: refused, ${reason}`);
}

/** What became of a copy that an error kept from being changed. */
export function failureOf({
  code,
  exitCode,
}: Pick<Problem, 'code' | 'exitCode'>): 'stale' | 'refused' | 'failed' {
  if (code === 'EOUTDATED' || code === 'ECHANGED') return 'stale';
  return exitCode === 4 ? 'refused' : 'failed';
}
