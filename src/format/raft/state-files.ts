/* Parses the small files of a Raft directory: member configurations, snapshots and DETS tables. */
import { crc32 } from '../frame/crc32.js';
import { readVersion } from './log-files.js';
import {
  asNode,
  asUnsigned,
  elementsOf,
  fieldOf,
  pairsOf,
  asList,
  type MaybeTerm,
} from './term-access.js';
import { RaftFormatError, decodeTerm, type Term } from './term.js';

export interface MemberConfig {
  readonly group: string;
  readonly node: string;
  readonly voters: readonly string[];
}

const METADATA_MACHINE = "'Elixir.Malachi.Cluster.MetadataMachine'";
const MEMBER = String.raw`\{'?([^',{}]+)'?,'?([^',{}]+)'?\}`;

/** Returns `null` for a group that holds no topics. */
export function parseConfig(bytes: Buffer): MemberConfig | null {
  const text = bytes.toString().replace(/\s/g, '');
  const machine = /[{,]machine=>\{module,([^,]+),/.exec(text)?.[1];
  if (machine !== undefined && machine !== METADATA_MACHINE) return null;
  const [, group, node] = new RegExp(`[{,]id=>${MEMBER}`).exec(text) ?? [];
  const members = /[{,]initial_members=>\[([^[\]]*)\]/.exec(text)?.[1];
  if (machine === undefined || group === undefined || node === undefined || members === undefined)
    throw new RaftFormatError('expected a configuration with id, machine and initial_members');
  const voters = [...members.matchAll(new RegExp(MEMBER, 'g'))].flatMap((match) => match.slice(2));
  return { group, node, voters };
}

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

const DETS_BLOCK = Buffer.of(0x12, 0x34, 0x56, 0x78);

/** Returns the readable rows of a DETS table. A crash can leave a table half written, so other blocks are skipped. */
export function parseDets(bytes: Buffer): (readonly Term[])[] {
  const rows: (readonly Term[])[] = [];
  for (let at = bytes.indexOf(DETS_BLOCK, 4); at >= 0; at = bytes.indexOf(DETS_BLOCK, at)) {
    const end = Math.min(bytes.length, at - 4 + bytes.readUInt32BE(at - 4));
    for (at += 4; at + 4 < end;) {
      const next = at + bytes.readUInt32BE(at);
      if (next <= at + 4 || next > end) break;
      try {
        rows.push(elementsOf(decodeTerm(bytes.subarray(at + 4, next))));
      } catch (error) {
        if (!(error instanceof RaftFormatError)) throw error;
      }
      at = next;
    }
  }
  return rows;
}
