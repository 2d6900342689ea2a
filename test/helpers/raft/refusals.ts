import { RebuildRefusal } from '../../../src/policy/raft/merge/histories.js';

/** The refusal that `rebuild` must throw. */
export function refusalOf(rebuild: () => unknown): RebuildRefusal {
  try {
    rebuild();
  } catch (error) {
    if (error instanceof RebuildRefusal) return error;
    throw error;
  }
  throw new Error('expected a refusal');
}
