/* Reads one `ra/<node>` directory, and predicts what `ra` does when it boots from it. */
import { basename, join } from 'node:path';
import {
  faultAt,
  type MemberState,
  type RaftFault,
  type RaftNode,
  isNewer,
} from '../../control-plane/raft/node-state.js';
import type { Membership } from '../../control-plane/raft/surviving-log.js';
import type { Disk } from '../../disk/disk.js';
import { METADATA_MACHINE, isMisspelling } from '../../format/raft/config.js';
import { FLAGS_GROUP } from '../../format/raft/groups.js';
import {
  BLANK_HEADER,
  findSnapshot,
  isAccessFault,
  orFault,
  pathsIn,
  readConfig,
  scanMembers,
  allPathsIn,
  isAppleDouble,
  type Member,
  type MemberSink,
  type MemberSnapshot,
  SNAPSHOT_STORE,
  newerFilesOf,
} from './member-directory.js';
import { countSegments, replayGroups } from './replay-members.js';
import { isMetaRow, isNamesRow, readTable } from './node-tables.js';
import { siblingsOf } from './sibling-directories.js';
import { pathExists } from '../../disk/durable.js';
import { withBoundedFile } from '../../disk/file-source.js';
import {
  MAX_RAFT_FILE_BYTES,
  SEGMENT_HEADER_BYTES,
  electionVersion,
  entryKind,
  isBlankSegment,
  sliceOf,
  type EntryBytes,
} from '../../format/raft/log-files.js';
import { admittedUidsOf, votersOf } from '../../format/raft/state-files.js';
import { elementsOf, entryTime, textOf, type MaybeTerm } from '../../format/raft/term-access.js';
import { decodeTerm } from '../../format/raft/term.js';
import { releaseOfMachineVersion, rulesOf } from '../../format/server-rules.js';

/**
 * Builds a member's log from its entries and finds what is wrong with it. Only elections and
 * membership changes are decoded, so this is safe for groups that store secrets.
 */
class LogCheck implements MemberSink {
  readonly member: Member;
  hasWalEntries = false;
  /** The time of the last entry. Only recorded if `needsTime` is set, because it takes decoding. */
  writtenAt: bigint | null = null;
  needsTime = false;
  machineVersion = 0;
  isAdmitted = false;
  readonly #snapshot: MemberSnapshot;
  #changes: (Membership & { readonly index: number })[] = [];
  #file = '';
  #isInWal = false;
  /** Why the log is broken, if it is. */
  #cause: RaftFault | null = null;
  #hasOrigin: boolean;

  constructor(member: Member, snapshot: MemberSnapshot) {
    this.member = member;
    this.#snapshot = snapshot;
    this.#hasOrigin = member.log.base > 0;
  }

  /** The voters according to the log or the snapshot; `null` if neither has them. */
  get changedVoters(): readonly string[] | null {
    return this.#changes.at(-1)?.voters ?? this.#snapshot.voters;
  }

  get admission(): Pick<MemberState, 'isAdmitted' | 'admittedUids'> {
    const change = this.#changes.at(-1);
    return {
      ...(this.isAdmitted && { isAdmitted: true }),
      ...(change && { admittedUids: [...change.admitted.values()] }),
    };
  }

  enterFile(path: string): void {
    this.#file = path;
    this.#isInWal = path.endsWith('.wal');
  }

  add(index: number, term: number, entry: EntryBytes, dropsEarlier: boolean): void {
    const { log, directory } = this.member;
    if (index <= log.lastIndex) this.#changes = this.#changes.filter((one) => one.index < index);
    log.add(index, term, entry, dropsEarlier);
    this.hasWalEntries ||= this.#isInWal;
    this.#hasOrigin ||= index === 0 && term === 0;
    if (log.brokenAt !== null) {
      const reason = `the log has a gap at entry ${log.brokenAt}, found in ${basename(this.#file)}`;
      this.#cause ??= faultAt(directory, reason);
      return;
    }
    this.#cause = null;
    if (index <= log.base) return;
    if (this.needsTime) this.writtenAt = entryTime(sliceOf(entry));
    const kind = entryKind(entry.buffer, entry.start, entry.end);
    const version = kind === 'noop' ? electionVersion(entry) : null;
    if (version !== null) this.machineVersion = Math.max(this.machineVersion, version);
    if (kind !== 'membership') return;
    const [, , body] = elementsOf(decodeTerm(sliceOf(entry)));
    this.#changes.push({ index, voters: votersOf(body), admitted: admittedUidsOf(body) });
  }

  addCorrupt(index: number, fault: RaftFault): void {
    const { log } = this.member;
    if (log.brokenAt === null || index <= log.brokenAt) this.#cause = fault;
    log.addCorrupt(index);
    this.member.hasTornEntries = true;
  }

