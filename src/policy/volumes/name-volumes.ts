/* Decides which node each volume belongs to. The rules are the same for local and remote targets. */
import { basename } from 'node:path';
import { InvalidInputError } from '../../errors.js';
import { namesakes, shortName } from './host-names.js';
import { extendsName, isSameSeries } from './directory-names.js';
import { findTooDeep, NO_VOLUME } from './layout.js';
import { shellWord } from '../../basics/safe-text.js';

/** A volume as its host describes it. */
export interface FoundVolume {
  readonly path: string;
  /** The log directory. It equals `path` if the target is a log directory, or a directory of these. */
  readonly root: string;
  /** The node that the volume's Raft directory names. */
  readonly owner: string | null;
  /** Names in `ra/` by which a plan recognizes a volume that it has begun to change. */
  readonly marks?: readonly string[];
  /** If a plan was interrupted here, its nodes as far as they are known. */
  readonly planNodes?: readonly string[];
  /** If that leaves the volume's Raft state in doubt, the message for the operator. */
  readonly interruption?: string;
  /** The target is a directory of volumes, which may also contain other directories. */
  readonly isNested: boolean;
  /** The volume has neither a log directory nor Raft state. */
  readonly isBlank: boolean;
  /** The volume only seems blank, because it cannot be listed. */
  readonly isDenied?: boolean;
  /** The directory names that may be the node's, most likely first. */
  readonly directoryNames: readonly string[];
  readonly hostname: string;
  /** `root` has copies or a format marker. */
  readonly hasLog?: boolean;
  /** Those of `log`, `ra`, `malachi_log` and `malachi_ra` that the volume has. */
  readonly directories?: readonly string[];
  /** If `root` has no copies, the other log directories on the volume. They may be backups. */
  readonly otherRoots?: readonly string[];
  /** If the node has no Raft state, the directories on the volume that have some. */
  readonly otherRaft?: readonly string[];
  /** The saved copies and backups in the target. Only its first volume lists them. */
  readonly ignored?: readonly string[];
  /** If a node's volume may lie one level too deep in this directory, the message for the operator. */
  readonly innerVolume?: string;
  /** Why the volume cannot be used. */
  readonly obstacle: string | null;
}

export interface TargetVolume extends FoundVolume {
  /** As the operator typed it. */
  readonly target: string;
  /** The host in the target; `null` for a local one. */
  readonly host: string | null;
  /** The name from `--node`. It replaces any guess. */
  readonly givenName?: string;
  /** `--node` has named `root` itself, so it is not derived from the peers. */
  readonly isRootGiven?: boolean;
}

export interface NamingFacts {
  /** The nodes that the metadata, the Raft state or a plan lists. */
  readonly known: readonly string[];
  /** The nodes that the operator has named or declared lost. */
  readonly taken: readonly string[];
  /** No host has failed, so a node without a volume is really missing. */
  readonly isComplete: boolean;
  /** If no node is known, every volume gets a name that a node can have, even an empty volume. */
  readonly invents?: boolean;
  /** A directory or host may already be named after a node's new name. */
  readonly renames?: readonly Readonly<Record<'from' | 'to', string>>[] | undefined;
}

export type Named<Volume> = Volume & { readonly node: string };

/**
 * The operator or a volume's Raft directory names its node. Otherwise the volume belongs to the known node that its
 * directory or host is named after, or else to the only known node that is left. If no node is known, the
 * name is derived from the directory or host. Unrelated subdirectories are left out.
 *
 * @throws InvalidInputError if a volume cannot be named or used, or two belong to one node.
 */
export function nameVolumes<Volume extends TargetVolume>(
  volumes: readonly Volume[],
  facts: NamingFacts,
): Named<Volume>[] {
  const tooDeep = findTooDeep(volumes.filter(({ isBlank, givenName }) => !isBlank && !givenName));
  if (tooDeep !== null) throw new InvalidInputError(tooDeep);
  const names = matchNames(volumes, facts);
  requireNoInnerVolume(volumes, names, facts);
  const named = volumes.flatMap((volume) => {
    const node =
      names.get(volume) ??
      ownerOfNamesake(volume, volumes) ??
      omittedMember(volume, names, facts) ??
      fallbackName(volume, volumes, facts);
    if (volume.obstacle !== null && (node !== null || !volume.isNested))
      throw new InvalidInputError(located(volume, volume.obstacle));
    if (node === null && !volume.isNested) throw unnamed(volume, facts.known);
    return node === null ? [] : { ...volume, node };
  });
  for (const [node, [first, second]] of Map.groupBy(named, (one) => one.node))
    if (first && second)
      throw new InvalidInputError(
        `expected one volume of ${node}, found ${first.owner && second.owner ? 'its Raft directory on' : 'the volumes'} ${shown(first)} and ${shown(second)}. Give only the volumes that the nodes will use, or move the other one elsewhere`,
      );
  return named;
}

