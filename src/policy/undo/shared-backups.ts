/*
 * Divides the entries of a quarantine that several hosts see, so that each entry is handled once, on the
 * host of its own volume. Each host reports what it sees, and the controller assigns the entries.
 */
import { itemAt } from '../../basics/lists.js';
import { assignBackup, type Claim, type Ownership } from './backup-owner.js';

/** An entry as one host sees it. */
export interface SeenEntry {
  readonly entry: string;
  /** Identifies the entry on every host, wherever the quarantine is mounted. */
  readonly key: string;
  /** The birth time of the entry's directory in Unix milliseconds; 0 if it is unknown. */
  readonly bornAt: number;
  readonly hasStamps: boolean;
  /** The log directory in which this host would use the entry. */
  readonly logRoot: string;
  /** `null` if the host has no such log directory. */
  readonly ownership: Ownership | null;
  /** The stamp of the copy that this host has there. */
  readonly copyStamp: string | null;
}

export interface SeenQuarantine {
  /** Equal for the quarantines of one host. */
  readonly machine: string;
  /** The log directories that the command names on that host. */
  readonly targets: readonly string[];
  readonly entries: readonly SeenEntry[];
}

/** What a host is to do with a quarantine that other hosts see too. Both lists have the paths of entries. */
export interface Share {
  /** The host ignores every other entry. */
  readonly assigned: readonly string[];
  /** The assigned entries that the host must refuse. */
  readonly contested: readonly string[];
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

interface HostClaim extends SeenEntry, Claim {
  readonly machine: string;
}

/**
 * What a host does with an entry.
 *
 * - `alone`: handles it, and no other host sees it
 * - `assigned`: handles it for all hosts
 * - `contested`: refuses it
 * - `ignored`: leaves it to another host
 */
type Role = 'alone' | 'assigned' | 'contested' | 'ignored';

/** Returns the share of each quarantine, in order; `undefined` if its host can decide every entry alone. */
export function divideEntries(
  quarantines: readonly SeenQuarantine[],
  { hasUnreadHost, separatesCopies }: Division,
): (Share | undefined)[] {
  const claimsByQuarantine = quarantines.map(claimsIn);
  const claimsByKey = [...Map.groupBy(claimsByQuarantine.flat(), ({ key }) => key).values()];
  const claimsByEntry = separatesCopies ? claimsByKey.flatMap(splitCopies) : claimsByKey;

  const roles = new Map(claimsByEntry.flatMap((claims) => rolesOf(claims, hasUnreadHost)));

  return claimsByQuarantine.map((claims) => {
    if (claims.every((claim) => roles.get(claim) === 'alone')) return undefined;
    const assigned = claims.filter((claim) => roles.get(claim) !== 'ignored');
    const contested = claims.filter((claim) => roles.get(claim) === 'contested');
    return { assigned: assigned.map(pathOf), contested: contested.map(pathOf) };
  });
}

function claimsIn({ machine, targets, entries }: SeenQuarantine): HostClaim[] {
  return entries.map((seen) => ({
    ...seen,
    machine,
    volumeId: seen.copyStamp ?? `host ${machine}`,
    isTarget: targets.includes(seen.logRoot),
  }));
}

/** Hosts that see the same directory report the same birth time, unless one of them knows none. */
function splitCopies(claims: HostClaim[]): HostClaim[][] {
  if (claims.some(({ bornAt }) => bornAt === 0)) return [claims];
  return [...Map.groupBy(claims, ({ bornAt }) => bornAt).values()];
}

/** @param claims those of all hosts to one entry. */
function rolesOf(claims: readonly HostClaim[], hasUnreadHost: boolean): [HostClaim, Role][] {
  const first = itemAt(claims, 0);
  const backup = { hasStamps: first.hasStamps, hasUnreadHost };
  const { claim: chosen, isContested } = assignBackup([first, ...claims.slice(1)], backup);
  const isShared = claims.some(({ machine }) => machine !== chosen.machine);

  const roleOf = ({ machine }: HostClaim): Role => {
    if (machine !== chosen.machine) return 'ignored';
    if (isContested) return 'contested';
    return isShared ? 'assigned' : 'alone';
  };
  return claims.map((claim) => [claim, roleOf(claim)]);
}

function pathOf({ entry }: SeenEntry): string {
  return entry;
}
