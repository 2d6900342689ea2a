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
import { isStorageError, orNull } from '../../errors.js';
import { EVIDENCE, assignBackup, type Ownership } from '../../policy/changes/backup-owner.js';
import { amount, flag, text } from './schemas.js';

/** An entry as one host sees it. */
export interface SeenEntry {
  readonly entry: string;
  /** Identifies the entry on every host, wherever the quarantine is mounted. */
  readonly key: string;
  /** The birth time of the entry's directory in Unix milliseconds; 0 if it is unknown. */
  readonly bornAt: number;
  readonly hasStamps: boolean;
  readonly logRoot: string;
  /** `null` if the host has no such log directory. */
  readonly ownership: Ownership | null;
  /** The stamp of the copy that this host has at the entry's path. */
  readonly copyStamp: string | null;
}

export const seenEntry = v.object({
  ...v.entriesFromList(['entry', 'key', 'logRoot'], text),
  bornAt: amount,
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
      bornAt: birthOf(disk, entry),
      hasStamps: volume !== undefined,
      logRoot,
      ownership: logStamp === null ? null : volumes.ownershipOf(stored),
      copyStamp,
    };
  });
}

function birthOf(disk: Disk, entry: string): number {
  const stat = orNull(() => disk.stat(entry), isStorageError);
  return stat ? Number(stat.birthNs / 1_000_000n) : 0;
}

export interface SeenQuarantine {
  /** Equal for the quarantines of one host. */
  readonly machine: string;
  /** The log directories that the command names on that host. */
  readonly targets: readonly string[];
  readonly entries: readonly SeenEntry[];
}

interface Division {
  /** A host that did not answer may see the same quarantines. */
  readonly hasUnreadHost: boolean;
  /**
   * Count an entry and its copy as two, as after a volume was copied with its quarantine to seed another node.
   * Both must be pruned, but the change is undone only once.
   */
  readonly separatesCopies: boolean;
}

/** Returns the share of each quarantine, in order; `undefined` if its host can decide every entry alone. */
export function divideEntries(
  quarantines: readonly SeenQuarantine[],
  { hasUnreadHost, separatesCopies }: Division,
): (Share | undefined)[] {
  const claimsByQuarantine = quarantines.map(({ machine, targets, entries }) =>
    entries.map((seen) => ({
      ...seen,
      machine,
      volumeId: seen.copyStamp ?? `host ${machine}`,
      isTarget: targets.includes(seen.logRoot),
    })),
  );
  const claimsByEntry = [...groupBy(claimsByQuarantine.flat(), ({ key }) => key).values()].flatMap(
    (claims) => (separatesCopies ? splitCopies(claims) : [claims]),
  );

  const [ignored, contested, shared] = [
    new Set<SeenEntry>(),
    new Set<SeenEntry>(),
    new Set<SeenEntry>(),
  ];
  for (const claims of claimsByEntry) {
    const first = itemAt(claims, 0);
    const backup = { hasStamps: first.hasStamps, hasUnreadHost };
    const { claim: chosen, isContested } = assignBackup([first, ...claims.slice(1)], backup);
    const isShared = claims.some(({ machine }) => machine !== chosen.machine);
    for (const claim of claims) {
      if (isShared) shared.add(claim);
      if (claim.machine !== chosen.machine) ignored.add(claim);
      else if (isContested) contested.add(claim);
    }
  }

  return claimsByQuarantine.map((claims) => {
    if (!claims.some((claim) => shared.has(claim) || contested.has(claim))) return undefined;
    return {
      assigned: claims.flatMap((claim) => (ignored.has(claim) ? [] : claim.entry)),
      contested: claims.flatMap((claim) => (contested.has(claim) ? claim.entry : [])),
    };
  });
}

/** Hosts that see the same directory report the same birth time, unless one of them knows none. */
function splitCopies<T extends SeenEntry>(seen: T[]): T[][] {
  if (seen.some(({ bornAt }) => bornAt === 0)) return [seen];
  return [...groupBy(seen, ({ bornAt }) => bornAt).values()];
}
