/* Reads one `ra/<node>` directory, and predicts what `ra` does when it boots from it. */
import { basename, join } from 'node:path';
import { groupBy } from '../../basics/lists.js';
import {
  faultAt,
  type MemberState,
  type RaftFault,
  type RaftNode,
} from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { METADATA_MACHINE } from '../../format/raft/config.js';
import { emptySegmentFaults, strayFilesIn, walFaults } from './file-checks.js';
import { LogCheck } from './log-check.js';
import {
  findSnapshot,
  isAccessFault,
  orFault,
  pathsIn,
  readConfig,
  scanMembers,
  type Member,
} from './member-directory.js';
import { readTables, type NodeTables } from './node-tables.js';
import { countSegments, replayGroups } from './replay-members.js';
import { siblingsOf } from './sibling-directories.js';

export interface NodeReading {
  readonly state: RaftNode;
  /** The node's current member of each metadata group. */
  readonly members: readonly Member[];
  /** The faults that affect the metadata, but do not prevent a particular member's replay. */
  readonly faults: readonly RaftFault[];
}

/** Verifies the files of all groups on a node. */
export function readNode(disk: Disk, directory: string): NodeReading {
  const faults: RaftFault[] = [];
  const reading = orFault(directory, faults, () => new NodeReader(disk, directory).read());
  if (reading) return reading;
  const state = {
    node: basename(directory),
    directory,
    isReadable: !faults.some(isAccessFault),
    members: [],
    faults,
    absentMembers: [],
    strayFiles: [],
    copies: [],
    otherNames: [],
  };
  return { state, members: [], faults };
}

/** A running node may move entries between files during the read, so a fault must be seen twice. */
export function readRunningNode(disk: Disk, directory: string): NodeReading {
  const reading = readNode(disk, directory);
  return reading.state.faults.length === 0 ? reading : readNode(disk, directory);
}

const holdsTopics = ({ member }: LogCheck): boolean => member.machine === METADATA_MACHINE;
const uidOf = ({ member }: LogCheck): string => basename(member.directory);

