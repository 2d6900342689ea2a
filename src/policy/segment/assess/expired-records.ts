/* Keeps the records of a deleted segment out of a repair, and asks about those that may be live. */
import type { Interruptible } from '../../../basics/interruptible.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import { versionsOf, type ChosenSpan, type VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { ownerOf, sourceOf, type Outline, type RunOutline, type Source } from '../model/outline.js';
import { findDoubtfulTails } from '../proof/doubtful-tails.js';
import { findCopiesOfLeftover, findSealedLeftover } from '../proof/sealed-leftover.js';

/** A leftover supplies no records, whichever source the operator prefers, except for a tail that may be live. */
export function* withoutLeftovers<V extends VersionOutline>(
  evidence: Evidence<V>,
  copies: readonly CopyToAssess[],
  identified: ReadonlySet<number>,
  question: AssessmentRequest,
): Interruptible<Evidence<V>> {
  const start = question.seal?.startOffset ?? question.activeFrom;
  if (start === null) return evidence;
  const sealed = findSealedLeftover(evidence, identified, question);
  const others = sealed === null ? [] : yield* findCopiesOfLeftover(evidence, sealed, question);
  const leftovers = new Set([...identified, ...others]);
  const tails = yield* findDoubtfulTails(evidence, copies, leftovers, question);
  if (leftovers.size + tails.size === 0) return evidence;

  const { outline } = evidence;
  const sources = outline.sources.map((source, at): Source => {
    const doubtfulFrom = tails.get(at);
    if (!leftovers.has(at))
      return doubtfulFrom === undefined ? source : { ...source, doubtfulFrom };

    const leftover = { ...source, isLeftover: true } as const;
    if (doubtfulFrom === undefined)
      return {
        ...leftover,
        rejectedFrom: start,
        ...(at === sealed && { endsExpiredAtSeal: true }),
      };
    return { ...leftover, doubtfulFrom, rejectedRange: { first: start, last: doubtfulFrom - 1n } };
  });
  const isDropped = (source: number): boolean => leftovers.has(source) && !tails.has(source);
  const dropped = outline.runs.filter((run) => isDropped(sourceOf(outline, run)));
  return withSources(evidence, sources, dropped);
}

/** Rejects the doubtful tails, if the operator has chosen to discard them. */
export function withoutDiscardedTails<V extends VersionOutline>(
  evidence: Evidence<V>,
  { unproven }: Pick<AssessmentRequest, 'unproven'>,
): Evidence<V> {
  const { sources } = evidence.outline;
  if (unproven !== 'discard' || !sources.some(hasDoubtfulTail)) return evidence;

  const rejected = sources.map((source): Source => {
    if (source.doubtfulFrom === undefined) return source;
    const { doubtfulFrom, rejectedRange, ...rest } = source;
    return {
      ...rest,
      rejectedFrom: rejectedRange?.first ?? doubtfulFrom,
      discardedFrom: doubtfulFrom,
    };
  });
  return withSources(evidence, rejected, []);
}

/**
 * Turns the spans with a doubtful version into conflicts, unless the operator keeps the tails.
 *
 * Only a preference for a node that has such a tail keeps them. Example: n1 ends at offset 9, and n2 has a doubtful
 * tail from offset 10. Preferring n1 does not keep that tail. If only donors have a tail, any preference keeps it.
 */
export function withTailsInQuestion<V extends VersionOutline>(
  spans: readonly ChosenSpan<V>[],
  outline: Outline,
  prefer: string | null,
): readonly ChosenSpan<V>[] {
  const holders = outline.sources.filter(hasDoubtfulTail).filter(({ isLeftover }) => !isLeftover);
  const areDonors = holders.every(({ role }) => role === 'donor');
  const areKept = prefer !== null && (areDonors || holders.some(({ name }) => name === prefer));
  if (holders.length === 0 || areKept) return spans;

  return spans.map((span) => {
    const { first, end } = span;
    const isInTail = ({ run }: { readonly run: RunOutline }): boolean =>
      (ownerOf(outline, run).doubtfulFrom ?? end) <= first;
    const versions = versionsOf(span);
    return versions.some((version) => version.holders.some(isInTail))
      ? { kind: 'conflict', first, end, versions, cause: 'expired' }
      : span;
  });
}

const hasDoubtfulTail = ({ doubtfulFrom }: Source): boolean => doubtfulFrom !== undefined;

function withSources<V extends VersionOutline>(
  evidence: Evidence<V>,
  sources: readonly Source[],
  dropped: readonly RunOutline[],
): Evidence<V> {
  const embedded = new Set(dropped);
  return evidence.withRuns({ embedded, rejected: new Set(), unproven: new Set(), sources });
}
