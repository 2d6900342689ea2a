/* Compares the bytes of a corrupt tail with the records that other sources supply for it. */
import { larger } from '../../basics/bigints.js';
import { sumOf } from '../../basics/lists.js';
import { framesOfBatch } from '../../format/batch/pack.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { followBatches } from '../../format/healing/corrupt-batches.js';
import { healFrame } from '../../format/healing/heal-bits.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { ChosenSpan } from '../model/choice.js';
import type { Evidence, TailComparison } from '../model/evidence.js';
import { endOf, filesOf } from '../model/outline.js';
import type { Catalogue } from '../runs/catalogue.js';
import { batchBoundaryAfter, type BatchBoundary } from '../runs/corrupt-regions.js';
import type { FileBytes, KnownSource } from '../runs/run-cursor.js';
import { cursorAt } from '../runs/span-records.js';
import type { Version } from '../runs/span.js';

const CHECKSUM_AT = FRAME_HEADER_BYTES - 4;

/** @param bytesOf must tolerate unreadable regions. */
export function tailComparisons(
  { files, runs }: Catalogue,
  bytesOf: FileBytes,
): Pick<Evidence<Version>, 'accountsFor' | 'compareTail'> {
  return {
    accountsFor(source, { end, unidentifiedBytes }, spans) {
      const file = filesOf(files, source).at(-1);
      const fits = (encoding: Encoding): boolean =>
        unidentifiedBytes <= sumOf(spans, (span) => bytesFrom(end, span, encoding, bytesOf));
      // A file that was overwritten entirely may have had the encoding of any other.
      const models = file?.format ? [file] : files;
      return models.some((one) => fits(encodingOf(bytesOf(files.indexOf(one)))));
    },

    compareTail(source, spans) {
      const [file, last] = [filesOf(files, source).at(-1), spans.at(-1)];
      const cursor =
        last?.kind === 'known' &&
        !last.version.isFilled &&
        cursorAt(last.version, last.end - 1n, bytesOf);
      if (!file || !cursor) return 'unknown';
      const chosen = readBytes(cursor.source, cursor.position, cursor.frameBytes());
      const run = runs.findLast((one) => files[one.file] === file);
      const own = bytesOf(files.indexOf(file));
      const boundary = file.format === 'batch' && batchBoundaryAfter(run, file, own);
      if (boundary) return compareBatch(boundary, last.end - 1n, chosen);
      const [position, offset] = run
        ? [run.position + run.bytes, endOf(run)]
        : [0, file.baseOffset];
      const end = position + sumOf(spans, (span) => bytesFrom(offset, span, 'record', bytesOf));
      if (offset >= last.end || end < chosen.length || end > own.size) return 'unknown';
      const frame = readBytes(own, end - chosen.length, chosen.length);
      const isSame = (from: number, to?: number): boolean =>
        Buffer.compare(frame.subarray(from, to), chosen.subarray(from, to)) === 0;
      // Either the checksum or the payload may be the corrupt part.
      if (isSame(CHECKSUM_AT, FRAME_HEADER_BYTES) || isSame(FRAME_HEADER_BYTES)) return 'agrees';
      // Both parts can be corrupt, so only a reconstructed record proves a difference.
      const place = {
        position: end - chosen.length,
        end: own.size,
        offset: last.end - 1n,
        records: null,
      };
      return healFrame(own, place).kind === 'healed' ? 'differs' : 'unknown';
    },
  };
}

function compareBatch(start: BatchBoundary, at: bigint, chosen: Uint8Array): TailComparison {
  for (const { offset, records, healed } of followBatches(
    start.source,
    start.position,
    start.offset,
  )) {
    if (offset + BigInt(records) <= at) continue;
    if (!healed || offset > at) break;
    return framesOfBatch(healed.frame, at, 1).equals(chosen) ? 'agrees' : 'differs';
  }
  return 'unknown';
}

type Encoding = 'record' | 'batch' | 'compressed';

function encodingOf(file: KnownSource): Encoding {
  const view = file.batches?.();
  if (!view) return 'record';
  return view.totals.isCompressed ? 'compressed' : 'batch';
}

/** The size of a span's records from an offset onward, in an encoding. It is infinite if it is unknown. */
function bytesFrom(
  offset: bigint,
  span: ChosenSpan<Version>,
  encoding: Encoding,
  bytesOf: FileBytes,
): number {
  if (span.end <= offset) return 0;
  if (span.kind !== 'known' || span.version.isFilled) return Infinity;
  const { holders, made, bytes } = span.version;
  const [holder] = holders;
  const cursor = cursorAt(span.version, larger(offset, span.first), bytesOf);
  if (!holder || !cursor)
    return encoding !== 'record' && made && made.kind !== 'filled' ? made.frame.length : bytes;
  const rest = holder.position + bytes - cursor.position;
  if (encoding === 'record') return rest;
  const view = encodingOf(cursor.source) === encoding && cursor.source.batches?.();
  return view ? Math.ceil(view.measure(cursor.position, rest).storedBytes) : Infinity;
}
