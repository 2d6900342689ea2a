import {
  readInventoryHead,
  RECORDS_SCHEMA,
  type InventoryHead,
  type InventoryNode,
} from '../../documents/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError } from '../../errors.js';
import { exactArguments, type RangeRule } from '../../policy/segment/model/digested-range.js';
import { withNamedFile } from '../cluster/metadata.js';
import type { Copies } from '../cluster/segment-targets.js';
import { EntryIndex, type EntryLocation } from './entry-index.js';

/** A node in an inventory taken with `--records`. */
interface InventoriedNode extends InventoryNode {
  readonly copies: Copies<EntryLocation>;
  /** When the inventory was taken, in Unix milliseconds. */
  readonly takenAt: bigint;
}

export interface InventoriedNodes {
  readonly nodes: readonly InventoriedNode[];
  /** The entries of all nodes. Node numbers are indexes into `nodes`. */
  readonly places: EntryIndex;
  readonly inventories: readonly InventoryHead[];
  /** The hashing parameters that all inventories share; `null` if there are no inventories. */
  readonly rule: RangeRule | null;
}

/**
 * Indexes record inventories without loading their entries into memory.
 *
 * @throws {InvalidInputError} if an inventory is corrupt, was taken without `--records`, or uses
 *   different hashing parameters from the others.
 */
export function openInventories(
  disk: Disk,
  paths: readonly string[],
  algorithm = 'sha256',
): InventoriedNodes {
  const heads: InventoryHead[] = [];
  const places = new EntryIndex();
  const nodes: InventoriedNode[] = [];
  for (const inventory of paths) {
    const from = nodes.length;
    const head = withNamedFile(inventory, () =>
      withFile(disk, inventory, (source) =>
        readInventoryHead(inventory, source, (copy) => {
          places.add(inventory, from + copy.node, copy);
        }),
      ),
    );
    heads.push(head);
    requireCompatible(head, heads[0] ?? head, algorithm);
    for (const node of head.nodes) {
      const number = nodes.length;
      const copies = {
        has: (segment: string) => places.has(number, segment),
        get: (segment: string) => places.get(number, segment),
      };
      nodes.push({ ...node, copies, takenAt: head.takenAt });
    }
  }
  return { nodes, places, inventories: heads, rule: heads[0] ? ruleOf(heads[0]) : null };
}

function requireCompatible(head: InventoryHead, first: InventoryHead, algorithm: string): void {
  const { name, rule } = head;
  if (!rule) {
    throw new InvalidInputError(
      `${name}: expected ${RECORDS_SCHEMA}, found an inventory without records: take it again with --records`,
    );
  }
  if (rule.algorithm !== algorithm) {
    throw new InvalidInputError(
      `${name}: /algorithm: expected "${algorithm}", found "${rule.algorithm}"`,
    );
  }
  const firstRule = first.rule;
  if (!firstRule) return;
  const [ownWords, firstWords] = [rule, firstRule].map(
    ({ exact }) => exactArguments(exact).join(' ') || 'none',
  );
  if (ownWords !== firstWords) {
    throw new InvalidInputError(
      `${name}: expected the --exact of ${first.name} (${firstWords}), found ${ownWords}: take both inventories with the same --exact options`,
    );
  }
  for (const [key, flag] of [
    ['rangeRecords', 'records'],
    ['rangeBytes', 'bytes'],
  ] as const) {
    if (rule[key] === firstRule[key]) continue;
    throw new InvalidInputError(
      `${name}: expected ranges of ${firstRule[key]} ${flag}, as in ${first.name}, found ${rule[key]}: ` +
        'take both inventories with the same --range-records',
    );
  }
}

export function ruleOf({ rule }: InventoryHead): RangeRule | null {
  return (
    rule && {
      rangeRecords: Number(rule.rangeRecords),
      rangeBytes: Number(rule.rangeBytes),
      ...(rule.exact && { exact: rule.exact }),
    }
  );
}
