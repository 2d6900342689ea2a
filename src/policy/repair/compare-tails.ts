/* Compares the bytes of a corrupt tail with the records that other sources supply for it. */
import { larger } from '../../basics/bigints.js';
import { sumOf } from '../../basics/lists.js';
import { readU32 } from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { ChosenSpan } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf } from '../model/outline.js';
import type { Catalogue } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import { cursorAt } from '../runs/span-records.js';
import type { Version } from '../runs/span.js';

const CHECKSUM_AT = FRAME_HEADER_BYTES - 4;

/** @param bytesOf must tolerate unreadable regions. */
export function tailComparisons(
  { files, runs }: Catalogue,
  bytesOf: FileBytes,
): Pick<Evidence<Version>, 'accountsFor' | 'tailAgrees'> {
  const sizeFrom = (offset: bigint, spans: readonly ChosenSpan<Version>[]): number =>
    sumOf(spans, (span) => storedBytesFrom(offset, span, bytesOf));
  return {
    accountsFor: (_, { end, unidentifiedBytes }, spans) =>
      unidentifiedBytes <= sizeFrom(end, spans),

    tailAgrees(source, spans) {
      const [file, last] = [filesOf(files, source).at(-1), spans.at(-1)];
      const cursor = last?.kind === 'known' && cursorAt(last.version, last.end - 1n, bytesOf);
      if (!file || file.format === 'batch' || !cursor) return false;
      const run = runs.findLast((one) => files[one.file] === file);
      const end = run
        ? run.position + run.bytes + sizeFrom(endOf(run), spans)
        : sizeFrom(file.baseOffset, spans);
      const bytes = cursor.frameBytes();
      if (end < bytes || end > file.sizeBytes) return false;
      const chosen = readBytes(cursor.source, cursor.position, bytes);
      const own = readBytes(bytesOf(files.indexOf(file)), end - bytes, bytes);
      // Either the checksum or the payload may be the corrupt part.
      return (
        readU32(own, CHECKSUM_AT) === readU32(chosen, CHECKSUM_AT) ||
        Buffer.compare(own.subarray(FRAME_HEADER_BYTES), chosen.subarray(FRAME_HEADER_BYTES)) === 0
      );
    },
  };
}

/** The size on disk of a span's records from an offset onward. It is infinite if it is unknown. */
function storedBytesFrom(offset: bigint, span: ChosenSpan<Version>, bytesOf: FileBytes): number {
  if (span.end <= offset) return 0;
  if (span.kind !== 'known' || span.version.isFilled) return Infinity;
  const { holders, made, bytes } = span.version;
  const [holder] = holders;
  const cursor = cursorAt(span.version, larger(offset, span.first), bytesOf);
  if (!holder || !cursor) return made && made.kind !== 'filled' ? made.frame.length : Infinity;
  const rest = holder.position + bytes - cursor.position;
  return Math.ceil(cursor.source.batches?.()?.measure(cursor.position, rest).storedBytes ?? rest);
}
