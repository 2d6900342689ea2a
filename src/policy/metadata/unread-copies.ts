/* A host that settles a saved batch cannot see its peers. This finds the peers that the batch has not ruled out. */
import { copyName } from '../../control-plane/copy-key.js';
import type { SavedOverrunPlan } from '../../documents/overrun-plan-document.js';
import type { CopyName } from '../overruns/orphaned-fence.js';

type Batch = Pick<
  SavedOverrunPlan,
  'actions' | 'overruns' | 'blankTails' | 'undecidedSeals' | 'samples'
>;

/**
 * Returns a function that lists, for one copy, the other nodes whose records beyond the seal `plan-overrun` did not
 * read. There are two such cases:
 *
 * - Inventories had only the sizes.
 * - The copy itself was sampled as blank. Blank tails are read in full only beside an overrun, so those of its peers
 *   may not have been read either, running or not. Example: n2 and n3 have each lost the pages at the seal, and have records after them.
 */
export function unreadPeersIn(batch: Batch): (copy: CopyName) => string[] {
  const candidates = [...(batch.overruns ?? batch.actions), ...(batch.blankTails ?? [])];
  const oversized = Map.groupBy(candidates, ({ segment }) => segment);
  const bySize = new Map(
    batch.undecidedSeals
      .filter(({ cause }) => cause === 'sizes_only')
      .map((seal) => [seal.segment, seal]),
  );
  const sampleOf = (copy: CopyName) => batch.samples.get(copyName(copy));

  const unreadNodes = (copy: CopyName): readonly string[] => {
    const larger = oversized.get(copy.segment) ?? [];
    const undecided = bySize.get(copy.segment);
    if (undecided) return undecided.nodes ?? larger.map(({ replica }) => replica);
    if (sampleOf(copy) !== 'looks_blank') return [];

    // A sample cannot decide a torn or corrupt tail, so such a copy was read in full.
    const sampled = larger.filter((one) => sampleOf(one) !== 'torn_or_corrupt');
    return sampled.map(({ replica }) => replica);
  };
  return (copy) => unreadNodes(copy).filter((node) => node !== copy.replica);
}
