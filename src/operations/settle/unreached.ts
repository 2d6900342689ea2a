/* Finds the segments in which no copy reaches the sealed length, once `settle` has read the copies of its batch. */
import { copyName } from '../../control-plane/copy-key.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { withoutExpired } from '../../policy/metadata/expiry.js';
import { sealOf } from '../../control-plane/seal.js';
import { standingOnceSettled, type UnreachedSegment } from '../../policy/overruns/seal-standing.js';
import { findUnreached } from '../../policy/overruns/unreached-segments.js';
import type { CopyResult } from './copy-result.js';
import type { BatchSource } from './selected-batch.js';
import type { CopyAtSeal } from '../../policy/overruns/copy-at-seal.js';

/**
 * A copy with a result is judged by its records, and any other copy by its size. Example: two copies are short, and
 * the third is large enough. Its result shows corruption before the seal, so no copy has all the records.
 * A saved batch keeps the findings of its planning, because the other replicas may not be given.
 */
export function unreachedAfter(
  source: BatchSource,
  results: readonly CopyResult[],
): readonly UnreachedSegment[] {
  if (source.kind === 'saved') return source.unreached;

  const { selectedMetadata, supplied, state } = source.measurement;
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const unreached = findUnreached(selectedMetadata, nodes, standingsOf(selectedMetadata, results));
  return withoutExpired(unreached, state);
}

/** The standing of each copy that was read, by copy key. */
function standingsOf(metadata: Snapshot, results: readonly CopyResult[]): Map<string, CopyAtSeal> {
  const standings = new Map<string, CopyAtSeal>();
  for (const result of results) {
    const { outcome, heldRecords, byteSize: keptBytes, segment } = result;
    const entry = metadata.byName.get(segment);
    if (heldRecords === null || keptBytes === null || entry?.state !== 'sealed') continue;

    const decision = { outcome, heldRecords, keptBytes };
    standings.set(copyName(result), standingOnceSettled(decision, sealOf(entry)));
  }
  return standings;
}
