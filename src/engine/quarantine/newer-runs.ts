/* Reads the facts by which `run-order.ts` finds the runs that must be undone first. */
import { resolve } from 'node:path';
import { addTo } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError, isExpected, orNull } from '../../errors.js';
import {
  findOrderConflicts,
  segmentsToCompare,
  type Change,
  type CopyPlace,
  type ListedChange,
  type OrderConflict,
} from '../../policy/undo/run-order.js';
import { rootOfNodeValue } from '../../policy/commands/node-value.js';
import { interruptedOperations } from '../commit/intent-markers.js';
import { withoutShard } from '../copies/log-root.js';
import { realPathOf } from '../raft/read-raft.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import { PresentVolumes, type OwnerOptions } from './present-volumes.js';
import {
  readHistory,
  type History,
  type StoredEntry,
  type StoredUndo,
} from './quarantine-history.js';
import { entriesIn, readManifest } from './quarantine-manifest.js';
import { quarantineOfEntry } from './quarantine-name.js';
import { RAFT_LABEL } from './raft-backup.js';
import { restoreEntry } from './restore-entry.js';

/** The changes in a history, as they relate to the undo of some of its entries. */
export class StoredChanges {
  readonly #disk: Disk;
  readonly #volumes: PresentVolumes;
  readonly #entries: readonly StoredEntry[];
  readonly #selected: ReadonlySet<string>;
  /** By entry, or by run for a record that covers all entries of that run. */
  readonly #undos = new Map<string, StoredUndo[]>();

  constructor(
    disk: Disk,
    { entries, undos }: History,
    selected: Iterable<string>,
    options: OwnerOptions,
  ) {
    this.#disk = disk;
    this.#volumes = new PresentVolumes(disk, options);
    this.#entries = entries.filter(
      ({ entry, segment }) => segment !== RAFT_LABEL && this.#volumes.isAssigned(entry),
    );
    this.#selected = new Set(selected);
    for (const undo of undos) {
      for (const key of keysOf(undo)) addTo(this.#undos, key, undo);
    }
  }

  list(): ListedChange[] {
    return this.#entries.map((stored) => this.#listed(stored));
  }

  /** Compares the entries of some segments with their copies. Omits those whose volume is not here. */
  async compare(segments: readonly string[]): Promise<Change[]> {
    const wanted = new Set(segments);
    const changes: Change[] = [];
    for (const stored of this.#entries.filter(({ segment }) => wanted.has(segment))) {
      await yieldToEventLoop();
      const change = orNull(() => this.#compared(stored), isExpected);
      if (change) changes.push(change);
    }
    return changes;
  }

  #listed({ entry, segment, creator, logRoot }: StoredEntry): ListedChange {
    // An undo that was rehearsed on a clone leaves the change in effect on the original.
    const isHere = (undo: StoredUndo) =>
      undo.logRoot === null || undo.logRoot === withoutShard(logRoot);
    return {
      segment,
      startedMs: Date.parse(creator.startedAt),
      isSelected: this.#selected.has(entry),
      hasUndoRecord: [entry, creator.id].some((key) => this.#undos.get(key)?.some(isHere)),
    };
  }

  #compared(stored: StoredEntry): Change | null {
    const placed = this.#volumes.locate('restore', stored);
    if (this.#volumes.ownershipOf(placed).kind === 'other') return null;

    const { entry, creator, plan } = stored;
    return {
      ...this.#listed(placed),
      entry,
      runId: creator.id,
      plan: plan === null ? null : { id: plan, roots: rootsOfRun(this.#disk, stored) },
      machine: '',
      recorded: placeOf(stored),
      present: placeOf(placed),
      state: orNull(() => stateOf(this.#disk, placed), isExpected) ?? 'other',
    };
  }
}

/**
 * The record in a plan's directory precedes the undo, and so proves nothing about an entry. It counts only
 * for releases up to 0.13.0, which wrote no other record and no log directory.
 */
function keysOf({ entry, logRoot, undid }: StoredUndo): readonly string[] {
  if (entry !== null) return [entry];
  return logRoot === null ? undid : [];
}

function placeOf({ directory, logRoot, walPaths }: StoredEntry): CopyPlace {
  return { directory, roots: [withoutShard(logRoot), ...(walPaths?.aliases ?? [])] };
}

/** A run records its log directories as they were given, but an entry resolves their links. */
function rootsOfRun(disk: Disk, { creator }: StoredEntry): string[] {
  const roots = (creator.sources?.replicas ?? []).map(rootOfNodeValue);
  return [...new Set([...roots, ...roots.map((root) => realPathOf(disk, root))])];
}

/** @throws RefusedError if the entry cannot be restored. */
function stateOf(disk: Disk, { entry, directory, logRoot }: StoredEntry): Change['state'] {
  const manifest = { ...readManifest(disk, entry), directory, logRoot };
  if (restoreEntry(disk, null, entry, manifest).files.length === 0) return 'other';
  return interruptedOperations(disk, directory, entry).includes('restore')
    ? 'restoring'
    : 'applied';
}

/** Finds the conflicts between some entries on this host and the other entries of their quarantines. */
export async function findNewerRuns(
  disk: Disk,
  entries: readonly string[],
  options: OwnerOptions,
): Promise<OrderConflict[]> {
  const selected = new Set(entries.map((entry) => resolve(entry)));
  const hasOthers = (quarantine: string): boolean =>
    orNull(() => entriesIn(disk, quarantine), isExpected)?.some((entry) => !selected.has(entry)) ===
    true;
  const quarantines = [...new Set([...selected].map(quarantineOfEntry))];
  if (!quarantines.some(hasOthers)) return [];

  const changes = new StoredChanges(disk, await readHistory(disk, quarantines), selected, options);
  return findOrderConflicts(await changes.compare(segmentsToCompare(changes.list())));
}

/** @param advice how to undo the newer run. */
export function newerRunRefusal(
  { older, newer, shared }: OrderConflict,
  advice: string,
): RefusedError {
  const run = `the newer run ${newer.runId}${newer.plan ? ` of plan ${newer.plan.id}` : ''}`;
  const finding =
    shared === 'copy'
      ? `${run} has changed the same copy`
      : `${run} has changed another replica of ${newer.segment}, and depends on this copy`;
  // For different replicas, only the clock shows the order.
  const doubt =
    shared === 'copy'
      ? ''
      : ' If a wrong clock made it look newer, undo both at once, each with --run.';
  return new RefusedError('EOUTDATED', `${older.entry}: refused, ${finding}.${doubt} ${advice}`);
}
