/*
 * Describes a copy's files as text, to look up the entries that may match it. `fileStates` decides whether they do.
 * A manifest has the digests of the files after its change, but only their sizes before it.
 */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { isExpected, orNull, unlessMissing } from '../../errors.js';
import { copyFileOf } from '../../format/layout/names.js';
import { listForChange } from '../copies/copy-directory.js';
import { digestPadded } from './file-pieces.js';
import type { Manifest } from './quarantine-manifest.js';

/** The states before and after an entry's change. */
export function recordedStates({ files }: Manifest): string[] {
  const compared = files.filter(isCompared);
  return [
    stateOf(compared.flatMap(({ name, before }) => (before ? `${name} ${before.bytes}` : []))),
    stateOf(compared.flatMap(({ name, after }) => (after ? `${name} ${after.sha256}` : []))),
  ];
}

/** Describes a copy in both forms of `recordedStates`. Omits a form for which the copy cannot be read. */
export function presentStates(disk: Disk, { logRoot, directory }: Manifest): string[] {
  const list = () => unlessMissing(() => listForChange(disk, logRoot, directory)) ?? [];
  const files = orNull(list, isExpected)?.filter(isCompared);
  if (!files) return [];

  const digestOf = (name: string): string =>
    withFile(disk, join(directory, name), (source) => digestPadded(source, source.size));
  const sizes = files.map(({ name, sizeBytes }) => `${name} ${sizeBytes}`);
  const digests = orNull(() => files.map(({ name }) => `${name} ${digestOf(name)}`), isExpected);
  return digests ? [stateOf(sizes), stateOf(digests)] : [stateOf(sizes)];
}

/** Nodes rewrite the manifests of log files, so those match any state. */
function isCompared({ name }: { readonly name: string }): boolean {
  return copyFileOf(name).kind !== 'manifest';
}

function stateOf(files: readonly string[]): string {
  return files.toSorted().join('\n');
}
