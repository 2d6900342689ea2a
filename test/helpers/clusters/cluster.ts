import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'lossless-json';
import type { MeasuredCopy, NodeCopies } from '../../../src/documents/inventory.js';
import type { OverrunInputs } from '../../../src/engine/overruns/overrun-inputs.js';
import { fixtures } from './golden.js';
import { naiveFrames } from '../records/naive-resync.js';

export const clusterRoot = join(fixtures, 'golden-cluster');
export const metadataPath = join(clusterRoot, 'metadata.json');

/** A majority exceeds these seals. The server enforces them, and `settle` only once they are confirmed. */
export const EXCEEDED_SEALS = [
  'Z-r0-s4',
  'Z-r0-s5',
  'Z-r1-s2',
  'events-r0-s7',
  'events-r1-s1',
  'events-2-r0-s3',
  'events-2-r0-s6',
  'events-2-r0-s7',
];
export const CONFIRMING_SEALS = EXCEEDED_SEALS.flatMap((segment) => ['--trust-metadata', segment]);

/** The expected result of settling one copy. Every integer is a bigint. */
interface ExpectedCopy {
  kind: string;
  /** The copy's directory, relative to the cluster. */
  dir: string;
  outcome: string;
  held: bigint;
  dropped: bigint;
  byte_size: bigint;
  stored: bigint;
  good_hex: string;
}

/** Results recorded from the Malachi server. Every integer is a bigint. */
interface ExpectedCluster {
  nodes: Record<string, string>;
  actions: Record<string, unknown>[];
  /** Replica, segment, recorded bytes, stored bytes. */
  short: [string, string, bigint, bigint][];
  /** Replica, segment. */
  orphaned_fences: [string, string][];
  /** Expected settle results and log contents, keyed by `SEGMENT/NODE`. */
  copies: Record<string, ExpectedCopy>;
}

export const expectedCluster = parse(
  readFileSync(join(clusterRoot, 'expected.json'), 'utf8'),
  undefined,
  (digits) => BigInt(digits),
) as ExpectedCluster;

/** Measures the golden cluster's copies independently of the code under test. */
export function clusterCopies(): NodeCopies[] {
  return Object.entries(expectedCluster.nodes).map(([node, directory]) => {
    const copies = new Map<string, MeasuredCopy | null>();
    const root = join(clusterRoot, directory);
    const shards = readdirSync(root).filter((name) => name.startsWith('shard_'));
    for (const parent of [root, ...shards.map((shard) => join(root, shard))]) {
      for (const name of readdirSync(parent)) {
        if (/-r\d+-s\d+$/.test(name)) copies.set(name, measure(join(parent, name)));
      }
    }
    return { node, copies, complete: true };
  });
}

function measure(directory: string): MeasuredCopy {
  let storedBytes = 0n;
  for (const name of readdirSync(directory)) {
    if (name.endsWith('.log'))
      storedBytes += statSync(join(directory, name), { bigint: true }).size;
  }
  return { storedBytes, fenced: existsSync(join(directory, 'SEALED')), settled: null };
}

/** Plan inputs for the golden cluster, or a copy of it, at `root`. */
export function clusterInputs(root: string): OverrunInputs {
  return {
    metadata: [metadataPath],
    nodes: Object.entries(expectedCluster.nodes).map(([node, directory]) => ({
      node,
      root: join(root, directory),
    })),
    inventories: [],
    batchSize: 64,
    after: null,
    replicationFactor: null,
    partial: false,
    failed: [],
  };
}

/** The server's `dropped` counts only the records that it can read. A truncation also removes the intact ones after rot. */
export function droppedRecordsOf(key: string): number {
  const { dir, outcome, held, dropped } = expectedCluster.copies[key] as ExpectedCopy;
  if (outcome !== 'trimmed' && outcome !== 'fenced') return Number(dropped);
  const intact = readdirSync(join(clusterRoot, dir))
    .filter((name) => name.endsWith('.log'))
    .flatMap((name) => naiveFrames(readFileSync(join(clusterRoot, dir, name)), 0));
  return Number(dropped) + intact.length - Number(held);
}
