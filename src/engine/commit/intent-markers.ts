import { join, basename, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { removeIfExists, replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import {
  parseSettling,
  renderSettlingMarker,
  NO_ENTRY,
  type SettlingMarker,
} from '../../format/layout/markers.js';
import {
  RECOVERING_MARKER,
  REPAIRING_MARKER,
  RESTORING_MARKER,
  SETTLING_MARKER,
  INTENT_MARKERS,
  MANIFEST_SUFFIX,
} from '../../format/layout/names.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { Seal } from '../../control-plane/seal.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { isRepairIntent, renderRepairIntent } from './repair-intent.js';

/*
 * While a copy is being changed, an intent marker in its directory records the operation. A later
 * run uses the marker to detect an interruption and resume or roll back. Nodes ignore the marker.
 */

const MARKER_LIMIT_BYTES = 65536;
/** The marker of a repair can list every file of the copy. */
const REPAIR_MARKER_LIMIT_BYTES = 64 * 1024 * 1024;
/**
 * The number of manifest names that fit in a marker. The last names, nearest the truncation, are
 * recorded. Omitting the others is safe because manifests are optional.
 */
const MAX_MANIFESTS = 1500;

const MARKER_NAMES = {
  settle: SETTLING_MARKER,
  restore: RESTORING_MARKER,
  recover: RECOVERING_MARKER,
  repair: REPAIRING_MARKER,
};

export type Operation = keyof typeof MARKER_NAMES;

/**
 * The operation and the data that its intent marker records in addition to the quarantine entry.
 */
export type Intent =
  | { readonly operation: 'settle'; readonly seal: Seal; readonly changes: readonly FileChange[] }
  | {
      readonly operation: 'repair';
      readonly presentFiles: readonly PresentFile[];
      readonly changes: readonly FileChange[];
    }
  | { readonly operation: 'recover' | 'restore' };

/** Reads the intent marker of an interrupted settle; `null` if there is none. */
export function readSettlingMarker(disk: Disk, directory: string): SettlingMarker | null {
  const text = readIntentMarker(disk, join(directory, SETTLING_MARKER));
  return text === null ? null : parseSettling(text);
}

/** Returns the quarantine entry in an operation's intent marker; `null` if there is no marker. */
export function entryInMarker(disk: Disk, directory: string, operation: Operation): string | null {
  if (operation !== 'settle') {
    const text = readIntentMarker(disk, join(directory, MARKER_NAMES[operation]));
    return text !== null && isRepairIntent(text) ? NO_ENTRY : text;
  }
  const marker = readSettlingMarker(disk, directory);
  return marker && (marker.quarantine ?? NO_ENTRY);
}

/** Returns the marker of an interrupted repair that ran without a quarantine, or `null`. */
export function readRepairIntent(disk: Disk, directory: string): string | null {
  const text = readIntentMarker(disk, join(directory, REPAIRING_MARKER));
  return text !== null && isRepairIntent(text) ? text : null;
}

/**
 * Lists the interrupted operations that use this entry. Only the entry's name is compared, because
 * the quarantine may have been moved.
 */
export function interruptedOperations(disk: Disk, directory: string, entry: string): Operation[] {
  return (Object.keys(MARKER_NAMES) as Operation[]).filter((operation) => {
    const path = entryInMarker(disk, directory, operation);
    return path !== null && basename(path) === basename(resolve(entry));
  });
}

export function writeIntentMarker(
  disk: Disk,
  directory: string,
  work: Intent,
  entry: string | null,
): void {
  // A node restart completes a recovery, so the marker is only needed to record the entry.
  if (work.operation === 'recover' && entry === null) return;
  replaceFile(
    disk,
    join(directory, MARKER_NAMES[work.operation]),
    Buffer.from(renderIntentMarker(work, entry)),
  );
}

function renderIntentMarker(work: Intent, entry: string | null): string {
  if (work.operation === 'settle') {
    const manifests = newManifests(work.changes);
    return renderSettlingMarker({ ...work.seal, quarantine: entry, manifests });
  }
  if (entry !== null) return entry;
  return work.operation === 'repair'
    ? renderRepairIntent(work.presentFiles, work.changes)
    : NO_ENTRY;
}

function newManifests(changes: readonly FileChange[]): string[] {
  return changes
    .filter(({ kind, name }) => kind === 'write' && name.endsWith(MANIFEST_SUFFIX))
    .slice(-MAX_MANIFESTS)
    .map(({ name }) => name);
}

/** Durably removes all intent markers, which completes the change. */
export function removeIntentMarkers(disk: Disk, directory: string): void {
  const removedNames = [...INTENT_MARKERS.keys()].filter((name) =>
    removeIfExists(disk, join(directory, name)),
  );
  if (removedNames.length > 0) disk.syncDirectory(directory);
}

function readIntentMarker(disk: Disk, path: string): string | null {
  const limit =
    basename(path) === REPAIRING_MARKER ? REPAIR_MARKER_LIMIT_BYTES : MARKER_LIMIT_BYTES;
  return unlessMissing(() => readSmallFile(disk, path, limit).toString('utf8'));
}
