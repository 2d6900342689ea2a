import { sumOf } from '../../../basics/lists.js';
import { readU32 } from '../../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import {
  PLACEHOLDER_PREFIX_BYTES,
  STANDARD_PLACEHOLDER_BYTES,
  WITH_HEADER_BYTES,
  isPlaceholderFrame,
  placeholderSliceBytes,
} from '../../../format/healing/placeholder.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import { ownerOf } from '../model/outline.js';
import {
  containsOffset,
  mergeRanges,
  intersectRanges,
  MAX_GAP_RECORDS,
} from '../../../basics/offset-ranges.js';
import type { Catalogue } from '../frame-runs/catalogue.js';
import type { ChosenSpan, KnownSpan, SpanBounds, Span } from '../model/choice.js';
import { LostRecordLocator, MAX_SPANS_SEARCHED } from './lost-record-locator.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import { timestampAt } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';

/*
 * Inserts placeholders for unrecoverable records. Placeholders are deterministic: their bytes
 * depend on the neighbouring records and the seal, never on the clock, the host or the order of the
 * copies.
 */

/** The timestamp of placeholders that have no intact neighbour. */
const NO_TIMESTAMP = 0n;

/** Marks placeholder versions, and drops them if any source has the real records. */
export function dropSupersededPlaceholders(
  spans: readonly Span<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): Span<Version>[] {
  const fills = mergeRanges(catalogue.files.flatMap((file) => file.filled));
  return spans.map((span) => {
    const mayBeFilled = span.versions.length > 1 || containsOffset(fills, span.first);
    if (!mayBeFilled) return span;
    const realVersions = span.versions.filter((version) => !isPlaceholderVersion(version, bytesOf));
    // A placeholder too small for its header could be a real record. Only a donor overrides it.
    const isAmbiguous = span.versions.some(
      (version) =>
        !realVersions.includes(version) && version.bytes < recordsOf(span) * WITH_HEADER_BYTES,
    );
    const hasDonor = realVersions.some(({ holders }) =>
      holders.some(({ run }) => ownerOf(catalogue, run).role === 'donor'),
    );
    if (isAmbiguous && realVersions.length > 0 && !(hasDonor && containsOffset(fills, span.first)))
      return span;
    // Hosts repaired separately may have different placeholders. Any deterministic choice works.
    const [largest] = span.versions.toSorted((a, b) => b.bytes - a.bytes);
    return {
      ...span,
      versions:
        realVersions.length > 0 || !largest ? realVersions : [{ ...largest, isFilled: true }],
    };
  });
}

export function isPlaceholderVersion(
  { holders: [holder], bytes }: Version,
  bytesOf: FileBytes,
): boolean {
  if (!holder) return false;
  for (let at = 0; at < bytes;) {
    const front = readBytes(
      bytesOf(holder.run.file),
      holder.position + at,
      Math.min(PLACEHOLDER_PREFIX_BYTES, bytes - at),
    );
    if (!isPlaceholderFrame(front)) return false;
    at += FRAME_HEADER_BYTES + readU32(front, 2);
  }
  return true;
}

export interface FillFacts {
  readonly catalogue: Catalogue;
  /** The sealed size; `null` if the segment is not sealed. */
  readonly byteSize: bigint | null;
  readonly bytesOf: FileBytes;
}

/** Consecutive spans that need placeholders. `from` and `until` are span indexes. */
interface Hole {
  readonly from: number;
  until: number;
  readonly first: bigint;
  end: bigint;
}

/**
 * Inserts placeholders for the missing spans. If real records have replaced some earlier
 * placeholders, resizes the rest to match the sealed size. Changes nothing if there is a conflict
 * or the placeholders do not fit the sealed size.
 */
export function insertPlaceholders(
  spans: readonly ChosenSpan<Version>[],
  facts: FillFacts,
): readonly ChosenSpan<Version>[] {
  const { catalogue, byteSize, bytesOf } = facts;
  if (spans.some(({ kind }) => kind === 'conflict')) return spans;
  const isMissing = ({ kind }: ChosenSpan<Version>): boolean => kind === 'missing';
  const bytesAvailableFor = (isOpen: typeof isMissing): number =>
    spans.reduce(
      (availableBytes, span) =>
        span.kind !== 'known' || isOpen(span)
          ? availableBytes
          : availableBytes - span.version.bytes,
      Number(byteSize),
    );
  const isResized =
    byteSize !== null && !spans.some(isMissing) && bytesAvailableFor(isMissing) !== 0;
  const isOpen = isResized ? isPlaceholderSpan : isMissing;
  const holes = holesIn(spans, isOpen);
  const records = sumOf(holes, (hole) => recordsOf(hole));
  const availableBytes = byteSize === null ? null : bytesAvailableFor(isOpen);
  if (
    records > MAX_GAP_RECORDS ||
    (availableBytes !== null && availableBytes < records * MIN_FRAME_BYTES)
  )
    return spans;

  const places = new LostRecordLocator(catalogue);
  const sizedHoles = holes.map((hole) => ({
    ...hole,
    bytes: measure(hole, spans, places, catalogue),
  }));
  const result = [...spans];
  for (const hole of withSizes(sizedHoles, availableBytes)) {
    const timestamp =
      timestampAt(spans[hole.from - 1], hole.first - 1n, bytesOf) ??
      timestampAt(spans[hole.until], hole.end, bytesOf) ??
      NO_TIMESTAMP;
    for (const [n, span] of spans.slice(hole.from, hole.until).entries()) {
      const bytes = placeholderSliceBytes(
        hole.bytes,
        recordsOf(hole),
        Number(span.first - hole.first),
        recordsOf(span),
      );
      result[hole.from + n] = placeholderSpan(span, bytes, timestamp);
    }
  }
  return result;
}

