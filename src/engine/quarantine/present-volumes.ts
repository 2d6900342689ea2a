/* Compares backups with the volumes that are now at their paths. The rules are in `backup-owner.ts`. */
import { basename, dirname } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { shellWord } from '../../basics/safe-text.js';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { RefusedError, isExpected, isStorageError, orNull } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import {
  decideOwnership,
  mayBeCalled,
  namesOfBackup,
  namesOfVolume,
  type BackupSource,
  type Ownership,
  type PresentVolume,
} from '../../policy/changes/backup-owner.js';
import { knownNodes } from '../cluster/describe-target.js';
import { atRealRoot, type NodeRoot } from '../cluster/nodes.js';
import type { Manifest } from './quarantine-manifest.js';
import { copyStampOf, readLogMarks } from './volume-marks.js';

/** A backup, with the paths at which it would be restored. */
export type PlacedBackup = BackupSource & Pick<Manifest, 'logRoot' | 'directory' | 'walPaths'>;

/** The nodes of `--node` or the cluster file. */
export interface NodeNames {
  /** Those on this host. */
  readonly nodes: readonly NodeRoot[];
  /** The names of those on other hosts. */
  readonly elsewhere: readonly string[];
}

/** What a host is to do with a quarantine that other hosts see too. Both lists have the paths of entries. */
export interface Share {
  /** The host ignores every other entry. */
  readonly assigned: readonly string[];
  /** The assigned entries that the host must refuse. */
  readonly contested: readonly string[];
}

export interface OwnerOptions {
  readonly names?: NodeNames | undefined;
  readonly share?: Share | undefined;
}

const REFUSALS = {
  restore: { code: 'ENOCOPY', ifGone: '' },
  prune: { code: 'ENEEDED', ifGone: '. If it is permanently gone, delete the entry with rm -r' },
} as const;

/** Reads each log directory once. Use one instance for one pass, because disks can be exchanged. */
export class PresentVolumes {
  readonly #disk: Disk;
  readonly #names: NodeNames;
  readonly #assigned: ReadonlySet<string> | null;
  readonly #contested: ReadonlySet<string>;
  readonly #volumes = new Map<string, Omit<PresentVolume, 'copyStamp'>>();

  constructor(disk: Disk, { names = { nodes: [], elsewhere: [] }, share }: OwnerOptions) {
    this.#disk = disk;
    this.#names = names;
    this.#assigned = share ? new Set(share.assigned) : null;
    this.#contested = new Set(share?.contested);
  }

  /** Whether this host handles an entry. */
  isAssigned(entry: string): boolean {
    return this.#assigned?.has(entry) ?? true;
  }

  ownershipOf(backup: PlacedBackup): Ownership {
    return decideOwnership(backup, this.volumeAt(backup));
  }

  /** @throws RefusedError unless the backup may be used on the volume at its path. */
  requireOwn(action: keyof typeof REFUSALS, entry: string, backup: PlacedBackup): void {
    const isOther = this.ownershipOf(backup).kind === 'other';
    if (!isOther && !this.#contested.has(entry)) return;
    const { code, ifGone } = REFUSALS[action];
    const reason = isOther
      ? otherVolumeText(backup, this.volumeAt(backup)) + ifGone
      : contestedText(backup);
    throw new RefusedError(code, `${entry}: refused, ${reason}`);
  }

  volumeAt({ logRoot, directory, walPaths }: PlacedBackup): PresentVolume {
    const root = isShardName(basename(logRoot)) ? dirname(logRoot) : logRoot;
    const aliases = walPaths?.aliases ?? [];
    const key = [root, ...aliases].join('\0');
    const volume = this.#volumes.get(key) ?? this.#read(root, aliases);
    this.#volumes.set(key, volume);
    return { ...volume, copyStamp: copyStampOf(this.#disk, directory) };
  }

  /** @param recordedAliases if the log directory is a link, `ra/` is beside one of these. */
  #read(root: string, recordedAliases: readonly string[]): Omit<PresentVolume, 'copyStamp'> {
    const disk = this.#disk;
    const { nodes, elsewhere } = this.#names;
    const named = nodes.findLast((node) => atRealRoot(disk, node).root === root);
    const leadsHere = (path: string) =>
      orNull(() => realDirectory(disk, path), isStorageError) === root;
    const aliases = [...(named ? [named.root] : []), ...recordedAliases.filter(leadsHere)];
    const readMembers = (path: string) => orNull(() => knownNodes(disk, path), isExpected) ?? [];
    let members: string[] | undefined;
    return {
      ...readLogMarks(disk, { root, aliases, raftDirectories: named?.raftDirectories }),
      node: named?.node ?? null,
      namedNodes: [...nodes.map(({ node }) => node), ...elsewhere],
      members: () => (members ??= [...new Set([root, ...aliases])].flatMap(readMembers)),
    };
  }
}

function otherVolumeText(backup: PlacedBackup, present: PresentVolume): string {
  const names = namesOfBackup(backup);
  const owner = sentenceList(names);
  const text =
    `the backup is from the volume of ${owner}, but ${backup.logRoot} is on that of ` +
    `${sentenceList(namesOfVolume(present))}: attach the volume of ${owner} there, or use its host`;
  const formerName = names.find(
    (name) => present.raftNames.length === 0 || mayBeCalled(present, name),
  );
  if (formerName === undefined) return text;
  const option = shellWord(`${formerName}=${backup.logRoot}`);
  return `${text}. If this is that volume under a new name, pass --node ${option} on this host`;
}

function contestedText({ node, logRoot }: PlacedBackup): string {
  return (
    `the backup is from the volume of ${node ?? 'an unnamed node'}, which cannot be told from the ` +
    `volumes that other hosts have at ${logRoot}: run the command on that node's host alone`
  );
}
