import { createHash } from 'node:crypto';
import { itemAt } from '../../basics/lists.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import { readInChunks } from '../../format/scan/byte-source.js';
import type { LostRecords } from '../findings/segment-facts.js';
import { countOffsets, type OffsetRange } from '../common/offset-ranges.js';
import { offsetsOf, type ChosenSpan } from '../model/choice.js';
import { ownerOf, rangeOfRun } from '../model/outline.js';
import type { Catalogue } from '../runs/catalogue.js';
import { isPlaceholderSpan } from './insert-placeholders.js';
import type { FileBytes } from '../runs/run-cursor.js';
import { cursorAt, timestampAt } from '../runs/span-records.js';
import type { Version } from '../runs/span.js';

export interface Conflict {
  readonly offset: bigint;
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
  /** Intact frames without evidence that they belong to the segment. Absent if there are none. */
  readonly unverified?: readonly (OffsetRange & { readonly in: string })[];
  /** Sources that contradict the history chosen with `--prefer`. Absent if there are none. */
  readonly rejected?: readonly { readonly in: string; readonly fromOffset: bigint }[];
}

/** Maximum number of conflicting offsets to list individually. */
const LISTED_CONFLICTS = 100;

export function findingsOf(
  catalogue: Catalogue,
  spans: readonly ChosenSpan<Version>[],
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
      conflicts.push({ offset, versions });
    }
  }
  const filled = offsetsOf(spans.filter(isPlaceholderSpan));
  return {
    missing,
    conflicts,
    conflictRecords,
    filled,
    filledRecords: countOffsets(filled),
    ...reconstructedRecordsOf(catalogue, spans),
    ...unusedFrames(catalogue),
  };
}

function unusedFrames(catalogue: Catalogue): Pick<SpanFindings, 'unverified' | 'rejected'> {
  const { sources, unverified: runs = [] } = catalogue;
  const unverified = runs.map((run) => ({ in: ownerOf(catalogue, run).name, ...rangeOfRun(run) }));
  const rejected = sources.flatMap(({ name, rejectedFrom }) =>
    rejectedFrom === undefined ? [] : { in: name, fromOffset: rejectedFrom },
  );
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
