import type { SegmentGap } from '../../model/copy-holding.js';
import { basename } from 'node:path';
import { FORMATS, type FormatName } from '../../../format/frame-format.js';
import type { Beyond } from '../../../format/scan/find-frames.js';
import type { SealedFinding } from '../finding.js';

export const gaps: SealedFinding = {
  term: 'gap',
  aliases: ['gaps', 'overlap', 'missing offsets'],
  summary: 'the files of a segment are not contiguous',
  what:
    "A file's name is its base offset, which must equal the end of the previous file. A higher offset leaves a gap, and a lower " +
    'offset is an overlap. Offsets that may be in the corrupt part of a file are reported as corruption instead.',
  node: 'The node does not check that files are contiguous.',
  next: 'Check whether a file was removed. Otherwise find a complete replica with "malachi compare" and repair from it.',
  flaws: ({ file, end }) => {
    if (end?.kind !== 'next_file') return [];
    const next = unreadExtent({ path: end.path, baseOffset: end.endOffset });
    return gapsOf(file.segment, [extentOf(file), next]).map(({ kind, first, last, before }) => {
      const what = kind === 'missing' ? 'missing before' : 'also in';
      const detail = `offsets ${first} to ${last} are ${what} ${basename(before)}`;
      return { position: file.validBytes, offset: first, detail };
    });
  },
};

export function gapText({ kind, first, last, after, before }: SegmentGap): string {
  const offsets = first === last ? `Offset ${first} is` : `Offsets ${first} to ${last} are`;
  const [one, other] = [after, before].map((path) => basename(path));
  return kind === 'missing'
    ? `${offsets} missing between ${one} and ${other}.`
    : `${offsets} claimed twice: ${other} starts before ${one} ends.`;
}

/** The offsets of one file of a log. */
export interface FileExtent {
  readonly path: string;
  readonly baseOffset: bigint;
  /** The offset after the last readable record; `null` if the file could not be read. */
  readonly nextOffset: bigint | null;
  /** The exclusive end of the offsets that the corrupt bytes could contain. These are not a gap. */
  readonly lostUpTo: bigint;
}

/** The scan result for a file. Sizes are in bytes. */
export interface ScannedExtent {
  readonly path: string;
  readonly baseOffset: bigint;
  readonly nextOffset: bigint;
  readonly fileBytes: number;
  readonly validBytes: number;
  /** Default: records. */
  readonly format?: FormatName | null;
  /** Frames after the corruption; `null` if intact, `NOT_SEARCHED` if not searched. */
  readonly beyond: Pick<Beyond, 'lastOffset' | 'endPosition'> | null;
}

/** Marks corrupt bytes that were not searched and may contain as many records as fit. */
export const NOT_SEARCHED = { lastOffset: null, endPosition: null };

export function extentOf(file: ScannedExtent): FileExtent {
  const { path, baseOffset, nextOffset } = file;
  return { path, baseOffset, nextOffset, lostUpTo: lostUpTo(file) };
}

/** The extent of a file that could not be read. */
export function unreadExtent({
  path,
  baseOffset,
}: Pick<FileExtent, 'path' | 'baseOffset'>): FileExtent {
  return { path, baseOffset, nextOffset: null, lostUpTo: baseOffset };
}

/** An upper bound that assumes minimum-size records after the last intact frame. */
function lostUpTo({ nextOffset, fileBytes, validBytes, beyond, format }: ScannedExtent): bigint {
  if (beyond === null) return nextOffset;
  const { lastOffset, endPosition } = beyond;
  const intactEnd = lastOffset !== null && lastOffset >= nextOffset ? lastOffset + 1n : nextOffset;
  const from = intactEnd === nextOffset ? validBytes : (endPosition ?? validBytes);
  return (
    intactEnd + BigInt(Math.ceil((fileBytes - from) / FORMATS[format ?? 'record'].leastRecordBytes))
  );
}

/** The gaps of one log, from its files in order. */
export function gapsOf(segment: string, files: readonly FileExtent[]): SegmentGap[] {
  const finder = new GapFinder(segment);
  return files.flatMap((file) => finder.next(file) ?? []);
}

/** Finds the gaps of one log, file by file. */
export class GapFinder {
  readonly #segment: string;
  /** The file with the highest end offset so far. */
  #farthest: {
    readonly path: string;
    readonly end: bigint;
    readonly lostUpTo: bigint | null;
  } | null = null;

  constructor(segment: string) {
    this.#segment = segment;
  }

  /** Returns the gap before this file, if any. Call in base offset order. */
  next({ path, baseOffset, nextOffset, lostUpTo }: FileExtent): SegmentGap | null {
    const other = this.#farthest;
    const end = nextOffset ?? baseOffset;
    if (!other || end >= other.end) {
      this.#farthest = { path, end, lostUpTo: nextOffset === null ? null : lostUpTo };
    } else if (nextOffset === null) {
      this.#farthest = { ...other, lostUpTo: null };
    }
    if (!other) return null;
    const files = { segment: this.#segment, after: other.path, before: path };
    if (baseOffset < other.end) {
      const overlapEnd = end > baseOffset && end < other.end ? end : other.end;
      return { ...files, kind: 'overlap', first: baseOffset, last: overlapEnd - 1n };
    }
    if (other.lostUpTo === null || baseOffset <= other.lostUpTo) return null;
    return { ...files, kind: 'missing', first: other.lostUpTo, last: baseOffset - 1n };
  }
}
