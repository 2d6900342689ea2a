import { basename, isAbsolute, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import {
  RefusedError,
  isExpected,
  isMissing,
  unlessMissing,
  type MalachiError,
} from '../../errors.js';
import { NO_ENTRY } from '../../format/layout/markers.js';
import { copyFileOf } from '../../format/layout/names.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import { listForChange } from '../copies/copy-directory.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import { hasDigest } from '../quarantine/file-pieces.js';
import { fileStates, requireWholeEntry, type FileStates } from '../quarantine/file-states.js';
import { planFiles, requireKeepable, stateAfter } from '../quarantine/quarantine-entry.js';
import {
  readManifest,
  type Manifest,
  type ManifestFile,
} from '../quarantine/quarantine-manifest.js';
import { isEntryName } from '../quarantine/quarantine-name.js';
import { resolveQuarantine } from '../quarantine/quarantine-place.js';
import {
  finishChange,
  type ChangeOptions,
  type CopyChange,
  type WriteOptions,
} from './change-copy.js';
import { remainingChanges } from './repair-intent.js';
import { READY_SUFFIX } from './take-steps.js';
import { notedEntry, readRepairIntent } from './work-notes.js';

/*
 * Going on after a kill. Anybody may have written the note, and the node may have run since: only what the bytes on disk say
 * now counts. Work is finished where `restore` could undo it, too, so that one entry serves both runs.
 */

/** What is to become of work on a copy that was cut short. `entry` is as its note names it. */
export type BegunWork = Finishable | Dropped;

interface Finishable {
  readonly outcome: 'finished';
  readonly entry: string;
  /** The files that the entry lists; none without a quarantine. */
  readonly files: readonly ManifestFile[];
  /** What is left to do. */
  readonly changes: readonly FileChange[];
}

/** Its note goes, and the copy is judged as it stands. */
interface Dropped {
  readonly outcome: 'dropped';
  readonly entry: string;
  readonly reason: string;
}

/** For a command that has judged the copy anew: its changes finish the work if they lead to the same end. */
export function lookAtBegunChange(disk: Disk, copy: CopyChange): BegunWork | null {
  // Whatever is wrong with the old entry, a new one can be made.
  return lookAtBegun(disk, copy, isExpected, (entry, states) => {
    requireKeepable(copy);
    const files = new Map([...states.keys()].map((file) => [file.name, file]));
    for (const plan of planFiles(disk, copy)) {
      const file = files.get(plan.name);
      const isCovered =
        file !== undefined &&
        isDeepStrictEqual(stateAfter(disk, plan), file.after) &&
        (plan.keepTo === plan.leftBytes ||
          (states.get(file) === 'as_it_was' && hasOwnPiece(disk, entry, file)));
      if (!isCovered) throw doubt(`its quarantine entry does not serve for ${plan.name}`);
    }
    return copy.changes;
  });
}

/**
 * For a repair, which can be finished without its donors if all that is still to come stands ready. Finishes or drops it, unless
 * that is only to be told.
 *
 * @throws RefusedError while a process has a file open, `ELINK`; StorageError.
 */
export function endBegunRepair(
  disk: Disk,
  place: CopyPlace,
  options: WriteOptions & Partial<ChangeOptions>,
): BegunWork | null {
  const { directory, logRoot } = place;
  if (notedEntry(disk, directory, 'repair') === null) return null;
  const presentFiles = listForChange(disk, logRoot, directory);
  const copy = { ...place, presentFiles, operation: 'repair' } as const;
  const work =
    lookAtRepairIntent(disk, copy, typeof options.quarantine === 'string') ??
    lookAtBegun(disk, copy, isOfEntry, (_, states) =>
      [...states]
        .filter(([, state]) => state === 'as_it_was' || state === 'between')
        .map(([file]) => readyChange(disk, directory, file)),
    );
  if (options.apply)
    finishChange(disk, copy, work?.outcome === 'finished' ? work.changes : [], options);
  return work;
}

/**
 * Checks an interrupted repair that ran without a quarantine; `null` if there is none.
 *
 * @param wantsBackup this run has a quarantine, so it must not discard a log file without a backup.
 */
function lookAtRepairIntent(disk: Disk, copy: NotedCopy, wantsBackup: boolean): BegunWork | null {
  const { directory, presentFiles } = copy;
  const intent = readRepairIntent(disk, directory);
  if (intent === null) return null;
  try {
    const changes = remainingChanges(disk, directory, presentFiles, intent);
    const names = new Set(changes.map(({ name }) => name));
    if (wantsBackup && presentFiles.some(({ kind, name }) => kind === 'log' && names.has(name)))
      throw doubt('resuming would replace log files without a backup');
    return { outcome: 'finished', entry: NO_ENTRY, files: [], changes };
  } catch (error) {
    if (!isOfEntry(error)) throw error;
    return { outcome: 'dropped', entry: NO_ENTRY, reason: error.message };
  }
}

/**
 * @param isDoubt tells the errors for which the work is dropped.
 * @param changesLeft is asked once the entry is whole, and every file as it was, as it was to be, or on its way.
 */
function lookAtBegun(
  disk: Disk,
  copy: NotedCopy,
  isDoubt: (error: unknown) => error is MalachiError,
  changesLeft: (entry: string, states: FileStates) => readonly FileChange[],
): BegunWork | null {
  const entry = notedEntry(disk, copy.directory, copy.operation);
  if (entry === null) return null;
  try {
    const manifest = ownManifest(disk, entry, copy);
    requireWholeEntry(disk, entry, manifest);
    const changes = changesLeft(entry, fileStates(disk, entry, manifest, copy.presentFiles, true));
    return { outcome: 'finished', entry, files: manifest.files, changes };
  } catch (error) {
    if (!isDoubt(error)) throw error;
    return { outcome: 'dropped', entry, reason: error.message };
  }
}

type NotedCopy = CopyPlace & Pick<CopyChange, 'operation' | 'presentFiles'>;

/** An entry counts only outside of all log roots, behind no link, and if it was made of this very copy by this kind of work. */
function ownManifest(disk: Disk, entry: string, copy: NotedCopy): Manifest {
  if (entry === NO_ENTRY) throw doubt('nothing was kept of what it replaced');
  const isInPlace =
    isAbsolute(entry) &&
    isEntryName(basename(entry)) &&
    !entry.startsWith(join(copy.logRoot, '/')) &&
    isThere(disk, entry) &&
    resolveQuarantine(disk, entry, [copy.logRoot]) === entry;
  if (!isInPlace) throw doubt('its quarantine entry is not there');
  const manifest = readManifest(disk, entry);
  const { operation, directory, segment } = manifest;
  if (operation === copy.operation && directory === copy.directory && segment === copy.segment)
    return manifest;
  throw doubt('its quarantine entry is of another copy');
}

/** Whether a piece has no other name, under which a cut of the copy or anybody else changes it. */
function hasOwnPiece(disk: Disk, entry: string, { before }: ManifestFile): boolean {
  return !before?.piece || disk.lstat(join(entry, before.piece.file)).linkCount === 1;
}

function readyChange(disk: Disk, directory: string, { name, after }: ManifestFile): FileChange {
  if (after && unlessMissing(() => hasDigest(disk, join(directory, name + READY_SUFFIX), after)))
    return { kind: 'replace', name, ...after };
  // A log file can do without its manifest.
  if (!after || copyFileOf(name).kind === 'manifest') return { kind: 'remove', name };
  throw doubt(`${name} does not stand ready any more`);
}

function doubt(reason: string): RefusedError {
  return new RefusedError('EOUTDATED', reason);
}

/** Whether an error tells what an entry is like, and not that the system failed. */
function isOfEntry(error: unknown): error is MalachiError {
  return isExpected(error) && (error.exitCode !== 3 || isMissing(error));
}
