import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { diagnose, threeNodes, type Diagnosis } from '../../helpers/cli/diagnosing.js';
import {
  NODES,
  RECORD_BYTES,
  SmallCluster,
  kindsOf,
  recordsOf,
} from '../../helpers/cli/small-cluster.js';

function editSegments({ cwd }: SmallCluster, ...changes: object[]): void {
  const path = join(cwd, 'metadata.json');
  const topic = JSON.parse(readFileSync(path, 'utf8')) as { ranges: [{ segments: object[] }] };
  for (const [at, segment] of topic.ranges[0].segments.entries())
    Object.assign(segment, changes[at]);
  writeFileSync(path, JSON.stringify(topic));
}

describe.each(['log directories', 'inventories'])('from %s', (source) => {
  const inputsOf = (cluster: SmallCluster): string[] =>
    source === 'inventories' ? cluster.inventories() : threeNodes;

  test('reports every marker that prevents a start, and starts no node', () => {
    const cluster = new SmallCluster();
    const releases = 'written_by=0.28.4\nrequires=0.12.0';
    const markers = {
      'n1/malachi.format': `format=0\n${releases}\n`,
      'n2/malachi.format': `format=1\n${releases}`,
      'n3/malachi.format': `format=1\nformat=1\n${releases}\n`,
      'n1/malachi.cluster': '\0\0\0',
      'n2/malachi.cluster': 'cluster=c',
      'n1/malachi.incarnation': '\0\0\0\0',
      'n2/malachi.incarnation': '-1\n',
    };
    for (const [path, text] of Object.entries(markers))
      writeFileSync(join(cluster.cwd, path), text);
    cluster.write('n2', 0, recordsOf(0, 9));
    const result = diagnose(cluster.cwd, inputsOf(cluster));
    for (const path of Object.keys(markers))
      expect(JSON.stringify(result.steps[0])).toContain(path);
    expect(kindsOf(result)).toContain('repair');
    expect(kindsOf(result)).not.toContain('start');
  });

  test('reports an active segment that has no files', () => {
    const cluster = new SmallCluster();
    editSegments(cluster, {}, { opened_at: 1_700_000_000_000 });
    for (const node of NODES) cluster.write(node, 1, null);
    const inputs = inputsOf(cluster);
    expect(diagnose(cluster.cwd, inputs)).toMatchObject({
      active_without_files: [{ segment: 't-r0-s1', opened_at: 1_700_000_000_000 }],
    });
    expect(cluster.text('diagnose', inputs)).toMatch(
      /^No corruption.*t-r0-s1 \(opened at 2023-11-14/,
    );
  });

  test('moves a copy into its shard before a start', () => {
    const cluster = new SmallCluster();
    const root = join(cluster.cwd, 'n1');
    mkdirSync(join(root, 'shard_1'));
    renameSync(join(root, 't-r0-s0'), join(root, 'shard_1/t-r0-s0'));
    const result = diagnose(cluster.cwd, inputsOf(cluster));
    expect(result.summary.is_healthy).toBe(false);
    expect(kindsOf(result)).not.toContain('start');
    cluster.run(result.steps[0]?.commands);
    expect(existsSync(join(root, 'shard_1/t-r0-s1'))).toBe(true);
    expect(diagnose(cluster.cwd, inputsOf(cluster)).summary.is_healthy).toBe(true);
  });

  test('reports swapped volumes first', () => {
    const cluster = new SmallCluster();
    editSegments(
      cluster,
      ...['malachi@n1', 'malachi@n2'].map((primary) => ({
        primary,
        replica_set: [primary, 'malachi@n3'],
      })),
    );
    cluster.write('n1', 0, null);
    cluster.write('n2', 1, null);
    expect(diagnose(cluster.cwd, inputsOf(cluster)).steps[0]).toMatchObject({
      kind: 'volume',
      swapped: [
        { node: 'malachi@n1', owner: 'malachi@n2' },
        { node: 'malachi@n2', owner: 'malachi@n1' },
      ],
    });
  });
});

describe('inventories of running nodes', () => {
  function growTo(cluster: SmallCluster, ...ends: number[]): void {
    for (const [at, end] of ends.entries()) cluster.write(`n${at + 1}`, 1, recordsOf(10, end));
  }

  function follow(cluster: SmallCluster, { steps }: Diagnosis): Diagnosis {
    const inputs = steps.flatMap(({ commands, fetch }) => {
      if (!fetch) return [];
      cluster.run(commands);
      return ['--inventory', fetch.from];
    });
    return diagnose(cluster.cwd, [...inputs, '--running']);
  }

  test('pass when they were taken at different moments', () => {
    const cluster = new SmallCluster();
    growTo(cluster, 20_000, 33_001, 41_234);
    expect(diagnose(cluster.cwd, [...cluster.inventories(), '--running']).summary.is_healthy).toBe(
      true,
    );
  });

  test('pass after one more round when they are far apart and the copies keep growing', () => {
    const cluster = new SmallCluster();
    growTo(cluster, 34_000, 100, 200);
    const first = diagnose(cluster.cwd, [...cluster.inventories(), '--running']);
    expect(first.summary.is_healthy).toBe(false);
    growTo(cluster, 40_000, 5000, 5100);
    expect(follow(cluster, first).summary.is_healthy).toBe(true);
  });

  test('lead to the divergence of a shorter copy', () => {
    const cluster = new SmallCluster();
    cluster.write('n2', 1, Buffer.concat([recordsOf(10, 14), recordsOf(14, 15, 'new')]));
    const first = diagnose(cluster.cwd, [...cluster.inventories(), '--running']);
    expect(first.summary.is_healthy).toBe(false);
    expect(follow(cluster, first).segments).toMatchObject([
      { differing: [{ first: 14, last: 14 }] },
    ]);
  });
});

test.each([0, 100_000])(
  'an append in progress with %i preallocated bytes is not corruption',
  (blank) => {
    const cluster = new SmallCluster();
    cluster.write('n1', 1, Buffer.concat([recordsOf(10, 21), Buffer.alloc(blank)]));
    const file = openSync(cluster.log('n1', 1), 'r+');
    onTestFinished(() => closeSync(file));
    writeSync(file, recordsOf(21, 22), 0, 25, 11 * RECORD_BYTES);
    expect(cluster.text('compare')).not.toMatch(/damaged|corrupt|repair/);
    expect(cluster.text('diagnose', [...threeNodes, '--running'])).toMatch(/^Healthy/);
    writeSync(file, 'corrupt', 2 * RECORD_BYTES + 40);
    expect(cluster.text('compare')).toContain('corrupt');
  },
);
