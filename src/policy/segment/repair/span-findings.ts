import { createHash } from 'node:crypto';
import { itemAt, nonEmptyLists } from '../../../basics/lists.js';
import type { HealedBit } from '../../../format/healing/heal-bits.js';
import { readInChunks, readBytes } from '../../../format/scan/byte-source.js';
import type { LostRecords } from '../findings/segment-facts.js';
import {
  countOffsets,
  type OffsetRange,
  commonRanges,
  mergeRanges,
} from '../../../basics/offset-ranges.js';
import { offsetsOf, type ChosenSpan, type ConflictCause } from '../model/choice.js';
import { isOnlyLeftover, ownerOf, rangeOfRun, runContains } from '../model/outline.js';
import type { Catalogue } from '../frame-runs/catalogue.js';
import { isPlaceholderSpan } from './insert-placeholders.js';
import { RunCursor, type FileBytes } from '../frame-runs/run-cursor.js';
import { cursorAt, timestampAt } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';
import type { Assessment } from '../assess/assess.js';
import { readStoredRecord, type StoredField } from '../../../format/frame/stored-record.js';
import type { UnprovenRecords } from '../model/unproven.js';
import { count } from '../../../basics/counting.js';
import { quoted } from '../../../basics/safe-text.js';

export interface Conflict {
  readonly offset: bigint;
  readonly cause?: ConflictCause;
  readonly versions: readonly { readonly sha256: string; readonly in: readonly string[] }[];
}

/** A record reconstructed by correcting one bit. */
export interface HealedRecord extends HealedBit {
  /** The file that had the flipped bit. */
  readonly path: string;
}

/** The offsets that a healed or spliced frame recovers. */
export function recoveredOffsets({
  offset,
  records = 1,
}: HealedRecord | SplicedRecord): OffsetRange {
  return { first: offset, last: offset + BigInt(records - 1) };
}

/** A spliced record and the origin of each block. Positions are bytes from the record's start. */
export interface SplicedRecord {
  readonly offset: bigint;
  /** For a batch: the number of records recovered, from `offset` onward. */
  readonly records?: number;
  readonly blocks: readonly {
    readonly at: number;
    readonly bytes: number;
    readonly paths: readonly string[];
  }[];
}

/** The records of a segment that are missing, conflicting, reconstructed or placeholders. */
export interface SpanFindings {
  readonly missing: readonly LostRecords[];
  /** The first `LISTED_CONFLICTS` conflicts, in offset order. */
  readonly conflicts: readonly Conflict[];
  readonly conflictRecords: bigint;
  readonly healed: readonly HealedRecord[];
  readonly spliced: readonly SplicedRecord[];
  /** Offsets with placeholders from this repair or an earlier one. */
  readonly filled: readonly OffsetRange[];
  readonly filledRecords: bigint;
  /** The part of `missing` or `filled` that never had a record. Absent if there is none. */
  readonly unwritten?: readonly OffsetRange[];
  /** Intact frames without evidence that they belong to the segment. Absent if there are none. */
  readonly unverified?: readonly (OffsetRange & { readonly in: string })[];
  /** Absent if there are none. */
  readonly unproven?: readonly UnprovenRecords[];
  /** Sources that contradict the history chosen with `--prefer`. Absent if there are none. */
  readonly rejected?: readonly {
    readonly in: string;
    readonly fromOffset: bigint;
    readonly toOffset?: bigint;
  }[];
}

/** Maximum number of conflicting offsets to list individually. */
const LISTED_CONFLICTS = 100;

export function findingsOf(
  catalogue: Catalogue,
  {
    spans,
    unproven,
    unwritten,
  }: Pick<Assessment<Version, unknown>, 'spans' | 'unproven' | 'unwritten'>,
  bytesOf: FileBytes,
): SpanFindings {
  const missing: LostRecords[] = [];
  const conflicts: Conflict[] = [];
  let conflictRecords = 0n;
  for (const [at, span] of spans.entries()) {
    if (span.kind === 'missing') {
      const timestampBefore = timestampAt(spans[at - 1], span.first - 1n, bytesOf);
      const timestampAfter = timestampAt(spans[at + 1], span.end, bytesOf);
      const last = missing.at(-1);
      if (last?.last === span.first - 1n) {
        missing[missing.length - 1] = { ...last, last: span.end - 1n, timestampAfter };
      } else {
        missing.push({ first: span.first, last: span.end - 1n, timestampBefore, timestampAfter });
      }
    }
    if (span.kind !== 'conflict') continue;
    conflictRecords += span.end - span.first;
    for (let offset = span.first; offset < span.end; offset++) {
      if (conflicts.length >= LISTED_CONFLICTS) break;
      const versions = span.versions.map((version) => ({
        sha256: digestAt(version, offset, bytesOf),
        in: namesOf(catalogue, version),
      }));
      conflicts.push({ offset, ...(span.cause && { cause: span.cause }), versions });
    }
  }
  const filled = offsetsOf(spans.filter(isPlaceholderSpan));
  return {
    missing,
    conflicts,
    conflictRecords,
    filled,
    filledRecords: countOffsets(filled),
    ...nonEmptyLists({ unwritten: commonRanges(unwritten, mergeRanges([...missing, ...filled])) }),
    ...reconstructedRecordsOf(catalogue, spans),
    ...unusedFrames(catalogue),
    ...(unproven.length > 0 && {
      unproven: unproven.map((one, at) =>
        at < SAMPLED_RANGES ? withSample(one, catalogue, bytesOf) : one,
      ),
    }),
  };
}

