import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { Operator, needsIn } from '../../helpers/cli/operator.js';
import {
  writeMetadata,
  type FaultyCluster,
  type FaultySegment,
} from '../../helpers/clusters/faulty-cluster.js';
import { MISHAPS, MISHAP_SEGMENT, healthyCluster } from '../../helpers/clusters/mishaps.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

async function takeInventory({ directory }: FaultyCluster, node: string, ...options: string[]) {
  const path = join(directory, `${node}.json`);
  const root = `malachi@${node}=${join(directory, node, 'data')}`;
  await runInProcess([
    'inventory',
    '--records',
    '--range-records',
    '4',
    '--node',
    root,
    '--out',
    path,
    ...options,
  ]);
  return path;
}

test('computes per-record digests only for the ranges selected by --exact', async () => {
  const cluster = healthyCluster(tempDirectory(), 'active');
  const path = await takeInventory(
    cluster,
    'n1',
    '--exact',
    'orders-r0-s0:105-105',
    '--exact',
    'other-r0-s0:100-111',
  );
  const ranges = [100, 104, 105, 106, 107, 108].map((first) => ({ first }));
  expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({
    nodes: [{ copies: [{ log: { ranges } }] }],
  });
  const { exitCode, stderr } = await runInProcess([
    'compare',
    '--inventory',
    path,
    '--inventory',
    await takeInventory(cluster, 'n2'),
  ]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('--exact')]);
});

async function needsPerRound(
  cluster: FaultyCluster,
  change: Partial<FaultySegment>,
): Promise<string[]> {
  writeMetadata({ ...cluster, segments: cluster.segments.map((one) => ({ ...one, ...change })) });
  const operator = new Operator(cluster, () => 1);
  await operator.untilStart(await operator.begin('apart'));
  return operator.diagnoses.map((result) => needsIn(result).join());
}

test('detects a divergent stray copy before any node starts', async () => {
  const cluster = healthyCluster(tempDirectory(), 'active');
  MISHAPS['another, shorter history'](join(cluster.directory, 'n3/data', MISHAP_SEGMENT));
  const needs = await needsPerRound(cluster, { replicaSet: ['malachi@n1', 'malachi@n2'] });
  expect(needs.map((text) => text.includes('decide'))).toEqual([false, true, false]);
});

test('terminates when the sealed size is wrong and digests cannot show it', async () => {
  const cluster = healthyCluster(tempDirectory(), 'sealed');
  MISHAPS['more records'](join(cluster.directory, 'n1/data', MISHAP_SEGMENT));
  MISHAPS['a short copy'](join(cluster.directory, 'n2/data', MISHAP_SEGMENT));
  const needs = await needsPerRound(cluster, {
    truth: Array.from({ length: 12 }, () => Buffer.alloc(54)),
  });
  expect(needs.at(-1)?.match(/retake/g)).toHaveLength(3);
});
