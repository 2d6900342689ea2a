import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { STARTS, makeRecords, writeCopy } from './damaged-cluster.js';
import type { Random } from '../records/random.js';

/** A segment of a cluster, and the records that were written to it once. */
export interface AilingSegment {
  readonly name: string;
  readonly start: bigint;
  /** The frames of its records; those past a seal are nobody's. */
  truth: readonly Buffer[];
  /** Another history, from the same start. */
  rival?: readonly Buffer[];
  state: 'sealed' | 'active';
  /** The first is the primary; none if the metadata does not list the segment. */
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

export interface AilingCluster {
  readonly directory: string;
  /** Log roots by node. */
  readonly roots: ReadonlyMap<string, string>;
  readonly segments: readonly AilingSegment[];
  /** The saved metadata may be older than `segments`. */
  readonly mayBeStale?: boolean;
}

/** Several nodes and segments with every kind of damage, and a file for `--cluster`. */
export function makeAilingCluster(random: Random, directory: string): AilingCluster {
  const roots = new Map<string, string>();
  for (let n = 1; n <= 2 + random(2); n++) {
    const root = join(directory, `n${n}`, 'data');
    mkdirSync(root, { recursive: true });
    roots.set(`malachi@n${n}`, root);
  }
  const segments = Array.from({ length: 1 + random(4) }, (_, n): AilingSegment => {
    const start = STARTS[random(STARTS.length)] ?? 0n;
    const written = makeRecords(random, start, 1 + random(30));
    const state = random(3) === 0 ? 'active' : 'sealed';
    const surplus = state === 'sealed' && random(3) === 0 ? random(written.length) : 0;
    // Each in a range of its own, so that each has offsets of its own.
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

/** Plays a control plane that took copies from nodes, and whole segments, of which their log directories do not know yet. */
export function takeCopiesAway(random: Random, cluster: AilingCluster): void {
  for (const [at, segment] of cluster.segments.entries()) {
    const { replicaSet } = segment;
    // Some segment is left, or there would be nothing to call healthy.
    const left = at > 0 && random(6) === 0 ? 0 : 1 + random(replicaSet.length);
    segment.replicaSet = replicaSet.slice(0, left);
  }
  writeMetadata(cluster);
}

export function writeMetadata({ directory, segments }: AilingCluster): void {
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

/** The records of either history that stand whole in the log directories, or in what was kept of them. */
export function heldRecords(
  { directory, roots }: AilingCluster,
  { name, start, truth, rival = [] }: AilingSegment,
  where: 'roots' | 'kept',
): { offset: bigint; frame: Buffer }[] {
  // Here, or beside the log directory on the node's host.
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

/** Gives one replica of some active segments other records from an offset on, as a start on uneven copies does. */
export function splitHistories(random: Random, { roots, segments }: AilingCluster): void {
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
