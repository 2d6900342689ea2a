import { isCommittedBeyond, type AssessmentRequest } from '../model/assessment-request.js';
import type { ChosenSpan, SpanBounds, VersionOutline } from '../model/choice.js';
import { paddedEnd } from '../model/consumer-gap.js';
import type { Evidence } from '../model/evidence.js';
import type { CopyOutcome } from './assess-copy.js';

/** The records after the end of an active segment, which only a committed offset proves. */
export interface CommittedTail<V> {
  /** The end of the segment, if a consumer group is still beyond it after any padding. */
  readonly endBeforeCommit?: bigint;
  /** Placeholders or missing records; `null` if no position is within the padding limit. */
  readonly span: ChosenSpan<V> | null;
}

/** @param spans the segment's records after reconstruction. They cover `bounds`. */
export function committedTail<V extends VersionOutline>(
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
export function withMissingTail<V>(
  copy: CopyOutcome<V>,
  { span }: CommittedTail<V>,
): CopyOutcome<V> {
  return span?.kind === 'missing' && (copy.outcome === 'whole' || copy.outcome === 'skipped')
    ? { outcome: 'incomplete', reason: null, spans: [...copy.spans, span] }
    : copy;
}
