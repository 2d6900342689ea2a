import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { tempDirectory } from '../helpers/disk/temp.js';

export const LONG_TOPIC = 'com.example.payments.settlement.events.enriched.v2';

/** Overrides of a fixture spec for one copy of ten records. */
const FAULTS = {
  corrupt: { damage: [{ step: 'flip', at: { frame: 1, part: 'crc' } }] },
  corruptLater: { damage: [{ step: 'flip', at: { frame: 7, part: 'crc' } }] },
  diverged: { damage: [{ step: 'payload', frame: 4, plus: 35, bytes: 'XX' }] },
  missing: null,
  short: { count: 6 },
  overrun: { count: 13 },
  good: {},
};

export interface SegmentSpec {
  readonly topic: string;
  readonly segment: number;
  /** The fault of each replica, by node name. */
  readonly copies: Readonly<Record<string, keyof typeof FAULTS>>;
}

export interface Cluster {
  readonly cwd: string;
  /** The options for the log directories. */
  readonly nodes: readonly string[];
}

export const METADATA = ['--metadata', 'metadata.json'];

/** Writes sealed segments. The log directories are `n1`, `n2` and so on. */
export function writeCluster(names: readonly string[], segments: readonly SegmentSpec[]): Cluster {
  const home = tempDirectory();
  const cluster = {
    name: 'demo',
    nodes: names.map((name, at) => ({ name, path: `n${at + 1}` })),
    segments: segments.map(({ topic, segment, copies }) => ({
      topic,
      range: 0,
      segment,
      state: 'sealed',
      length: 10,
      replica_set: Object.keys(copies),
      records: [{ count: 13, value: 'the order with the number {offset}' }],
      copies: Object.fromEntries(Object.entries(copies).map(([node, is]) => [node, FAULTS[is]])),
    })),
  };
  writeFileSync(join(home, 'spec.json'), JSON.stringify({ cluster }));
  const { status, stderr } = malachi(['fixture', 'spec.json', '--out', 'data'], { cwd: home });
  expect(status, stderr).toBe(0);
  const nodes = cluster.nodes.flatMap(({ name, path }) => ['--node', `${name}=${path}`]);
  return { cwd: join(home, 'data'), nodes };
}

/**
 * 48 segments of two topics, with three replicas each. The second replica is in turn overrun,
 * short, corrupt, missing and twice good, so the order of severity is not the order of the names.
 */
export function mixedCluster(names: readonly string[]): Cluster {
  const faults = ['overrun', 'short', 'corrupt', 'missing', 'good', 'good'] as const;
  const segments = Array.from({ length: 48 }, (_, at): SegmentSpec => {
    const replica = (slot: number): string => names[(at + slot) % names.length] ?? '';
    return {
      topic: at < 24 ? 'Orders' : LONG_TOPIC,
      segment: at % 24,
      copies: {
        [replica(0)]: 'good',
        [replica(1)]: faults[at % 6] ?? 'good',
        [replica(2)]: 'good',
      },
    };
  });
  return writeCluster(names, segments);
}

export function reportOf({ cwd, nodes }: Cluster): string {
  const { status, stdout, stderr } = malachi(['report', ...nodes, ...METADATA, '--out', '-'], {
    cwd,
  });
  expect(status, stderr).toBe(1);
  return stdout;
}

export const NODE_NAMES = {
  three: [1, 2, 3].map((n) => `malachi@n${n}`),
  five: [1, 2, 3, 4, 5].map((n) => `malachi@malachi${n}`),
  seven: [0, 1, 2, 3, 4, 5, 6].map(
    (n) => `malachi@malachi-${n}.malachi-headless.prod.svc.cluster.local`,
  ),
};

const reports = new Map<string, string>();

/** The report of a `mixedCluster`, which is generated once. */
export function mixedReport(nodes: keyof typeof NODE_NAMES): string {
  const html = reports.get(nodes) ?? reportOf(mixedCluster(NODE_NAMES[nodes]));
  reports.set(nodes, html);
  return html;
}
