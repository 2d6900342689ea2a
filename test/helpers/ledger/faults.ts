import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  writeMetadata,
  type FaultyCluster,
  type FaultySegment,
} from '../clusters/faulty-cluster.js';
import { logName } from '../clusters/log-files.js';
import { randomFrom, type Random } from '../records/random.js';
import { LONG_AGO, NOW, concat, logPaths, overwrite, records } from './frames.js';

/** `near` and `far` are misdirected writes. CLUSTER_FAULTS selects a subset. */
const FAULTS = (process.env['CLUSTER_FAULTS'] ?? 'near,far,reused,retention,stale').split(',');

/** A separate stream, so that added faults do not change the cluster that a seed generates. */
export const faultStream = (seed: number): Random => randomFrom(Math.imul(seed, 0x9e3779b1) >>> 2);

/** Writes an unaligned block of another segment into a copy. @returns a description, if written. */
export function misdirectWrite(
  random: Random,
  copy: string,
  start: bigint,
  count: number,
  encode = records,
): string[] {
  const paths = logPaths(copy);
  const distance = random(2) ? 'near' : 'far';
  if (paths.length === 0 || !FAULTS.includes(distance)) return [];
  const inTail = random(2) === 0;
  const path = paths.at(inTail ? -1 : random(paths.length)) ?? '';
  const file = readFileSync(path);
  const first = start + BigInt(distance === 'near' ? random(count + 10) : 20_000 + random(1000));
  const skipped = 1 + random(99);
  const block = encode(first, 8, 'foreign').subarray(skipped, skipped + 512);
  const position = inTail ? file.length + random(600) : random(file.length + 1);
  writeFileSync(path, concat(overwrite(file, position, block), Buffer.alloc(inTail ? 300 : 0)));
  return [
    `${distance}: 512 foreign bytes (offsets after ${first}) at byte ${position} of ${file.length} in ${path}`,
  ];
}

/** Adds up to one fault to each segment, and saves metadata that may be stale. */
export function addFaults(
  random: Random,
  cluster: FaultyCluster,
): { cluster: FaultyCluster; faults: string[] } {
  const faults: string[] = [];
  const current = [...cluster.segments];
  const saved: FaultySegment[] = [];
  const copyOf = (node: string, name: string): string => join(cluster.roots.get(node) ?? '', name);
  for (const [range, segment] of cluster.segments.entries()) {
    const { name, start, truth, state, replicaSet } = segment;
    const kinds =
      state === 'sealed' ? ['write', 'reused', 'retention', 'stale'] : ['write', 'write', 'reused'];
    const kind = kinds[random(kinds.length)] ?? '';
    segment.range = range;
    if (replicaSet.length === 0) continue;
    const node = replicaSet[random(replicaSet.length)] ?? '';
    if (kind === 'write')
      faults.push(...misdirectWrite(random, copyOf(node, name), start, truth.length));
    if (!FAULTS.includes(kind) || (kind === 'reused' && node === replicaSet[0])) {
      saved.push(segment);
    } else if (kind === 'reused') {
      replaceCopy(copyOf(node, name), start, records(start, 1 + random(30), 'deleted', LONG_AGO));
      if (random(2)) writeFileSync(join(copyOf(node, name), 'SEALED'), '');
      saved.push(Object.assign(segment, { openedAt: NOW, predecessorOn: node }));
      faults.push(`reused: ${node} has an earlier ${name}`);
    } else {
      const next = successorOf(segment, range);
      for (const replica of replicaSet)
        replaceCopy(copyOf(replica, next.name), next.start, concat(...next.truth));
      current.push(next);
      if (kind === 'stale') {
        saved.push({ ...segment, state: 'active' });
        faults.push(`stale: ${name} was sealed after the metadata was saved`);
        continue;
      }
      const isListed = random(2) === 0;
      // Only a minority misses the deletion. membership-limits.test.ts pins the other case.
      const leftover = random(2) && (!isListed || replicaSet.length > 2) ? node : 'no node';
      saved.push(...(isListed ? [{ ...segment }] : []), next);
      segment.replicaSet = [];
      segment.isExpired = true;
      for (const other of cluster.roots.keys())
        if (other !== leftover) rmSync(copyOf(other, name), { recursive: true, force: true });
      faults.push(
        `retention: ${name} remains on ${leftover}, ${isListed ? 'still' : 'not'} listed`,
      );
    }
  }
  writeMetadata({ ...cluster, segments: saved });
  return { cluster: { ...cluster, segments: current, mayBeStale: true }, faults };
}

function successorOf({ start, truth, replicaSet }: FaultySegment, range: number): FaultySegment {
  const end = start + BigInt(truth.length);
  return {
    name: `orders-r${range}-s1`,
    range,
    seq: 1,
    start: end,
    state: 'active',
    replicaSet,
    truth: [records(end, 1)],
  };
}

function replaceCopy(copy: string, start: bigint, bytes: Buffer): void {
  rmSync(copy, { recursive: true, force: true });
  mkdirSync(copy);
  writeFileSync(join(copy, logName(start)), bytes);
}
