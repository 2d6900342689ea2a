import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLossless, runInProcess } from '../../helpers/cli/in-process.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

interface Diagnosis {
  readonly segments: readonly {
    readonly conflict_records: bigint;
    readonly copies: readonly { readonly node: string; readonly need: string }[];
  }[];
}

const RULE = { rangeRecords: 4, rangeBytes: 1 << 20 };

/**
 * Diagnoses a complete copy of 12 records and a short copy. Returns their needs, first from log
 * directories and then from an inventory.
 */
async function diagnoseShort(short: Buffer): Promise<string[][]> {
  const directory = tempDirectory();
  const complete = framesOf(0, 12);
  const roots = new Map([
    ['malachi@n1', join(directory, 'n1')],
    ['malachi@n2', join(directory, 'n2')],
  ]);
  for (const [node, root] of roots) {
    writeLog(join(root, 'orders-r0-s0'), 0, node === 'malachi@n1' ? complete : short);
  }
  const seal = { length: 12, byte_size: complete.length, replica_set: [...roots.keys()] };
  const metadata = join(directory, 'metadata.json');
  writeFileSync(metadata, jsonText(topicJson('orders', [sealedJson(0, seal)])));
  const inventory = await writeRecordInventory(join(directory, 'all.json'), roots, RULE);
  const given = [...roots].flatMap(([node, root]) => ['--node', `${node}=${root}`]);
  const results = [given, ['--inventory', inventory]].map(async (inputs) => {
    const { stdout } = await runInProcess([
      'diagnose',
      '--json',
      '--metadata',
      metadata,
      ...inputs,
    ]);
    const { segments } = parseLossless<Diagnosis>(stdout);
    return segments.flatMap(({ copies }) => copies.map(({ node, need }) => `${node} ${need}`));
  });
  return Promise.all(results);
}

test('detects a conflicting record in a short copy, including from inventories', async () => {
  const short = Buffer.concat([framesOf(0, 5), framesOf(5, 6, 'other'), framesOf(6, 10)]);
  const [here, apart] = await diagnoseShort(short);
  expect(here).toEqual(['malachi@n1 decide', 'malachi@n2 decide']);
  expect(apart).toEqual(here);
});

test('reports no conflict from an inventory whose digests cannot prove one', async () => {
  const short = Buffer.concat([framesOf(0, 9), framesOf(9, 10, 'other')]);
  const [here, apart] = await diagnoseShort(short);
  expect(here).toEqual(['malachi@n1 decide', 'malachi@n2 decide']);
  expect(apart).toEqual(['malachi@n2 repair', 'malachi@n1 nothing']);
});