  /** Why entries are missing from the middle of the log; `null` if none are. */
  gapFault(): RaftFault | null {
    return this.member.log.brokenAt === null ? null : (this.#snapshot.skipped[0] ?? this.#cause);
  }

  /** Why entries are missing from the end of the log; `null` if none are known to be. */
  endFault(): RaftFault | null {
    const { directory, log, applied } = this.member;
    if (log.lastIndex >= applied) return null;
    const suspects = this.#file === '' ? '' : `. Check ${basename(this.#file)} and meta.dets`;
    const reason = `the log ends at entry ${log.lastIndex}, but entry ${applied} was applied`;
    return this.#snapshot.skipped[0] ?? faultAt(directory, reason + suspects);
  }

  /** `ra` starts every log with an entry 0, and refuses a log that has lost it. */
  originFault(): RaftFault | null {
    const { directory, log } = this.member;
    return this.#hasOrigin || log.lastIndex === 0
      ? null
      : faultAt(directory, 'the first entry of the log is missing');
  }
}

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
    const groups = [...Map.groupBy(checks, ({ member }) => member.group).values()];
    const groupNames = [...tables.groups.values(), ...checks.map(({ member }) => member.group)];
    for (const { member } of checks) member.hasFlagsGroup = groupNames.includes(FLAGS_GROUP);
    // Terms and indexes restart in each directory, so only the time of the last entry orders them.
    for (const rivals of groups.filter(({ length }) => length > 1))
      for (const check of rivals.filter(holdsTopics)) check.needsTime = true;
    const sinks = new Map(checks.map((check) => [check.member, check]));
    const wal = scanMembers(disk, directory, sinks, true);
    const inUse = groups.map((rivals) => this.#choose(rivals));
    const version = Math.max(0, ...inUse.map(({ machineVersion }) => machineVersion));
    for (const check of inUse) this.#checkLog(check, wal.faults.length > 0, version);
    const withoutWalEntries = inUse.filter((check) => !check.hasWalEntries).map(uidOf);
    const lostWal = walFaults(disk, directory, withoutWalEntries, wal.otherUids);
    const walEnd = wal.faults.length > 0 ? 'corrupt_wal' : lostWal.length > 0 ? 'lost_wal' : 'end';
    // No scan has covered these directories, and advice for their other faults would move the newer files too.
    const unscanned = homes.filter(
      (home) => !inUse.some(({ member }) => member.directory === home),
    );
    const faults = [
      ...unscanned.flatMap((home) => newerFilesOf(disk, home)),
      ...(homes.length > 0 ? tables.faults : []),
      ...this.#bootFaults,
      ...wal.faults,
      ...lostWal,
    ];
    const state: RaftNode = {
      node: nodeOf(directory, checks),
      directory,
      isReadable: !faults.some(isAccessFault),
      members: checks.flatMap((check) =>
        this.#misconfigured.has(check) ? [] : this.#state(check, inUse.includes(check), walEnd),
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
    if (uid === SNAPSHOT_STORE) {
      this.#metadataFaults.push(...newerFilesOf(this.#disk, directory));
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
    // The node would load a newer snapshot, whereas it skips a corrupt one.
    faults.push(...snapshot.skipped.filter(isNewer));
    const saved = this.#tables.progress.get(uid);
    const applied = Math.max(snapshot.applied, Number(saved?.applied ?? log.base));
    const progress = { log, applied, term: saved?.term ?? null };
    const flags = { isGuess: false, hasTornEntries: false, hasFlagsGroup: false };
    // A copy of a peer's member must not count as that peer.
    const owner = basename(this.#directory);
    const node = config.voters.includes(owner) ? owner : config.node;
    if (node !== config.node) faults.push(faultAt(path, `the member belongs to ${config.node}`));
    const member = { ...config, ...progress, ...flags, node, directory, snapshotPath, faults };
    const check = new LogCheck(member, snapshot);
    check.isAdmitted = opened.isAdmitted;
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

  /** @param version the highest machine version of the node's groups. */
  #checkLog(check: LogCheck, isWalCorrupt: boolean, version: number): void {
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
      this.#bootFaults.push(...emptySegmentFaults(this.#disk, member.directory, version));
  }

  #state(check: LogCheck, isInUse: boolean, walEnd: MemberState['readUntil']): MemberState {
    const { group, node, machine, voters, directory, applied, log, term } = check.member;
    const { changedVoters } = check;
    const unused = !isInUse && holdsTopics(check) ? [check.member] : [];
    const [replay] = replayGroups(this.#disk, [unused]).values();
    return {
      group,
      node,
      machine,
      voters: changedVoters ?? voters,
      hasChangedVoters: changedVoters !== null,
      ...check.admission,
      machineVersion: check.machineVersion,
      directory,
      isRegistered: this.#isRegistered(check),
      applied,
      log: log.summary(),
      readUntil: log.brokenAt === null || walEnd === 'corrupt_wal' ? walEnd : 'gap',
      hasTerm: Number(term) > 0,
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

/* Finds the files that stop `ra` from booting although every readable entry is intact. */

/** `ra` creates this file at its first start, together with a WAL. */
export const START_MARKER = 'segment_name_upgrade_marker';
/** A uid ends with 12 random characters, so two distinct uids do not share half of them. */
const MAX_UID_ERRORS = 6;

/**
 * @param idleUids the uids of the members that have no entry in the WAL.
 * @param otherUids the uids in the WAL that match no readable member directory.
 */
function walFaults(
  disk: Disk,
  directory: string,
  idleUids: readonly string[],
  otherUids: ReadonlySet<string>,
): RaftFault[] {
  const wals = pathsIn(disk, directory, '.wal');
  if (wals.length === 0)
    return pathExists(disk, join(directory, START_MARKER))
      ? [faultAt(directory, 'the .wal file is missing, and with it the newest entries')]
      : [];
  // The checksums do not cover a writer's uid. `ra` discards the entries of an unknown writer.
  const lost = idleUids.filter((uid) =>
    [...otherUids].some((other) => isMisspelling(other, uid, MAX_UID_ERRORS)),
  );
  return [
    ...wals
      .filter((path) => disk.stat(path).size === 0)
      .map((path) => faultAt(path, 'the file is empty, so the node cannot start')),
    ...lost.map((uid) => faultAt(String(wals.at(-1)), `the uid of member ${uid} is corrupt`)),
  ];
}

/**
 * `ra` replaces an empty segment file only if no file with entries follows it. Since 3.3.0, a header of zeros counts
 * as empty. At a lower machine version the node may have an older `ra`, whose member would not start.
 */
function emptySegmentFaults(disk: Disk, member: string, machineVersion: number): RaftFault[] {
  const files = pathsIn(disk, member, '.segment').map((path) => ({
    path,
    contents: segmentContents(disk, path),
  }));
  const rules = rulesOf(releaseOfMachineVersion(machineVersion));
  const lastWritten = files.findLastIndex(({ contents }) => contents === 'entries');

  return files.flatMap(({ path, contents }, at) => {
    if (contents === 'entries') return [];
    if (contents === 'nothing') return at < lastWritten ? faultAt(path, 'the file is empty') : [];
    const isIgnored = at > lastWritten && rules.ignoresBlankRaftSegment;
    return isIgnored ? [] : faultAt(path, BLANK_HEADER);
  });
}

function segmentContents(disk: Disk, path: string): 'nothing' | 'zeros' | 'entries' {
  const { size } = disk.stat(path);
  if (size === 0) return 'nothing';
  const isBlank =
    size === SEGMENT_HEADER_BYTES &&
    withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, isBlankSegment);
  return isBlank ? 'zeros' : 'entries';
}

function strayFilesIn(disk: Disk, directory: string, members: readonly string[]): string[] {
  return [
    ...allPathsIn(disk, directory, '.wal'),
    ...members.flatMap((member) => allPathsIn(disk, member, '.segment')),
  ].filter(isAppleDouble);
}

/** The contents of a node's `names.dets` and `meta.dets`, by uid. */
interface NodeTables {
  /** The group of each member that `ra` resumes. */
  readonly groups: ReadonlyMap<string, string>;
  /** Empty if meta.dets is corrupt, because its values have no checksum. */
  readonly progress: ReadonlyMap<string, SavedProgress>;
  readonly faults: readonly RaftFault[];
}

interface SavedProgress {
  readonly term: number | null;
  readonly applied: number | null;
}

function readTables(disk: Disk, directory: string): NodeTables {
  const names = readTable(disk, join(directory, 'names.dets'), isNamesRow);
  const meta = readTable(disk, join(directory, 'meta.dets'), isMetaRow);
  // `ra` starts without meta.dets, but not without names.dets.
  if (names.isMissing)
    names.faults.push(
      faultAt(names.path, 'the file is missing, so a start would delete the entries in the WAL'),
    );
  const uids = new Map(names.rows.map(([group, uid]) => [group as string, String(textOf(uid))]));
  const numberOf = (term: MaybeTerm) => (typeof term === 'bigint' ? Number(term) : null);
  return {
    groups: new Map([...uids].map(([group, uid]) => [uid, group])),
    progress: new Map(
      (meta.faults.length > 0 ? [] : meta.rows).map(([uid, term, , applied]) => [
        String(textOf(uid)),
        { term: numberOf(term), applied: numberOf(applied) },
      ]),
    ),
    faults: [...names.faults, ...meta.faults],
  };
}
