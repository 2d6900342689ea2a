import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { compare } from '../../helpers/operations/comparing.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { makeDamagedCluster, SEGMENT } from '../../helpers/clusters/damaged-cluster.js';
import { differencesOf } from '../../helpers/records/reference-compare.js';
import { frameAt, framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { randomFrom } from '../../helpers/records/random.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

async function differs(roots: ReadonlyMap<string, string>) {
  const nodes = [...roots].map(([node, root]) => ({ node, root }));
  const { segments } = await compare(nodeDisk, nodes, null, {}, inProcessRunner(nodeDisk));
  return segments[0]?.differs ?? [];
}

test('reports the exact offsets at which randomly corrupted copies differ', async () => {
  let different = 0;
  for (let seed = 1; seed <= 400; seed++) {
    const { roots } = makeDamagedCluster(randomFrom(seed), tempDirectory());
    const expected = differencesOf(roots, SEGMENT);
    expect(await differs(roots), `seed ${seed}`).toEqual(expected);
    if (expected.length > 0) different++;
  }
  expect(different).toBeGreaterThan(100);
});

test('ignores file boundaries and blank tails', async () => {
  const directory = tempDirectory();
  const roots = new Map(['a', 'b', 'c'].map((node) => [node, join(directory, node)]));
  const path = (node: string) => join(directory, node, 'events-r0-s1');
  writeLog(path('a'), 0, framesOf(0, 5000));
  writeLog(path('b'), 0, framesOf(0, 3));
  writeLog(path('b'), 3, framesOf(3, 4096));
  writeLog(path('b'), 4096, framesOf(4096, 5000));
  writeLog(path('c'), 0, Buffer.concat([framesOf(0, 5000), Buffer.alloc(70_000)]));
  expect(await differs(roots)).toEqual([]);
});

test('reports missing leading and trailing records, and lists all nodes on a tie', async () => {
  const directory = tempDirectory();
  const roots = new Map(['a', 'b', 'c'].map((node) => [node, join(directory, node)]));
  const path = (node: string) => join(directory, node, 'events-r0-s1');
  writeLog(path('a'), 0, framesOf(0, 20));
  writeLog(path('b'), 2, Buffer.concat([framesOf(2, 10), frameAt(10, 'VALUE'), framesOf(11, 18)]));
  writeLog(path('c'), 0, Buffer.concat([framesOf(0, 10), frameAt(10, 'valuE'), framesOf(11, 20)]));
  expect(await differs(roots)).toEqual([
    { first: 0n, last: 1n, nodes: ['b'] },
    { first: 10n, last: 10n, nodes: ['a', 'b', 'c'] },
    { first: 18n, last: 19n, nodes: ['b'] },
  ]);
});