const SAMPLE_BYTES = 24;
const SAMPLED_RANGES = 20;

function withSample(
  entry: UnprovenRecords,
  catalogue: Catalogue,
  bytesOf: FileBytes,
): UnprovenRecords {
  const { first } = itemAt(entry.offsets, 0);
  const run = (entry.kept ? catalogue.runs : catalogue.unverified)?.find(
    (one) => runContains(one, first) && ownerOf(catalogue, one).name === entry.nodes[0],
  );
  if (!run) return entry;
  const cursor = new RunCursor(run, bytesOf);
  cursor.seekOffset(first);
  const { source, position } = cursor;
  const record = readStoredRecord(source, position, position + cursor.frameBytes());
  if (!record) return entry;
  const describe = (name: string, field: StoredField): string => {
    const text = Buffer.from(
      readBytes(source, field.position, Math.min(SAMPLE_BYTES, field.length)),
    ).toString('latin1');
    if (!/^[ -~]*$/.test(text)) return `a binary ${name} of ${count(field.length, 'byte')}`;
    return `the ${name} ${quoted(field.length > SAMPLE_BYTES ? `${text}...` : text)}`;
  };
  return {
    ...entry,
    sample: `${record.key ? describe('key', record.key) : 'no key'} and ${describe('value', record.value)}`,
  };
}

function unusedFrames(catalogue: Catalogue): Pick<SpanFindings, 'unverified' | 'rejected'> {
  const { sources, unverified: runs = [] } = catalogue;
  const unverified = runs.map((run) => ({ in: ownerOf(catalogue, run).name, ...rangeOfRun(run) }));
  const rejected = sources
    .filter((source) => !isOnlyLeftover(source))
    .flatMap(({ name, rejectedFrom, rejectedRange: range }) => {
      if (range) return { in: name, fromOffset: range.first, toOffset: range.last };
      return rejectedFrom === undefined ? [] : { in: name, fromOffset: rejectedFrom };
    });
  return { ...(unverified.length > 0 && { unverified }), ...(rejected.length > 0 && { rejected }) };
}

function reconstructedRecordsOf(
  { files }: Catalogue,
  spans: readonly ChosenSpan<Version>[],
): Pick<SpanFindings, 'healed' | 'spliced'> {
  const healed: HealedRecord[] = [];
  const spliced: SplicedRecord[] = [];
  for (const span of spans) {
    const record = span.kind === 'known' ? span.version.made : undefined;
    if (!record || record.kind === 'filled') continue;
    const { first: offset } = span;
    const extent = { offset, ...(record.isBatch && { records: Number(span.end - offset) }) };
    if (record.kind === 'healed') {
      healed.push({ ...extent, path: itemAt(files, record.file).path, ...record.flip });
      continue;
    }
    const paths = record.files.map((file) => itemAt(files, file).path);
    const blocks = record.blocks.map(({ at, bytes, from }) => {
      return { at, bytes, paths: from.flatMap((version) => paths[version] ?? []) };
    });
    spliced.push({ ...extent, blocks });
  }
  return { healed, spliced };
}

function digestAt(version: Version, offset: bigint, bytesOf: FileBytes): string {
  const hash = createHash('sha256');
  const cursor = cursorAt(version, offset, bytesOf);
  if (cursor) {
    const { source, position } = cursor;
    for (const piece of readInChunks(source, position, position + cursor.frameBytes())) {
      hash.update(piece);
    }
  }
  return hash.digest('hex');
}

function namesOf(catalogue: Catalogue, { holders }: Version): string[] {
  const names = holders.map(({ run }) => ownerOf(catalogue, run).name);
  return [...new Set(names)];
}
