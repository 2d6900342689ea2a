/* Decides whether a repair may use unproven records, and lists what it does with them. */
import { itemAt } from '../../../basics/lists.js';
import {
  containsOffset,
  mergeRanges,
  subtractRanges,
  edgesOf,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import {
  isUnprovenSpan,
  offsetsOf,
  type ChosenSpan,
  type KnownSpan,
  type VersionOutline,
} from '../model/choice.js';
import type { ManifestVerdicts } from '../model/evidence.js';
import {
  hasDiscardedTail,
  ownerOf,
  rangeOfRun,
  sourceOf,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import type { UnprovenRecords } from '../model/unproven.js';
import type { CopyOutcome } from './assess-copy.js';

type Outcome<V> = CopyOutcome<V> & { readonly copy: CopyToAssess };

/** Returns the chosen spans that are neither in a proven run nor confirmed by a manifest. */
export function unprovenSpans<V extends VersionOutline>(
  outline: Outline,
  spans: readonly ChosenSpan<V>[],
  { confirmed }: ManifestVerdicts,
): KnownSpan<V>[] {
  return spans
    .filter((span) => span.kind === 'known')
    .filter((span) => isUnprovenSpan(outline, span) && !containsOffset(confirmed, span.first));
}

/**
 * Turns the spans that need the operator's decision into conflicts: those that a manifest refutes, and
 * unproven spans that would reach another copy without completing a sealed segment, or with which the
 * segment does not have its sealed size.
 *
 * @returns `spans` itself if no decision is needed.
 */
export function withOpenDecisions<V extends VersionOutline>(
  outline: Outline,
  spans: readonly ChosenSpan<V>[],
  outcomes: readonly Outcome<V>[],
  manifests: ManifestVerdicts,
  { seal, prefer, reconstruction, unproven: choice }: AssessmentRequest,
): readonly ChosenSpan<V>[] {
  if (prefer !== null) return spans;
  const unproven = new Set<ChosenSpan<V>>(unprovenSpans(outline, spans, manifests));
  // A copy is only rewritten if it matches the sealed size. Placeholders are made to match.
  const isComplete =
    seal !== null && spans.every((span) => span.kind === 'known' && !span.version.isFilled);
  const isKept = choice === 'keep' || hasDiscardedTail(outline);
  const isAllowed = isComplete || isKept || reconstruction.fillLost === true;
  const hasWrongSize = isComplete && outcomes.some(({ outcome }) => outcome === 'conflict');
  const undecided = hasWrongSize
    ? unproven
    : new Set(
        isAllowed
          ? []
          : outcomes
              .flatMap((outcome) => copiedSpans(outline, outcome))
              .filter((span) => unproven.has(span)),
      );
  if (undecided.size + manifests.refuted.length === 0) return spans;
  return spans.map((span) => {
    if (span.kind !== 'known') return span;
    const { first, end, version } = span;
    const isRefuted = containsOffset(manifests.refuted, first);
    if (!isRefuted && !undecided.has(span)) return span;
    return {
      kind: 'conflict',
      first,
      end,
      versions: [version],
      cause: isRefuted ? 'manifest' : 'unproven',
    };
  });
}

/** Returns the spans that a repair would take from other sources. */
function copiedSpans<V extends VersionOutline>(
  outline: Outline,
  outcome: Outcome<V>,
): KnownSpan<V>[] {
  if (outcome.outcome !== 'mended') return [];
  return outcome.spans.filter(({ version }) =>
    version.holders.every(({ run }) => sourceOf(outline, run) !== outcome.copy.source),
  );
}

/** Lists the unproven records that a repair keeps, and the rejected records whose offsets no proven run has. */
export function listUnproven<V extends VersionOutline>(
  outline: Outline,
  used: readonly KnownSpan<V>[],
): UnprovenRecords[] {
  const namesOf = (runs: readonly RunOutline[]) => [
    ...new Set(runs.map((run) => ownerOf(outline, run).name)),
  ];
  const ownersOf = ({ version }: KnownSpan<V>) => namesOf(version.holders.map(({ run }) => run));
  const kept = [...Map.groupBy(used, (span) => ownersOf(span).join()).values()].map((group) => ({
    nodes: ownersOf(itemAt(group, 0)),
    offsets: offsetsOf(group),
    kept: true,
  }));
  const proven = mergeRanges(
    outline.runs.filter((run) => !outline.unproven?.has(run)).map(rangeOfRun),
  );
  const bySource = [...Map.groupBy(outline.unverified ?? [], (run) => ownerOf(outline, run).name)]
    .map(([node, runs]) => ({
      node,
      offsets: subtractRanges(mergeRanges(runs.map(rangeOfRun)), proven),
    }))
    .filter(({ offsets }) => offsets.length > 0);
  const dropped = [...Map.groupBy(bySource, ({ offsets }) => keyOf(offsets)).values()].map(
    (group) => ({
      nodes: group.map(({ node }) => node),
      offsets: itemAt(group, 0).offsets,
      kept: false,
    }),
  );
  // Each range may have another origin, so each gets an entry of its own.
  return [...kept, ...dropped].flatMap((entry) =>
    entry.offsets.map((range) => ({ ...entry, offsets: [range] })),
  );
}

function keyOf(offsets: readonly OffsetRange[]): string {
  return offsets.flatMap(edgesOf).join();
}
