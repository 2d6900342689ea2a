import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { writeMetadata, type FaultyCluster, type FaultySegment } from './faulty-cluster.js';
import { frameOf, frames, tornAt } from './copies.js';
import { encodeIndex, framesOf, logName, writeLog } from './log-files.js';

export const [START, ROLL, END] = [100, 106, 112];
export const MISHAP_SEGMENT = 'orders-r0-s0';

/** Writes three intact replicas of one segment, with two files each. */
export function healthyCluster(directory: string, state: FaultySegment['state']): FaultyCluster {
  const roots = new Map([1, 2, 3].map((n) => [`malachi@n${n}`, join(directory, `n${n}`, 'data')]));
  for (const root of roots.values()) {
    const copy = join(root, MISHAP_SEGMENT);
    writeLog(copy, START, frames(START, ROLL));
    writeLog(copy, ROLL, frames(ROLL, END));
    put(logName(START, '.sealed'))(copy);
    writeFileSync(join(root, 'malachi.incarnation'), '1\n');
  }
  const truth = Array.from({ length: END - START }, (_, n) => Buffer.from(frameOf(START + n)));
  const segment = {
    name: MISHAP_SEGMENT,
    start: BigInt(START),
    state,
    truth,
    replicaSet: [...roots.keys()],
  };
  const cluster = { directory, roots, segments: [segment] };
  writeMetadata(cluster);
  const file = {
    nodes: Object.fromEntries(roots),
    metadata: ['metadata.json'],
    quarantine: 'quarantine',
  };
  writeFileSync(join(directory, 'cluster.json'), JSON.stringify(file));
  return cluster;
}

/** Modifies a copy's directory. Must tolerate the effects of any earlier fault. */
type Mishap = (copy: string) => void;

const put =
  (name: string, bytes: Uint8Array | string = ''): Mishap =>
  (copy) => {
    mkdirSync(copy, { recursive: true });
    writeFileSync(join(copy, name), bytes);
  };
const onFile =
  (base: number, change: (path: string) => void): Mishap =>
  (copy) => {
    if (existsSync(join(copy, logName(base)))) change(join(copy, logName(base)));
  };
const edit = (base: number, change: (bytes: Buffer) => Buffer): Mishap =>
  onFile(base, (path) => writeFileSync(path, change(readFileSync(path))));
const append = (base: number, bytes: Uint8Array): Mishap =>
  onFile(base, (path) => appendFileSync(path, bytes));
const rename = (base: number, name: string): Mishap =>
  onFile(base, (path) => renameSync(path, join(path, '..', name)));
const both =
  (...mishaps: Mishap[]): Mishap =>
  (copy) =>
    mishaps.forEach((mishap) => mishap(copy));
const rot = (base: number, at: number): Mishap =>
  edit(base, (bytes) => {
    bytes.subarray(at).subarray(0, 3).fill(0x55);
    return bytes;
  });
const sealLast = put(logName(ROLL, '.sealed'));
const truncated = (base: number): Mishap => edit(base, (bytes) => bytes.subarray(0, -5));

function linkAway(path: string, place: string): void {
  if (!existsSync(path) || existsSync(place)) return;
  renameSync(path, place);
  symlinkSync(place, path);
}

/** Faults in files, names and markers that a disk, a node or an operator can cause. */
export const MISHAPS = {
  'a short copy': put(logName(ROLL), frames(ROLL, END - 3)),
  'more records': append(ROLL, frames(END, END + 2)),
  'a file of more records': both(sealLast, put(logName(END), frames(END, END + 2))),
  'a torn write': append(ROLL, tornAt(END)),
  'a last file truncated': truncated(ROLL),
  'a sealed last file truncated': both(sealLast, truncated(ROLL)),
  'a first file truncated': truncated(START),
  'rot in the first record': rot(START, 20),
  'rot in the last file': rot(ROLL, 130),
  'rot in the last record': rot(ROLL, -4),
  'rot in the last two records': both(rot(ROLL, -4), rot(ROLL, -70)),
  'a foreign record at the end': append(ROLL, frameOf(900)),
  'a blank tail in the first file': append(START, Buffer.alloc(300)),
  'a blank tail in the last file': append(ROLL, Buffer.alloc(300)),
  'a doubled last frame': append(ROLL, frameOf(END - 1)),
  'files that overlap': append(START, frames(ROLL, ROLL + 2)),
  'a skipped record': put(
    logName(ROLL),
    Buffer.concat([frames(ROLL, ROLL + 2), frames(ROLL + 3, END)]),
  ),
  'another, shorter history': put(
    logName(ROLL),
    Buffer.concat([frames(ROLL, ROLL + 1), otherOfSameSize(ROLL + 1)]),
  ),
  'another history': put(logName(ROLL), framesOf(ROLL, END, 'other')),
  'a lost first file': onFile(START, rmSync),
  'a lost last file': onFile(ROLL, rmSync),
  'an emptied first file': put(logName(START)),
  'an emptied last file': put(logName(ROLL)),
  'a lost directory': (copy) => rmSync(copy, { recursive: true, force: true }),
  'an empty file at the end': both(sealLast, put(logName(END))),
  'an empty file past the end': put(logName(END + 2)),
  'an empty file far past the end': put(logName(10 ** 12)),
  'an empty file among the records': put(logName(ROLL + 2)),
  'an empty file in front': put(logName(START - 10)),
  'records in front': put(logName(START - 2), frames(START - 2, START)),
  'a file named one too high': rename(ROLL, logName(ROLL + 1)),
  'a file named far too high': rename(ROLL, logName(10 ** 12)),
  'a file not named by an offset': put('copy.log', frames(START, ROLL)),
  'a wrong index': put(logName(START, '.idx'), encodeIndex([{ offset: 101n, position: 7n }])),
  'a wrong manifest': put(logName(START, '.manifest'), 'none'),
  'a fence': put('SEALED'),
  "a node's mark of settling": both(put('SEALED'), put('SETTLED')),
  'a linked directory': (copy) => linkAway(copy, join(copy, '../../away')),
  'a linked file': (copy) => linkAway(join(copy, logName(ROLL)), join(copy, '../../away.log')),
} satisfies Record<string, Mishap>;

export type MishapName = keyof typeof MISHAPS;

/** A different record of the same length, which size checks cannot detect. */
function otherOfSameSize(offset: number): Buffer {
  const room = frameOf(offset).length - framesOf(offset, offset + 1, '').length;
  return framesOf(offset, offset + 1, 'x'.repeat(room));
}
