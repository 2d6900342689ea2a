import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { findExplanation } from '../../../../src/output/explanations/index.js';
import type { ShownState } from '../../../../src/policy/segment/assess/copy-state.js';
import { displayName } from '../../../../src/policy/segment/findings/finding.js';
import { COPY_FINDINGS, SEGMENT_FINDINGS } from '../../../../src/policy/segment/findings/kinds.js';
import { diagnose, threeNodes } from '../../../helpers/cli/diagnosing.js';
import {
  NODES,
  RECORD_BYTES,
  SmallCluster,
  corruptRecords,
  recordsOf,
} from '../../../helpers/cli/small-cluster.js';
import { logName } from '../../../helpers/clusters/log-files.js';
import { manifestOf } from '../../../helpers/records/sidecar-consistency.js';

interface Scenario {
  /** Segment 0 is sealed and segment 1 is active. */
  readonly segment: 0 | 1;
  readonly damage: (cluster: SmallCluster) => void;
  /** The expected state of the other copies. Defaults to `good`. */
  readonly others?: ShownState;
  /** Default: the three log directories. */
  readonly inputs?: (cluster: SmallCluster) => string[];
}

function holding(nodes: readonly string[], segment: 0 | 1, bytes: Buffer | null): Scenario {
  return {
    segment,
    damage: (cluster) => nodes.forEach((node) => cluster.write(node, segment, bytes)),
  };
}

function beside(segment: 0 | 1, name: string, text: string): Scenario {
  return {
    segment,
    damage: (cluster) => writeFileSync(join(dirname(cluster.log('n1', segment)), name), text),
  };
}

function damaged({ segment, damage, inputs }: Scenario) {
  const cluster = new SmallCluster();
  expect(cluster.text('diagnose')).toMatch(/^Healthy/);
  damage(cluster);
  const options = inputs ? inputs(cluster) : threeNodes;
  return { cluster, options, name: `t-r0-s${segment}` };
}

/** Each scenario affects n1's copy. The other copies cover the `good` state. */
const COPY_SCENARIOS: Record<Exclude<ShownState, 'good'>, Scenario> = {
  damaged: holding(['n1'], 0, corruptRecords(0, 10, 4)),
  missing: holding(['n1'], 0, null),
  short: holding(['n1'], 0, recordsOf(0, 8)),
  orphaned_fence: beside(1, 'SEALED', ''),
  unknown: { segment: 0, damage: () => undefined, inputs: () => threeNodes.slice(2) },
  behind: holding(['n1'], 1, recordsOf(10, 18)),
  stray: {
    others: 'short',
    segment: 0,
    damage: (cluster) => {
      // A stray copy is listed only if it needs a backup.
      cluster.write('n1', 0, recordsOf(0, 9));
      cluster.write('n2', 0, recordsOf(0, 8));
      cluster.write('n3', 0, recordsOf(0, 8));
      cluster.writeMetadata({ primary: 'malachi@n2', replica_set: ['malachi@n2', 'malachi@n3'] });
    },
  },
  diverged: { ...holding(['n1'], 0, recordsOf(0, 10, 'new')), others: 'diverged' },
  mismatch: {
    others: 'mismatch',
    segment: 0,
    damage: (cluster) => cluster.writeMetadata({ byte_size: 10 * RECORD_BYTES - 1 }),
  },
  bad_index: beside(0, logName(0, '.idx'), 'cut'),
  good_after_settle: holding(['n1'], 0, recordsOf(0, 12)),
};

test.each(Object.entries(COPY_SCENARIOS))(
  'diagnose, explain and report show the copy state %s',
  (state, scenario) => {
    const kind = COPY_FINDINGS[state as ShownState];
    const { cluster, options, name } = damaged(scenario);
    const segment = diagnose(cluster.cwd, options).segments.find(({ segment }) => segment === name);
    const copies = segment?.copies.toSorted((a, b) => a.node.localeCompare(b.node));
    const { others = 'good' } = scenario;
    const inJson = (one: string) =>
      ['diverged', 'mismatch'].includes(one) ? { state: 'damaged', [one]: true } : { state: one };
    expect(copies).toMatchObject([state, others, others].map(inJson));
    for (const command of ['diagnose', `explain ${name}`, 'report --format markdown --out -']) {
      expect(cluster.text(command, options)).toMatch(
        new RegExp(`n1[^a-z]+(${displayName(kind)}|${state})`),
      );
    }
    expect(findExplanation(state)).toBe(kind);
  },
);

/** `unwritten` and `expired` need a Raft log with a deletion: see `test/current-server/plain-start.slow.test.ts`. */
type SegmentKind = Exclude<keyof typeof SEGMENT_FINDINGS, 'unwritten' | 'expired'>;
const inventories = (cluster: SmallCluster) => cluster.inventories();

