/*
 * A range whose segments s0 to s4 have all expired. A restarted node has then written a new s0, and a node that kept its
 * counters has continued with s5.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { logName, recordAt, writeLog } from '../clusters/log-files.js';
import { activeJson, jsonText, sealedJson, topicJson } from '../clusters/snapshots.js';
import { tempDirectory } from '../disk/temp.js';
import { TIME, command, noop, numbered } from './encoder.js';
import { CREATE, nodeName, range, replicas, seal, segment, writeMember } from './volumes.js';

/** The moments at which the Raft state or a snapshot may have been saved, in order. */
export const MOMENTS = [
  'before the expiry',
  'in the expiry',
  'after the expiry',
  'during s0',
  'now',
] as const;

export type Moment = (typeof MOMENTS)[number];

export interface RenumberedRange {
  readonly volumes: readonly string[];
  readonly raft: Moment | null;
  readonly snapshot: Moment | null;
  /** The first offset of s5: 3, where s0 ends, or 25, where the expired s4 ended. Only 0.7.8 accepts 25. */
  readonly resumesAt: number;
}

interface Segment {
  readonly seq: number;
  readonly start: number;
  /** `null` while the segment is active. */
  readonly end: number | null;
}

const EXPIRED = [0, 1, 2, 3, 4].map((seq) => ({ seq, start: 5 * seq, end: 5 * seq + 5 }));
const S0 = { seq: 0, start: 0, end: 3 };

function records(start: number, end: number): Buffer {
  const offsets = Array.from({ length: end - start }, (_, n) => start + n);
  const timestamp = BigInt(TIME + 1000);
  return Buffer.concat(offsets.map((offset) => encodeFrame({ ...recordAt(offset), timestamp })));
}

function listedAt(moment: Moment, resumesAt: number): Segment[] {
  return {
    'before the expiry': EXPIRED,
    'in the expiry': EXPIRED.slice(3),
    'after the expiry': [],
    'during s0': [{ ...S0, end: null }],
    now: [S0, { seq: 5, start: resumesAt, end: null }],
  }[moment];
}

function commandsUntil(moment: Moment, { volumes, resumesAt }: RenumberedRange): Buffer[] {
  const write = ({ seq, start, end }: Segment): Buffer[] => [
    command('register_segment', range(), segment(seq), replicas([...volumes]), start),
    ...(end === null ? [] : [seal(seq, end - start, records(start, end).length)]),
  ];
  const history = [noop(11), CREATE, ...EXPIRED.flatMap(write)];
  if (moment === 'before the expiry') return history;
  const deletions = EXPIRED.map(({ seq }) => command('delete_segment', segment(seq)));
  if (moment === 'in the expiry') return [...history, ...deletions.slice(0, 3)];
  return [...history, ...deletions, ...listedAt(moment, resumesAt).flatMap(write)];
}

function snapshotAt(moment: Moment, { volumes, resumesAt }: RenumberedRange): string {
  const nodes = volumes.map(nodeName);
  const entries = listedAt(moment, resumesAt).map(({ seq, start, end }) => {
    const entry = { start_offset: start, primary: nodes[0], replica_set: nodes };
    if (end === null) return activeJson(seq, entry);
    const size = { length: end - start, byte_size: records(start, end).length };
    return sealedJson(seq, { ...entry, ...size, sealed_at: TIME + (end === S0.end ? 2000 : 0) });
  });
  return jsonText(topicJson('orders', entries));
}

/** Writes the volumes to `v` in a new directory, and any snapshot to `saved.json`. */
export function renumberedRange(situation: RenumberedRange) {
  const { volumes, raft, snapshot, resumesAt } = situation;
  const cwd = tempDirectory();
  const paths = volumes.flatMap((volume) => {
    const [log, ra] = [
      join(cwd, 'v', volume, 'log'),
      join(cwd, 'v', volume, 'ra', nodeName(volume)),
    ];
    mkdirSync(ra, { recursive: true });
    if (raft) {
      const entries = numbered(commandsUntil(raft, situation));
      cpSync(writeMember(volume, entries, { voters: [...volumes] }), ra, { recursive: true });
    }
    const first = writeLog(join(log, 'orders-r0-s0'), 0, records(S0.start, S0.end));
    for (const marker of ['SEALED', logName(0, '.sealed')])
      writeFileSync(join(log, 'orders-r0-s0', marker), '');
    return [
      first,
      writeLog(join(log, 'orders-r0-s5'), resumesAt, records(resumesAt, resumesAt + 4)),
    ];
  });
  if (snapshot) writeFileSync(join(cwd, 'saved.json'), snapshotAt(snapshot, situation));
  return { cwd, readLogs: () => paths.map((path) => readFileSync(path)) };
}
