/* Three volumes, of which n1 and n2 serve while n3 is stopped. The peers do a server's work on request. */
import { appendFileSync, existsSync, realpathSync } from 'node:fs';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { diagnoseHosts } from '../../../src/operations/hosts/diagnose-hosts.js';
import type { ClusterRequest } from '../../../src/operations/hosts/survey-hosts.js';
import { withOpenFile } from '../disk/open-file.js';
import { readTree } from '../disk/tree.js';
import { FRAME_BYTES, WAL, frames, nodeOf, raftFilesOf, type Segment } from '../gate/metadata.js';
import { HOSTS, Site, copyPath, logPath } from '../gate/site.js';
import {
  TIME,
  atom,
  command,
  noop,
  numbered,
  segmentFile,
  sharedWalFile,
  snapshotFile,
  tuple,
  type Entry,
} from '../raft/encoder.js';
import { CREATE, range, seal, segment } from '../raft/volumes.js';
import { MemoryHosts } from '../remote/memory-hosts.js';

export const PEERS = ['n1', 'n2'];
export const ACCESSES = ['log directories', 'agents'] as const;
export type Access = (typeof ACCESSES)[number];

export const OLDEST: Segment = { seq: 0, start: 0, length: 10 };
export const SEALED: Segment = { seq: 1, start: 10, length: 10 };
/** It has offsets 20 to 29, and its primary is n1. */
export const ACTIVE: Segment = { seq: 2, start: 20, length: null };

const ORIGIN: Entry = [0, 0, atom('undefined')];
const NEXT_WAL = '0000000000000002.wal';

const replicasOn = (hosts: readonly string[]): Buffer[] =>
  hosts.map((host) => tuple(atom('Elixir.Malachi.LogReplication'), atom(nodeOf(host))));

export function registration({ seq, start }: Segment): Buffer {
  return command('register_segment', range(), segment(seq), replicasOn(HOSTS), start);
}

/** Every copy is identical at first. */
export class ServingCluster extends Site {
  /** The hosts whose WAL is open on `disk`. */
  running: readonly string[] = PEERS;
  disk: Disk = overlay(withOpenFile(''), {
    whoHolds: (paths) => {
      const open = this.running.map((host) => this.walOf(host));
      const path = paths.find((one) => open.includes(one));
      return path === undefined ? { kind: 'free' } : { kind: 'held', path };
    },
  });
  readonly #commands = [noop(12), CREATE];
  #wal = WAL;

  constructor() {
    super();
    for (const entry of [OLDEST, SEALED, ACTIVE]) {
      const { seq, start, length } = entry;
      this.#commands.push(registration(entry));
      if (length !== null) this.#commands.push(seal(seq, length, length * FRAME_BYTES));
      this.store(HOSTS, entry, frames(start, start + 10));
    }
    this.commit([], HOSTS);
  }

