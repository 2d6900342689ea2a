import { FORMATS } from '../../../format/frame-format.js';
import { isDamage } from '../../../format/scan/tail.js';
import type { CopyToAssess, SegmentTarget } from '../model/assessment-request.js';
import type { ChosenSpan, KnownSpan, VersionOutline } from '../model/choice.js';
import type { Evidence, SizeBounds } from '../model/evidence.js';
import {
  filesOf,
  unfinishedWriteIn,
  type FileOutline,
  type NamedFile,
  type Outline,
  blocksAppends,
} from '../model/outline.js';
import type { Seal } from '../../../control-plane/seal.js';
import { filesInRange, type CopyRange } from './copy-range.js';
import { endOfRecords } from '../../common/file-offsets.js';
import { skipRanges } from '../../../basics/offset-ranges.js';
import { assuredRules } from '../../../control-plane/assured-rules.js';

/**
 * The result of comparing a copy with the records that it should contain. `mended` means that all
 * of these records are available and the copy must be rewritten.
 */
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

/** @param segmentSpans must be split at both ends of `range` and at every file's base offset. */
export function assessCopy<V extends VersionOutline>(
  evidence: Evidence<V>,
  copy: CopyToAssess,
  range: CopyRange | null,
  target: SegmentTarget,
  segmentSpans: readonly ChosenSpan<V>[],
): CopyOutcome<V> {
  const { seal } = target;
  const spans = segmentSpans.filter(
    ({ first, end }) => range && first >= range.start && end <= range.end,
  );
  const as = (
    outcome: Exclude<CopyOutcome<V>['outcome'], 'mended'>,
    reason: string | null = null,
  ) => ({ outcome, reason, spans });
  if (!range)
    return as('skipped', 'the copy has no log file, and no metadata describes its contents');
  const { start, end, isActive, isShort } = range;
  const files = filesOf(evidence.outline.files, copy.source);
  // The primary of fenced followers needs a fence, even if it is intact or has no records.
  if (isActive && range.fence && spans.every((span) => span.kind === 'known'))
    return { outcome: 'mended', reason: null, range, spans };
  if (start === end && !copy.exists) {
    if (isShort) return as('short');
    return as(
      'skipped',
      isActive ? 'no copy of the segment has any records' : 'the segment has no records',
    );
  }
  if (start === end && files.length === 0 && (isActive || seal))
    return as(isShort ? 'short' : 'whole');
  if (spans.some(({ kind }) => kind === 'conflict')) return as('conflict');
  if (!spans.every((span) => span.kind === 'known')) return as('incomplete');
  const mismatch = seal && describeSizeMismatch(evidence.sizeOf(spans), seal);
  if (mismatch !== null) return as('conflict', mismatch);
  // On an active segment, a `SETTLED` marker would wrongly cover later writes.
  if ((isActive && copy.settled) || !isIntact(evidence.outline, files, range, spans))
    return { outcome: 'mended', reason: null, range, spans };
  const lastFile = files.at(-1);
  if (isActive && !copy.fenced && lastFile && blocksAppends(lastFile, assuredRules(target)))
    return { outcome: 'mended', reason: null, range, spans };
  if (isShort) return as('short');
  return isSettleable(range) && files.some((file) => hasBytesPast(file, end)) && !copy.settledByNode
    ? as('unsettled', 'the copy is longer than the sealed length: run malachi settle')
    : as('whole');
}

/** Whether settling removes what follows the end. Neither the server nor `settle` changes a segment with holes. */
function isSettleable({ isSeal, holes }: CopyRange): boolean {
  return isSeal && holes.length === 0;
}

function hasBytesPast(file: NamedFile, end: bigint): boolean {
  return file.sizeBytes > 0 && endOfRecords(file) > end;
}

/** Whether only lost offsets separate two offsets. */
function isSamePlace({ holes }: CopyRange, a: bigint, b: bigint): boolean {
  return skipRanges(holes, a) === skipRanges(holes, b);
}

function describeSizeMismatch({ least, most }: SizeBounds, { byteSize }: Seal): string | null {
  if (least <= byteSize && byteSize <= most) return null;
  const size = least === most ? least : `${least} to ${most}`;
  return `the records total ${size} bytes, but the sealed size is ${byteSize}: refresh the metadata`;
}

/** Whether the copy's own files already contain the expected records, in order and without an undeclared gap. */
function isIntact(
  outline: Outline,
  ownFiles: readonly NamedFile[],
  range: CopyRange,
  spans: readonly KnownSpan<VersionOutline>[],
): boolean {
  // A node treats a corrupt batch file as empty, even if the corruption is after the sealed end.
  const isUncounted = ({ format, verdict }: FileOutline): boolean =>
    format !== null && !FORMATS[format].countsBySize && isDamage(verdict);
  const [first] = ownFiles;
  if (!first || !isSamePlace(range, first.baseOffset, range.start)) return false;
  if (range.isSeal && ownFiles.some(isUncounted)) return false;
  // A file past the end leaves a gap. Settling removes that file only if the copy has an overrun.
  const isForSettling =
    isSettleable(range) && ownFiles.some((file) => hasBytesPast(file, range.end));
  const spanEnd = skipRanges(range.holes, range.end);
  if (!isForSettling && ownFiles.some(({ baseOffset }) => baseOffset > spanEnd)) return false;
  const files = filesInRange(ownFiles, range);
  let at = 0;
  return files.every((file, n) => {
    const end = files[n + 1]?.baseOffset ?? range.end;
    for (let span; (span = spans[at]) && span.end <= end; at++) {
      if (!span.version.holders.some(({ run }) => run.chain && outline.files[run.file] === file))
        return false;
    }
    return !file.badIndex && hasValidTail(file, end, range, n === files.length - 1);
  });
}

/** Whether the tail needs no change, given that the file's records up to `end` are correct. */
function hasValidTail(file: NamedFile, end: bigint, range: CopyRange, isLast: boolean): boolean {
  const { isActive, leavesUnfinished } = range;
  const { verdict, validBytes, sizeBytes, sealed } = file;
  if (isLast && isSettleable(range)) return true;
  if (!isSamePlace(range, endOfRecords(file), end)) return false;
  // Zero padding would count toward the future sealed size, except in the file being written.
  if (isActive && (!isLast || sealed)) return sizeBytes === validBytes;
  return (
    !isDamage(verdict) || (isLast && leavesUnfinished && unfinishedWriteIn(file) === 'dropped')
  );
}
