import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { OverrunCluster, REPLICAS, copiesOf, runBatch } from '../../helpers/cli/overrun-cluster.js';
import { snapshotTree } from '../../helpers/clusters/log-files.js';

const [N1, , N3] = REPLICAS;
const twoOverruns = () =>
  OverrunCluster.create([
    ['intact', 'intact', 'overrun'],
    ['intact', 'intact', 'overrun'],
  ]);

/** Omits the directories, whose times change with each lock. */
const filesOf = (root: string) => snapshotTree(root).filter((line) => !line.endsWith(' directory'));

interface Snapshot {
  topics: { ranges: { segments: { replica_set: string[] }[] }[] }[];
}

/** Returns the inputs with an altered list of segments. */
function withSegments(
  cluster: OverrunCluster,
  change: (segments: { replica_set: string[] }[]) => unknown,
): string[] {
  const snapshot = JSON.parse(readFileSync(cluster.snapshot, 'utf8')) as Snapshot;
  change(snapshot.topics[0]?.ranges[0]?.segments ?? []);
  return [cluster.target, '--metadata', cluster.save('altered.json', JSON.stringify(snapshot))];
}

describe('settle reports what it skips', () => {
  test('exits 1 if a skipped segment is overrun on a given node, and --partial settles it', async () => {
    const cluster = await twoOverruns();
    const inputs = withSegments(cluster, ([, second]) => second?.replica_set.push('malachi@n4'));
    const { exitCode, batch } = await runBatch(['settle', ...inputs, ...cluster.apply]);
    expect(exitCode).toBe(1);
    expect(batch).toMatchObject({
      skipped_by_reason: { replica_not_supplied: 1 },
      skipped_overruns: 1,
    });
    const { stdout } = await runInProcess(['settle', ...inputs]);
    expect(stdout).toMatch(
      /No copy would be settled; 1 skipped copy is overrun[^]*add\s--partial\. Include malachi@n4[^]* n4:.*\n$/,
    );
    expect((await runInProcess(['settle', ...inputs, '--partial'])).stdout).toContain(
      'Skipped 1 copy, because malachi@n4 was not read (replica_not_supplied).',
    );
    const partial = await runBatch(['settle', ...inputs, ...cluster.apply, '--partial']);
    expect([partial.exitCode, copiesOf(partial.batch)]).toEqual([0, [`t-r0-s1/${N3}`]]);
  });

  test('exits 1 if no sealed segment could be measured', async () => {
    const { inputs } = await OverrunCluster.create([['intact']]);
    const { exitCode, stdout } = await runInProcess([
      'settle',
      ...inputs,
      '--replication-factor',
      '5',
    ]);
    expect(exitCode).toBe(1);
    expect(stdout).toContain('Skipped 1 segment with fewer replicas than --replication-factor');
    expect((await runInProcess(['settle', ...inputs, '--replication-factor', '3'])).exitCode).toBe(
      0,
    );
  });

  test('exits 1 if foreign IDs leave nothing to compare, and 0 if other segments were compared', async () => {
    const cluster = await OverrunCluster.create([['intact'], ['intact']]);
    const snapshot = JSON.parse(readFileSync(cluster.snapshot, 'utf8')) as Snapshot;
    Object.assign(snapshot.topics[0]?.ranges[0] ?? {}, { seq: null });
    const metadata = cluster.save('foreign.json', JSON.stringify(snapshot));
    const { exitCode, stdout } = await runInProcess([
      'settle',
      cluster.target,
      '--metadata',
      metadata,
    ]);
    expect(exitCode).toBe(1);
    expect(stdout.replaceAll('\n', ' ')).toMatch(
      /No copy was compared with a sealed size.*"seq" is null/,
    );
    const inputs = withSegments(cluster, ([, second]) =>
      Object.assign(second ?? {}, { seq: null }),
    );
    expect((await runInProcess(['settle', ...inputs])).exitCode).toBe(0);
  });

  test('counts unlisted copies without changing the exit code', async () => {
    const cluster = await OverrunCluster.create([['intact'], ['intact', 'intact', 'overrun']]);
    const inputs = withSegments(cluster, (segments) => segments.pop());
    const { exitCode, batch } = await runBatch(['settle', ...inputs]);
    expect([exitCode, batch.skipped_by_reason]).toEqual([0, { not_in_metadata: 3 }]);
    const { stdout } = await runInProcess(['settle', ...inputs]);
    expect(stdout).toContain('Skipped 3 copies that the metadata does not list. It may be old');
  });
});