class NodeReader {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #tables: NodeTables;
  readonly #metadataFaults: RaftFault[] = [];
  readonly #bootFaults: RaftFault[] = [];
  readonly #misconfigured = new Set<LogCheck>();

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#tables = readTables(disk, directory);
  }

  read(): NodeReading {
    const [disk, directory, tables] = [this.#disk, this.#directory, this.#tables];
    const homes = disk
      .readDirectory(directory)
      .flatMap(({ name, kind }) => (kind !== 'file' ? join(directory, name) : []))
      .filter((home) => tables.groups.has(basename(home)) || pathsIn(disk, home).length > 0)
      .sort();
    const checks = homes.flatMap((home) => this.#open(home) ?? []);
    const groups = [...groupBy(checks, ({ member }) => member.group).values()];
    // Terms and indexes restart in each directory, so only the time of the last entry orders them.
    for (const rivals of groups.filter(({ length }) => length > 1))
      for (const check of rivals.filter(holdsTopics)) check.needsTime = true;
    const sinks = new Map(checks.map((check) => [check.member, check]));
    const wal = scanMembers(disk, directory, sinks, true);
    const inUse = groups.map((rivals) => this.#choose(rivals));
    for (const check of inUse) this.#checkLog(check, wal.faults.length > 0);
    const withoutWalEntries = inUse.filter((check) => !check.hasWalEntries).map(uidOf);
    const faults = [
      ...(homes.length > 0 ? tables.faults : []),
      ...this.#bootFaults,
      ...wal.faults,
      ...walFaults(disk, directory, withoutWalEntries, wal.otherUids),
    ];
    const state: RaftNode = {
      node: nodeOf(directory, checks),
      directory,
      isReadable: !faults.some(isAccessFault),
      members: checks.flatMap((check) =>
        this.#misconfigured.has(check) ? [] : this.#state(check, inUse.includes(check)),
      ),
      faults: [...new Set(faults)],
      absentMembers: [...tables.groups]
        .map(([uid, group]) => ({ group, directory: join(directory, uid) }))
        .filter((member) => !homes.includes(member.directory)),
      strayFiles: strayFilesIn(disk, directory, homes),
      ...siblingsOf(disk, directory),
    };
    const members = inUse.filter(holdsTopics).map(({ member }) => member);
    return { state, members, faults: this.#metadataFaults };
  }

  #open(directory: string): LogCheck | null {
    const [uid, path] = [basename(directory), join(directory, 'config')];
    if (uid === 'snapshot_store') {
      this.#metadataFaults.push(faultAt(directory, 'shared snapshot stores are not supported'));
      return null;
    }
    const faults: RaftFault[] = [];
    const registeredAs = this.#tables.groups.get(uid);
    const opened = orFault(path, faults, () => ({
      ...readConfig(this.#disk, directory),
      snapshot: findSnapshot(this.#disk, directory),
    }));
    // Without its configuration, the directory may belong to a metadata group.
    this.#metadataFaults.push(...faults);
    // `ra` ignores a directory that names.dets does not list.
    if (registeredAs !== undefined) this.#bootFaults.push(...faults);
    if (!opened) return null;
    const { config, snapshot } = opened;
    const { log, snapshotPath } = snapshot;
    const saved = this.#tables.progress.get(uid);
    const applied = Math.max(snapshot.applied, Number(saved?.applied ?? log.base));
    const progress = { log, applied, term: saved?.term ?? null };
    const flags = { isGuess: false, hasTornEntries: false };
    // A copy of a peer's member must not count as that peer.
    const owner = basename(this.#directory);
    const node = config.voters.includes(owner) ? owner : config.node;
    if (node !== config.node) faults.push(faultAt(path, `the member belongs to ${config.node}`));
    const member = { ...config, ...progress, ...flags, node, directory, snapshotPath, faults };
    const check = new LogCheck(member, snapshot);
    const fault =
      opened.fault ??
      (registeredAs === undefined || registeredAs === config.group
        ? null
        : 'names.dets lists this member under another group');
    if (fault !== null || node !== config.node) this.#misconfigured.add(check);
    if (fault !== null && registeredAs !== undefined) this.#bootFaults.push(faultAt(path, fault));
    return check;
  }

  #choose(rivals: readonly LogCheck[]): LogCheck {
    const registered = rivals.find((check) => this.#isRegistered(check));
    if (registered) return registered;
    const newest = rivals.reduce((a, b) => (Number(b.writtenAt) > Number(a.writtenAt) ? b : a));
    newest.member.isGuess =
      rivals.length > 1 || [...this.#tables.groups.values()].includes(newest.member.group);
    return newest;
  }

  #isRegistered(check: LogCheck): boolean {
    return this.#tables.groups.get(uidOf(check)) === check.member.group;
  }

  #checkLog(check: LogCheck, isWalCorrupt: boolean): void {
    const { member } = check;
    if (member.faults.length === 0) {
      const [gap, end] = [check.gapFault(), check.endFault()];
      // A shortened log still yields an older state. An empty log yields nothing.
      const isUsable = gap === null && member.log.lastIndex > 0;
      const fault = gap ?? end ?? check.originFault();
      if (fault !== null && !isUsable) member.faults.push(fault);
      else if (fault !== null) this.#bootFaults.push(fault);
      if (end !== null && isUsable && holdsTopics(check)) this.#metadataFaults.push(end);
    }
    this.#bootFaults.push(...member.faults);
    if (!isWalCorrupt && member.faults.length === 0)
      this.#bootFaults.push(...emptySegmentFaults(this.#disk, member.directory));
  }

  #state(check: LogCheck, isInUse: boolean): MemberState {
    const { group, node, machine, voters, directory, applied, log } = check.member;
    const { changedVoters } = check;
    const unused = !isInUse && holdsTopics(check) ? [check.member] : [];
    const [replay] = replayGroups(this.#disk, [unused]).values();
    return {
      group,
      node,
      machine,
      voters: changedVoters ?? voters,
      hasChangedVoters: changedVoters !== null,
      directory,
      isRegistered: this.#isRegistered(check),
      applied,
      log: log.summary(),
      unusedSegments: replay ? countSegments(replay) : null,
    };
  }
}

/** The directory's name, unless it is a copy under another name. */
function nodeOf(directory: string, checks: readonly LogCheck[]): string {
  const nodes = checks.map(({ member }) => member.node);
  return nodes.includes(basename(directory))
    ? basename(directory)
    : (nodes[0] ?? basename(directory));
}
