import type { SegmentGap } from '../../model/copy-holding.js';
import { basename } from 'node:path';
import { FORMATS, type FormatName } from '../../../format/frame-format.js';
import type { Beyond } from '../../../format/scan/resync.js';
import type { SealedFinding } from '../finding.js';

/*
 * The files of one log follow each other: a file's first offset is where the file before it ends. Where it is
 * not, records are missing between two files, or two files hold the same offsets.
 */
export const gaps: SealedFinding = {
  term: 'gap',
  aliases: ['gaps', 'overlap', 'missing offsets'],
  summary: 'files of a segment that do not follow each other',
  what:
    "A file's first offset, its name, is where the file before it ends. Here it is higher, and the offsets " +
    'between are missing; or lower, and two files claim them (overlap). What a damaged file itself may have ' +
    'held is its damage, and no gap.',
  node: 'It opens each file by its name and does not compare.',
  next:
    'Is a file missing in the directory? Else "malachi compare" shows which copies hold all records: let a ' +
    'good one replace this one.',
  flaws: ({ file, end }) => {
    if (end?.kind !== 'next_file') return [];
    const next = unreadExtent({ path: end.path, baseOffset: end.endOffset });
    return gapsOf(file.segment, [extentOf(file), next]).map(({ kind, first, last, before }) => {
      const what = kind === 'missing' ? 'missing in front of' : 'also in';
      const detail = `offsets ${first} to ${last} are ${what} ${basename(before)}`;
      return { position: file.validBytes, offset: first, detail };
    });
  },
};

/** One sentence on a gap: which offsets, between which files. */
export function gapText({ kind, first, last, after, before }: SegmentGap): string {
  const offsets = first === last ? `Offset ${first} is` : `Offsets ${first} to ${last} are`;
  const [one, other] = [after, before].map((path) => basename(path));
  return kind === 'missing'
    ? `${offsets} missing: no record of them stands in ${one} or ${other}, or between them.`
    : `${offsets} claimed twice: ${other} starts before ${one} ends.`;
}

/** The offsets of one file of a log. */
export interface FileExtent {
  readonly path: string;
  readonly baseOffset: bigint;
  /** Behind its last readable record; `null` if the file could not be read. */
  readonly nextOffset: bigint | null;
  /** Behind the last record that its damaged bytes can have held: these are lost with it, and no gap. */
  readonly lostUpTo: bigint;
}

/** What a scan found of a file. Sizes in bytes. */
export interface ScannedExtent {
  readonly path: string;
  readonly baseOffset: bigint;
  readonly nextOffset: bigint;
  readonly fileBytes: number;
  readonly validBytes: number;
  /** Default: records. */
  readonly format?: FormatName | null;
  /** The frames behind its damage; `null` for a file without damage, `NOT_LOOKED_FOR` for one that was not searched. */
  readonly beyond: Pick<Beyond, 'lastOffset' | 'endPosition'> | null;
}

/** For a damage behind which no frames were looked for: it may hold whatever it has room for. */
export const NOT_LOOKED_FOR = { lastOffset: null, endPosition: null };

export function extentOf(file: ScannedExtent): FileExtent {
  const { path, baseOffset, nextOffset } = file;
  return { path, baseOffset, nextOffset, lostUpTo: lostUpTo(file) };
}

/** Of a file that could not be read. */
export function unreadExtent({
  path,
  baseOffset,
}: Pick<FileExtent, 'path' | 'baseOffset'>): FileExtent {
  return { path, baseOffset, nextOffset: null, lostUpTo: baseOffset };
}

/** A damage holds no more records than its bytes have room for, behind the last frame that was found in it. */
function lostUpTo({ nextOffset, fileBytes, validBytes, beyond, format }: ScannedExtent): bigint {
  if (beyond === null) return nextOffset;
  const { lastOffset, endPosition } = beyond;
  const wholeEnd = lastOffset !== null && lastOffset >= nextOffset ? lastOffset + 1n : nextOffset;
  const from = wholeEnd === nextOffset ? validBytes : (endPosition ?? validBytes);
  return (
    wholeEnd + BigInt(Math.ceil((fileBytes - from) / FORMATS[format ?? 'record'].leastRecordBytes))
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
  /** The file that reaches farthest. */
  #farthest: {
    readonly path: string;
    readonly end: bigint;
    readonly lostUpTo: bigint | null;
  } | null = null;

  constructor(segment: string) {
    this.#segment = segment;
  }

  /** Takes the next file, in the order of their base offsets. @returns the gap in front of it, if there is one. */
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