describe('an option that limits a write', () => {
  test.each(['t-r0-s0/n3', `t-r0-s9/${N3}`, `T-r0-s0/${N3}`])(
    '--failed %s matches nothing, so settle exits 2 before any write',
    async (key) => {
      const { target, inputs, apply } = await twoOverruns();
      const before = filesOf(target);
      const { exitCode, stderr } = await runInProcess([
        'settle',
        ...inputs,
        ...apply,
        '--failed',
        key,
      ]);
      expect(exitCode).toBe(2);
      expect(stderr).toContain(`--failed ${key}: the metadata has no such replica`);
      expect(filesOf(target)).toEqual(before);
    },
  );

  test('--failed excludes a listed copy, and only warns about an expired one', async () => {
    const cluster = await OverrunCluster.create([['intact'], ['overrun', 'intact', 'overrun']]);
    const inputs = withSegments(cluster, (segments) => segments.shift());
    const failed = ['--failed', `t-r0-s0/${N3}`, '--failed', `t-r0-s1/${N3}`];
    const { exitCode, batch, stderr } = await runBatch([
      'settle',
      ...inputs,
      ...cluster.apply,
      ...failed,
      '--trust-metadata=t-r0-s1',
    ]);
    expect([exitCode, copiesOf(batch)]).toEqual([0, [`t-r0-s1/${N1}`]]);
    expect(batch.skipped_by_reason['failed']).toBe(1);
    expect(stderr).toContain(`--failed t-r0-s0/${N3}: the metadata has no such replica`);
  });

  test('--batch-size refuses a larger saved batch, and accepts one that fits', async () => {
    const cluster = await twoOverruns();
    const plan = cluster.save(
      'batch.json',
      (await runBatch(['plan-overrun', ...cluster.inputs])).stdout,
    );
    const settle = ['settle', cluster.target, '--plan', plan, ...cluster.apply, '--batch-size'];
    const before = filesOf(cluster.target);
    const refused = await runInProcess([...settle, '1']);
    expect([refused.exitCode, filesOf(cluster.target)]).toEqual([2, before]);
    expect(refused.stderr).toContain('has 2 copies for these nodes');
    expect(copiesOf((await runBatch([...settle, '2'])).batch)).toHaveLength(2);
  });

  test('repair and apply report a value that matches nothing', async () => {
    const { home, inputs } = await twoOverruns();
    const repaired = await runInProcess(['repair', ...inputs, '--trust-metadata', 't-r0-s7']);
    expect(repaired.stderr).toContain('--trust-metadata t-r0-s7: the metadata has no such segment');
    const plan = join(home, 'plan.json');
    await runInProcess(['diagnose', ...inputs, '--plan-out', plan]);
    const volumes = ['--confirm-volume', 'n3', '--confirm-volume', N3];
    const { stderr } = await runInProcess(['apply', plan, ...inputs, ...volumes]);
    expect(stderr.match(/--confirm-volume.*/g)).toEqual([
      '--confirm-volume n3: the plan has no such node',
    ]);
  });

  test('reports that --all overrides --batch-size, and that --trust-metadata matches nothing', async () => {
    const { inputs } = await twoOverruns();
    const options = ['--all', '--batch-size', '1', '--trust-metadata', 't-r0-s7'];
    const { stderr } = await runInProcess(['settle', ...inputs, ...options]);
    expect(stderr).toContain('--all overrides --batch-size.');
    expect(stderr).toContain('--trust-metadata t-r0-s7: the metadata has no such segment');
  });
});
