/*
 * Finds Raft directories that were restored to the wrong volume. A Raft directory names its volume's node, so such a
 * cluster looks consistent, although the nodes would not find their state.
 */
import { sentenceList } from '../../basics/counting.js';
import { InvalidInputError } from '../../errors.js';
import { isSameSeries } from './directory-names.js';
import {
  namesakeOf,
  ownLabelsOf,
  type Named,
  type NamingFacts,
  type TargetVolume,
} from './name-volumes.js';
import { shellWord } from '../../basics/safe-text.js';
import { nodeValue } from '../commands/node-value.js';

/** A volume, and the node that its Raft directory or `nameVolumes` has chosen. */
export type ClaimedVolume = Pick<Named<TargetVolume>, 'node' | 'owner' | 'host' | 'path' | 'root'>;

/** A volume with the node to which other evidence than its Raft directory points. */
export type DisputedVolume<Volume = ClaimedVolume> = Volume & { readonly likelyNode: string };

export type LabelledVolume<Volume = ClaimedVolume> = Volume & {
  /** The name of its host or directory. */
  readonly label: string | undefined;
  /** The node after which the volume is named, if any. */
  readonly namesake: string | undefined;
};

/** Adds the node that each volume is named after. `--node`, or one name that agrees with the Raft directory, outweighs the others. */
export function labelVolumes<Volume extends Named<TargetVolume>>(
  volumes: readonly Volume[],
  { known, renames = [] }: Pick<NamingFacts, 'known' | 'renames'>,
): LabelledVolume<Volume>[] {
  const owners = volumes.flatMap(({ owner }) => owner ?? []);
  const nodes = [...new Set([...known, ...owners])];
  const newNames = renames.map(({ to }) => to);

  return volumes.map((volume) => {
    const labels = ownLabelsOf(volume, volumes);
    const namesakes = labels.flatMap((label) => namesakeOf(label, nodes) ?? []);
    const newName = renames.find(({ from }) => from === volume.node)?.to;
    const hasNewName =
      newName !== undefined && labels.some((label) => namesakeOf(label, newNames) === newName);
    const isConfirmed =
      volume.givenName !== undefined || hasNewName || namesakes.includes(volume.node);
    return { ...volume, label: labels[0], namesake: isConfirmed ? volume.node : namesakes[0] };
  });
}

/**
 * Lists the volumes whose names contradict their Raft directories, and the volumes that lack those directories.
 *
 * One odd name shows no mix-up, so a second volume must be affected: it has the state of the first volume's
 * namesake, or it has no state and is named after the node whose state is on the first.
 */
export function misnamedVolumes<Volume extends LabelledVolume>(
  volumes: readonly Volume[],
): DisputedVolume<Volume>[] {
  const unconfirmed = volumes.filter(({ node, namesake }) => namesake !== node);
  const misnamed = unconfirmed.flatMap((volume) => {
    const { owner, namesake } = volume;
    if (owner === null || namesake === undefined) return [];

    const last = followNames(volume, unconfirmed);
    if (last && isRenumbered(volume, last)) return [];

    // A node that was not given is no evidence: its volume may be the n0 of a shifted numbering.
    const hasNamesakeState = (other: Volume) => last !== undefined && other.node === namesake;
    const counterparts = unconfirmed.filter(
      (other) => hasNamesakeState(other) || (other.owner === null && other.namesake === owner),
    );
    return counterparts.length > 0 ? [volume, ...counterparts] : [];
  });
  return volumes.flatMap((volume) =>
    misnamed.includes(volume) && volume.namesake !== undefined
      ? { ...volume, likelyNode: volume.namesake }
      : [],
  );
}

/** Follows each name to the volume with that node's state. Returns the last one, or `undefined` if a node has no volume. */
function followNames(
  volume: LabelledVolume,
  volumes: readonly LabelledVolume[],
): LabelledVolume | undefined {
  const visited = new Set<LabelledVolume>();
  let last: LabelledVolume | undefined = volume;
  while (last?.namesake !== undefined && !visited.has(last)) {
    visited.add(last);
    const wanted: string = last.namesake;
    last = volumes.find(({ node }) => node === wanted);
  }
  return last;
}

/**
 * Whether the volumes are only numbered differently from their nodes. If n0, n1 and n2 have the state of the nodes
 * n1, n2 and n3, the names lead to n0, which is named after no node.
 */
function isRenumbered({ label }: LabelledVolume, last: LabelledVolume): boolean {
  if (last.label === undefined || label === undefined) return false;
  return last.namesake === undefined && isSameSeries(last.label, label);
}

const EVIDENCE_TEXT = { names: 'is named after', segments: 'matches the replica sets of' };

/** Explains the contradiction, how to correct it, and how to confirm volumes that are correct. */
export function refuseSwappedRaft(
  volumes: readonly DisputedVolume[],
  evidence: keyof typeof EVIDENCE_TEXT,
): InvalidInputError {
  const findings = volumes.map((volume) => {
    const { owner, likelyNode } = volume;
    const state = owner === null ? 'no Raft directory' : `the Raft directory of ${owner}`;
    return `${placeOf(volume)} ${EVIDENCE_TEXT[evidence]} ${likelyNode}, but has ${state}.`;
  });
  const moves = volumes.flatMap(({ owner }) => {
    if (owner === null) return [];
    const home = volumes.find(({ likelyNode }) => likelyNode === owner);
    return `the Raft directory of ${owner} into the ra/ of ${home ? placeOf(home) : "that node's volume"}`;
  });
  const action =
    evidence === 'names' ? 'Correct any wrong mount. If the mounts are correct, move' : 'Move';

  return new InvalidInputError(
    [
      `the Raft directories seem to be on the wrong volumes. ${findings.join(' ')}`,
      'Start no node: it would not find its Raft state.',
      `${action} ${sentenceList(moves)}. Then run this command again.`,
      `Only if each node does use the volume that has its Raft directory, ${confirmationOf(volumes)}`,
    ].join(' '),
  );
}

function confirmationOf(volumes: readonly ClaimedVolume[]): string {
  if (volumes.some(({ host }) => host !== null))
    return 'replace the targets with a cluster file (see "Cluster file" in docs/plans.md)';
  const options = volumes.map(
    ({ node, path }) => `--node ${shellWord(nodeValue({ node, root: path }))}`,
  );
  return `add ${options.join(' ')}`;
}

function placeOf({ host, path }: ClaimedVolume): string {
  return host === null ? path : `${host}:${path}`;
}
