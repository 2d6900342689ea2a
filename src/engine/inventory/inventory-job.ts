import type { JobKind } from '../runtime/jobs.js';
import type { CopiesToInventory, InventoriedCopy } from './inventory-copies.js';

/** Builds the inventory entries for the copies of one segment. */
export const inventoryJob: JobKind<CopiesToInventory, readonly InventoriedCopy[]> = {
  name: 'inventory',
  load: async () => {
    const { inventoryCopiesSteps } = await import('./inventory-copies.js');
    return inventoryCopiesSteps;
  },
};
