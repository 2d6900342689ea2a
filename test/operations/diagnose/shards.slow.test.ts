import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { Operator, type Topology } from '../../helpers/cli/operator.js';
import { MISHAP_SEGMENT, healthyCluster } from '../../helpers/clusters/mishaps.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom } from '../../helpers/records/random.js';

/** Stores the segment in the second of two shards, then deletes `losses` on n1. */
function shardedCluster(losses: readonly string[]) {
  const cluster = healthyCluster(tempDirectory(), 'active');
  for (const root of cluster.roots.values()) {
    for (const shard of ['shard_0', 'shard_1']) mkdirSync(join(root, shard));
    renameSync(join(root, MISHAP_SEGMENT), join(root, 'shard_1', MISHAP_SEGMENT));
  }
  const root = join(cluster.directory, 'n1/data');
  for (const path of losses) rmSync(join(root, path), { recursive: true });
  const copies = () =>
    readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) =>
      path.endsWith(MISHAP_SEGMENT),
    );
  return { cluster, root, copies };
}

const COPY = `shard_1/${MISHAP_SEGMENT}`;

test.each(
  [[COPY], ['shard_1'], ['shard_0', 'shard_1']].flatMap((losses): [string[], Topology][] => [
    [losses, 'here'],
    [losses, 'apart'],
  ]),
)('recreates a missing copy in its shard: %j lost, %s', async (losses, place) => {
  const { cluster, copies } = shardedCluster(losses);
  const operator = new Operator(cluster, randomFrom(1));
  await operator.untilStart(await operator.begin(place));
  expect(copies()).toEqual([COPY]);
});

test('requires --shard instead of guessing, and restore undoes the repair', async () => {
  const {
    cluster: { directory },
    root,
    copies,
  } = shardedCluster([COPY]);
  const repair = [
    'repair',
    '--cluster',
    join(directory, 'cluster.json'),
    '--node',
    `malachi@n1=${root}`,
    '--max-mend=1',
    '--donor',
    join(directory, 'n2/data'),
    '--apply',
  ];
  expect(await runInProcess(repair)).toMatchObject({
    exitCode: 4,
    stdout: expect.stringContaining('--shard') as string,
  });
  expect(copies()).toEqual([]);
  await runInProcess([...repair, '--shard', '1']);
  expect(copies()).toEqual([COPY]);
  const quarantine = join(directory, 'quarantine');
  await runInProcess([
    'restore',
    ...readdirSync(quarantine).map((name) => join(quarantine, name)),
    '--apply',
  ]);
  expect(copies()).toEqual([]);
});