/** A directory with a volume inside is only a spare disk if every node has its data elsewhere. */
function requireNoInnerVolume(
  volumes: readonly TargetVolume[],
  names: ReadonlyMap<TargetVolume, string>,
  { known, taken }: NamingFacts,
): void {
  const placed = volumes.filter(({ isBlank }) => !isBlank).map((volume) => names.get(volume));
  if (known.length > 0 && known.every((node) => placed.includes(node) || taken.includes(node)))
    return;
  for (const volume of volumes)
    if (volume.innerVolume !== undefined)
      throw new InvalidInputError(located(volume, volume.innerVolume));
}

/** If `n3` or `n3-restored` has only copies, and `n3-failed` has Raft state too, they are two volumes of one node. */
function ownerOfNamesake(volume: TargetVolume, volumes: readonly TargetVolume[]): string | null {
  if (!volume.isNested || volume.isBlank) return null;
  const name = basename(volume.path);
  const [namesake, rival] = volumes.filter(
    ({ target, path, owner }) =>
      owner !== null &&
      target === volume.target &&
      (extendsName(basename(path), name) || extendsName(name, shortName(owner))),
  );
  return namesake && !rival ? namesake.owner : null;
}

function matchNames(
  volumes: readonly TargetVolume[],
  { known, taken, isComplete, renames = [] }: NamingFacts,
) {
  const names = new Map<TargetVolume, string>();
  for (const volume of volumes) {
    const name = volume.givenName ?? volume.owner;
    if (name !== null) names.set(volume, name);
  }
  const unclaimed = (): string[] =>
    known.filter((node) => !taken.includes(node) && ![...names.values()].includes(node));
  const open = (): TargetVolume[] => volumes.filter((volume) => !names.has(volume));
  const rounds = Math.max(0, ...volumes.map((volume) => labelsOf(volume, volumes).length));
  for (let round = 0; round < rounds; round++) {
    const nodes = unclaimed();
    const renamed = new Map(
      renames.flatMap(({ from, to }) => (nodes.includes(from) ? [[to, from]] : [])),
    );
    const matches = Map.groupBy(open(), (volume) => {
      const label = labelsOf(volume, volumes)[round];
      const newName = namesakeOf(label, [...renamed.keys()]);
      return namesakeOf(label, nodes) ?? (newName && renamed.get(newName));
    });
    for (const [node, [volume, rival]] of matches)
      if (node && volume && !rival) names.set(volume, node);
  }
  const [[volume, otherVolume], [node, otherNode]] = [
    open().filter(({ isNested, isBlank }) => !(isNested && isBlank)),
    unclaimed(),
  ];
  const isLast = isComplete && volume && node && !otherVolume && !otherNode;
  if (isLast && (!volume.isNested || continuesSeries(volume, names))) names.set(volume, node);
  return names;
}

/**
 * A subdirectory that is named after no node may be a backup. It is a node's volume if the other volumes are not
 * named after their nodes either, as after a renaming, and their names differ from its name only in numbers.
 */
function continuesSeries(volume: TargetVolume, names: ReadonlyMap<TargetVolume, string>): boolean {
  const isOfSeries = ([other, node]: readonly [TargetVolume, string]): boolean =>
    isSameSeries(basename(other.path), basename(volume.path)) &&
    !namesakeOf(basename(other.path), [node]);
  return names.size > 0 && [...names].every(isOfSeries);
}

/**
 * Metadata omits a node that has no listed segment, but a salvage needs every member. If the directories n1 to n3
 * belong to malachi@n1 to malachi@n3, then n4 belongs to malachi@n4.
 */
