/*
 * A failover seals a segment at the end of its longest copy, even if that is a leftover of a deleted segment. Healing
 * then appends the leftover's expired records to the live copies.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails, and the failover seals it at 24. Offsets 10 to 23 of n1 and n2 are then expired tails.
 */
import { larger } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import type { Seal } from '../../../control-plane/seal.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf, type Outline } from '../model/outline.js';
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
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'latestTimestamp' | 'hasPlaceholder'>,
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

  const endings = yield* compareEndings(evidence, source, seal);
  const tails = new Map<number, bigint>();
  for (const [holder, { lastOwn, sharedFrom }] of endings) {
    if (sharedFrom === undefined) continue;
    // Times can only save a tail: it must be old throughout, and follow a record that is not.
    const isOldFrom = (offset: bigint): boolean => predatesSeal(evidence, holder, deleted, offset);
    if (!isOldFrom(sharedFrom) || (lastOwn !== undefined && isOldFrom(lastOwn))) return null;
    tails.set(holder, sharedFrom);
  }
  // A plan that was applied to only some replicas has replaced their fenced files, and left placeholders instead.
  const isFilledAt = (offset: bigint): boolean =>
    outline.sources.some(
      ({ role }, at) => role === 'replica' && evidence.hasPlaceholder(at, offset),
    );
  const isConfirmed = wasFencedEarlier(outline, endings, seal) || tails.values().some(isFilledAt);
  if (tails.size > 0 && !isConfirmed) return null;

  const endsExpired = outline.runs.some((run) => {
    const holder = sourceOf(outline, run);
    return endOf(run) === seal.endOffset && (holder === source || tails.has(holder));
  });
  return { source, tails, endsExpired };
}

/** How a source's records end, compared with the intact records of the leftover. */
interface Ending {
  /** The last offset at which it has another record. */
  readonly lastOwn?: bigint;
  /** The first offset after that at which it has the same record. */
  readonly sharedFrom?: bigint;
}

/** An inventory proves neither that records are equal nor that they have expired, so it yields no endings. */
function* compareEndings<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'latestTimestamp'>,
  leftover: number,
  seal: Seal,
): Interruptible<Map<number, Ending>> {
  const { outline } = evidence;
  const endings = new Map<number, Ending>();
  if (!evidence.latestTimestamp) return endings;

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  for (const { first, end, versions } of spans) {
    const expired = versions.find((one) => sourcesOf(outline, one).includes(leftover));
    // Where the leftover is corrupt, no tail begins or ends.
    if (!expired) continue;

    for (const version of versions) {
      for (const source of sourcesOf(outline, version)) {
        const shared = { sharedFrom: first, ...endings.get(source) };
        // A live record after a shared one shows that healing did not write the shared one.
        endings.set(source, version === expired ? shared : { lastOwn: end - 1n });
      }
    }
  }
  endings.delete(leftover);
  return endings;
}

/**
 * Whether a replica has a sealed file that ends after its own records, and before any shared one. The failover's fence
 * seals the open file of each survivor, so healing continues in a new file.
 *
 * Example: n1 and n2 share offsets 6 to 23 with n3. Healing may have copied expired records from n3, or live records to
 * it. Only in the first case does a sealed file of n1 or n2 end at offset 6.
 */
function wasFencedEarlier(
  { sources, files, runs }: Outline,
  endings: ReadonlyMap<number, Ending>,
  seal: Seal,
): boolean {
  return files.some(({ source, sealed }, file) => {
    const { lastOwn, sharedFrom = seal.endOffset - 1n } = endings.get(source) ?? {};
    if (!sealed || lastOwn === undefined || itemAt(sources, source).role !== 'replica')
      return false;
    const end = runs
      .filter((run) => run.file === file)
      .map(endOf)
      .reduce(larger, 0n);
    return lastOwn < end && end <= sharedFrom;
  });
}
