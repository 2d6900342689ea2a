import { writeFileSync } from 'node:fs';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { takeRecords } from '../../../src/engine/inventory/take-records.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import {
  DEFAULT_RANGE_RULE,
  type RangeRule,
} from '../../../src/policy/segment/model/digested-range.js';
import { InventoryPage } from '../../../src/engine/inventory/inventory-page.js';

/** Writes the output of `malachi inventory --records` for [node, log directory] pairs. */
export async function writeRecordInventory(
  path: string,
  roots: Iterable<readonly [string, string]>,
  rule: RangeRule = DEFAULT_RANGE_RULE,
  disk = nodeDisk,
): Promise<string> {
  const nodes = [...roots].map(([node, root]) => ({ node, root }));
  const page = new InventoryPage();
  let text = page.start({
    takenAt: 1_700_000_000_000,
    cluster: null,
    host: 'here',
    version: '0.0.0',
    ...rule,
  });
  for await (const part of takeRecords(disk, nodes, { rule }, inProcessRunner(disk))) {
    text += page.part(part);
  }
  writeFileSync(path, text + page.end());
  return path;
}
