import { join, basename, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { removeIfThere, replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import {
  parseSettling,
  renderSettlingNote,
  NO_ENTRY,
  type SettlingMarker,
} from '../../format/layout/markers.js';
import {
  RECOVERING_MARKER,
  REPAIRING_MARKER,
  RESTORING_MARKER,
  SETTLING_MARKER,
  WORK_NOTES,
  MANIFEST_SUFFIX,
} from '../../format/layout/names.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { Seal } from '../../policy/seal/seal-decision.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { isRepairIntent, renderRepairIntent } from './repair-intent.js';

/*
 * While a copy is being changed, an intent marker in its directory records the operation. A later
 * run uses the marker to detect an interruption and resume or roll back. Nodes ignore the marker.
 */

const NOTE_LIMIT_BYTES = 65536;
/** The marker of a repair can list every file of the copy. */
const REPAIR_NOTE_LIMIT_BYTES = 64 * 1024 * 1024;
/**
 * The number of manifest names that fit in a marker. The last names, nearest the truncation, are
 * recorded. Omitting the others is safe because manifests are optional.
 */
const MOST_MANIFESTS = 1500;

const NOTE_OF = {
  settle: SETTLING_MARKER,
  restore: RESTORING_MARKER,
  recover: RECOVERING_MARKER,
  repair: REPAIRING_MARKER,
};

export type Operation = keyof typeof NOTE_OF;

/**
 * The operation and the data that its intent marker records in addition to the quarantine entry.
 */
export type Work =
  | { readonly operation: 'settle'; readonly seal: Seal; readonly changes: readonly FileChange[] }
  | {
      readonly operation: 'repair';
      readonly presentFiles: readonly PresentFile[];
      readonly changes: readonly FileChange[];
    }
  | { readonly operation: 'recover' | 'restore' };

/** Reads the intent marker of an interrupted settle; `null` if there is none. */
export function readSettlingNote(disk: Disk, directory: string): SettlingMarker | null {
  const text = readNote(disk, join(directory, SETTLING_MARKER));
  return text === null ? null : parseSettling(text);
}

/** Returns the quarantine entry in an operation's intent marker; `null` if there is no marker. */
export function notedEntry(disk: Disk, directory: string, operation: Operation): string | null {
  if (operation !== 'settle') {
    const text = readNote(disk, join(directory, NOTE_OF[operation]));
    return text !== null && isRepairIntent(text) ? NO_ENTRY : text;
  }
  const note = readSettlingNote(disk, directory);
  return note && (note.quarantine ?? NO_ENTRY);
}

/** Returns the marker of an interrupted repair that ran without a quarantine, or `null`. */
export function readRepairIntent(disk: Disk, directory: string): string | null {
  const text = readNote(disk, join(directory, REPAIRING_MARKER));
  return text !== null && isRepairIntent(text) ? text : null;
}

/**
 * Lists the interrupted operations that use this entry. Only the entry's name is compared, because
 * the quarantine may have been moved.
 */
export function begunWith(disk: Disk, directory: string, entry: string): Operation[] {
  return (Object.keys(NOTE_OF) as Operation[]).filter((operation) => {
    const path = notedEntry(disk, directory, operation);
    return path !== null && basename(path) === basename(resolve(entry));
  });
}

export function writeNote(disk: Disk, directory: string, work: Work, entry: string | null): void {
  // A node restart completes a recovery, so the marker is only needed to record the entry.
  if (work.operation === 'recover' && entry === null) return;
  replaceFile(disk, join(directory, NOTE_OF[work.operation]), Buffer.from(renderNote(work, entry)));
}

function renderNote(work: Work, entry: string | null): string {
  if (work.operation === 'settle') {
    const manifests = newManifests(work.changes);
    return renderSettlingNote({ ...work.seal, quarantine: entry, manifests });
  }
  if (entry !== null) return entry;
  return work.operation === 'repair'
    ? renderRepairIntent(work.presentFiles, work.changes)
    : NO_ENTRY;
}

function newManifests(changes: readonly FileChange[]): string[] {
  return changes
    .filter(({ kind, name }) => kind === 'write' && name.endsWith(MANIFEST_SUFFIX))
    .slice(-MOST_MANIFESTS)
    .map(({ name }) => name);
}

/** Durably removes all intent markers, which completes the change. */
export function removeNotes(disk: Disk, directory: string): void {
  const removedNames = [...WORK_NOTES.keys()].filter((name) =>
    removeIfThere(disk, join(directory, name)),
  );
  if (removedNames.length > 0) disk.syncDirectory(directory);
}

function readNote(disk: Disk, path: string): string | null {
  const limit = basename(path) === REPAIRING_MARKER ? REPAIR_NOTE_LIMIT_BYTES : NOTE_LIMIT_BYTES;
  return unlessMissing(() => readSmallFile(disk, path, limit).toString('utf8'));
}
