/* Encodes the segments of one range as records, as a metadata file and as Raft state. */
import { encodeFrame } from '../../../src/format/frame/frame.js';
import {
  atom,
  command,
  detsFile,
  noop,
  numbered,
  sharedWalFile,
  TIME,
  tuple,
  type Entry,
} from '../raft/encoder.js';
import { CREATE, HOLD, range, segment as segmentId } from '../raft/volumes.js';

export interface Segment {
  readonly seq: number;
  readonly start: number;
  /** `null` if the segment is active. */
  readonly length: number | null;
  /** By default, just after the records were written. */
  readonly sealedAt?: number;
  /** For the snapshot, which by default has no such time. */
  readonly openedAt?: number;
  /** By default, the size of its records. */
  readonly byteSize?: number;
  /** The hosts, starting with the primary. By default, all hosts. */
  readonly replicas?: readonly string[];
}

export const GROUP = 'malachi_log';
export const WAL = '0000000000000001.wal';
export const WRITTEN_AT = TIME - 1000;

export const nodeOf = (host: string): string => `malachi@${host}`;
export const nameOf = ({ seq }: Pick<Segment, 'seq'>): string => `orders-r0-s${seq}`;

/** The frames of the offsets in [first, end). All frames have the same size. */
export function frames(
  first: number,
  end: number,
  value: 'stored' | 'excess' = 'stored',
  writtenAt = WRITTEN_AT,
): Buffer {
  const record = {
    timestamp: BigInt(writtenAt),
    key: null,
    value: Buffer.from(value),
    headers: [],
  };
  const offsets = Array.from({ length: end - first }, (_, at) => BigInt(first + at));
  return Buffer.concat(offsets.map((offset) => encodeFrame({ ...record, offset })));
}

export const FRAME_BYTES = frames(0, 1).length;

/** Corrupts the value of the second record. */
export function corrupt(log: Buffer): Buffer {
  const at = log.indexOf('stored', FRAME_BYTES);
  return Buffer.from(log).fill('X', at, at + 1);
}

export function metadataText(
  hosts: readonly string[],
  segments: readonly Segment[],
  isHeld: boolean,
): string {
  const entries = segments.map((segment) => {
    const { seq, start, length, byteSize, sealedAt = TIME, replicas = hosts } = segment;
    const nodes = replicas.map(nodeOf);
    return {
      seq,
      state: length === null ? 'active' : 'sealed',
      start_offset: start,
      length,
      byte_size: length === null ? null : (byteSize ?? length * FRAME_BYTES),
      opened_at: segment.openedAt,
      sealed_at: length === null ? null : sealedAt,
      primary: nodes[0],
      replica_set: nodes,
    };
  });
  const ranges = [
    { seq: 0, key_start: 0, key_end: 256, state: 'active', parents: 0, segments: entries },
  ];
  return JSON.stringify({
    topics: [{ name: 'orders', ...(isHeld && { legal_hold: true }), ranges }],
  });
}

/** The files of a node's Raft directory, by relative path. The node has applied its entire log. */
export function raftFiles(
  host: string,
  hosts: readonly string[],
  segments: readonly Segment[],
  isHeld: boolean,
  machineVersion = 12,
): [name: string, contents: string | Buffer][] {
  const commands = segments.flatMap((segment) => commandsFor(segment, hosts));
  const log = numbered([noop(machineVersion), CREATE, ...(isHeld ? [HOLD] : []), ...commands]);
  return raftFilesOf(host, hosts, log);
}

function commandsFor(segment: Segment, hosts: readonly string[]) {
  const { seq, start, length, byteSize, sealedAt = TIME, replicas = hosts } = segment;
  const id = segmentId(seq);
  const servers = replicas.map((host) =>
    tuple(atom('Elixir.Malachi.LogReplication'), atom(nodeOf(host))),
  );

  const register = command('register_segment', range(), id, servers, start);
  if (length === null) return [register];
  return [
    register,
    command('seal_segment', id, length, byteSize ?? length * FRAME_BYTES, sealedAt),
  ];
}

/** Like `raftFiles`, for any log of the metadata group. */
export function raftFilesOf(
  host: string,
  hosts: readonly string[],
  log: readonly Entry[],
): [name: string, contents: string | Buffer][] {
  // A node whose log directory names its cluster does not start without the ring group.
  const members = [
    { uid: 'TOPICS', group: GROUP, machine: 'MetadataMachine', log },
    {
      uid: 'RING',
      group: 'Elixir.Malachi.LogRing',
      machine: 'RingMachine',
      log: numbered([noop(0)]),
    },
  ];
  const configs = members.map(({ uid, group, machine }): [string, string] => {
    const id = (one: string): string => `{'${group}','${nodeOf(one)}'}`;
    const config = `#{id => ${id(host)}, initial_members => [${hosts.map(id).join()}],
      machine => {module,'Elixir.Malachi.Cluster.${machine}',#{}},
      cluster_name => '${group}', uid => <<"${uid}">>, log_init_args => #{uid => <<"${uid}">>}}.`;
    return [`${uid}/config`, config];
  });
  const progress = members.map(({ uid, log }) => tuple(uid, 1, atom('undefined'), log.length));
  return [
    ...configs,
    ['names.dets', detsFile(...members.map(({ uid, group }) => tuple(atom(group), uid)))],
    ['meta.dets', detsFile(...progress)],
    [WAL, sharedWalFile(members.map(({ uid, log }) => [uid, [[0, 0, atom('undefined')], ...log]]))],
  ];
}
