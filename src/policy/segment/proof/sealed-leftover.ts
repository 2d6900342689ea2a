/*
 * A failover seals a segment at the end of its longest copy, even if that is a leftover of a deleted segment.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails. The failover makes n3 the primary, and seals the segment at 24.
 */
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import { isMajority } from '../../../basics/majority.js';
import type { DeletedSegment } from '../../../control-plane/listed-segment.js';
import type { Seal } from '../../../control-plane/seal.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf, type Outline } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import { predatesSeal } from './reused-names.js';

export type SealedTarget = Pick<AssessmentRequest, 'seal' | 'primary' | 'earlier'>;

/** The latest deleted segment of this name that had the size of the seal. */
export function deletedAtSealedSize({
  seal,
  earlier = [],
}: SealedTarget): DeletedSegment | undefined {
  return seal ? earlier.findLast(({ byteSize }) => byteSize === seal.byteSize) : undefined;
}

/**
 * Finds the leftover that a failover has sealed: the primary, if it is the whole of a deleted segment. After a roll, a
 * leftover can have the sealed size by chance, but it is not the primary. Its last record must be intact, because a
 * corrupt one has no known time, and may be a live one.
 */
export function findSealedLeftover(
  evidence: Pick<Evidence<VersionOutline>, 'outline' | 'lastNewerOffset'>,
  leftovers: ReadonlySet<number>,
  target: SealedTarget,
): number | null {
  const { outline } = evidence;
  const { seal, primary } = target;
  const source = outline.sources.findIndex(({ name }) => name === primary);
  const deleted = deletedAtSealedSize(target);
  if (!seal || !deleted || !leftovers.has(source)) return null;

  const isWhole = hasSealedSize(outline, source, seal) && reachesSeal(outline, source, seal);
  return isWhole && predatesSeal(evidence, source, deleted) ? source : null;
}

/** The valid bytes of a corrupt copy end early, and the files of an open one include blank space, so either sum counts. */
export function hasSealedSize({ files }: Outline, source: number, { byteSize }: Seal): boolean {
  const own = filesOf(files, source);
  const sizes = [
    sumOf(own, ({ validBytes }) => validBytes),
    sumOf(own, ({ sizeBytes }) => sizeBytes),
  ];
  return sizes.map(BigInt).includes(byteSize);
}

/** Whether a source has an intact record at the last sealed offset, or beyond it. */
export function reachesSeal(outline: Outline, source: number, { endOffset }: Seal): boolean {
  return outline.runs.some((run) => sourceOf(outline, run) === source && endOf(run) >= endOffset);
}

/**
 * Finds other copies of a sealed leftover, which have lost the first record that would identify them. Their first intact
 * record equals the leftover's, and most replicas have another one.
 */
export function* findCopiesOfLeftover<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'lastNewerOffset'>,
  leftover: number,
  { seal, absent }: Pick<AssessmentRequest, 'seal' | 'absent'>,
): Interruptible<number[]> {
  const { outline } = evidence;
  // An inventory does not prove that records are equal.
  if (!seal || !evidence.lastNewerOffset) return [];
  const replicas = [...outline.sources.keys()].filter(
    (source) => itemAt(outline.sources, source).role === 'replica',
  );
  const areMost = (side: readonly number[]): boolean =>
    isMajority(
      replicas.filter((one) => side.includes(one)).length,
      replicas.length + absent.length,
    );

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  const sidesBySpan = spans.map(({ versions }) => versions.map((one) => sourcesOf(outline, one)));
  const isCopy = (source: number): boolean => {
    const sides = sidesBySpan.filter((all) => all.flat().includes(source));
    const agrees = (all: readonly number[][]): boolean =>
      all.some((side) => side.includes(source) && side.includes(leftover));
    const differs = (all: readonly number[][]): boolean =>
      !agrees(all) && all.flat().includes(leftover);
    const [first = []] = sides;
    const isOutvoted = first.some((side) => !side.includes(source) && areMost(side));
    return agrees(first) && isOutvoted && !sides.some(differs);
  };
  return [...outline.sources.keys()].filter(isCopy);
}
