import type { ExportedRange, ExportReason } from '../model/exported-range.js';
import { smaller } from '../../../basics/bigints.js';
import { sumOf, itemAt } from '../../../basics/lists.js';
import { isDamage } from '../../../format/scan/tail.js';
import { versionsOf } from '../model/choice.js';
import type { CopyAssessment } from '../assess/assess.js';
import { sourceOf } from '../model/outline.js';
import type { SegmentTarget, CopyToAssess } from '../model/assessment-request.js';
import type { DigestEvidence, DigestedVersion } from './digest-evidence.js';
import type { DigestedCopy } from './digested-copy.js';
import type { DigestedRange } from '../model/digested-range.js';
import { NO_DIGESTS, type Digests } from './digests.js';
import { incomparableRangesOf } from './compare-digests.js';
import {
  countOffsets,
  containsOffset,
  intersectRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';

/** A copy that ranges can be exported from. */
export interface ExportSource extends DigestedCopy {
  readonly root: string | null;
  readonly directory: string;
}

export interface ExportTarget extends SegmentTarget {
  /** For sealed segments, also export ranges that the receiver has but digests cannot compare. */
  readonly crossChecks?: boolean;
}

/**
 * Plans the ranges to transfer to a copy's host for its repair. A divergent copy also receives the
 * other versions, so that `repair` reports the exact conflicting offsets without resolving them.
 *
 * @param suppliers the evidence's sources, in the same order.
 */
export function planExports(
  { outline, disputes }: DigestEvidence,
  suppliers: readonly ExportSource[],
  {
    copy: { node, source },
    spans,
    outcome,
  }: CopyAssessment<DigestedVersion, CopyToAssess & { readonly node: string }>,
  { seal, activeFrom, crossChecks = false }: ExportTarget,
): ExportedRange[] {
  const receiver = source === null ? null : itemAt(suppliers, source);
  // Never merge divergent replicas. The receiving host must compare the ranges that digests cannot.
  const replicas = suppliers.filter(({ role }) => role === 'replica');
  const isJoined = activeFrom !== null || (crossChecks && seal !== null && outcome === 'mended');
  const incomparable = receiver && isJoined ? incomparableRangesOf(receiver, replicas) : [];
  // Frames after the last readable record may be embedded in a corrupt record's value.
  const isEndOpen =
    !seal && activeFrom === null && isDamage(receiver?.scanned.at(-1)?.classification);
  const openFrom = isEndOpen && receiver ? readableEnd(receiver) : null;
  const wants: NeededRange[] = [];
  for (const span of spans) {
    const versions = versionsOf(span);
    const isSure = versions.every((version) => version.isSure);
    const holders = versions.flatMap((version) =>
      version.holders.map(({ run }) => sourceOf(outline, run)),
    );
    const sources = holders.filter((holder) => holder !== source);
    const hasIt =
      isSure && sources.length < holders.length && !containsOffset(incomparable, span.first);
    if (!hasIt && sources.length > 0)
      addNeededRange(wants, { first: span.first, last: span.end - 1n, sources, isSure });
  }
  const pieceOf = (
    supplier: ExportSource,
    reason: ExportReason,
    { first, last }: OffsetRange,
  ): ExportedRange => ({
    for: node,
    from: supplier.node,
    reason,
    firstOffset: first,
    lastOffset: last,
    records: Number(last - first + 1n),
    bytes: sumOf(supplier.ranges, (range) => {
      const records = Number(countOffsets(intersectRanges([range], { first, last })));
      return records > 0 ? estimateBytes(range, records, receiver ?? NO_DIGESTS) : 0;
    }),
    directory: supplier.directory,
    fromRoot: supplier.root,
  });
  return [
    ...wants.map((want) => {
      // Preferring an embedded frame would overwrite the real record.
      const isEnd = want.isSure && openFrom !== null && want.last >= openFrom;
      return pieceOf(
        itemAt(suppliers, Math.min(...want.sources)),
        isEnd ? 'damaged_end' : 'missing',
        want,
      );
    }),
    ...suppliers.flatMap((supplier) =>
      disputes
        .filter((one) => one.node === node && one.from === supplier.node)
        .map((one) => pieceOf(supplier, 'differs', one)),
    ),
  ];
}

/** The end of the readable records, capped at the last digest in case a file is misnamed. */
function readableEnd({ holding: { nextOffset }, ranges }: DigestedCopy): bigint | null {
  const last = ranges.at(-1)?.last;
  return nextOffset !== null && last !== undefined ? smaller(nextOffset, last + 1n) : nextOffset;
}

/** A range that a copy needs, and the sources that have all of it. */
interface NeededRange extends OffsetRange {
  readonly sources: readonly number[];
  readonly isSure: boolean;
}

/** Merges adjacent ranges that one source can supply. */
function addNeededRange(wants: NeededRange[], want: NeededRange): void {
  const front = wants.at(-1);
  const sources = want.sources.filter((source) => front?.sources.includes(source));
  if (front?.last === want.first - 1n && front.isSure === want.isSure && sources.length > 0) {
    wants[wants.length - 1] = { ...want, first: front.first, sources };
  } else wants.push(want);
}

/** Estimates the size of part of a range. Exact for the full range or its entire missing part. */
function estimateBytes(range: DigestedRange, wantedRecords: number, { ranges }: Digests): number {
  let records = Number(range.last - range.first + 1n);
  let { bytes } = range;
  const ownRanges = ranges.filter(({ first, last }) => first >= range.first && last <= range.last);
  const heldRecords = sumOf(ownRanges, (part) => Number(part.last - part.first + 1n));
  if (wantedRecords <= records - heldRecords) {
    records -= heldRecords;
    bytes -= sumOf(ownRanges, (part) => part.bytes);
  }
  return Math.max(0, Math.round((wantedRecords / records) * bytes));
}
