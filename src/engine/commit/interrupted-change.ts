import { basename, isAbsolute, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { forbiddenManifests } from '../../format/sidecar/file-manifest.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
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
import { digestJoined, hasDigest } from '../quarantine/file-pieces.js';
import {
  fileStates,
  requireIntactEntry,
  type FileState,
  type FileStates,
} from '../quarantine/file-states.js';
import { planFiles, requireSidecarSizes, stateAfter } from '../quarantine/quarantine-entry.js';
import {
  isUntouched,
  readManifest,
  type Manifest,
  type ManifestFile,
} from '../quarantine/quarantine-manifest.js';
import { isEntryName } from '../quarantine/quarantine-name.js';
import { resolveQuarantine } from '../quarantine/quarantine-place.js';
import {
  resumeChange,
  type ChangeOptions,
  type Clearance,
  type CopyChange,
} from './change-copy.js';
import { remainingChanges } from './repair-intent.js';
import { PREPARED_SUFFIX } from './apply-file-changes.js';
import { entryInMarker, readRepairIntent } from './intent-markers.js';

/*
 * Resumes interrupted changes. The intent marker is not trusted: anyone could have written it, and
 * the node may have run since. A change is resumed only if the files on disk show that `restore`
 * could also undo it, so one quarantine entry covers both runs.
 */

/** Whether to resume or abandon an interrupted change. `entry` comes from the intent marker. */
export type InterruptedChange = Resumable | Abandoned;

interface Resumable {
  readonly action: 'resume';
  readonly entry: string;
  /** The files that the entry lists; none without a quarantine. */
  readonly files: readonly ManifestFile[];
  /** The remaining changes. */
  readonly changes: readonly FileChange[];
}

/** The intent marker is removed and the copy is assessed in its current state. */
interface Abandoned {
  readonly action: 'abandon';
  readonly entry: string;
  readonly reason: string;
}

/**
 * Checks an interrupted change against a new plan for the same copy. The change can be resumed if
 * both produce the same files. Returns `null` if nothing was interrupted.
 */
export function checkInterruptedChange(disk: Disk, copy: CopyChange): InterruptedChange | null {
  // No error in the old entry is fatal, because a new entry can be created.
  return checkResumable(disk, copy, isExpected, (entry, states) => {
    requireSidecarSizes(copy);
    const files = new Map([...states.keys()].map((file) => [file.name, file]));
    for (const backup of planFiles(disk, copy)) {
      const file = files.get(backup.name);
      const isCovered =
        file !== undefined &&
        isDeepStrictEqual(stateAfter(disk, backup), file.after) &&
        (backup.keepTo === backup.leftBytes ||
          (states.get(file) === 'as_it_was' && hasIndependentBackup(disk, entry, file)));
      if (!isCovered) throw cannotResume(`its quarantine entry does not cover ${backup.name}`);
    }
    return copy.changes;
  });
}

/**
 * Resumes or abandons an interrupted repair; a dry run only reports which. Resuming needs no
 * donors, provided that all remaining prepared files are intact.
 *
 * @param clearance `null` for a dry run.
 * @throws RefusedError if a process has a file open, or `ELINK`; StorageError.
 */
export function resumeInterruptedRepair(
  disk: Disk,
  clearance: Clearance | null,
  place: CopyPlace,
  options: Partial<ChangeOptions> = {},
  verify?: () => void,
): InterruptedChange | null {
  const { directory, logRoot } = place;
  if (entryInMarker(disk, directory, 'repair') === null) return null;
  const presentFiles = listForChange(disk, logRoot, directory);
  const copy = { ...place, presentFiles, operation: 'repair' } as const;
  const work =
    checkRepairIntent(disk, copy, typeof options.quarantine === 'string') ??
    checkResumable(disk, copy, isInvalidEntryError, (_, states) =>
      changesLeftIn(disk, directory, states),
    );
  const { changes = [], entry = NO_ENTRY } = work?.action === 'resume' ? work : {};
  if (clearance) {
    const { volume, permit } = clearance;
    resumeChange(
      disk,
      volume,
      { ...copy, permit },
      changes,
      entry === NO_ENTRY ? null : entry,
      options.run,
      verify,
    );
  }
  return work;
}

/**
 * Checks an interrupted repair that ran without a quarantine; `null` if there is none.
 *
 * @param wantsBackup this run has a quarantine, so it must not discard a log file without a backup.
 */
function checkRepairIntent(
  disk: Disk,
  copy: MarkedCopy,
  wantsBackup: boolean,
): InterruptedChange | null {
  const { directory, presentFiles } = copy;
  const intent = readRepairIntent(disk, directory);
  if (intent === null) return null;
  try {
    const changes = remainingChanges(disk, directory, presentFiles, intent);
    const names = new Set(changes.map(({ name }) => name));
    if (wantsBackup && presentFiles.some(({ kind, name }) => kind === 'log' && names.has(name)))
      throw cannotResume('resuming would replace log files without a backup');
    return { action: 'resume', entry: NO_ENTRY, files: [], changes };
  } catch (error) {
    if (!isInvalidEntryError(error)) throw error;
    return { action: 'abandon', entry: NO_ENTRY, reason: error.message };
  }
}

/**
 * @param shouldAbandon selects the errors that abandon the change instead of being thrown.
 * @param changesLeft called only if the entry is intact and every file is in its original state,
 *   its final state or an expected intermediate state.
 */
function checkResumable(
  disk: Disk,
  copy: MarkedCopy,
  shouldAbandon: (error: unknown) => error is MalachiError,
  changesLeft: (entry: string, states: FileStates) => readonly FileChange[],
): InterruptedChange | null {
  const entry = entryInMarker(disk, copy.directory, copy.operation);
  if (entry === null) return null;
  try {
    const manifest = ownManifest(disk, entry, copy);
    requireIntactEntry(disk, entry, manifest);
    const changes = changesLeft(entry, fileStates(disk, entry, manifest, copy.presentFiles, true));
    return { action: 'resume', entry, files: manifest.files, changes };
  } catch (error) {
    if (!shouldAbandon(error)) throw error;
    return { action: 'abandon', entry, reason: error.message };
  }
}

type MarkedCopy = CopyPlace & Pick<CopyChange, 'operation' | 'presentFiles'>;

/**
 * Reads the entry's manifest. The entry must be outside every log directory, have no symlink in its
 * path, and have been created for this copy by the same operation.
 */
function ownManifest(disk: Disk, entry: string, copy: MarkedCopy): Manifest {
  if (entry === NO_ENTRY) throw cannotResume('it made no backup of the files it replaced');
  const isInPlace =
    isAbsolute(entry) &&
    isEntryName(basename(entry)) &&
    !entry.startsWith(join(copy.logRoot, '/')) &&
    pathExists(disk, entry) &&
    resolveQuarantine(disk, entry, [copy.logRoot]) === entry;
  if (!isInPlace) throw cannotResume('its quarantine entry is missing');
  const manifest = readManifest(disk, entry);
  const { operation, directory, segment } = manifest;
  if (operation === copy.operation && directory === copy.directory && segment === copy.segment)
    return manifest;
  throw cannotResume('its quarantine entry belongs to another copy');
}

/** Whether the backup has no other hard link through which it could be truncated or modified. */
function hasIndependentBackup(disk: Disk, entry: string, { before }: ManifestFile): boolean {
  return !before?.piece || disk.lstat(join(entry, before.piece.file)).linkCount === 1;
}

/** The rest of a repair. Releases up to 0.12.0 could prepare a manifest for an empty file, which must have none. */
function changesLeftIn(disk: Disk, directory: string, states: FileStates): FileChange[] {
  const files = [...states.keys()].flatMap(({ name, after }) => (after ? { name, ...after } : []));
  const forbidden = forbiddenManifests(files);

  return [...states].flatMap(([file, state]): FileChange | FileChange[] => {
    if (forbidden.includes(file.name) && !isUntouched(file))
      return { kind: 'remove', name: file.name };
    return remainingChange(disk, directory, file, state) ?? [];
  });
}

/** A change in place is repeated even if it looks complete, because it may not be durable yet. */
function remainingChange(
  disk: Disk,
  directory: string,
  file: ManifestFile,
  state: FileState,
): FileChange | null {
  const { name, before, after } = file;
  const isPending = state === 'as_it_was' || state === 'between';
  if (!before || !after || before.leftBytes === 0 || isUntouched(file))
    return isPending ? preparedChange(disk, directory, file) : null;
  const { leftBytes: keepBytes, leftSha256: keptSha256 } = before;
  if (keptSha256 === undefined) return { kind: 'cut', name, keepBytes, sizeBytes: after.bytes };
  const path = join(directory, name);
  const digest = unlessMissing(() =>
    withFile(disk, path + PREPARED_SUFFIX, (tail) =>
      withFile(disk, path, (head) => digestJoined(head, keepBytes, tail)),
    ),
  );
  if (digest === after.sha256) return { kind: 'append', name, keepBytes, keptSha256, ...after };
  if (isPending) throw cannotResume(`the prepared end of ${name} is missing or has changed`);
  return null;
}

function preparedChange(disk: Disk, directory: string, { name, after }: ManifestFile): FileChange {
  if (after && unlessMissing(() => hasDigest(disk, join(directory, name + PREPARED_SUFFIX), after)))
    return { kind: 'replace', name, ...after };
  // A log file's manifest is optional.
  if (!after || copyFileOf(name).kind === 'manifest') return { kind: 'remove', name };
  throw cannotResume(`the prepared replacement for ${name} is missing or has changed`);
}

function cannotResume(reason: string): RefusedError {
  return new RefusedError('EOUTDATED', reason);
}

/** Whether an error means that the entry is invalid or missing, as opposed to an I/O failure. */
function isInvalidEntryError(error: unknown): error is MalachiError {
  return isExpected(error) && (error.exitCode !== 3 || isMissing(error));
}