  walOf(host: string): string {
    return this.at(this.raftPath(host, this.#wal));
  }

  raftPath(host: string, name = ''): string {
    return `${this.raDir(host)}/${nodeOf(host)}/${name}`;
  }

  store(hosts: readonly string[], entry: Segment, ...parts: Buffer[]): void {
    for (const host of hosts) this.write(logPath(host, entry), Buffer.concat(parts));
  }

  append(hosts: readonly string[], entry: Segment, bytes: Buffer): void {
    for (const host of hosts) appendFileSync(this.at(logPath(host, entry)), bytes);
  }

  /**
   * Makes the copies of `ACTIVE` on these hosts grow by one record after each such call of the following commands.
   *
   * @param end the offset at which the shortest of them ends.
   */
  keepWriting(hosts: readonly string[], end: number, after: 'closeSync' | 'readSync'): void {
    this.write('next-records', frames(end, end + 2000));
    const paths = hosts.map((host) => realpathSync(this.at(logPath(host, ACTIVE))));
    const size = (end - ACTIVE.start) * FRAME_BYTES;
    this.variables['BUSY_LOGS'] = JSON.stringify({ after, paths, size, step: FRAME_BYTES });
  }

  fence(hosts: readonly string[], entry: Segment): void {
    for (const host of hosts) this.write(`${copyPath(host, entry)}/SEALED`, '');
  }

  commit(commands: readonly Buffer[], hosts: readonly string[] = PEERS): void {
    this.#commands.push(...commands);
    for (const host of hosts)
      for (const [name, bytes] of raftFilesOf(host, HOSTS, numbered(this.#commands)))
        this.write(this.raftPath(host, name), bytes);
  }

  /** Appends an entry to the WAL of n1 alone, which does not apply it. */
  propose(entry: Buffer): void {
    const files = new Map(raftFilesOf('n1', HOSTS, numbered([...this.#commands, entry])));
    this.write(this.raftPath('n1', WAL), files.get(WAL) ?? '');
  }

  assign({ seq }: Segment, hosts: readonly string[]): void {
    this.commit([command('set_segment_replicas', segment(seq), replicasOn(hosts))]);
  }

  open(entry: Segment): void {
    this.commit([registration(entry)]);
  }

  /** Seals `ACTIVE` after two more records, which leaves a blank tail on n2, and writes to the next segment. */
  roll(): void {
    const next = { seq: 3, start: 32, length: null };
    this.append(PEERS, ACTIVE, frames(30, 32));
    this.append(['n2'], ACTIVE, Buffer.alloc(4096));
    this.fence(['n1'], ACTIVE);
    this.commit([seal(ACTIVE.seq, 12, 12 * FRAME_BYTES)]);
    this.open(next);
    this.store(PEERS, next, frames(32, 35));
  }

  expire(entry: Segment): void {
    this.commit([command('delete_segment', segment(entry.seq))]);
    for (const host of PEERS) this.remove(copyPath(host, entry));
  }

  expireRange(): void {
    this.commit([seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)]);
    for (const entry of [OLDEST, SEALED, ACTIVE]) this.expire(entry);
  }

  /** Moves the entries of each peer's WAL to segment files. No commit can follow. */
  rotateWal(): void {
    const logs = { TOPICS: this.#commands, RING: [noop(0)] };
    for (const host of PEERS) {
      this.write(this.raftPath(host, NEXT_WAL), sharedWalFile([]));
      for (const [uid, log] of Object.entries(logs))
        this.write(
          this.raftPath(host, `${uid}/0000000000000001.segment`),
          segmentFile([ORIGIN, ...numbered(log)]),
        );
      this.remove(this.raftPath(host, WAL));
    }
    this.#wal = NEXT_WAL;
  }

  /** After `rotateWal`: replaces each peer's metadata log and snapshot with a later snapshot of the initial state. */
  takeSnapshot(): void {
    const index = this.#commands.push(noop(12));
    const header = { index, term: 1, machine_version: 12, cluster: replicasOn(HOSTS) };
    const name = `0000000000000001_${index.toString(16).toUpperCase().padStart(16, '0')}`;
    for (const host of PEERS) {
      this.remove(this.raftPath(host, 'TOPICS/snapshots'));
      this.remove(this.raftPath(host, 'TOPICS/0000000000000001.segment'));
      this.write(
        this.raftPath(host, `TOPICS/snapshots/${name}/snapshot.dat`),
        snapshotFile(header, INITIAL_STATE),
      );
    }
  }

  /** Everything on the volumes of the peers. */
  peerFiles(): Map<string, string>[] {
    return PEERS.map((host) => readTree(this.at(`v/${host}`)));
  }

  /** The cluster as seen through `disk`, and the request that selects it. */
  connect(access: Access) {
    const isLocal = access === 'log directories';
    const raDirs = HOSTS.map((host) => this.at(this.raftPath(host))).filter(existsSync);
    const hosts = new MemoryHosts(new Map(Object.entries(this.nodes)), isLocal ? raDirs : []);
    hosts.controllerDisk = this.disk;
    hosts.disks = new Map(HOSTS.map((host) => [nodeOf(host), this.disk]));
    return { hosts, request: { ...hosts.cluster, ...(isLocal && { hosts: new Map() }) } };
  }

  diagnose(access: Access, options: Partial<ClusterRequest> = {}): Promise<Diagnosis> {
    const { hosts, request } = this.connect(access);
    return hosts.command((controller) => diagnoseHosts(controller, { ...request, ...options }));
  }
}

const INITIAL_STATE = {
  topics: [{ name: 'orders', next_range_seq: 1 }],
  ranges: [
    {
      id: range(),
      topic: 'orders',
      key_start: 0,
      key_end: 256,
      parents: [],
      state: atom('active'),
    },
  ],
  segments: [OLDEST, SEALED, ACTIVE].map(({ seq, start, length }) => ({
    id: segment(seq),
    range_id: range(),
    start_offset: start,
    opened_at: TIME,
    replica_set: replicasOn(HOSTS),
    state: atom(length === null ? 'active' : 'sealed'),
    ...(length !== null && { length, byte_size: length * FRAME_BYTES, sealed_at: TIME }),
  })),
};
