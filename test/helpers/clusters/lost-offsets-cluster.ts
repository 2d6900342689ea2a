/* Random clusters whose seals have lost offsets, with further damage that a plan can repair. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import type { LostStretch } from '../../../src/control-plane/lost-offsets.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import type { FormatName } from '../../../src/format/frame-format.js';
import { logPaths } from '../ledger/frames.js';
import { fileWithHoles, frameAt, writeReleased } from '../records/files-with-holes.js';
import type { Random } from '../records/random.js';
import type { FaultyCluster } from './faulty-cluster.js';
import { logName } from './log-files.js';

const NODES = ['malachi@n1', 'malachi@n2', 'malachi@n3'];
const STARTS = [0n, 1000n, 2n ** 40n + 6n, 2n ** 53n - 3n, 2n ** 60n];

interface SegmentWithLoss {
  readonly name: string;
  readonly start: bigint;
  readonly lost: readonly LostStretch[];
  readonly replicaSet: readonly string[];
  /** The offsets of the sealed records. */
  readonly offsets: readonly bigint[];
  /** The nodes whose copies need no change. */
  readonly intact: readonly string[];
}

export interface ClusterWithLoss extends FaultyCluster {
  readonly sealed: readonly SegmentWithLoss[];
}

interface Place {
  readonly name: string;
  readonly start: bigint;
  readonly format: FormatName;
  readonly copyOn: (node: string) => string;
}

export function makeClusterWithLoss(random: Random, directory: string): ClusterWithLoss {
  const roots = new Map(NODES.map((node) => [node, join(directory, node.slice(-2), 'data')]));
  for (const root of roots.values()) {
    mkdirSync(root, { recursive: true });
    writeFileSync(join(root, 'malachi.format'), 'format=3\nwritten_by=0.30.0\nrequires=0.30.0\n');
  }

  const sealed = Array.from({ length: 4 }, (_, range) => {
    const name = `orders-r${range}-s0`;
    const place = {
      name,
      start: itemAt(STARTS, random(STARTS.length)),
      format: random(2) ? 'record' : 'batch',
      copyOn: (node: string) => join(roots.get(node) ?? '', name),
    } as const;
    return range === 0 ? sealedByOperator(random, place) : sealedAroundRot(random, place);
  });

  writeFileSync(join(directory, 'metadata.json'), topicText(sealed));
  const nodes = Object.fromEntries(roots);
  const file = { nodes, metadata: ['metadata.json'], quarantine: 'quarantine' };
  writeFileSync(join(directory, 'cluster.json'), JSON.stringify(file));
  return { directory, roots, segments: [], sealed };
}

/** n1 has the original files. Healing may have copied them to the others, in one file for each stretch. */
function sealedAroundRot(random: Random, place: Place): SegmentWithLoss {
  const { name, start, format, copyOn } = place;
  const stretches = Array.from({ length: 2 + random(3) }, () => '#'.repeat(1 + random(4)));
  const layout = (random(3) ? '' : 'x') + stretches.join('x') + (random(3) ? '' : 'x>');
  const file = fileWithHoles(layout, format, start);
  const inFile = layout.split('').flatMap((kind, at) => (kind === '#' ? start + BigInt(at) : []));
  const inNextFile = Array.from(
    { length: layout.endsWith('>') ? 0 : random(3) },
    (_, at) => start + BigInt(layout.length + at),
  );
  const offsets = [...inFile, ...inNextFile];

  const replicaSet = random(3) ? NODES : NODES.slice(0, 1);
  const [original = '', ...healed] = replicaSet;
  const stem = writeReleased(copyOn(original), file);
  writeStretches(copyOn(original), inNextFile, format);
  if (healed.length === 0 && random(2))
    for (const suffix of ['.sealed', '.manifest']) rmSync(stem + suffix);
  for (const node of healed) writeStretches(copyOn(node), offsets, format);

  // One copy stays intact. The only copy can survive just a flipped bit.
  const spared = itemAt(replicaSet, random(replicaSet.length));
  const damaged = replicaSet.filter(
    (node) => (healed.length === 0 || node !== spared) && random(3),
  );
  for (const node of damaged) {
    // A segment that most replicas lack may have expired, which is another subject.
    const faults = node === damaged[0] ? FAULTS : FAULTS.slice(2);
    const fault = healed.length === 0 ? flipBit : itemAt(faults, random(faults.length));
    fault(copyOn(node), itemAt(offsets, random(offsets.length)));
  }

  const lost = file.holes.map(({ from, count, bound }) => ({ from, count, bound }));
  const intact = replicaSet.filter((node) => !damaged.includes(node));
  return { name, start, lost, replicaSet, offsets, intact };
}

