/* Parses the snapshots of a Raft member. */
import { crc32 } from '../frame/crc32.js';
import { readVersion } from './log-files.js';
import { asNode, asUnsigned, fieldOf, pairsOf, asList, type MaybeTerm } from './term-access.js';
import { RaftFormatError, decodeTerm } from './term.js';

export interface SnapshotHeader {
  readonly index: number;
  readonly term: number;
  readonly machineVersion: number;
  readonly voters: readonly string[];
}

/** Verifies a `snapshot.dat`. The machine's state is returned undecoded. */
export function parseSnapshot(bytes: Buffer): { header: SnapshotHeader; state: Buffer } {
  readVersion(bytes, 'RASN', 1, 1);
  if (bytes.length < 13 || crc32(bytes.subarray(9)) !== bytes.readUInt32BE(5))
    throw new RaftFormatError('the snapshot has a wrong checksum');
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
