import { larger, smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import { isDamage } from '../../../format/scan/tail.js';
import { classifyRuns } from '../proof/classify-runs.js';
import { chooseHistory, withoutRejected } from '../proof/histories.js';
import {
  findForeignCopies,
  findSuspects,
  hasOutdatedPrimary,
  type ForeignCopy,
} from '../proof/reused-names.js';
import {
  isCommittedBeyond,
  declaredHoles,
  type CopyToAssess,
  type AssessmentRequest,
} from '../model/assessment-request.js';
import {
  isUnprovenSpan,
  type ChosenSpan,
  type Span,
  type SpanBounds,
  type VersionOutline,
  type KnownSpan,
} from '../model/choice.js';
import { paddedEnd } from '../model/consumer-gap.js';
import { remainderOf, type Evidence } from '../model/evidence.js';
import { ownerOf, type FileOutline, type Outline } from '../model/outline.js';
import { NO_RECONSTRUCTION, type ReconstructionOptions } from '../model/reconstructed-record.js';
import type { UnprovenRecords } from '../model/unproven.js';
import { assessCopy, type CopyOutcome } from './assess-copy.js';
import { rangeOf, type CopyRange } from './copy-range.js';
import { reasonOf, type CopyReason } from './copy-reason.js';
import { withoutDivergentTails } from './divergent-tails.js';
import { blockingFollowers, keepsFence } from './fenced-followers.js';
import { resolutionsOf, type Alternative, type Resolution } from './resolutions.js';
import { withUncoveredTails } from './uncovered-tails.js';
import { listUnproven, unprovenSpans, withOpenDecisions } from './unproven-records.js';
import { findAllLeftovers } from '../proof/placeholder-histories.js';
import {
  containsOffset,
  edgesOf,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { recordCount } from '../../../control-plane/seal.js';
import { rangeOfStretch } from '../../../control-plane/lost-offsets.js';
import { offsetRangesText } from '../../../basics/counting.js';
import { withoutDiscardedTails, withoutLeftovers, withTailsInQuestion } from './expired-records.js';
import { unwrittenOffsets } from '../proof/unwritten-offsets.js';

export interface Assessment<V, Copy> {
  /** Replicas that are unavailable and may have records that no other copy has. */
  readonly absent: readonly string[];
  /** The combined range that the copies should contain; `null` if it cannot be determined. */
  readonly bounds: SpanBounds | null;
  /** The end of an active segment, if a consumer group has committed an offset beyond it. */
  readonly endBeforeCommit?: bigint | undefined;
  /**
   * The chosen version of each offset and the sources that have it. A missing span after `bounds`
   * has the records that only a committed offset proves.
   */
  readonly spans: readonly ChosenSpan<V>[];
  readonly copies: readonly CopyAssessment<V, Copy>[];
  /** The evidence's outline without the rejected runs, and with rejected sources marked. */
  readonly outline: Outline;
  readonly unproven: readonly UnprovenRecords[];
  /** See `unwrittenOffsets`. */
  readonly unwritten: readonly OffsetRange[];
  /** The followers whose fences block writes, as `blockingFollowers` defines them. */
  readonly fencedFollowers: readonly string[];
  /** If there is a conflict: the choices that resolve it. */
  readonly resolutions: readonly Resolution[];
  readonly foreignCopies: readonly ForeignCopy[];
  /** Set only for a conflict. See `hasOutdatedPrimary`. */
  readonly isPrimaryOutdated?: true;
}

export type CopyAssessment<V, Copy> = CopyOutcome<V> & CopyReason & { readonly copy: Copy };

/**
 * Assesses all copies of a segment. Both `repair` and `diagnose` build on the result, whether the
 * evidence comes from log directories or from inventories.
 *
 * 1. Drop the leftovers of a deleted segment, and classify the runs as proven, rejected or unproven.
 * 2. Split the offsets into spans and find every version of each span.
 * 3. Choose one version per span, or mark the span as missing or conflicting.
 * 4. If allowed, reconstruct missing records or insert placeholders.
 * 5. Extend an active segment to the offsets that consumer groups have committed.
 * 6. Compare each copy with the chosen versions.
 */
export function* assess<
  V extends VersionOutline,
  Copy extends CopyToAssess & { readonly node: string },
>(
  allSources: Evidence<V>,
  copies: readonly Copy[],
  request: AssessmentRequest,
): Interruptible<Assessment<V, Copy>> {
  const question = withUnread(request);
  const leftovers = yield* findAllLeftovers(allSources, copies, question);
  const foreignCopies = findForeignCopies(allSources, leftovers, question);
  const evidence = yield* withoutLeftovers(allSources, copies, leftovers, question);
  const reason =
    describeStartMismatch(evidence.outline, question) ??
    describeHoleMismatch(evidence.outline, question);
  if (reason !== null) return refuseAll(copies, reason, evidence.outline, question);
  const history = yield* chooseRecords(evidence, copies, question);
  const misfit = describeLengthMismatch(history, question);
  if (misfit !== null) return refuseAll(copies, misfit, evidence.outline, question);
  const result = { ...compareCopies(history, copies, question), foreignCopies };
  if (result.spans.every(({ kind }) => kind !== 'conflict')) return { ...result, resolutions: [] };
  const names = [
    ...copies.map(({ node }) => node),
    ...result.outline.sources.map(({ name }) => name),
  ];
  const isAboutUnproven = result.spans.some(
    (span) =>
      span.kind === 'conflict' &&
      (span.cause === 'expired' ||
        span.versions.some((version) => isUnprovenSpan(result.outline, { version }))),
  );
  const alternatives: Alternative<V>[] = [];
  for (const node of [...new Set(names), ...(isAboutUnproven ? [null] : [])]) {
    // The cost of a choice includes the records that it needs placeholders for.
    const reconstruction = { ...question.reconstruction, fillLost: false };
    const choice = {
      ...question,
      reconstruction,
      prefer: node,
      ...(node === null && { unproven: 'discard' as const }),
    };
    const records = yield* chooseRecords(evidence, copies, choice);
    const { spans } = compareCopies(records, copies, { ...choice, positions: [] });
    alternatives.push({ node, spans });
  }
  const sizeOf = (spans: readonly KnownSpan<V>[]) => evidence.sizeOf(spans);
  return {
    ...result,
    resolutions: resolutionsOf(alternatives, history.versions, question.seal, sizeOf),
    ...(hasOutdatedPrimary(allSources, question) && { isPrimaryOutdated: true }),
  };
}

/** The records that the copies should have, before any padding. */
interface ChosenRecords<V extends VersionOutline> {
  /** For the runs that are not rejected. */
  readonly evidence: Evidence<V>;
  readonly outline: Outline;
  readonly versions: readonly Span<V>[];
  readonly spans: readonly ChosenSpan<V>[];
  /** Parallel to the copies. */
  readonly ranges: readonly (CopyRange | null)[];
  readonly suspects: ReadonlySet<number>;
}

function* chooseRecords<V extends VersionOutline>(
  allRuns: Evidence<V>,
  copies: readonly CopyToAssess[],
  question: AssessmentRequest,
): Interruptible<ChosenRecords<V>> {
  const evidence = yield* classifyRuns(withoutDiscardedTails(allRuns, question), question);
  const allVersions = yield* findAllVersions(evidence, copies, question);
  const versions = withoutRejected(allVersions, evidence.outline);
  const suspects = findSuspects(evidence, versions, copies, question);
  const choice = { prefer: question.prefer, isActive: question.activeFrom !== null, suspects };
  const { outline, spans: allSpans } = chooseHistory(versions, evidence.outline, choice);
  const history = { ...evidence, outline };
  const ranges = copies.map((copy) => rangeOf(history, copy, question));
  const bounds = boundsOf(ranges);
  let spans: readonly ChosenSpan<V>[] = withTailsInQuestion(
    allSpans,
    outline,
    question.prefer,
  ).filter(({ first, end }) =>
    ranges.some((range) => range && range.start <= first && range.end >= end),
  );
  if (bounds && evidence.reconstruct) {
    const hasOpenEnd = (range: CopyRange | null) =>
      range?.damage && !range.damage.mayDiverge && range.end === bounds.end;
    const isOpen = withUncoveredTails(ranges, spans, history, question).some(hasOpenEnd);
    // A tail that is too corrupt to compare is used only if a longest copy, or a replica's batch header, also shows further records.
    const ifUnknown = ranges.some(hasOpenEnd) ? 'use' : 'reject';
    const methods = allowedReconstruction(question);
    spans = yield* evidence.reconstruct(
      spans,
      methods,
      isOpen ? bounds.end : null,
      isOpen ? withoutDivergentTails(history, spans, { ifUnknown }) : outline.sources,
    );
  }
  const recovered = ranges.map(
    (range) => range && bounds && withReconstructedTail(range, bounds, spans),
  );
  return {
    evidence,
    outline,
    versions,
    spans,
    ranges: withUncoveredTails(recovered, spans, history, question),
    suspects,
  };
}

function compareCopies<
  V extends VersionOutline,
  Copy extends CopyToAssess & { readonly node: string },
>(
  { evidence, outline, spans: chosenSpans, ranges, suspects }: ChosenRecords<V>,
  copies: readonly Copy[],
  question: AssessmentRequest,
): Omit<Assessment<V, Copy>, 'resolutions' | 'foreignCopies'> {
  const { fillLost = false } = allowedReconstruction(question);
  const tail = committedTail(evidence, chosenSpans, boundsOf(ranges), question, fillLost);
  const padding = tail.span?.kind === 'known' && { end: tail.span.end };
  const fenced = copies.filter((copy) => keepsFence(outline, copy, question.activeFrom));
  const fencedFollowers = blockingFollowers(
    fenced.map(({ node }) => node),
    question,
  );
  // The server seals at the fenced primary's end, which would truncate an absent replica that is longer.
  const toFence =
    fencedFollowers.length > 0 && question.absent.length === 0 ? question.primary : null;
  const finalRanges = ranges.map(
    (range, at) =>
      range && { ...range, ...padding, fence: range.fence || itemAt(copies, at).node === toFence },
  );
  const outcomesOf = (spans: readonly ChosenSpan<V>[]) =>
    copies.map((copy, at) => {
      const own = assessCopy(evidence, copy, itemAt(finalRanges, at), question, spans);
      return { ...withMissingTail(own, tail), copy };
    });
  const padded = tail.span ? [...chosenSpans, tail.span] : chosenSpans;
  const manifests = evidence.checkManifests?.(padded) ?? { confirmed: [], refuted: [] };
  const provisional = outcomesOf(padded);
  const spans = withOpenDecisions(outline, padded, provisional, manifests, question);
  return {
    absent: question.absent,
    bounds: boundsOf(finalRanges),
    endBeforeCommit: tail.endBeforeCommit,
    fencedFollowers,
    unwritten: unwrittenOffsets(evidence, copies, question),
    spans,
    outline,
    unproven: listUnproven(outline, unprovenSpans(outline, padded, manifests)),
    copies: (spans === padded ? provisional : outcomesOf(spans)).map((outcome, at) => {
      // Padding does not recover a corrupt tail, so its truncation is still reported.
      const range = itemAt(ranges, at);
      const unpadded =
        outcome.outcome === 'mended' && range
          ? { ...outcome, range: { ...outcome.range, end: range.end } }
          : outcome;
      const { source } = outcome.copy;
      return {
        ...outcome,
        ...reasonOf(outline, unpadded, question, source !== null && suspects.has(source)),
      };
    }),
  };
}

function refuseAll<V, Copy>(
  copies: readonly Copy[],
  reason: string,
  outline: Outline,
  { absent }: AssessmentRequest,
): Assessment<V, Copy> {
  const refusals = copies.map(
    (copy) => ({ outcome: 'conflict', reason, spans: [], copy }) as const,
  );
  return {
    absent,
    bounds: null,
    spans: [],
    copies: refusals,
    outline,
    unproven: [],
    unwritten: [],
    fencedFollowers: [],
    resolutions: [],
    foreignCopies: [],
  };
}

/** Treats unreadable replicas as absent, and ignores the nodes excluded with `--without`. */
function withUnread(question: AssessmentRequest): AssessmentRequest {
  const counts = (node: string): boolean => !question.without.includes(node);
  const unread = question.unread.filter(({ name }) => counts(name));
  const unavailable = [
    ...question.absent,
    ...question.unread.flatMap(({ name, role }) => (role === 'replica' ? name : [])),
  ];
  const lost = unavailable.filter((node) => !counts(node));
  return { ...question, unread, absent: unavailable.filter(counts), lost };
}

/**
 * Returns an error if the copies contradict the start offset in the metadata: a replica has earlier
 * records, and no file starts at that offset. Otherwise returns `null`.
 */
function describeStartMismatch(
  outline: Outline,
  { seal, activeFrom }: AssessmentRequest,
): string | null {
  const start = seal ? seal.startOffset : activeFrom;
  if (start === null) return null;
  if (outline.files.some(({ baseOffset }) => baseOffset === start)) return null;
  const chains = outline.runs.filter(
    (run) => run.chain && ownerOf(outline, run).role === 'replica',
  );
  const first = chains.map(({ firstOffset }) => firstOffset).reduce(smaller, start);
  return first < start
    ? `the records start at offset ${first}, but the metadata says ${start}: refresh the metadata`
    : null;
}

/**
 * Returns an error if a replica declares a hole that the metadata lacks, and otherwise `null`. Example: the snapshot
 * is older than the seal, and lists the segment as active. The hole would look like a loss that needs a placeholder.
 */
function describeHoleMismatch(outline: Outline, question: AssessmentRequest): string | null {
  const ofReplicas = outline.files.flatMap(({ source, holes = [] }) => {
    const { role, isLeftover } = itemAt(outline.sources, source);
    return role === 'replica' && !isLeftover ? holes.map(rangeOfStretch) : [];
  });
  const unlisted = subtractRanges(ofReplicas, declaredHoles(question, outline.files));
  return unlisted.length > 0
    ? `a manifest declares ${offsetRangesText(mergeRanges(unlisted))} lost, but the metadata does not: refresh the metadata`
    : null;
}

/**
 * Returns an error if a copy without corruption has exactly the sealed size, but ends before the seal. The records that
 * seem to be missing are then no loss. Otherwise returns `null`. Example: offsets 18 to 27 take 850 bytes.
 * A snapshot has the correct byte_size, but the end offset 28 as its length, so offsets 28 to 45 would seem lost.
 * A copy that exceeds the sealed size is no evidence, because a former primary can have large divergent records.
 */
function describeLengthMismatch<V extends VersionOutline>(
  { evidence, spans }: ChosenRecords<V>,
  { seal }: AssessmentRequest,
): string | null {
  if (!seal || spans.at(-1)?.kind !== 'missing') return null;

  const fillsSeal = (files: readonly FileOutline[]): boolean =>
    files[0]?.baseOffset === seal.startOffset &&
    files.every(({ verdict }) => !isDamage(verdict)) &&
    BigInt(sumOf(files, ({ validBytes }) => validBytes)) === seal.byteSize;
  const copies = Map.groupBy(evidence.outline.files, ({ source }) => source);
  const files = copies.values().find(fillsSeal);
  if (!files) return null;

  const found = BigInt(sumOf(files, ({ records }) => records));
  const length = recordCount(seal);
  return found > 0n && found < length
    ? `the sealed length is ${length}, but the first ${found} records already fill the sealed size of ${seal.byteSize} bytes: refresh the metadata`
    : null;
}

function boundsOf(ranges: readonly (CopyRange | null)[]): SpanBounds | null {
  const edges = ranges.flatMap((range) => (range ? [range.start, range.end] : []));
  return edges.length > 0 ? { first: edges.reduce(smaller), end: edges.reduce(larger) } : null;
}

/**
 * Finds the versions of every offset that any copy may have to hold, whichever history is chosen. A declared hole
 * gets no span, so it is neither missing, nor reconstructed, nor filled.
 */
function* findAllVersions<V extends VersionOutline>(
  evidence: Evidence<V>,
  copies: readonly CopyToAssess[],
  question: AssessmentRequest,
): Interruptible<Span<V>[]> {
  const ranges = copies.flatMap((copy) => rangeOf(evidence, copy, question) ?? []);
  const bounds = boundsOf(ranges);
  if (!bounds) return [];

  const holes = declaredHoles(question, evidence.outline.files);
  const spans = yield* evidence.versions(bounds.first, bounds.end, [
    ...holes.flatMap(edgesOf),
    ...evidence.outline.sources.flatMap(
      ({ rejectedFrom, doubtfulFrom }) => rejectedFrom ?? doubtfulFrom ?? [],
    ),
    ...ranges.flatMap(({ start, end }) => [start, end]),
    ...evidence.outline.files.flatMap(({ baseOffset, namedEnd }) =>
      [baseOffset, namedEnd].filter((offset) => offset !== null),
    ),
  ]);
  return spans.filter(({ first }) => !containsOffset(holes, first));
}

/** Restricts reconstruction and placeholders while an unavailable copy may have the real record. */
function allowedReconstruction({
  reconstruction,
  unread,
  absent,
  seal,
  activeFrom,
}: AssessmentRequest): ReconstructionOptions {
  if (unread.some(({ role }) => role !== 'donor')) return NO_RECONSTRUCTION;
  const areAllHere = (seal !== null || activeFrom !== null) && absent.length + unread.length === 0;
  return areAllHere ? reconstruction : { ...reconstruction, fillLost: false };
}

/** Extends an active or corrupt-tailed copy over the records reconstructed from the tail. */
function withReconstructedTail(
  range: CopyRange,
  bounds: SpanBounds,
  spans: readonly SpanBounds[],
): CopyRange {
  const { end } = spans.at(-1) ?? bounds;
  const grows = range.end === bounds.end && end > range.end && (range.isActive || range.damage);
  return grows ? { ...range, end, damage: remainderOf(range.damage, end) } : range;
}

/** The records after the end of an active segment, which only a committed offset proves. */
interface CommittedTail<V> {
  /** The end of the segment, if a consumer group is still beyond it after any padding. */
  readonly endBeforeCommit?: bigint;
  /** Placeholders or missing records; `null` if no position is within the padding limit. */
  readonly span: ChosenSpan<V> | null;
}

/** @param spans the segment's records after reconstruction. They cover `bounds`. */
function committedTail<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly ChosenSpan<V>[],
  bounds: SpanBounds | null,
  question: AssessmentRequest,
  fillLost: boolean,
): CommittedTail<V> {
  const { activeFrom, absent, positions } = question;
  // An unavailable replica may have the records.
  if (!bounds || activeFrom === null || absent.length > 0) return { span: null };
  const tail = { first: bounds.end, end: paddedEnd(bounds.end, positions) };
  const beyond = (end: bigint) => isCommittedBeyond(question, end) && { endBeforeCommit: end };
  if (tail.end === tail.first) return { span: null, ...beyond(tail.first) };
  if (fillLost && evidence.pad && spans.every(({ kind }) => kind === 'known'))
    return { span: evidence.pad(tail, spans.at(-1)), ...beyond(tail.end) };
  return { span: { kind: 'missing', ...tail }, endBeforeCommit: tail.first };
}

/**
 * A missing tail makes an otherwise intact copy incomplete. It does not block other repairs,
 * because the operator may rewind the group instead of padding the segment.
 */
function withMissingTail<V>(copy: CopyOutcome<V>, { span }: CommittedTail<V>): CopyOutcome<V> {
  return span?.kind === 'missing' && (copy.outcome === 'whole' || copy.outcome === 'skipped')
    ? { outcome: 'incomplete', reason: null, spans: [...copy.spans, span] }
    : copy;
}