/** n1 is the survivor. n2 returns with more records, and n3 with fewer. */
function sealedByOperator(random: Random, place: Place): SegmentWithLoss {
  const { name, start, format, copyOn } = place;
  const records = 2 + random(6);
  const written = Array.from({ length: records + 3 }, (_, n) => start + BigInt(n));
  const lengths = [records, records + 1 + random(3), 1 + random(records - 1)];
  for (const [at, node] of NODES.entries())
    writeStretches(copyOn(node), written.slice(0, lengths[at]), format, 0);

  const lost = [{ from: start + BigInt(records), count: 2n ** 40n, bound: 'upper_bound' } as const];
  const offsets = written.slice(0, records);
  return { name, start, lost, replicaSet: NODES, offsets, intact: NODES.slice(0, 1) };
}

function writeStretches(
  copy: string,
  offsets: readonly bigint[],
  format: FormatName,
  blankBytes = 64,
): void {
  mkdirSync(copy, { recursive: true });
  const stretches = [...Map.groupBy(offsets, (offset, at) => offset - BigInt(at)).values()];
  for (const stretch of stretches) {
    const records = stretch.map(frameAt);
    const packing = { codec: 'none', batchRecords: 1 } as const;
    const frames = format === 'batch' ? [...packBatches(records, packing)] : records;
    const path = join(copy, logName(itemAt(stretch, 0)));
    const isLast = stretch === stretches.at(-1);
    writeFileSync(path, Buffer.concat([...frames, Buffer.alloc(isLast ? blankBytes : 0)]));
    if (!isLast) writeFileSync(path.replace(/log$/, 'sealed'), '');
  }
}

/** Each fault destroys the record at `offset`, and possibly others. */
const FAULTS: readonly ((copy: string, offset: bigint) => void)[] = [
  (copy) => rmSync(copy, { recursive: true }),
  (copy, offset) => rmSync(locate(copy, offset).path),
  (copy, offset) => {
    const { path, bytes, position } = locate(copy, offset);
    writeFileSync(path, bytes.subarray(0, position));
  },
  flipBit,
];

function flipBit(copy: string, offset: bigint): void {
  const { path, bytes, position } = locate(copy, offset);
  bytes.writeUInt8(bytes.readUInt8(position) ^ 4, position);
  writeFileSync(path, bytes);
}

/** Finds the value of a record. It goes by the key, because a corrupt value can equal that of another record. */
function locate(copy: string, offset: bigint): { path: string; bytes: Buffer; position: number } {
  const keyAndLength = `k${offset}\0\0\0${String.fromCodePoint(`value-${offset}`.length)}`;
  const places = logPaths(copy).map((path) => {
    const bytes = readFileSync(path);
    const key = bytes.indexOf(keyAndLength);
    return { path, bytes, position: key < 0 ? 0 : key + keyAndLength.length };
  });
  return itemAt(
    places.filter(({ position }) => position > 0),
    0,
  );
}

function topicText(segments: readonly SegmentWithLoss[]): string {
  const ranges = segments.map(({ start, lost, replicaSet, offsets }, seq) => ({
    seq,
    key_start: seq,
    key_end: seq + 1,
    state: 'active',
    parents: 0,
    segments: [
      {
        seq: 0,
        state: 'sealed',
        primary: replicaSet[0],
        replica_set: replicaSet,
        start_offset: start,
        length: lost.reduce((span, { count }) => span + count, BigInt(offsets.length)),
        byte_size: Buffer.concat(offsets.map(frameAt)).length,
        sealed_at: 1_700_000_000_000,
        lost,
      },
    ],
  }));
  const asNumber = (_: string, value: unknown) => (typeof value === 'bigint' ? `#${value}` : value);
  return JSON.stringify({ name: 'orders', ranges }, asNumber).replaceAll(/"#(\d+)"/g, '$1');
}
