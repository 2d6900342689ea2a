import { runToEnd } from '../../format/scan/walk.js';
import type { NotKnown } from '../findings/segment-facts.js';
import { offsetsOf, versionsOf } from '../model/choice.js';
import { judge } from '../assess/judge.js';
import { mendingOf, type Mending } from '../assess/mending.js';
import { sourceFor, type CopyMarkers } from '../model/question.js';
import { predates } from '../membership/reused-names.js';
import { NO_REMAKING } from '../model/made-record.js';
import { hasFalseFrames } from '../model/copy-holding.js';
import { digestEvidence } from './digest-evidence.js';
import { planPieces, type Giver, type PiecesAim } from './pieces.js';
import { joined } from '../common/offset-ranges.js';

/** A supplied copy of a segment that has copies on other hosts. */
export interface DistantCopy extends CopyMarkers {
  readonly node: string;
  /** Why the copy serves only as a source; `null` if it is eligible for repair. */
  readonly skipped: string | null;
  /** Why the copy must not be changed, or `null`. */
  readonly refusal: string | null;
  readonly content: Giver | 'missing' | 'unreadable';
}

/** Assesses copies from their digests and plans the ranges to transfer between hosts. */
export function mendingByDigests(copies: readonly DistantCopy[], aim: PiecesAim): Mending {
  const givers = copies.flatMap(({ content }) => (typeof content === 'string' ? [] : content));
  const evidence = digestEvidence(givers, aim.seal);
  const targets = copies.flatMap(({ content, ...copy }) => {
    if (copy.skipped !== null || copy.refusal !== null || content === 'unreadable') return [];
    const source = content === 'missing' ? null : givers.indexOf(content);
    return { ...copy, source, exists: source !== null };
  });
  const unread = copies.filter(({ content }) => content === 'unreadable').map(sourceFor);
  const judgement = runToEnd(
    judge(evidence, targets, { ...aim, unread, prefer: null, remaking: NO_REMAKING }),
  );
  const pieces = judgement.copies.flatMap((copy) => planPieces(evidence, givers, copy, aim));
  const givenCopies = copies.map(({ node, skipped, refusal, content }) => ({
    node,
    skipped,
    refusal,
    directory: typeof content === 'string' ? null : content.directory,
    from: pieces.flatMap((piece) => (piece.for === node ? piece.from : [])),
  }));
  const { spans } = judgement;
  // The total size is irrelevant while records are missing or conflicting.
  const isComplete = spans.every(({ kind }) => kind === 'known');
  const doubts = evidence.notKnown.filter(({ what }) => isComplete || what !== 'byte_size');
  const ends = pieces.flatMap(({ reason, firstOffset: first, lastOffset: last }) =>
    reason === 'damaged_end' ? { first, last } : [],
  );
  // A much older copy may be an earlier segment of this name, and must not be exported unchecked.
  const ages = new Set(
    givers.flatMap(({ firstTimestamp }) =>
      firstTimestamp === undefined ? [] : predates(firstTimestamp, aim.openedAt),
    ),
  );
  const guesses = joined(ends).map((stretch): NotKnown => ({ what: 'damaged_end', ...stretch }));
  return {
    ...mendingOf(evidence.outline, judgement, givenCopies),
    unsure: offsetsOf(spans.filter((span) => versionsOf(span).some(({ isSure }) => !isSure))),
    notKnown: spans.length === 0 ? [] : [...doubts, ...guesses],
    pieces,
    // Choosing between versions, or verifying an out-of-sequence frame, requires the other copies.
    needsAllCopies:
      ages.size > 1 ||
      doubts.some(({ what }) => what === 'true_record') ||
      pieces.some(({ reason }) => reason === 'differs') ||
      (!aim.seal && givers.some(({ holding }) => holding.files.some(hasFalseFrames))),
  };
}
