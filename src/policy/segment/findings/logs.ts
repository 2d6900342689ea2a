/* Findings about the sequence and stability of log files. `kinds.ts` lists them in order of precedence. */
import { isDamage } from '../../../format/scan/tail.js';
import { explainGap, SCRUB_NEEDS_METADATA, SEAL_MAY_EXPLAIN } from './declared-loss.js';
import type { SealedFinding } from './finding.js';
import type { Flaw, SealedFacts, ScrubFinding } from './sealed-facts.js';
import type { SegmentGap } from '../model/copy-holding.js';
import { basename } from 'node:path';
import { FORMATS, type FormatName } from '../../../format/frame-format.js';
import type { Beyond } from '../../../format/scan/find-frames.js';
import { isMediaErrorCode } from '../../../errors.js';

export const changedFile: SealedFinding = {
  term: 'changed',
  summary: 'a sealed file whose frames are valid but changed since the last check',
  what:
    'A sealed file may only grow by backfill or be truncated to the sealed length. In this file, records were removed or ' +
    'replaced. The checksums are valid, so the cause is a write, not rot.',
  node: 'The node does not detect the change.',
  next:
    'Find out what wrote to the file, and check the replicas with "malachi compare". If the change was intended, run ' +
    '"malachi scrub --accept FILE". Pass --quarantine so that scrub recognizes changes made by repair and settle.',
  spoilsFrames: true,
  flaws: changesIn,
};

export function changesIn({ file, baseline, baselineDigest, digest, end }: SealedFacts): Flaw[] {
  const { classification, validBytes, nextOffset } = file;
  if (!baseline || isDamage(classification)) return [];
  // A declared hole removes records on purpose. The manifest has the checksum of the others.
  if (file.holes) return [];
  if (validBytes < baseline.validBytes) {
    if (nextOffset === end?.endOffset) return [];
    const detail = `its records ended at byte ${baseline.validBytes}, now at byte ${validBytes}`;
    return [{ position: validBytes, offset: nextOffset, detail }];
  }
  if (baselineDigest?.equals(baseline.digest) === true) return [];
  const detail = `the frames are valid but changed since the last check: SHA-256 ${digest.toString('hex')}`;
  return [{ position: null, offset: null, detail }];
}

export const gaps: SealedFinding = {
  term: 'gap',
  aliases: ['gaps', 'overlap', 'missing offsets'],
  summary: 'the files of a segment are not contiguous',
  what:
    "A file's name is its base offset, which must equal the end of the previous file. A higher offset leaves a gap, and a lower " +
    'offset is an overlap. Offsets that may be in the corrupt part of a file are reported as corruption instead. ' +
    'A copy of a segment with lost offsets can have a gap for each lost stretch. That is no finding, but only the metadata shows it (see lost_offsets).',
  node: 'The node does not check that files are contiguous.',
  next: 'Check whether a file was removed. Otherwise find a complete replica with "malachi compare" and repair from it.',
  flaws: ({ file, end, loss }) => {
    if (end?.kind !== 'next_file') return [];
    const next = unreadExtent({ path: end.path, baseOffset: end.endOffset });
    const unexplained = gapsOf(file.segment, [extentOf(file), next]).flatMap(
      (gap) => explainGap(gap, loss).gaps,
    );
    return unexplained.map(({ kind, first, last, before, mayBeDeclared }) => {
      const what = kind === 'missing' ? 'missing before' : 'also in';
      const detail = `offsets ${first} to ${last} are ${what} ${basename(before)}`;
      return {
        position: file.validBytes,
        offset: first,
        detail: mayBeDeclared ? `${detail}${SCRUB_NEEDS_METADATA}` : detail,
      };
    });
  },
};

export function gapText({ kind, first, last, after, before, mayBeDeclared }: SegmentGap): string {
  const offsets = first === last ? `Offset ${first} is` : `Offsets ${first} to ${last} are`;
  const [one, other] = [after, before].map((path) => basename(path));
  if (kind === 'overlap') return `${offsets} claimed twice: ${other} starts before ${one} ends.`;

  const missing = `${offsets} missing between ${one} and ${other}.`;
  return mayBeDeclared ? `${missing} ${SEAL_MAY_EXPLAIN}` : missing;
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

export const unstableFile: SealedFinding = {
  term: 'unstable',
  summary: 'two reads of an unmodified file returned different data',
  what:
    'Scrub rereads a file before reporting a finding. The second read differed although the size and modification time ' +
    'were unchanged. Faulty memory, a cable or a controller is more likely than a faulty disk.',
  node: 'The node serves the data as read, so consumers see intermittent checksum failures.',
  next: 'Check the system log and test the memory. Move the workload to another host in the meantime.',
};

export interface SealedRead {
  /** `null` if the device failed. */
  readonly facts: SealedFacts | null;
  readonly findings: readonly ScrubFinding[];
}

/** Compares two reads of an unmodified file. Returns `null` if they match. */
export function instabilityOf(first: SealedRead, second: SealedRead): ScrubFinding | null {
  if (fingerprint(first) === fingerprint(second)) return null;
  const detail = `two reads differ: ${describeRead(first)}; then ${describeRead(second)}`;
  return { kind: 'unstable', position: null, offset: null, detail };
}

/** Excludes findings that depend on neighbouring files, which can change between reads. */
export function dependsOnlyOnFile({ kind }: ScrubFinding): boolean {
  return kind !== 'gaps' && kind !== 'short';
}

function fingerprint({ facts, findings }: SealedRead): string | null {
  const places = findings
    .filter(dependsOnlyOnFile)
    .map(({ kind, position, offset }) => [kind, position, offset]);
  return facts && [facts.digest.toString('hex'), facts.file.classification, ...places].join();
}

function describeRead({ facts, findings }: SealedRead): string {
  if (!facts) return 'unreadable';
  return (
    findings.map(({ kind, position }) => `${kind} at ${position ?? '?'}`).join(', ') || 'intact'
  );
}

export const unreadableFile: SealedFinding = {
  term: 'unreadable',
  summary: 'a copy or file that could not be read completely',
  what: 'A system call failed, or the path is not a readable copy. compare reports the copy as damaged. For scrub, two reads of a sealed file failed.',
  next: 'Fix the reported error and run the command again. For a device error (EIO), check the system log, and copy the whole volume to another device.',
};

/** Converts a media error into a finding. Returns `null` for other errors. */
export function unreadableAt(position: number, code: string): ScrubFinding | null {
  if (!isMediaErrorCode(code)) return null;
  const detail = `read failed with ${code} within 1 MiB after this byte`;
  return { kind: 'unreadable', position, offset: null, detail };
}
