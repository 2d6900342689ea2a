import { FORMATS } from '../../format/frame-format.js';
import { isDamage } from '../../format/scan/tail.js';
import type { Seal } from '../seal/seal-decision.js';
import type { ChosenSpan, KnownSpan, VersionOutline } from '../model/choice.js';
import { filesInRange, type CopyRange } from './copy-range.js';
import type { Evidence, SizeBounds } from '../model/evidence.js';
import {
  filesOf,
  unfinishedWriteIn,
  type FileOutline,
  type NamedFile,
  type Outline,
} from '../model/outline.js';
import type { CopyToJudge } from '../model/question.js';

/** What a copy is, held against the records that it is due. `mended`: all of them are known, and it has to be written anew. */
export type CopyOutcome<V> = { readonly reason: string | null } & (
  | {
      readonly outcome: 'mended';
      readonly range: CopyRange;
      readonly spans: readonly KnownSpan<V>[];
    }
  | {
      readonly outcome: 'whole' | 'short' | 'incomplete' | 'conflict' | 'unsettled' | 'skipped';
      readonly spans: readonly ChosenSpan<V>[];
    }
);

/** @param segmentSpans what is known of every offset, cut at the range's ends and at the base offsets of all files. */
export function judgeCopy<V extends VersionOutline>(
  evidence: Evidence<V>,
  copy: CopyToJudge,
  range: CopyRange | null,
  seal: Seal | null,
  segmentSpans: readonly ChosenSpan<V>[],
): CopyOutcome<V> {
  const spans = segmentSpans.filter(
    ({ first, end }) => range && first >= range.start && end <= range.end,
  );
  const as = (
    outcome: Exclude<CopyOutcome<V>['outcome'], 'mended'>,
    reason: string | null = null,
  ) => ({ outcome, reason, spans });
  if (!range) return as('skipped', 'it has no log file, and no metadata says what it should hold');
  const { start, end, goesOn, isShort } = range;
  const files = filesOf(evidence.outline.files, copy.source);
  if (start === end && !copy.exists) {
    if (isShort) return as('short');
    return as('skipped', goesOn ? 'no copy of it has a record' : 'the segment holds no record');
  }
  if (start === end && files.length === 0 && goesOn) return as(isShort ? 'short' : 'whole');
  if (spans.some(({ kind }) => kind === 'conflict')) return as('conflict');
  if (!spans.every((span) => span.kind === 'known')) return as('incomplete');
  const misfit = seal && misfitOf(evidence.sizeOf(spans), seal);
  if (misfit !== null) return as('conflict', misfit);
  // The marker would vouch for what is written later.
  if ((goesOn && copy.settled) || !isWhole(evidence.outline, files, range, spans))
    return { outcome: 'mended', reason: null, range, spans };
  if (isShort) return as('short');
  return seal && files.some((file) => hasBytesPast(file, end)) && !copy.settledByNode
    ? as('unsettled', 'it has records past its recorded end: malachi settle is for that')
    : as('whole');
}

function hasBytesPast({ baseOffset, records, sizeBytes }: NamedFile, end: bigint): boolean {
  return sizeBytes > 0 && baseOffset + BigInt(records) > end;
}

function misfitOf({ least, most }: SizeBounds, { byteSize }: Seal): string | null {
  if (least <= byteSize && byteSize <= most) return null;
  const size = least === most ? least : `${least} to ${most}`;
  return `its records are known and take ${size} bytes, but the metadata records ${byteSize}: take it anew`;
}

/** Whether a copy's own files hold its records as they stand, one behind the other. */
function isWhole(
  outline: Outline,
  ownFiles: readonly NamedFile[],
  range: CopyRange,
  spans: readonly KnownSpan<VersionOutline>[],
): boolean {
  // A node takes a file of batches with any damage for empty, also where that stands behind the recorded end.
  const isUncounted = ({ format, verdict }: FileOutline): boolean =>
    format !== null && !FORMATS[format].countsBySize && isDamage(verdict);
  if (ownFiles[0]?.baseOffset !== range.start || (range.isSeal && ownFiles.some(isUncounted)))
    return false;
  // A file past the end leaves a gap. Settling takes it away, but only from a copy that is too large.
  const isForSettling = range.isSeal && ownFiles.some((file) => hasBytesPast(file, range.end));
  if (!isForSettling && ownFiles.some(({ baseOffset }) => baseOffset > range.end)) return false;
  const files = filesInRange(ownFiles, range);
  let at = 0;
  return files.every((file, n) => {
    const end = files[n + 1]?.baseOffset ?? range.end;
    for (let span; (span = spans[at]) && span.end <= end; at++) {
      if (!span.version.holders.some(({ run }) => run.chain && outline.files[run.file] === file))
        return false;
    }
    return !file.badIndex && endsWell(file, end, range, n === files.length - 1);
  });
}

/** Whether a file whose first records are those that it is to hold, up to `end`, needs no change. */
function endsWell(
  file: NamedFile,
  end: bigint,
  { isSeal, goesOn, leavesUnfinished }: CopyRange,
  isLast: boolean,
): boolean {
  const { baseOffset, records, verdict, validBytes, sizeBytes, sealed } = file;
  if (isLast && isSeal) return true;
  if (baseOffset + BigInt(records) !== end) return false;
  // Blank room counts into the size that is recorded once the log is sealed, but where a node still writes.
  if (goesOn && (!isLast || sealed)) return sizeBytes === validBytes;
  return (
    !isDamage(verdict) || (isLast && leavesUnfinished && unfinishedWriteIn(file) === 'dropped')
  );
}
