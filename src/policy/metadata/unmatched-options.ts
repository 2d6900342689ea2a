/* Finds the values of `--failed` and `--trust-metadata` that match nothing in the metadata. */
import { renderCopyKey, type CopyKey } from '../../control-plane/copy-key.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { segmentName } from '../../format/layout/names.js';
import { TRUST_FLAG } from './staleness.js';
import { UnlistedSegments } from './unlisted.js';

export interface UnmatchedOption {
  readonly message: string;
  /** The value may be a typo for a copy that was meant to be excluded, so nothing may be written. */
  readonly isUnsafe: boolean;
}

/** A failed copy may since have expired or moved to another node. That is harmless. */
export function unmatchedOptions(
  snapshot: Snapshot,
  failed: readonly CopyKey[],
  trusted: readonly string[] = [],
): UnmatchedOption[] {
  const ofFailed = failed.flatMap((key) => {
    const name = segmentName(key.segment);
    const entry = snapshot.byName.get(name);
    if (entry?.replicaSet.includes(key.replica)) return [];
    const kind = new UnlistedSegments(snapshot).classify(name);
    const isGone = kind !== 'newer' && kind !== 'topic';
    const replicas = entry ? ` (its replicas are ${entry.replicaSet.join(', ')})` : '';
    return {
      message: `--failed ${renderCopyKey(key)}: the metadata has no such replica${replicas}`,
      isUnsafe: !isGone || !snapshot.nodes.has(key.replica),
    };
  });
  const ofTrusted = trusted.flatMap((name) =>
    snapshot.byName.has(name)
      ? []
      : { message: `${TRUST_FLAG} ${name}: the metadata has no such segment`, isUnsafe: false },
  );
  return [...ofFailed, ...ofTrusted];
}
