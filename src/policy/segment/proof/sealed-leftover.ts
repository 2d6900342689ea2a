/*
 * A failover seals a segment at the end of its longest copy, even if that is a leftover of a deleted segment. Healing
 * then appends the leftover's expired records to the live copies.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails, and the failover seals it at 24. Offsets 10 to 23 of n1 and n2 are then expired tails.
 */
import type { Interruptible } from '../../../basics/interruptible.js';
import { sumOf } from '../../../basics/lists.js';
import type { Seal } from '../../../control-plane/seal.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import { predatesSeal } from './reused-names.js';

export interface SealedLeftover {
  readonly source: number;
  /** The offset of the first expired record of each source that ends in the leftover's records. */
  readonly tails: ReadonlyMap<number, bigint>;
  /** The last record before the seal is intact and expired. A corrupt one has no known time, and may be a live one. */
  readonly endsExpired: boolean;
}

/**
 * Finds the leftover that a failover has sealed: the primary, if it is the whole of a deleted segment. After a roll, a
 * leftover can have the sealed size by chance, but it is not the primary.
 */
export function* findSealedLeftover<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'latestTimestamp'>,
  leftovers: ReadonlySet<number>,
  { seal, primary, earlier = [] }: Pick<AssessmentRequest, 'seal' | 'primary' | 'earlier'>,
): Interruptible<SealedLeftover | null> {
  const { outline } = evidence;
  const source = outline.sources.findIndex(({ name }, at) => name === primary && leftovers.has(at));
  if (!seal || source < 0) return null;

  // The valid bytes of a corrupt copy end early, and the files of an open one include blank space.
  const own = filesOf(outline.files, source);
  const sizes = [
    sumOf(own, ({ validBytes }) => validBytes),
    sumOf(own, ({ sizeBytes }) => sizeBytes),
  ];
  if (!sizes.map(BigInt).includes(seal.byteSize)) return null;

  const deleted = earlier.find(
    (entry) => entry.byteSize === seal.byteSize && predatesSeal(evidence, source, entry),
  );
  if (!deleted) return null;

  // Where the leftover is corrupt, only its time shows that a record of a tail has expired.
  const shared = yield* findSharedTails(evidence, source, seal);
  const tails = new Map(
    shared.entries().filter(([holder, from]) => predatesSeal(evidence, holder, deleted, from)),
  );
  const endsExpired = outline.runs.some((run) => {
    const holder = sourceOf(outline, run);
    return endOf(run) === seal.endOffset && (holder === source || tails.has(holder));
  });
  return { source, tails, endsExpired };
}

/**
 * Finds the sources that end in the leftover's records, and the offset of the first such record.
 * An inventory proves neither that records are equal nor that they have expired, so it yields none.
 */
function* findSharedTails<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'latestTimestamp'>,
  leftover: number,
  seal: Seal,
): Interruptible<Map<number, bigint>> {
  const { outline } = evidence;
  const tails = new Map<number, bigint>();
  if (!evidence.latestTimestamp) return tails;

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  for (const { first, versions } of spans) {
    const expired = versions.find((one) => sourcesOf(outline, one).includes(leftover));
    // Where the leftover is corrupt, no tail begins or ends.
    if (!expired) continue;

    for (const version of versions) {
      for (const source of sourcesOf(outline, version)) {
        // A live record after a shared one shows that healing did not write the shared one.
        if (version === expired) tails.getOrInsert(source, first);
        else tails.delete(source);
      }
    }
  }
  tails.delete(leftover);
  return tails;
}
