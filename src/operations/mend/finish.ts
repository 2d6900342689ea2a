import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isMissing } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { MANIFEST_SUFFIX } from '../../format/layout/names.js';
import type { FileChange } from '../../policy/copy-change.js';
import { READY_SUFFIX, applyChanges } from '../changes/apply-changes.js';
import type { ChangeOptions, CopyWork } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import { readRepairingNote } from '../changes/work-notes.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { listForChange } from '../copies/copy-directory.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import { fileStates, requireWholeEntry } from '../quarantine/copy-state.js';
import { digestRange } from '../quarantine/file-pieces.js';
import { isOfEntry, readNotedEntry } from '../quarantine/noted-entry.js';
import type { ManifestFile } from '../quarantine/quarantine-manifest.js';

/** What became, or is to become, of a repair that was cut short. */
export type BegunMend =
  | { readonly kind: 'none' }
  /** All that is left to do can be done: the copy is then as that repair wanted it. */
  | {
      readonly kind: 'finish';
      readonly entry: string;
      readonly present: readonly PresentFile[];
      readonly changes: readonly FileChange[];
    }
  /** What it left says no more what the bytes say: its note goes, and the copy is judged as it stands. */
  | { readonly kind: 'drop'; readonly entry: string | null; readonly reason: string };

/**
 * Looks whether a repair of the copy was cut short and can be finished: only where its entry is whole, wherever this run
 * keeps what it cuts, every file of the copy is as it was before or as it was to be, and what is still to come stands
 * ready. Changes nothing.
 *
 * @throws RefusedError `ELINK`, StorageError.
 */
export function lookAtBegunMend(disk: Disk, place: CopyPlace): BegunMend {
  const entry = readRepairingNote(disk, place.directory);
  if (entry === null) return { kind: 'none' };
  const drop = (reason: string): BegunMend => ({ kind: 'drop', entry: entry || null, reason });
  const noted = readNotedEntry(disk, entry, place, 'repair');
  if (noted.kind === 'doubted') return drop(noted.reason);
  const { manifest } = noted;
  if (manifest.logRoot !== place.logRoot) return drop('its quarantine entry is of another copy');
  try {
    requireWholeEntry(disk, entry, manifest);
    const present = listForChange(disk, place.logRoot, place.directory);
    const states = fileStates(disk, entry, manifest, present, true);
    const there = new Set(present.map(({ name }) => name));
    const due = [...states].filter(([, state]) => state !== 'as_left' && state !== 'unchanged');
    const planned = due.flatMap(([file]) => changeFor(file, there.has(file.name)) ?? []);
    const changes = planned.map((change): FileChange => {
      const isManifest = change.name.endsWith(MANIFEST_SUFFIX);
      if (!isManifest || isReady(disk, place.directory, change)) return change;
      return { kind: 'remove', name: change.name };
    });
    const unready = changes.find((change) => !isReady(disk, place.directory, change));
    if (!unready) return { kind: 'finish', entry, present, changes };
    return drop(`${unready.name} does not stand ready any more`);
  } catch (error) {
    if (!isOfEntry(error)) throw error;
    return drop(error.message);
  }
}

/** Carries out what `lookAtBegunMend` found. @throws RefusedError while a process has a file open, StorageError. */
export function endBegunMend(
  disk: Disk,
  { directory, logRoot }: CopyPlace,
  begun: BegunMend,
  options: ChangeOptions,
): void {
  if (begun.kind === 'none') return;
  const { present, changes } =
    begun.kind === 'finish'
      ? begun
      : { present: listForChange(disk, logRoot, directory), changes: [] };
  const work: CopyWork = {
    // The note of the run that was cut short says it still.
    note: () => undefined,
    change: () => applyChanges(disk, directory, changes),
  };
  changeCopy(disk, { logRoot, directory, present }, work, options);
}

function changeFor({ name, after }: ManifestFile, isThere: boolean): FileChange | null {
  if (after) return { kind: 'replace', name, readyName: name + READY_SUFFIX, ...after };
  return isThere ? { kind: 'remove', name } : null;
}

function isReady(disk: Disk, directory: string, change: FileChange): boolean {
  if (change.kind !== 'replace') return true;
  try {
    return withFile(
      disk,
      join(directory, change.readyName),
      (source) =>
        source.size === change.bytes && digestRange(source, 0, source.size) === change.sha256,
    );
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}