/** Placeholders after the last record. In an empty segment, they get the time of its opening. */
export function paddingSpan(
  bounds: SpanBounds,
  previous: ChosenSpan<Version> | undefined,
  openedAt: bigint | null,
  bytesOf: FileBytes,
): KnownSpan<Version> {
  const timestamp = timestampAt(previous, bounds.first - 1n, bytesOf) ?? openedAt ?? NO_TIMESTAMP;
  return placeholderSpan(bounds, recordsOf(bounds) * STANDARD_PLACEHOLDER_BYTES, timestamp);
}

function placeholderSpan(
  { first, end }: SpanBounds,
  bytes: number,
  timestamp: bigint,
): KnownSpan<Version> {
  const records = recordsOf({ first, end });
  const made = { kind: 'filled', firstOffset: first, records, bytes, timestamp } as const;
  return { kind: 'known', first, end, version: { bytes, holders: [], made, isFilled: true } };
}

export function isPlaceholderSpan(span: ChosenSpan<Version>): boolean {
  return span.kind === 'known' && span.version.isFilled === true;
}

function recordsOf({ first, end }: SpanBounds): number {
  return Number(end - first);
}

function holesIn(
  spans: readonly ChosenSpan<Version>[],
  isOpen: (span: ChosenSpan<Version>) => boolean,
): Hole[] {
  const holes: Hole[] = [];
  for (const [at, span] of spans.entries()) {
    if (!isOpen(span)) continue;
    const hole = holes.at(-1);
    if (hole?.end === span.first) [hole.until, hole.end] = [at + 1, span.end];
    else holes.push({ from: at, until: at + 1, first: span.first, end: span.end });
  }
  return holes;
}

/**
 * Measures the bytes between the intact records around a hole. Uses the largest result among the
 * files, because corruption is more likely to remove bytes than to add them.
 */
function measure(
  hole: Hole,
  spans: readonly ChosenSpan<Version>[],
  places: LostRecordLocator,
  { files }: Catalogue,
): number | null {
  const records = recordsOf(hole);
  const front = spans.slice(Math.max(0, hole.from - MAX_SPANS_SEARCHED), hole.from);
  const sizes = places
    .of(hole.first, hole.end, front, spans.slice(hole.until, hole.until + MAX_SPANS_SEARCHED))
    // Only in the record format does the stored size equal the logical size.
    .filter((place) => place.records === records && files[place.file]?.format === 'record')
    .map(({ position, end }) => end - position);
  const bytes = Math.max(...sizes);
  return bytes >= records * MIN_FRAME_BYTES ? bytes : null;
}

/** Uses measured sizes if they fit the sealed size. Unmeasured holes share the remaining bytes. */
function withSizes(
  holes: readonly (Hole & { readonly bytes: number | null })[],
  availableBytes: number | null,
): (Hole & { readonly bytes: number })[] {
  const openRecords = sumOf(holes, (hole) => (hole.bytes === null ? recordsOf(hole) : 0));
  const leftBytes =
    availableBytes === null
      ? openRecords * STANDARD_PLACEHOLDER_BYTES
      : holes.reduce((rest, { bytes }) => (bytes === null ? rest : rest - bytes), availableBytes);
  const fits = openRecords === 0 ? leftBytes === 0 : leftBytes >= openRecords * MIN_FRAME_BYTES;
  if (!fits && holes.length > 0)
    return withSizes(
      holes.map((hole) => ({ ...hole, bytes: null })),
      availableBytes,
    );
  let sharedRecords = 0;
  return holes.map((hole) => {
    if (hole.bytes !== null) return { ...hole, bytes: hole.bytes };
    const bytes = placeholderSliceBytes(leftBytes, openRecords, sharedRecords, recordsOf(hole));
    sharedRecords += recordsOf(hole);
    return { ...hole, bytes };
  });
}

/** Whether real records replace placeholders and none are missing. This needs no `--fill-lost`. */
export function replacesPlaceholders(
  spans: readonly ChosenSpan<Version>[],
  { files }: Catalogue,
): boolean {
  const fills = mergeRanges(files.flatMap((file) => file.filled));
  const wasFilled = ({ first, end }: ChosenSpan<Version>): boolean =>
    intersectRanges(fills, { first, last: end - 1n }).length > 0;
  return (
    spans.every(({ kind }) => kind === 'known') &&
    spans.some((span) => !isPlaceholderSpan(span) && wasFilled(span))
  );
}
