import { copyName } from '../../control-plane/copy-key.js';
import type { CopyName } from './orphaned-fence.js';

const FINDINGS = ['short', 'orphaned_fence', 'overrun'] as const;

/** A copy that needs attention, and that a run of `settle` does not select. */
export interface UnresolvedCopy extends CopyName {
  readonly finding: (typeof FINDINGS)[number];
}

/** @param selected these copies have an outcome instead. An interrupted settle can select a short or skipped copy. */
export function unresolvedCopies(
  found: Partial<Record<UnresolvedCopy['finding'], readonly CopyName[]>>,
  selected: readonly CopyName[] = [],
): { readonly unresolvedCopies?: readonly UnresolvedCopy[] } {
  const names = new Set(selected.map(copyName));
  const copies = FINDINGS.flatMap((finding) =>
    (found[finding] ?? []).map(({ replica, segment }) => ({ replica, segment, finding })),
  ).filter((copy) => !names.has(copyName(copy)));
  return copies.length > 0 ? { unresolvedCopies: copies } : {};
}
