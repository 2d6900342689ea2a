/*
 * Divides the entries of a quarantine that several hosts see, so that each entry is handled once, on the
 * host of its own volume. Each host reports its claims, and the controller assigns the entries.
 */
import { basename } from 'node:path';
import * as v from 'valibot';
import { groupBy, itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  PresentVolumes,
  type NodeNames,
  type Share,
} from '../../engine/quarantine/present-volumes.js';
import type { StoredEntry } from '../../engine/quarantine/quarantine-history.js';
import { EVIDENCE, assignBackup, type Ownership } from '../../policy/changes/backup-owner.js';
import { flag, text } from './schemas.js';

/** An entry as one host sees it. */
export interface SeenEntry {
  readonly entry: string;
  /** Identifies the entry on every host, wherever the quarantine is mounted. */
  readonly key: string;
  readonly hasStamps: boolean;
  readonly logRoot: string;
  /** `null` if the host has no such log directory. */
  readonly ownership: Ownership | null;
  /** The stamp of the copy that this host has at the entry's path. */
  readonly copyStamp: string | null;
}

export const seenEntry = v.object({
  ...v.entriesFromList(['entry', 'key', 'logRoot'], text),
  hasStamps: flag,
  ownership: v.nullable(
    v.variant('kind', [
      v.object({ kind: v.literal('own'), evidence: v.array(v.picklist(EVIDENCE)) }),
      v.object({ kind: v.literal('other') }),
      v.object({ kind: v.literal('unknown') }),
    ]),
  ),
  copyStamp: v.nullable(text),
});

/** Runs on a host. */
export function describeEntries(
  disk: Disk,
  entries: readonly StoredEntry[],
  names: NodeNames,
): SeenEntry[] {
  const volumes = new PresentVolumes(disk, { names });
  return entries.map((stored) => {
    const { entry, creator, volume, logRoot } = stored;
    const { logStamp, copyStamp } = volumes.volumeAt(stored);
    return {
      entry,
      key: `${creator.id}/${basename(entry)}`,
      hasStamps: volume !== undefined,
      logRoot,
      ownership: logStamp === null ? null : volumes.ownershipOf(stored),
      copyStamp,
    };
  });
}

export interface SeenQuarantine {
  /** Equal for the quarantines of one host. */
  readonly machine: string;
  /** The log directories that the command names on that host. */
  readonly targets: readonly string[];
  readonly entries: readonly SeenEntry[];
}

/** Returns the share of each quarantine, in order; `undefined` if its host can decide every entry alone. */
export function divideEntries(
  quarantines: readonly SeenQuarantine[],
  hasUnreadHost: boolean,
): (Share | undefined)[] {
  const claims = quarantines.flatMap(({ machine, targets, entries }) =>
    entries.map((seen) => ({
      ...seen,
      machine,
      volumeId: seen.copyStamp ?? `host ${machine}`,
      isTarget: targets.includes(seen.logRoot),
    })),
  );
  const assignments = new Map(
    [...groupBy(claims, ({ key }) => key)].map(([key, ofEntry]) => {
      const first = itemAt(ofEntry, 0);
      const backup = { hasStamps: first.hasStamps, hasUnreadHost };
      const { claim, isContested } = assignBackup([first, ...ofEntry.slice(1)], backup);
      const isShared = ofEntry.some(({ machine }) => machine !== claim.machine);
      return [key, { machine: claim.machine, isContested, isShared }];
    }),
  );
  return quarantines.map(({ machine, entries }) => {
    const decided = entries.map(({ entry, key }) => ({ entry, ...assignments.get(key) }));
    if (!decided.some(({ isShared, isContested }) => isShared === true || isContested === true))
      return undefined;
    const assigned = decided.filter((one) => one.machine === machine);
    return {
      assigned: assigned.map(({ entry }) => entry),
      contested: assigned.flatMap(({ entry, isContested }) => (isContested ? entry : [])),
    };
  });
}
