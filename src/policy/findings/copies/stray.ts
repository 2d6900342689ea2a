import type { CopyFinding } from '../copy-facts.js';

/** A copy is stray because of its location, regardless of its contents. */
export const strayCopy: Omit<CopyFinding, 'appliesToCopy'> = {
  term: 'stray',
  summary: 'a copy on a node outside the replica set',
  what: 'A stray copy does not affect the verdict. If it has records that the replicas lack, repair uses them and diagnose adds a backup step.',
  node: 'The node deletes directories that the control plane does not assign to it.',
  tone: 'work',
  meaning: 'The node is not in the replica set and will delete this copy.',
  describeCopy: (records) =>
    `${records}; the node is not in the replica set and will delete this copy`,
};
