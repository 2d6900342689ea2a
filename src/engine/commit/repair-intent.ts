import { join } from 'node:path';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import { copyFileOf, parseCopyFileName } from '../../format/layout/names.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { hasDigest } from '../quarantine/file-pieces.js';
import { PREPARED_SUFFIX } from './apply-file-changes.js';

/*
 * A repair without a quarantine has no entry to resume from, so its intent marker lists the changes.
 * The old files are identified by size and modification time, because they may be unreadable.
 */

type RepairChange = Extract<FileChange, { kind: 'replace' | 'remove' }>;

/** Distinguishes a list of changes from the absolute path of a quarantine entry. */
export function isRepairIntent(markerText: string): boolean {
  return markerText.startsWith('{');
}

export function renderRepairIntent(
  files: readonly PresentFile[],
  changes: readonly FileChange[],
): string {
  const before = files.map((file) => ({ name: file.name, stamp: stampOf(file) }));
  return JSON.stringify({ before, changes });
}

/**
 * Returns the changes that an interrupted repair has not made yet.
 *
 * @throws RefusedError `EOUTDATED` if something else changed the copy or a prepared file.
 * @throws InvalidInputError if the marker is malformed.
 */
export function remainingChanges(
  disk: Disk,
  directory: string,
  presentFiles: readonly PresentFile[],
  markerText: string,
): FileChange[] {
  const { before, changes } = parseIntent(markerText);
  const now = new Map(presentFiles.map((file) => [file.name, stampOf(file)]));
  const remaining: FileChange[] = [];
  for (const name of new Set([...before.keys(), ...now.keys(), ...changes.keys()])) {
    const change = changes.get(name);
    const path = join(directory, name);
    if (change?.kind === 'remove' && !now.has(name)) continue;
    if (
      change?.kind === 'replace' &&
      !unlessMissing(() => hasDigest(disk, path + PREPARED_SUFFIX, change))
    ) {
      if (now.has(name) && hasDigest(disk, path, change)) continue;
      throw changedSince(name);
    }
    // An index or manifest is removed before its replacement is renamed into place.
    const isBeingReplaced = change && !now.has(name) && copyFileOf(name).kind !== 'log';
    if (now.get(name) !== before.get(name) && !isBeingReplaced) throw changedSince(name);
    if (change) remaining.push(change);
  }
  return remaining;
}

function stampOf({ sizeBytes, mtimeNs }: PresentFile): string {
  return `${sizeBytes} ${mtimeNs}`;
}

function changedSince(name: string): RefusedError {
  return new RefusedError('EOUTDATED', `${name} or its replacement changed after the interruption`);
}

function parseIntent(text: string): {
  before: Map<string, string>;
  changes: Map<string, RepairChange>;
} {
  const root = parseJson('the intent marker', text).object('an object');
  const byName = <T>(key: string, parse: (node: JsonNode) => T): Map<string, T> =>
    new Map(
      [...root.field(key).elements('an array')].map((node) => [parseName(node), parse(node)]),
    );
  return {
    before: byName('before', (file) => file.field('stamp').text('a size and a time')),
    changes: byName('changes', parseChange),
  };
}

function parseChange(node: JsonNode): RepairChange {
  const name = parseName(node);
  if (node.field('kind').value === 'remove') return { kind: 'remove', name };
  const bytes = Number(node.field('bytes').u64());
  return { kind: 'replace', name, bytes, sha256: node.field('sha256').text('a checksum') };
}

function parseName(node: JsonNode): string {
  const field = node.object('an object').field('name');
  const name = field.text('a file name');
  if (parseCopyFileName(name) === null) throw field.error('the name of a segment file');
  return name;
}
