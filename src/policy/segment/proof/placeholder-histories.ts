/*
 * A placeholder has a neighbour's timestamp, so it identifies no history. If a copy starts with one, the real
 * records decide. Example: n1 and n2 have a placeholder at offset 0, and n3 has a record there. If n3 shares
 * offset 1 with them, it has the original. If it differs there, taking its first record could restore an expired one.
 */
import { larger } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt } from '../../../basics/lists.js';
import type { CopyToAssess, SegmentTarget } from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import { findLeftovers } from './reused-names.js';

/** Like `findLeftovers`, and adds the leftovers that a placeholder hides from it. */
export function* findAllLeftovers<V extends VersionOutline>(
  evidence: Evidence<V>,
  copies: readonly CopyToAssess[],
  target: SegmentTarget,
): Interruptible<Set<number>> {
  const { outline } = evidence;
  const leftovers = findLeftovers(evidence, copies, target);
  const start = target.seal?.startOffset ?? target.activeFrom;
  const sources = [...outline.sources.keys()];
  if (start === null || !sources.some((source) => evidence.hasPlaceholder(source, start)))
    return leftovers;
  const spans = yield* evidence.versions(start, outline.runs.map(endOf).reduce(larger, start), []);
  const sidesBySpan = spans.map(({ first, versions }) =>
    versions.map((version) =>
      sourcesOf(outline, version).filter((source) => !evidence.hasPlaceholder(source, first)),
    ),
  );
  const candidates = findLeftovers({ ...evidence, hasPlaceholder: () => false }, copies, target);
  const roleOf = (source: number) => itemAt(outline.sources, source).role;
  for (const source of sources) {
    const hasPeer = (side: readonly number[]): boolean =>
      side.some((other) => other !== source && roleOf(other) === 'replica');
    const overlapping = sidesBySpan.filter((sides) => sides.flat().includes(source)).flat();
    const withPeers = overlapping.filter(hasPeer);
    if (withPeers.some((side) => side.includes(source))) continue;
    const isLeftover =
      withPeers.length > 0
        ? candidates.has(source)
        : roleOf(source) === 'stray' && precedesDeletedSeal(evidence, source, target);
    if (isLeftover) leftovers.add(source);
  }
  return leftovers;
}

/** Without a record to compare: whether the copy starts where a deleted segment did, and before that one was sealed. */
function precedesDeletedSeal(
  evidence: Pick<Evidence<VersionOutline>, 'outline' | 'firstTimestamp'>,
  source: number,
  { earlier = [] }: SegmentTarget,
): boolean {
  const [file] = filesOf(evidence.outline.files, source);
  const time = evidence.firstTimestamp(source);
  return earlier.some(
    ({ startOffset, sealedAt }) =>
      startOffset === file?.baseOffset &&
      time !== null &&
      sealedAt !== undefined &&
      time <= sealedAt,
  );
}
