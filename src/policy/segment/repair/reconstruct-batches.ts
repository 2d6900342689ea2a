import { larger, smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';
import { BATCH_MAGIC } from '../../../format/batch/batch-head.js';
import { framesOfBatch, tombstonesOfBatch } from '../../../format/batch/pack.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import { isDamage } from '../../../format/scan/tail.js';
import { runToEnd } from '../../../format/scan/walk.js';
import type { ChosenSpan, KnownSpan, SpanBounds } from '../model/choice.js';
import type { ReconstructionOptions } from '../model/reconstructed-record.js';
import type { Catalogue } from '../frame-runs/catalogue.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import { cursorAt } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';
import type { Voters } from './contested-frames.js';
import { reconstructStoredBatches, type ReconstructedBatch } from './stored-batches.js';

/**
 * Replaces missing spans with records from reconstructed batches. A batch is used only if it agrees
 * with every intact record and every other reconstructed batch at the same offsets.
 */
export function* reconstructBatches(
  spans: readonly ChosenSpan<Version>[],
  voters: Voters,
  options: ReconstructionOptions,
  bytesOf: FileBytes,
): Interruptible<readonly ChosenSpan<Version>[]> {
  const missing = spans.filter(({ kind }) => kind === 'missing');
  if (missing.length === 0 || !voters.outline.files.some(({ format }) => format === 'batch'))
    return spans;
  const candidates = yield* reconstructStoredBatches(missing, spans, voters, options, bytesOf);
  const rejected = new Set<ReconstructedBatch>();
  for (const [at, batch] of candidates.entries()) {
    yield 0;
    if (!agreesWithSpans(batch, spans, bytesOf) || isDuplicate(batch, spans, bytesOf))
      rejected.add(batch);
    for (let n = at + 1, other; (other = candidates[n]) && other.first < batch.end; n++) {
      const shared = overlapOf(batch, other);
      if (!framesIn(batch, shared).equals(framesIn(other, shared))) rejected.add(batch).add(other);
    }
  }
  const batches = candidates.filter((batch) => !rejected.has(batch));
  return spans.flatMap((span) => (span.kind === 'missing' ? fill(span, batches) : span));
}

/**
 * Recovers tombstone flags from corrupt batches whose records are intact on another replica, which
 * may lack the flags. Ignores a reconstructed batch that differs from the intact records.
 */
export function tombstonesInCorruptBatches(
  spans: readonly KnownSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): bigint[] {
  if (!catalogue.files.some(({ format, verdict }) => format === 'batch' && isDamage(verdict)))
    return [];
  const intact = spans.filter(({ version }) => version.holders.length > 0 && !version.isFilled);
  const methods = { healBits: true, splice: true };
  const voters = { outline: catalogue, prefer: null };
  const batches = runToEnd(reconstructStoredBatches(intact, [], voters, methods, bytesOf));
  return batches.flatMap((batch) => {
    const { made, first, end } = batch;
    const offsets = tombstonesOfBatch(made.frame, first, Number(end - first));
    if (offsets.length === 0 || !agreesWithSpans(batch, intact, bytesOf)) return [];
    const shared = intact.filter((span) => span.first < end && first < span.end);
    return offsets.filter((offset) =>
      shared.some((span) => span.first <= offset && offset < span.end),
    );
  });
}

function fill(span: SpanBounds, batches: readonly ReconstructedBatch[]): ChosenSpan<Version>[] {
  const result: ChosenSpan<Version>[] = [];
  let { first } = span;
  for (const batch of batches) {
    const shared = overlapOf(batch, { first, end: span.end });
    if (shared.first >= shared.end) continue;
    if (first < shared.first) result.push({ kind: 'missing', first, end: shared.first });
    const version = { bytes: framesIn(batch, shared).length, holders: [], made: batch.made };
    result.push({ kind: 'known', ...shared, version });
    first = shared.end;
  }
  return first < span.end ? [...result, { kind: 'missing', first, end: span.end }] : result;
}

function agreesWithSpans(
  batch: ReconstructedBatch,
  spans: readonly ChosenSpan<Version>[],
  bytesOf: FileBytes,
): boolean {
  const start = partitionPoint(spans.length, (at) => itemAt(spans, at).end <= batch.first);
  for (let at = start, span; (span = spans[at]) && span.first < batch.end; at++) {
    if (span.kind === 'conflict') return false;
    if (span.kind === 'missing' || span.version.isFilled) continue;
    const shared = overlapOf(batch, span);
    const frames = framesIn(batch, shared);
    const cursor = cursorAt(span.version, shared.first, bytesOf);
    if (!cursor || cursor.bytesLeft < frames.length) return false;
    if (!frames.equals(readBytes(cursor.source, cursor.position, frames.length))) return false;
  }
  return true;
}

/** Whether a batch with a corrected offset is a misdirected write of records that exist. */
function isDuplicate(
  { first, end, made }: ReconstructedBatch,
  spans: readonly ChosenSpan<Version>[],
  bytesOf: FileBytes,
): boolean {
  if (made.kind !== 'healed' || made.storedOffset === undefined) return false;
  const frame = Buffer.from(made.frame);
  frame.writeBigUInt64BE(made.storedOffset, BATCH_MAGIC.length);
  const asStored = {
    first: made.storedOffset,
    end: made.storedOffset + end - first,
    made: { ...made, frame },
  };
  return spans.some((span) => {
    const shared = overlapOf(asStored, span);
    const isComparable = span.kind === 'known' && !span.version.isFilled;
    return isComparable && shared.first < shared.end && agreesWithSpans(asStored, [span], bytesOf);
  });
}

function overlapOf(a: SpanBounds, b: SpanBounds): SpanBounds {
  return { first: larger(a.first, b.first), end: smaller(a.end, b.end) };
}

function framesIn({ made }: ReconstructedBatch, { first, end }: SpanBounds): Buffer {
  return framesOfBatch(made.frame, first, Number(end - first));
}