function omittedMember(
  volume: TargetVolume,
  names: ReadonlyMap<TargetVolume, string>,
  { invents, known, taken }: NamingFacts,
): string | undefined {
  if (invents !== true || volume.isBlank) return undefined;
  const directory = basename(volume.path);
  const [node, ...others] = [...names].map(([{ path }, peer]) => {
    const label = basename(path);
    const isOfSeries = isSameSeries(label, directory) && namesakeOf(label, [peer]);
    return isOfSeries ? peer.replaceAll(label, () => directory) : undefined;
  });
  const isFree = node !== undefined && ![...known, ...taken, ...names.values()].includes(node);
  return isFree && others.every((other) => other === node) ? node : undefined;
}

function isAloneOnHost(volume: TargetVolume, volumes: readonly TargetVolume[]): boolean {
  return (
    !volume.isNested && volumes.every((other) => other === volume || other.host !== volume.host)
  );
}

/** A host identifies a node only if it has no other volume. */
function labelsOf(volume: TargetVolume, volumes: readonly TargetVolume[]): string[] {
  const { host, directoryNames, hostname } = volume;
  if (!isAloneOnHost(volume, volumes)) return [...directoryNames];
  return [...(host === null ? [] : [host]), ...directoryNames, hostname];
}

/** The only node that a directory or host is named after. */
export function namesakeOf(
  label: string | undefined,
  nodes: readonly string[],
): string | undefined {
  return label === undefined
    ? label
    : namesakes(label, nodes).find(({ length }) => length === 1)?.[0];
}

/** The directories of Malachi's deployment templates, which say nothing about the node. */
const COMMON_DIRECTORIES = ['malachi', 'data', '_data'];

/** The labels that can dispute a Raft directory. This machine may be a node to which another's disk is attached for the repair. */
export function ownLabelsOf(volume: TargetVolume, volumes: readonly TargetVolume[]): string[] {
  const labels = volume.host === null ? volume.directoryNames : labelsOf(volume, volumes);
  return labels.filter((label) => !COMMON_DIRECTORIES.includes(label));
}

function fallbackName(
  volume: TargetVolume,
  volumes: readonly TargetVolume[],
  { known, invents }: NamingFacts,
): string | null {
  const { isNested, isBlank, directoryNames, host, hostname, path, root } = volume;
  const [directory = hostname] = directoryNames;
  const isInvented = invents === true && known.length === 0;
  // A target beside other nodes' volumes is a replaced disk, even if no Raft state lists its node.
  const hasPeer = !isNested && volumes.some((other) => !other.isBlank && other.path !== other.root);
  const isExpected = isInvented || (known.length === 0 && hasPeer);
  const isUsable = volume.obstacle === null && volume.isDenied !== true;
  const isEmptyDisk = isExpected && isUsable && !NO_VOLUME.test(directory);
  // A salvage may have taken one node for the whole cluster. The plan then offers the correction.
  const mayBePeer = invents === true && known.length === 1;
  if ((isBlank && !isEmptyDisk) || (known.length > 0 && !isNested && !mayBePeer)) return null;
  if (isNested) return isInvented && !directory.includes('@') ? `malachi@${directory}` : directory;
  const isNamedAfterNode = path !== root && !COMMON_DIRECTORIES.includes(directory);
  const usesHost = isAloneOnHost(volume, volumes) && (host !== null || !isNamedAfterNode);
  return `malachi@${usesHost ? (host ?? hostname) : directory}`;
}

function located({ host }: TargetVolume, text: string): string {
  return host === null ? text : `${host}:${text}`;
}

function shown({ isNested, target, path }: TargetVolume): string {
  return isNested ? basename(path) : target;
}

function unnamed(volume: TargetVolume, nodes: readonly string[]): InvalidInputError {
  const { target, root, host, isBlank } = volume;
  if (volume.isDenied === true)
    return new InvalidInputError(
      `${target}: permission denied. Run malachi as root or as the node's user${host === null ? '' : ', such as with --sudo'}`,
      'EACCES',
    );
  if (isBlank && nodes.length === 0)
    return new InvalidInputError(
      `${target}: expected a volume, a log directory or a directory of these, found none. Check that the volume is mounted`,
    );
  const remedy =
    host === null ? `add --node NAME=${shellWord(root)}` : 'list it as NAME in a cluster file';
  const correction =
    nodes.length === 1
      ? `. If a salvage took ${nodes.join()} for the whole cluster, diagnose all volumes with --plan-out FILE --salvage-raft`
      : '';
  return new InvalidInputError(
    `${target}: cannot determine the node, because there is no Raft directory beside ${root}: ` +
      `${remedy}, where NAME is one of ${nodes.toSorted().join(', ')}${correction}`,
  );
}
