import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import {
  inventoryCopiesSteps,
  type InventoriedCopy,
} from '../../../src/engine/inventory/inventory-copies.js';
import {
  DEFAULT_RANGE_RULE,
  type RangeRule,
} from '../../../src/policy/segment/model/digested-range.js';

/** Takes a record inventory of a single copy. */
export function inventoryOneCopy(
  path: string,
  disk: Disk = nodeDisk,
  rule: RangeRule = DEFAULT_RANGE_RULE,
): InventoriedCopy {
  const [copy] = runToEnd(inventoryCopiesSteps(disk, { paths: [path], rule }));
  if (!copy) throw new Error(`${path} was not recorded`);
  return copy;
}
