import type { InventoryHead } from '../../../documents/inventory-head.js';

/** Scans that start this close together can read a segment in either order. */
const CONCURRENT_MS = 60_000n;

/** Whether a node may only appear to lag because it was scanned before another node. */
export function mayBeScannedEarlier(node: string, inventories: readonly InventoryHead[]): boolean {
  const own = inventories.find(({ nodes }) => nodes.some((one) => one.node === node));
  return inventories.some(
    (other) => own && other !== own && own.takenAt < other.takenAt + CONCURRENT_MS,
  );
}
