import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { STARTS, makeRecords, writeCopy } from './damaged-cluster.js';
import type { Random } from '../records/random.js';

/** A generated segment and the records originally written to it. */
export interface FaultySegment {
  readonly name: string;
  readonly start: bigint;
  /** The expected frames, excluding any overrun. */
  truth: readonly Buffer[];
  /** The frames of a divergent replica, from the same start offset. */
  rival?: readonly Buffer[];
  state: 'sealed' | 'active';
  /** The primary comes first. Empty if the metadata does not list the segment. */
  replicaSet: readonly string[];
  /** Records produced after the sealed length. */
  overrun?: readonly Buffer[];
  /** Defaults to the segment's index in the cluster. */
  range?: number;
  seq?: number;
  openedAt?: number;
  isExpired?: boolean;
  /** A node whose copy is a deleted segment of the same name. */
  predecessorOn?: string;
}

export interface FaultyCluster {
  readonly directory: string;
  /** Log directories by node. */
  readonly roots: ReadonlyMap<string, string>;
  readonly segments: readonly FaultySegment[];
  /** The saved metadata may be older than `segments`. */
  readonly mayBeStale?: boolean;
}

/** Writes a cluster with random corruption, its metadata and a `--cluster` file. */
export function makeFaultyCluster(random: Random, directory: string): FaultyCluster {
  const roots = new Map<string, string>();
  for (let n = 1; n <= 2 + random(2); n++) {
    const root = join(directory, `n${n}`, 'data');
    mkdirSync(root, { recursive: true });
    roots.set(`malachi@n${n}`, root);
  }
  const segments = Array.from({ length: 1 + random(4) }, (_, n): FaultySegment => {
    const start = STARTS[random(STARTS.length)] ?? 0n;
    const written = makeRecords(random, start, 1 + random(30));
    const state = random(3) === 0 ? 'active' : 'sealed';
    const surplus = state === 'sealed' && random(3) === 0 ? random(written.length) : 0;
    // One range per segment keeps their offsets independent.
    const name = `orders-r${n}-s0`;
    const nodes = [...roots.keys()];
    const first = random(nodes.length);
    const replicaSet = [...nodes.slice(first), ...nodes.slice(0, first)];
    for (const root of roots.values()) {
      if (random(10) > 0) writeCopy(random, join(root, name), start, written);
    }
    const truth = written.slice(0, written.length - surplus);
    return { name, start, state, replicaSet, truth, overrun: written.slice(truth.length) };
  });
  const cluster = { directory, roots, segments };
  writeMetadata(cluster);
  const nodes = Object.fromEntries(roots);
  const file = { nodes, metadata: ['metadata.json'], quarantine: 'quarantine' };
  writeFileSync(join(directory, 'cluster.json'), JSON.stringify(file));
  return cluster;
}

/** Removes random replicas and segments from the metadata, leaving their files on disk. */
export function unassignReplicas(random: Random, cluster: FaultyCluster): void {
  for (const [at, segment] of cluster.segments.entries()) {
    const { replicaSet } = segment;
    // Keep the first segment: an empty cluster is never reported as healthy.
    const left = at > 0 && random(6) === 0 ? 0 : 1 + random(replicaSet.length);
    segment.replicaSet = replicaSet.slice(0, left);
  }
  writeMetadata(cluster);
}

export function writeMetadata({ directory, segments }: FaultyCluster): void {
  const byRange = new Map<number, string[]>();
  segments.forEach(({ state, start, truth, replicaSet, range, seq = 0, openedAt }, index) => {
    if (replicaSet.length === 0) return;
    const isSealed = state === 'sealed';
    const segment = JSON.stringify({
      seq,
      opened_at: openedAt,
      state,
      primary: replicaSet[0],
      replica_set: replicaSet,
      start_offset: 'START',
      length: isSealed ? truth.length : null,
      byte_size: isSealed ? Buffer.concat(truth).length : null,
      sealed_at: isSealed ? 1_700_000_000_000 : null,
    }).replace('"START"', start.toString());
    byRange.set(range ?? index, [...(byRange.get(range ?? index) ?? []), segment]);
  });
  const ranges = [...byRange].map(([seq, listed]) => {
    const keys = `"key_start":${seq},"key_end":${seq + 1}`;
    return `{"seq":${seq},${keys},"state":"active","parents":0,"segments":[${listed.join()}]}`;
  });
  const topic = `{"name":"orders","ranges":[${ranges.join(',')}]}`;
  writeFileSync(join(directory, 'metadata.json'), topic);
}

/** Lists the original and divergent records that are intact in the log directories or backups. */
export function survivingRecords(
  { directory, roots }: FaultyCluster,
  { name, start, truth, rival = [] }: FaultySegment,
  where: 'roots' | 'kept',
): { offset: bigint; frame: Buffer }[] {
  // Backups are in the working directory or next to the node's log directory.
  const kept = [...roots].flatMap(([node, root]) =>
    [directory, join(root, '..')].flatMap((outside) => {
      const place = join(outside, 'malachi-kept');
      return existsSync(place) ? readdirSync(place).map((run) => join(place, run, node)) : [];
    }),
  );
  const files = (where === 'kept' ? kept : [...roots.values()]).flatMap((place) =>
    [name, `${name}.done`].flatMap((copy) => filesIn(join(place, copy))),
  );
  return [...truth.entries(), ...rival.entries()].flatMap(([n, frame]) =>
    files.some((file) => file.includes(frame)) ? { offset: start + BigInt(n), frame } : [],
  );
}

function filesIn(directory: string): Buffer[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.includes('.log'))
    .map((name) => readFileSync(join(directory, name)));
}

/** Makes the primary of some active segments diverge, as if it had started out of sync. */
export function divergeReplicas(random: Random, { roots, segments }: FaultyCluster): void {
  for (const segment of segments) {
    const { name, state, start, truth, replicaSet } = segment;
    const root = roots.get(replicaSet[0] ?? '');
    if (state !== 'active' || root === undefined || random(3) > 0) continue;
    const shared = random(truth.length);
    segment.rival = [
      ...truth.slice(0, shared),
      ...makeRecords(random, start + BigInt(shared), 1 + random(5)),
    ];
    rmSync(join(root, name), { recursive: true, force: true });
    writeCopy(random, join(root, name), start, segment.rival);
  }
}
