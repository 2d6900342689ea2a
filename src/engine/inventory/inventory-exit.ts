/* What counts toward the exit code of `inventory`. It records the copies, and the commands that read it judge them. */
import {
  exitCodeOf,
  findingIf,
  worstError,
  type Weights,
  type ExitCode,
} from '../../basics/weights.js';
import type { InventoryLine } from './inventory-copies.js';
import type { NodeInventory } from './take-inventory.js';
import type { RecordsPart } from './take-records.js';

const LISTING_WEIGHTS = {
  complete: (isComplete: boolean) => findingIf(!isComplete),
  errors: worstError,
};

export const NODE_INVENTORY_WEIGHTS: Weights<NodeInventory> = {
  ...LISTING_WEIGHTS,
  node: 'informs',
  root: 'informs',
  copies: 'informs',
  empty: 'informs',
};

const NODE_END_WEIGHTS: Weights<Extract<RecordsPart, { kind: 'node_end' }>> = {
  ...LISTING_WEIGHTS,
  kind: 'informs',
  isEmpty: 'informs',
};

const COPY_WEIGHTS: Weights<InventoryLine> = {
  errors: worstError,

  segment: 'informs',
  shard: 'informs',
  storedBytes: 'informs',
  fileBytes: 'informs',
  fileFault: 'informs',
  fenced: 'informs',
  settled: 'informs',
  settledByNode: 'informs',
  unfinished: 'informs',
  refusal: 'informs',
  strayFiles: 'informs',
  hasOtherContents: 'informs',
  nestedLogs: 'informs',
  differsFromLive: 'informs',
  extendsLive: 'informs',
  replacedOffsets: 'informs',
  log: 'informs',
};

export function exitCodeOfPart(part: RecordsPart): ExitCode {
  switch (part.kind) {
    case 'node':
      return 0;
    case 'copy':
      return exitCodeOf(part.copy, COPY_WEIGHTS);
    case 'node_end':
      return exitCodeOf(part, NODE_END_WEIGHTS);
  }
}
