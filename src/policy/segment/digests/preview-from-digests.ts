import { runToEnd } from '../../../format/scan/walk.js';
import { assess } from '../assess/assess.js';
import { repairPreviewOf, type RepairPreview } from '../assess/repair-preview.js';
import { mergeRanges, intersectRanges } from '../../../basics/offset-ranges.js';
import type { NotKnown } from '../findings/segment-facts.js';
import { predates } from '../proof/reused-names.js';
import { sourceFor, type CopyMarkers } from '../model/assessment-request.js';
import { offsetsOf, versionsOf } from '../model/choice.js';
import { rangeOfRun } from '../model/outline.js';
import { NO_RECONSTRUCTION } from '../model/reconstructed-record.js';
import { digestEvidence, openRecords } from './digest-evidence.js';
import { planExports, type ExportSource, type ExportTarget } from './plan-exports.js';
import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';
import type { ByteRange } from '../model/digested-range.js';
import { hasInvalidFrames } from '../../common/file-offsets.js';
import { assuredRules } from '../../../control-plane/assured-rules.js';

/** A supplied copy of a segment that has copies on other hosts. */
export interface RemoteCopy extends CopyMarkers {
  readonly node: string;
  /** Why the copy serves only as a source; `null` if it is eligible for repair. */
  readonly skipped: string | null;
  /** Why the copy must not be changed, or `null`. */
  readonly refusal: string | null;
  readonly content: ExportSource | 'missing' | 'unreadable';
}

/** Assesses copies from their digests and plans the ranges to transfer between hosts. */
export function previewRepairFromDigests(
  copies: readonly RemoteCopy[],
  target: ExportTarget,
): RepairPreview {
  const suppliers = copies.flatMap(({ content }) => (typeof content === 'string' ? [] : content));
  const evidence = digestEvidence(suppliers, target.seal);
  const targets = copies.flatMap(({ content, ...copy }) => {
    if (copy.skipped !== null || copy.refusal !== null || content === 'unreadable') return [];
    const source = content === 'missing' ? null : suppliers.indexOf(content);
    return { ...copy, source, exists: source !== null };
  });
  const unread = copies.filter(({ content }) => content === 'unreadable').map(sourceFor);
  const assessment = runToEnd(
    assess(evidence, targets, {
      ...target,
      unread,
      prefer: null,
      // Only the bytes can show whether such records are proven.
      unproven: 'keep',
      reconstruction: NO_RECONSTRUCTION,
    }),
  );
  const pieces = assessment.copies.flatMap((copy) =>
    planExports(evidence, suppliers, copy, target),
  );
  const givenCopies = copies.map(({ node, skipped, refusal, content }) => ({
    node,
    skipped,
    refusal,
    directory: typeof content === 'string' ? null : content.directory,
    from: pieces.flatMap((piece) => (piece.for === node ? piece.from : [])),
    uncompared: typeof content === 'string' ? [] : positionsOf(evidence.notKnown, content),
  }));
  const { spans } = assessment;
  // The total size is irrelevant while records are missing or conflicting.
  const isComplete = spans.every(({ kind }) => kind === 'known');
  const uncertainties = evidence.notKnown.filter(({ what }) => isComplete || what !== 'byte_size');
  const ends = pieces.flatMap(({ reason, firstOffset: first, lastOffset: last }) =>
    reason === 'damaged_end' ? { first, last } : [],
  );
  // A much older copy may be an earlier segment of this name, and must not be exported unchecked.
  const ages = new Set(
    suppliers.flatMap(({ firstTimestamp }) =>
      firstTimestamp === undefined ? [] : predates(firstTimestamp, target.openedAt),
    ),
  );
  const unproven = assessment.unproven.flatMap(({ kept, offsets }) => (kept ? offsets : []));
  // A host would trust an exported range, because it starts with an intact record.
  const exported = pieces.flatMap(({ firstOffset: first, lastOffset: last }) =>
    intersectRanges(unproven, { first, last }),
  );
  const misplaced = new Set(evidence.outline.unverified);
  const dropped = (assessment.outline.unverified ?? [])
    .filter((run) => !misplaced.has(run))
    .map(rangeOfRun);
  const guesses = [
    ...mergeRanges(ends).map((range): NotKnown => ({ what: 'damaged_end', ...range })),
    // A repair may ask about the first kind, and may find that the second is part of a value.
    ...mergeRanges([...(target.seal ? [] : exported), ...dropped]).map(openRecords),
  ];
  return {
    ...repairPreviewOf(assessment.outline, assessment, givenCopies, assuredRules(target)),
    unsure: offsetsOf(spans.filter((span) => versionsOf(span).some(({ isSure }) => !isSure))),
    notKnown: spans.length === 0 ? [] : [...uncertainties, ...guesses],
    pieces,
    unproven: [],
    // Choosing between versions, or verifying an out-of-sequence frame, requires the other copies.
    needsAllCopies:
      exported.length > 0 ||
      // The primary's host does not see the followers' fences.
      assessment.fencedFollowers.length > 0 ||
      ages.size > 1 ||
      uncertainties.some(({ what }) => what === 'true_record') ||
      pieces.some(({ reason }) => reason === 'differs') ||
      (!target.seal && suppliers.some(({ holding }) => holding.files.some(hasInvalidFrames))),
  };
}

/** Locates the digested ranges that contain the offsets of each question. */
function positionsOf(questions: readonly NotKnown[], { ranges }: ExportSource): ByteRange[] {
  const positions = [0];
  for (const [at, { bytes }] of ranges.entries()) positions.push(itemAt(positions, at) + bytes);
  const bytesWhile = (isBefore: (at: number) => boolean): number =>
    itemAt(positions, partitionPoint(ranges.length, isBefore));
  return questions.map(({ first, last }) => ({
    from: bytesWhile((at) => itemAt(ranges, at).last < first),
    to: bytesWhile((at) => itemAt(ranges, at).first <= last),
  }));
}