const SEGMENT_SCENARIOS: Record<
  SegmentKind,
  Scenario & { readonly words: string; readonly beside?: SegmentKind }
> = {
  atRisk: {
    ...holding(['n1'], 1, recordsOf(10, 18)),
    words: 'At risk until the copies are in sync: offsets 18 to 19',
  },
  lossAtStart: {
    segment: 1,
    damage: (cluster) => {
      const metadata = join(cluster.cwd, 'metadata.json');
      const topic = JSON.parse(readFileSync(metadata, 'utf8')) as {
        ranges: [{ segments: [object, { replica_set: string[] }] }];
      };
      topic.ranges[0].segments[1].replica_set = ['malachi@n1'];
      writeFileSync(metadata, JSON.stringify(topic));
      writeFileSync(
        join(cluster.cwd, 'n1/malachi.format'),
        'format=1\nwritten_by=0.30.0\nrequires=0.12.0\n',
      );
      for (const node of NODES)
        cluster.write(node, 1, node === 'n1' ? corruptRecords(10, 20, 9) : null);
    },
    beside: 'truncatedCorruption',
    words: 'would permanently discard everything from offset 19 on',
  },
  emptySealedFiles: {
    segment: 1,
    damage: (cluster) => {
      for (const name of [logName(10, '.sealed'), logName(20, '.log'), logName(20, '.sealed')])
        writeFileSync(join(cluster.cwd, 'n1/t-r0-s1', name), '');
    },
    words: 't-r0-s1 can take no write on malachi@n1',
  },
  fencedFollowers: {
    segment: 1,
    damage: (cluster) => {
      for (const node of ['n2', 'n3']) writeFileSync(join(cluster.cwd, node, 't-r0-s1/SEALED'), '');
    },
    words: 't-r0-s1 can take no write: a failover',
  },
  unowned: {
    segment: 0,
    damage: (cluster) => cluster.writeMetadata({ length: 8, byte_size: 8 * RECORD_BYTES }),
    words: 'The metadata assigns offsets 8 to 9',
  },
  lost: {
    ...holding(NODES, 0, corruptRecords(0, 10, 4)),
    beside: 'unproven',
    words: 't-r0-s0: offset 4 is not intact',
  },
  unsure: {
    ...holding(NODES, 0, corruptRecords(0, 10, 4, 6)),
    inputs: inventories,
    beside: 'lost',
    words: 't-r0-s0: offset 5 may be lost',
  },
  truncatedCorruption: {
    ...holding(NODES, 1, corruptRecords(10, 20, 9)),
    words: 'truncates 56 bytes of corrupt data',
  },
  conflict: { ...holding(['n1'], 0, recordsOf(0, 10, 'new')), words: 'diverge' },
  reusedName: {
    segment: 0,
    damage: (cluster) => {
      cluster.writeMetadata({ opened_at: 1_790_000_000_000 });
      for (const node of NODES) cluster.write(node, 0, recordsOf(0, node === 'n3' ? 12 : 0));
    },
    words: 'may belong to an earlier segment',
  },
  unproven: {
    ...holding(NODES, 0, corruptRecords(0, 10, 4)),
    beside: 'lost',
    words: '5 unproven records',
  },
  manifest: {
    segment: 0,
    damage: (cluster) => {
      const manifest = manifestOf(
        Array.from({ length: 10 }, (_, n) => recordsOf(n, n + 1, 'new')),
        10 * RECORD_BYTES,
      );
      for (const node of NODES) {
        writeFileSync(cluster.log(node, 0).replace(/log$/, 'sealed'), '');
        writeFileSync(cluster.log(node, 0).replace(/log$/, 'manifest'), manifest);
      }
    },
    words: 'manifest',
  },
  notKnown: {
    ...holding(NODES, 0, recordsOf(0, 12)),
    inputs: inventories,
    words: 'whether the copies of t-r0-s0 match the sealed size',
  },
};

test.each(Object.entries(SEGMENT_SCENARIOS))(
  'diagnose, explain and report show the segment finding %s',
  (key, scenario) => {
    const { cluster, options, name } = damaged(scenario);
    for (const command of ['diagnose', `explain ${name}`, 'report --format markdown --out -']) {
      const text = cluster.text(command, options);
      const kinds = Object.entries(SEGMENT_SCENARIOS).flatMap(([other, { words }]) =>
        text.includes(words) ? other : [],
      );
      expect(kinds.sort(), text).toEqual((scenario.beside ? [scenario.beside, key] : [key]).sort());
    }
    const kind = SEGMENT_FINDINGS[key as SegmentKind];
    expect(findExplanation(kind.term)).toBe(kind);
  },
);
