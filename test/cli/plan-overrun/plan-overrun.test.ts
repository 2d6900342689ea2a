import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseOverrunPlan } from '../../../src/documents/overrun-plan-document.js';
import { malachi } from '../../helpers/cli/cli.js';
import { clusterRoot, expectedCluster } from '../../helpers/clusters/cluster.js';
import { expectGolden, metadata, nodesOf, plan } from '../../helpers/cli/plan.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Takes a separate inventory of each golden node and returns the file paths. */
function takeInventories(): string[] {
  const directory = tempDirectory();
  return Object.entries(expectedCluster.nodes).map(([node, name]) => {
    const path = join(directory, `${name}.json`);
    const { stdout, status } = malachi([
      'inventory',
      '--node',
      `${node}=${join(clusterRoot, name)}`,
    ]);
    expect(status).toBe(0);
    writeFileSync(path, stdout);
    return path;
  });
}

describe('the golden cluster', () => {
  test('produces the expected plan from log directories', () => {
    expectGolden(plan(...metadata, ...nodesOf(clusterRoot), '--batch-size', '1000'));
  });

  test('produces the expected plan from inventories and from mixed inputs', () => {
    const inventories = takeInventories();
    const given = inventories.flatMap((path) => ['--inventory', path]);
    expectGolden(plan(...metadata, ...given, '--batch-size', '1000'));
    const mixed = [...given.slice(0, 4), ...nodesOf(clusterRoot).slice(4)];
    expectGolden(plan(...metadata, ...mixed, '--batch-size', '1000'));
  });

  test('pages through all actions in batches that parse as saved plans', () => {
    const seen: string[] = [];
    let after: string[] = [];
    for (let left = 1; left > 0; left = seen.length < expectedCluster.actions.length ? 1 : 0) {
      const { stdout, answer } = plan(
        ...metadata,
        ...nodesOf(clusterRoot),
        ...['--batch-size', '30'],
        ...after,
      );
      const saved = parseOverrunPlan({ name: 'plan.json', text: stdout });
      expect(saved.nextAfter).toBe(answer.next_after);
      seen.push(...saved.actions.map(({ segment, replica }) => `${segment}/${replica}`));
      after = ['--after', saved.nextAfter ?? ''];
    }
    const every = expectedCluster.actions.map(
      ({ segment, replica }) => `${String(segment)}/${String(replica)}`,
    );
    expect(seen.slice(0, every.length)).toEqual(every);
  });

  test('skips a --failed copy and warns about an unknown replica', () => {
    const failed = 'Z-r0-s0/malachi@n1';
    const { answer, stderr } = plan(
      ...metadata,
      ...nodesOf(clusterRoot),
      ...['--failed', failed, '--failed', 'Z-r0-s0/malachi@n7'],
    );
    expect(answer.next_after).not.toBeNull();
    expect(answer.unsettled).toBe(expectedCluster.actions.length - 1);
    expect(answer.skipped).toContainEqual({
      segment: 'Z-r0-s0',
      replica: 'malachi@n1',
      reason: 'failed',
    });
    expect(stderr.split('\n')).toEqual([
      '--failed Z-r0-s0/malachi@n7: the metadata has no such replica (its replicas are malachi@n3, malachi@n1, malachi@n2)',
      'malachi: warning: a majority of the replicas of Z-r0-s4, Z-r0-s5, Z-r1-s2, events-r0-s7, events-r1-s1 and 3 more (see --json) has records beyond the seal, so they may have been acknowledged. The seal removes them from every replica. Check that the metadata is current and correct',
      '',
    ]);
  });
});

test('lists the nodes that must stay up while others are down', () => {
  const { answer } = plan(...metadata, ...nodesOf(clusterRoot), '--down', 'malachi@n1');
  expect(answer.keep_up).toEqual(['malachi@n2', 'malachi@n3']);
  const typo = plan(...metadata, ...nodesOf(clusterRoot), '--down', 'malachi@n7');
  expect([typo.status, typo.stderr]).toEqual([2, expect.stringContaining('"malachi@n7"')]);
  expect(plan(...metadata, ...nodesOf(clusterRoot)).answer.keep_up).toBeUndefined();
});

describe('names', () => {
  const [n1, n2] = ['malachi@n1.example.org', 'a.b@c'];
  // {{"é", 0}, 0}
  const foreign = 'g2gCaAJtAAAAAsOpYQBhAA';
  const sealed = (seq: number) =>
    sealedJson(seq, { start_offset: seq === 10 ? 3 : 0, primary: n1, replica_set: [n1, n2] });
  const topics = [
    topicJson('a', [sealed(10), sealed(2)]),
    topicJson('Z', [sealed(0)]),
    topicJson('audit.log-r1-s2', [sealed(0)]),
    topicJson('é', [sealed(0)]),
  ];

  /** Creates two nodes with 200 bytes per segment. n1 uses shard directories. */
  function cluster(): string[] {
    const root = tempDirectory();
    writeFileSync(join(root, 'metadata.json'), jsonText(topics));
    const segments = ['a-r0-s10', 'a-r0-s2', 'Z-r0-s0', 'audit.log-r1-s2-r0-s0', foreign];
    for (const [index, segment] of segments.entries()) {
      for (const parent of [`n1/shard_${index % 2}`, 'n2']) {
        const copy = join(root, parent, segment);
        mkdirSync(copy, { recursive: true });
        writeFileSync(join(copy, '00000000000000000000.log'), Buffer.alloc(200));
      }
    }
    const nodes = [`${n1}=${join(root, 'n1')}`, `${n2}=${join(root, 'n2')}`];
    return [
      '--metadata',
      join(root, 'metadata.json'),
      ...nodes.flatMap((node) => ['--node', node]),
    ];
  }

  test('sorts topics bytewise and segments numerically, and skips non-ASCII topics', () => {
    const { answer } = plan(...cluster());
    expect(answer.actions.map(({ segment, replica }) => [segment, replica])).toEqual(
      ['Z-r0-s0', 'a-r0-s2', 'a-r0-s10', 'audit.log-r1-s2-r0-s0'].flatMap((segment) => [
        [segment, n2],
        [segment, n1],
      ]),
    );
    expect(answer.skipped).toEqual([
      { segment: foreign, replica: n2, reason: 'foreign_id' },
      { segment: foreign, replica: n1, reason: 'foreign_id' },
      { segment: 'é-r0-s0', replica: null, reason: 'foreign_id' },
    ]);
  });

  test('--after resumes after the printed cursor', () => {
    const args = cluster();
    const shown = malachi(['plan-overrun', ...args, '--batch-size', '3']).stdout;
    const cursor = /^Use --no-wrap --after (\S+) for the next batch\.$/m.exec(shown)?.[1] ?? '';
    expect(cursor).toBe(`a-r0-s2/${n2}`);
    const { answer } = plan(...args, '--batch-size', '1', '--after', cursor);
    expect(answer.next_after).toBe(`a-r0-s2/${n1}`);
  });
});
