/*
 * Decides whether a backup belongs to the volume that `backup-place.ts` has found for it.
 *
 * The recorded path cannot decide it: hosts, containers and exchanged disks have different volumes at one
 * path. Nor can the checksums: settled replicas are identical.
 *
 * `decideOwnership` compares a backup with one volume. `assignBackup` chooses among the hosts that
 * share a quarantine.
 */
import { isFullNodeName } from '../volumes/host-names.js';

/**
 * What distinguishes a volume from the others. A stamp is the inode and birth time of a directory.
 * Equal stamps survive a move and a new node name. Different stamps prove nothing, because volumes are copied.
 */
export interface VolumeMarks {
  /** `null` if the copy's directory is missing, or has no birth time. */
  readonly copyStamp: string | null;
  /** `null` if the log directory is missing. */
  readonly logStamp: string | null;
  /** The names of the nodes that have a directory under the volume's `ra/`. */
  readonly raftNames: readonly string[];
}

export interface BackupSource {
  /** The name or label under which the node was changed. */
  readonly node: string | null;
  /** The volume at the time of the backup. Releases before 0.12.0 recorded none. */
  readonly volume?: VolumeMarks | undefined;
  /** The renames that plans have recorded in the backup's quarantine since the backup was made. */
  readonly renames?: readonly Rename[];
}

export interface Rename {
  readonly from: string;
  readonly to: string;
  /** The start of the run, as ISO 8601. The renames of one run take effect together. */
  readonly at: string;
  /** The stamp of the renamed volume's log directory; `null` if an earlier release renamed it. */
  readonly logStamp: string | null;
}

/**
 * Selects the renames that apply to a backup. An earlier rename does not: if n3 became n4 in March, a backup
 * that n3 made in April is from a new node with the old name.
 *
 * @param startedAt the start of the run that made the backup.
 */
export function renamesSince(renames: readonly Rename[], startedAt: string): Rename[] {
  return renames.filter(({ at }) => Date.parse(at) >= Date.parse(startedAt));
}

/** The volume that is now at the path of a backup. */
export interface PresentVolume extends VolumeMarks {
  /** Its name or label from `--node` or the cluster file. Never an SSH destination. */
  readonly node: string | null;
  /** Every node that `--node` or the cluster file names. */
  readonly namedNodes: readonly string[];
  /** The nodes that its Raft state knows; none if that is unreadable. A function, because it takes a replay. */
  readonly members: () => readonly string[];
}

/** From the strongest to the weakest. */
export const EVIDENCE = ['copy_stamp', 'name', 'former_name', 'log_stamp'] as const;

export type Evidence = (typeof EVIDENCE)[number];

export type Ownership =
  | { readonly kind: 'own'; readonly evidence: readonly Evidence[] }
  | { readonly kind: 'other' }
  /** The path decides, unless other hosts have a volume at that path too. */
  | { readonly kind: 'unknown' };

/**
 * Compares a backup with a volume by their stamps and their node names. A copy of a volume has the same
 * name, so the backup is the copy's own too: `isOriginal` distinguishes the two.
 */
export function decideOwnership(backup: BackupSource, present: PresentVolume): Ownership {
  const backupNames = namesOfBackup(backup);
  const presentNames = namesOfVolume(present);
  const hasCommonName = backupNames.some((name) => presentNames.includes(name));
  const matches: Record<Evidence, boolean> = {
    copy_stamp: hasSameStamp(backup, present, 'copyStamp'),
    name: hasCommonName,
    former_name: !hasCommonName && isGivenFormerName(backup, present),
    log_stamp: hasSameStamp(backup, present, 'logStamp'),
  };
  const own = { kind: 'own', evidence: EVIDENCE.filter((kind) => matches[kind]) } as const;

  // This is the very directory that was changed, whatever its node is called now.
  if (matches.copy_stamp) return own;

  // A recorded rename overrules an equal name, which the volume may have taken from the backup's node.
  if (wasRenamedAsAnotherNode(backup, present)) return { kind: 'other' };

  // The name survives if the volume is copied to another disk, or the copy is refilled.
  if (matches.name || matches.former_name) return own;

  // Without a name on both sides, nothing can show that this is another volume.
  if (backupNames.length === 0 || presentNames.length === 0) {
    return matches.log_stamp ? own : { kind: 'unknown' };
  }

  // From here on, the names differ: either the node was renamed, or this is another volume.
  if (!backup.volume) {
    return areTwoNodes(backupNames, present) ? { kind: 'other' } : { kind: 'unknown' };
  }
  return isRenamedOriginal(backup, present) ? own : { kind: 'other' };
}

