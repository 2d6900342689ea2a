/* Parses the snapshots of a Raft member, and the lists of members in snapshots and entries. */
import { crc32 } from '../frame/crc32.js';
import { readVersion } from './log-files.js';
import {
  asList,
  asNode,
  asUnsigned,
  fieldOf,
  pairsOf,
  textOf,
  type MaybeTerm,
} from './term-access.js';
import { RaftFormatError, decodeTerm } from './term.js';

export interface SnapshotHeader {
  readonly index: number;
  readonly term: number;
  readonly machineVersion: number;
  readonly voters: readonly string[];
}

/** Verifies a `snapshot.dat`. The machine's state is returned undecoded. */
export function parseSnapshot(bytes: Buffer): { header: SnapshotHeader; state: Buffer } {
  // The checksum comes first, because only an intact file shows a newer version.
  if (bytes.length < 13 || crc32(bytes.subarray(9)) !== bytes.readUInt32BE(5))
    throw new RaftFormatError('the snapshot has a wrong checksum');
  readVersion(bytes, 'RASN', 1, 1);
  const end = 13 + bytes.readUInt32BE(9);
  const meta = decodeTerm(bytes.subarray(13, end));
  const number = (name: string): number => Number(asUnsigned(fieldOf(meta, name)));
  const header = {
    index: number('index'),
    term: number('term'),
    machineVersion: number('machine_version'),
    voters: votersOf(fieldOf(meta, 'cluster')),
  };
  return { header, state: bytes.subarray(end) };
}

/** The voting nodes in a map or list of members. */
export function votersOf(cluster: MaybeTerm): string[] {
  const members = pairsOf(cluster) ?? asList(cluster).map((member) => [member, null]);
  return members.flatMap(([member, status]) => {
    const membership = fieldOf(fieldOf(status, 'voter_status'), 'membership');
    return membership === undefined || membership === 'voter' ? asNode(member) : [];
  });
}

/** By node, the uid of each member that was admitted later, whether or not it votes yet. The original members have none. */
export function admittedUidsOf(cluster: MaybeTerm): Map<string, string> {
  const uids = new Map<string, string>();
  for (const [member, status] of pairsOf(cluster) ?? []) {
    const uid = textOf(fieldOf(fieldOf(status, 'voter_status'), 'uid'));
    // A uid becomes the name of a directory.
    if (uid !== null && /^[\w=-]+$/.test(uid)) uids.set(asNode(member), uid);
  }
  return uids;
}
