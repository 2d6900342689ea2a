import {
  readInventoryHead,
  RECORDS_SCHEMA,
  type InventoryHead,
  type InventoryNode,
} from '../../control-plane/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError } from '../../errors.js';
import { exactWords, type RangeRule } from '../../policy/model/held-range.js';
import { withNamedFile } from '../cluster/metadata.js';
import type { Copies } from '../cluster/segment-targets.js';
import { EntryPlaces, type EntryPlace } from './entry-places.js';

/** One node as an inventory of records has it. */
export interface InventoriedNode extends InventoryNode {
  readonly copies: Copies<EntryPlace>;
  /** When it was looked at, in milliseconds since the Unix epoch. */
  readonly takenAt: bigint;
}

export interface InventoriedNodes {
  readonly nodes: readonly InventoriedNode[];
  /** The copies of all of them; nodes have their place in `nodes` as number. */
  readonly places: EntryPlaces;
  readonly inventories: readonly InventoryHead[];
  /** How the records of all of them were digested; `null` for no inventory. */
  readonly rule: RangeRule | null;
}

/**
 * Finds the copies in inventories of records, without holding them.
 *
 * @throws {InvalidInputError} for one that is damaged or has no records, and for two that were not made alike.
 */
export function openInventories(disk: Disk, paths: readonly string[]): InventoriedNodes {
  const heads: InventoryHead[] = [];
  const places = new EntryPlaces();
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
    refuseOther(head, heads[0] ?? head);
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

function refuseOther(head: InventoryHead, first: InventoryHead): void {
  const { name, rule } = head;
  if (!rule) {
    throw new InvalidInputError(
      `${name}: expected ${RECORDS_SCHEMA}, found an inventory without records: take it again with --records`,
    );
  }
  if (rule.algorithm !== 'sha256') {
    throw new InvalidInputError(
      `${name}: /algorithm: expected "sha256", found "${rule.algorithm}"`,
    );
  }
  const firstRule = first.rule;
  if (!firstRule) return;
  const [ownWords, firstWords] = [rule, firstRule].map(
    ({ exact }) => exactWords(exact).join(' ') || 'none',
  );
  if (ownWords !== firstWords) {
    throw new InvalidInputError(
      `${name}: expected the --exact of ${first.name} (${firstWords}), found ${ownWords}: take both with the same`,
    );
  }
  for (const [key, flag] of [
    ['rangeRecords', 'records'],
    ['rangeBytes', 'bytes'],
  ] as const) {
    if (rule[key] === firstRule[key]) continue;
    throw new InvalidInputError(
      `${name}: expected ranges of ${firstRule[key]} ${flag}, as ${first.name} has them, found ${rule[key]}: ` +
        'take both with the same --range-records',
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