/** Whether there is more evidence for a volume than the former name that the operator gave it. */
export function isConfirmedByVolume(ownership: Ownership): boolean {
  return ownership.kind === 'own' && ownership.evidence.some((kind) => kind !== 'former_name');
}

/**
 * Whether one plan renamed the backup's node, and this volume as another node. Names then prove nothing:
 * after n1 to n0 and n2 to n1, the volume that is now n1 was n2.
 */
function wasRenamedAsAnotherNode(backup: BackupSource, { logStamp }: PresentVolume): boolean {
  const isOfVolume = (rename: Rename): boolean => areSameStamps(rename.logStamp, logStamp);
  // Only the volume's first rename since the backup has its name of that time.
  const together = byRun(backup.renames ?? []).find((run) => run.some(isOfVolume)) ?? [];
  const ofNode = together.filter(({ from }) => recordedNames(backup).includes(from));
  return ofNode.length > 0 && !ofNode.some(isOfVolume);
}

/** A volume that was copied and renamed has lost its stamps and its name, so the operator may give it the name in the backup. */
function isGivenFormerName(backup: BackupSource, present: PresentVolume): boolean {
  const name = present.node;
  if (name === null || !namesOfBackup(backup).includes(name)) return false;
  return mayBeFormerName(present, name);
}

/**
 * Whether two different names are known to belong to two nodes. A backup without stamps needs this evidence
 * to be refused. For example, the Raft state of n1 has n3 as a member, but that of new-n3 no longer has.
 */
function areTwoNodes(backupNames: readonly string[], present: PresentVolume): boolean {
  const listsBoth = (nodes: readonly string[]): boolean =>
    backupNames.some((name) => nodes.includes(name)) &&
    namesOfVolume(present).some((name) => nodes.includes(name));
  return listsBoth(present.namedNodes) || listsBoth(present.members());
}

/**
 * Recognizes a renamed volume on which the copy's stamp cannot be compared, for example because the copy has
 * expired. The log directory's stamp is not enough by itself: hosts may have got it from one machine image.
 */
function isRenamedOriginal(backup: BackupSource, present: PresentVolume): boolean {
  const canCompareCopies = Boolean(backup.volume?.copyStamp) && present.copyStamp !== null;
  if (canCompareCopies || !hasSameStamp(backup, present, 'logStamp')) return false;
  return namesOfBackup(backup).every((name) => mayBeFormerName(present, name));
}

/** The names that the node had at the time of the backup. */
export function recordedNames({ node, volume }: BackupSource): readonly string[] {
  return namesOfVolume({ node, raftNames: volume?.raftNames ?? [] });
}

/** The recorded names, and those that the node was given since. The old ones stay, because a rename may have been a rehearsal. */
export function namesOfBackup(backup: BackupSource): readonly string[] {
  let current = recordedNames(backup);
  const all = [...current];
  for (const together of byRun(backup.renames ?? [])) {
    current = current.map((name) => together.find(({ from }) => from === name)?.to ?? name);
    all.push(...current);
  }
  return [...new Set(all)];
}

/** Oldest first. */
function byRun(renames: readonly Rename[]): Rename[][] {
  const inOrder = renames.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return [...Map.groupBy(inOrder, ({ at }) => at).values()];
}

/** The names under `ra/` come first. A label such as `n3` is no name. */
export function namesOfVolume({
  node,
  raftNames,
}: Pick<PresentVolume, 'node' | 'raftNames'>): readonly string[] {
  if (raftNames.length > 0) return raftNames;
  return node !== null && isFullNodeName(node) ? [node] : [];
}

