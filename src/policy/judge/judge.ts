import { larger, smaller } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { Steps } from '../../basics/steps.js';
import { NO_REMAKING } from '../repair/made-record.js';
import type { Remaking } from '../repair/made-record.js';
import type { ChosenSpan, SpanBounds, VersionOutline } from './choice.js';
import { chooseVersions } from './choice.js';
import type { CopyRange } from './copy-range.js';
import { rangeOf } from './copy-range.js';
import type { CopyReason } from './copy-reason.js';
import { reasonOf } from './copy-reason.js';
import type { Evidence } from './evidence.js';
import type { CopyOutcome } from './judge-copy.js';
import { judgeCopy } from './judge-copy.js';
import type { Outline } from './outline.js';
import { ownerOf } from './outline.js';
import type { CopyToJudge, Question } from './question.js';

export interface Judgement<V, Copy> {
  /** Nodes of the replica set whose copies are not at hand, and may have what no other has. */
  readonly absent: readonly string[];
  /** The offsets that the copies should hold, taken together; `null` where there is nothing to tell them by. */
  readonly bounds: SpanBounds | null;
  /** What is to be at each of them, and who has it. */
  readonly spans: readonly ChosenSpan<V>[];
  readonly copies: readonly CopyJudgement<V, Copy>[];
}

export type CopyJudgement<V, Copy> = CopyOutcome<V> & CopyReason & { readonly copy: Copy };

/**
 * Says what each copy of a segment is to hold, what it lacks, who has that, and what is lost or in conflict. Repairs are
 * planned from this, and diagnoses made, from log roots and from inventories alike.
 */
export function* judge<V extends VersionOutline, Copy extends CopyToJudge>(
  evidence: Evidence<V>,
  copies: readonly Copy[],
  request: Question,
): Steps<Judgement<V, Copy>> {
  const question = withUnread(request);
  const reason = startMisfit(evidence.outline, question);
  if (reason !== null) {
    const refusals = copies.map(
      (copy) => ({ outcome: 'conflict', reason, spans: [], copy }) as const,
    );
    return { absent: question.absent, bounds: null, spans: [], copies: refusals };
  }
  const ranges = copies.map((copy) => rangeOf(evidence, copy, question));
  const bounds = boundsOf(ranges);
  const spans = bounds
    ? yield* chooseSpans(
        evidence,
        ranges.filter((range) => range !== null),
        bounds,
        question,
      )
    : [];
  const finalRanges = ranges.map((range) => range && bounds && withMade(range, bounds, spans));
  return {
    absent: question.absent,
    bounds: boundsOf(finalRanges),
    spans,
    copies: copies.map((copy, at) => {
      const outcome = judgeCopy(evidence, copy, itemAt(finalRanges, at), question.seal, spans);
      return { ...outcome, ...reasonOf(evidence.outline, outcome, question), copy };
    }),
  };
}

/** A replica that cannot be read is as little at hand as one that is not given; those that were given up do not count. */
function withUnread(question: Question): Question {
  const counts = (node: string): boolean => !question.without.includes(node);
  const unread = question.unread.filter(({ name }) => counts(name));
  const replicas = unread.flatMap(({ name, role }) => (role === 'replica' ? name : []));
  return { ...question, unread, absent: [...question.absent.filter(counts), ...replicas] };
}

/** Why the recorded start is not believed: replicas have records in front of it, and no file begins there. Else `null`. */
function startMisfit(outline: Outline, { seal, activeFrom }: Question): string | null {
  const start = seal ? seal.startOffset : activeFrom;
  if (start === null) return null;
  if (outline.files.some(({ baseOffset }) => baseOffset === start)) return null;
  const chains = outline.runs.filter(
    (run) => run.chain && ownerOf(outline, run).role === 'replica',
  );
  const first = chains.map(({ firstOffset }) => firstOffset).reduce(smaller, start);
  return first < start
    ? `the records begin at offset ${first}, but the metadata records ${start}: take it anew`
    : null;
}

function boundsOf(ranges: readonly (CopyRange | null)[]): SpanBounds | null {
  const edges = ranges.flatMap((range) => (range ? [range.start, range.end] : []));
  return edges.length > 0 ? { first: edges.reduce(smaller), end: edges.reduce(larger) } : null;
}

function* chooseSpans<V extends VersionOutline>(
  evidence: Evidence<V>,
  ranges: readonly CopyRange[],
  bounds: SpanBounds,
  question: Question,
): Steps<readonly ChosenSpan<V>[]> {
  const { outline } = evidence;
  const cuts = [
    ...ranges.flatMap(({ start, end }) => [start, end]),
    ...outline.files.flatMap(({ baseOffset }) => baseOffset ?? []),
  ];
  const versions = yield* evidence.versions(bounds.first, bounds.end, cuts);
  const spans = chooseVersions(
    versions,
    outline,
    question.prefer,
    question.activeFrom !== null,
  ).filter(({ first, end }) => ranges.some((range) => range.start <= first && range.end >= end));
  if (!evidence.remake) return spans;
  const isOpen = ranges.some(({ damage, end }) => damage && end === bounds.end);
  return yield* evidence.remake(spans, allowedRemaking(question), isOpen ? bounds.end : null);
}

/** A record that is made up here may be whole in a copy that is not at hand. */
function allowedRemaking({ remaking, unread, absent, seal, activeFrom }: Question): Remaking {
  if (unread.length > 0) return NO_REMAKING;
  const areAllHere = (seal !== null || activeFrom !== null) && absent.length === 0;
  return areAllHere ? remaking : { ...remaking, fillLost: false };
}

/** Has a copy that ends in damage, or is to end like the others, reach as far as records were made of that damage. */
function withMade(range: CopyRange, bounds: SpanBounds, spans: readonly SpanBounds[]): CopyRange {
  const { end } = spans.at(-1) ?? bounds;
  const grows = range.end === bounds.end && end > range.end && (range.goesOn || range.damage);
  return grows ? { ...range, end, damage: null } : range;
}
