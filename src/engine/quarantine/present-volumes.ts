/* Compares backups with the volumes that are now at their paths. The rules are in `backup-owner.ts`. */
import { basename, dirname, resolve } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import { shellWord } from '../../basics/safe-text.js';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { RefusedError, isExpected, isStorageError, orNull } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import {
  decideOwnership,
  namesOfBackup,
  namesOfVolume,
  recordedNames,
  type BackupSource,
  type Ownership,
  type PresentVolume,
  type Rename,
} from '../../policy/changes/backup-owner.js';
import { knownNodes } from '../cluster/describe-target.js';
import { atRealRoot, type NodeRoot } from '../cluster/nodes.js';
import { creatorOf, type Manifest } from './quarantine-manifest.js';
import { isPlanDirectory } from './quarantine-name.js';
import { renamesIn } from './raft-backup.js';
import type { StoredRun } from './run-record.js';
import { copyStampOf, readLogMarks } from './volume-marks.js';

/** A backup, with the paths at which it would be restored. */
export interface PlacedBackup extends Pick<
  Manifest,
  'node' | 'volume' | 'logRoot' | 'directory' | 'walPaths'
> {
  readonly entry: string;
  /** The run that made the backup. */
  readonly creator: Pick<StoredRun, 'startedAt'>;
}

export function placedBackup(entry: string, manifest: Manifest): PlacedBackup {
  return { ...manifest, entry, creator: creatorOf(entry, manifest) };
}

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

type Action = 'restore' | 'prune';

/** Reads each log directory once. Use one instance for one pass, because disks can be exchanged. */
export class PresentVolumes {
  readonly #disk: Disk;
  readonly #names: NodeNames;
  readonly #assigned: ReadonlySet<string> | null;
  readonly #contested: ReadonlySet<string>;
  readonly #volumes = new Map<string, Omit<PresentVolume, 'copyStamp'>>();
  readonly #renames = new Map<string, readonly Rename[]>();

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
    return decideOwnership(this.#sourceOf(backup), this.volumeAt(backup));
  }

  /** @throws RefusedError unless the backup may be used on the volume at its path. */
  requireOwn(action: Action, backup: PlacedBackup): void {
    const code = action === 'restore' ? 'ENOCOPY' : 'ENEEDED';
    const refusal = (reason: string) =>
      new RefusedError(code, `${backup.entry}: refused, ${reason}`);
    const [source, present] = [this.#sourceOf(backup), this.volumeAt(backup)];
    if (decideOwnership(source, present).kind === 'other')
      throw refusal(otherVolumeText(action, source, present, backup.logRoot));
    if (this.#contested.has(backup.entry)) throw refusal(contestedText(action, backup));
  }

  volumeAt({ logRoot, directory, walPaths }: PlacedBackup): PresentVolume {
    const root = isShardName(basename(logRoot)) ? dirname(logRoot) : logRoot;
    const aliases = walPaths?.aliases ?? [];
    const key = [root, ...aliases].join('\0');
    const volume = this.#volumes.get(key) ?? this.#read(root, aliases);
    this.#volumes.set(key, volume);
    return { ...volume, copyStamp: copyStampOf(this.#disk, directory) };
  }

  #sourceOf({ entry, node, volume, creator }: PlacedBackup): BackupSource {
    const parent = dirname(resolve(entry));
    const quarantine = isPlanDirectory(basename(parent)) ? dirname(parent) : parent;
    const renames = this.#renames.get(quarantine) ?? renamesIn(this.#disk, quarantine);
    this.#renames.set(quarantine, renames);
    // After an earlier rename, another node may have taken the old name.
    const isLater = ({ at }: Rename): boolean => Date.parse(at) >= Date.parse(creator.startedAt);
    return { node, volume, renames: renames.filter(isLater) };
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

function otherVolumeText(
  action: Action,
  source: BackupSource,
  present: PresentVolume,
  logRoot: string,
): string {
  const names = recordedNames(source);
  const laterNames = namesOfBackup(source).slice(names.length);
  const owner =
    sentenceList(names) +
    (laterNames.length > 0 ? ` (renamed to ${sentenceList(laterNames)})` : '');
  const option = `--node ${shellWord(itemAt(names, 0))}=LOG_DIR`;
  const alternatives =
    action === 'restore'
      ? `If it has another path or name now, restore the entry on its host with ${option}`
      : `If it has another name now, prune on its host with ${option}. If it is permanently gone, delete the entry with rm -r`;
  return (
    `the backup is from the volume of ${owner}, but ${logRoot} belongs to ` +
    `${sentenceList(namesOfVolume(present)) || 'another node'}: attach the backup's volume there, or include its host. ${alternatives}`
  );
}

/** The advice is for one entry. Given the whole run, one host would take the entries of the others too. */
function contestedText(action: Action, { entry, node, logRoot }: PlacedBackup): string {
  const source =
    node === null
      ? 'the backup is from an unnamed volume'
      : `the backup is from the volume of ${node}`;
  const advice =
    action === 'restore'
      ? `log in to the host of that volume, and run malachi restore ${shellWord(entry)}`
      : 'check that the volume has no interrupted change, then delete the entry with rm -r';
  return `${source}, and several hosts may have that volume at ${logRoot}: ${advice}`;
}