/** Whether a volume may have had a name before a rename: its Raft state is readable, and no member has that name. */
function mayBeFormerName({ members }: Pick<PresentVolume, 'members'>, name: string): boolean {
  const known = members();
  return known.length > 0 && !known.includes(name);
}

/**
 * Whether a backup was made on this volume, and not on a copy of it. Only then may the undo of a plan delete
 * it, because the original still needs it after a rehearsal on the copy. Without stamps, the path decides.
 */
export function isOriginal(
  backup: Pick<BackupSource, 'volume'>,
  present: Omit<VolumeMarks, 'raftNames'>,
): boolean {
  if (!backup.volume) return true;
  return hasSameStamp(backup, present, 'copyStamp') || hasSameStamp(backup, present, 'logStamp');
}

function hasSameStamp(
  { volume }: Pick<BackupSource, 'volume'>,
  present: Omit<VolumeMarks, 'raftNames'>,
  stamp: 'copyStamp' | 'logStamp',
): boolean {
  return volume !== undefined && areSameStamps(volume[stamp], present[stamp]);
}

/**
 * A birth time counts only if both stamps have one. A change may run on the host, and its undo in a container that
 * has no birth times: `12:1700` then matches `12:0`.
 */
function areSameStamps(first: string | null, second: string | null): boolean {
  if (first === null || second === null) return false;
  const withoutBirthTime = (stamp: string): string => stamp.replace(/:\d+$/, ':0');
  return (
    first === second || withoutBirthTime(first) === second || first === withoutBirthTime(second)
  );
}

/** What a host that sees a backup has at the backup's path. */
export interface Claim {
  /** `null` if the host has no log directory there. */
  readonly ownership: Ownership | null;
  /** Equal for hosts that see the same directory, such as two names of one machine. */
  readonly volumeId: string;
  /** The command names that log directory on this host. */
  readonly isTarget: boolean;
}

export interface Assignment<T> {
  /** The one host that handles the backup. If the volume is not the backup's own, that host refuses. */
  readonly claim: T;
  /** The backup may belong to another host's volume just as well, so this host must refuse it too. */
  readonly isContested: boolean;
}

export interface SharedBackup {
  readonly hasStamps: boolean;
  /** A host did not answer, and may see the backup too. */
  readonly hasUnreadHost: boolean;
}

/**
 * Chooses the host that handles a backup in a shared quarantine.
 *
 * @param claims one for each host that sees the backup.
 */
export function assignBackup<T extends Claim>(
  claims: readonly [T, ...T[]],
  { hasStamps, hasUnreadHost }: SharedBackup,
): Assignment<T> {
  const withVolume = claims.filter(({ ownership }) => ownership !== null);
  const best = strongestClaims(withVolume);
  const [claim = claims[0]] = best;

  // No host has the volume. One of them must still report the backup.
  if (claim.ownership === null || claim.ownership.kind === 'other') {
    return { claim, isContested: false };
  }

  const isRival = ({ volumeId }: T): boolean => volumeId !== claim.volumeId;
  // The backup's own host may be missing from the command, so being the last candidate is not enough.
  if (claim.ownership.kind === 'unknown' && hasStamps) {
    return { claim, isContested: hasUnreadHost || withVolume.some(isRival) };
  }
  return { claim, isContested: best.some(isRival) };
}

/** Each criterion only breaks the ties that the earlier ones have left. */
function strongestClaims<T extends Claim>(claims: readonly T[]): readonly T[] {
  let best = claims;
  for (const kind of EVIDENCE) {
    best = preferring(best, ({ ownership }) => hasEvidence(ownership, kind));
  }

  // Only the host of a target knows the name that the operator gave it.
  best = preferring(best, ({ isTarget }) => isTarget);

  // A volume that may be the backup's own is better than one that is known to be another.
  return preferring(best, ({ ownership }) => ownership?.kind === 'unknown');
}

function preferring<T>(claims: readonly T[], isPreferred: (claim: T) => boolean): readonly T[] {
  return claims.some(isPreferred) ? claims.filter(isPreferred) : claims;
}

export function hasEvidence(ownership: Ownership | null, kind: Evidence): boolean {
  return ownership?.kind === 'own' && ownership.evidence.includes(kind);
}
