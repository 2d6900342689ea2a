/*
 * Finds the records that a plan discards by comparing the superseded log files with the repaired
 * copies, and saves them beside the plan. The file contains records, so only its owner can read it.
 */
import { createHash } from 'node:crypto';
import { larger } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { itemAt } from '../../basics/lists.js';
import { quoted } from '../../basics/safe-text.js';
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { copyRange } from '../../engine/quarantine/file-pieces.js';
import { OpenFiles } from '../../engine/reading/open-files.js';
import { readCopiesSteps } from '../../engine/reading/read-copies.js';
import { StorageError } from '../../errors.js';
import { recordJson } from '../../format/frame/record-json.js';
import { readStoredRecord } from '../../format/frame/stored-record.js';
import { readInChunks, type ByteSource } from '../../format/scan/byte-source.js';
import { containsOffset, edgesOf, type OffsetRange } from '../../basics/offset-ranges.js';
import { extentOfRuns } from '../../policy/segment/digests/differ-by-records.js';
import { embeddedRuns } from '../../policy/segment/proof/placement.js';
import { offsetsOf, type SpanBounds } from '../../policy/segment/model/choice.js';
import { isPlaceholderVersion } from '../../policy/segment/repair/insert-placeholders.js';
import type { Catalogue, Run } from '../../policy/segment/frame-runs/catalogue.js';
import type { FileBytes, RunCursor } from '../../policy/segment/frame-runs/run-cursor.js';
import { cursorAt } from '../../policy/segment/frame-runs/span-records.js';
import type { Version } from '../../policy/segment/frame-runs/span.js';
import { findVersions } from '../../policy/segment/frame-runs/versions.js';

/** A copy of a segment in the staging area. */
export interface StagedCopy {
  readonly node: string;
  /** The directory with the log files that were replaced, truncated or removed; `null` if there are none. */
  readonly superseded: string | null;
  /** The copy after the repair; `null` if it does not exist. */
  readonly repaired: string | null;
  /** Only the records at these offsets count. The default is all. */
  readonly within?: OffsetRange;
}

export interface SegmentDiscards {
  /** The number of distinct records. */
  readonly records: bigint;
  readonly byNode: ReadonlyMap<string, readonly OffsetRange[]>;
}

interface DiscardedSpan extends SpanBounds {
  readonly versions: readonly { readonly version: Version; readonly nodes: readonly string[] }[];
}

const FLUSH_CHARACTERS = 256 * 1024;

export class DiscardedRecords {
  readonly path: string;
  readonly #disk: Disk;
  readonly #fd: number;
  #size = 0;
  #pending = '';

  constructor(disk: Disk, path: string) {
    this.path = path;
    this.#disk = disk;
    this.#fd = disk.open(path, 'create');
  }

  /** Saves the discarded records of one segment, in order, starting at offset `from`. Yields the bytes read. */
  *add(
    disk: Disk,
    segment: string,
    copies: readonly StagedCopy[],
    from = 0n,
  ): Interruptible<SegmentDiscards> {
    const fields = `"segment":${quoted(segment)},`;
    const files = new OpenFiles(disk);
    try {
      const { spans, bytesOf } = yield* discardedSpans(disk, copies, files, from);
      for (const { first, end, versions } of spans) {
        const cursors = versions.flatMap(({ version }) => cursorAt(version, first, bytesOf) ?? []);
        for (let offset = first; offset < end; offset++)
          for (const cursor of cursors) this.#write(fields, cursor, offset);
        yield 0;
      }
      return summarize(spans);
    } finally {
      files.close();
    }
  }

  /** Removes the records that another file of discarded records has. Returns their number. */
  omitRecordsOf(other: string): number {
    const disk = this.#disk;
    this.#flush();
    if (this.#size === 0) return 0;
    const saved = new Set<string>();
    withFile(disk, other, (file) => {
      for (const { digest } of linesOf(file)) saved.add(digest);
    });
    let [size, omitted] = [0, 0];
    withFile(disk, this.path, (file) => {
      for (const { start, end, digest } of linesOf(file)) {
        if (saved.has(digest)) omitted++;
        else {
          if (size < start) copyRange(disk, file, start, end, this.#fd, size);
          size += end - start;
        }
      }
    });
    disk.truncate(this.#fd, size);
    this.#size = size;
    return omitted;
  }

  /** Makes the file durable. */
  finish(): void {
    this.#flush();
    this.#disk.sync(this.#fd);
  }

  close(): void {
    this.#disk.close(this.#fd);
  }

  #write(fields: string, cursor: RunCursor, offset: bigint): void {
    cursor.seekOffset(offset);
    const { source, position } = cursor;
    const record = readStoredRecord(source, position, position + cursor.frameBytes());
    if (!record) throw new RangeError('a previously validated record is malformed');
    for (const text of [...recordJson(source, record, 'auto', fields), '\n']) {
      this.#pending += text;
      if (this.#pending.length >= FLUSH_CHARACTERS) this.#flush();
    }
  }

  #flush(): void {
    const bytes = Buffer.from(this.#pending);
    writeFully(this.#disk, this.#fd, bytes, this.#size);
    this.#size += bytes.length;
    this.#pending = '';
  }
}

/** Counts the records that `DiscardedRecords.add` would save. Yields the bytes read. */
export function* countDiscards(
  disk: Disk,
  copies: readonly StagedCopy[],
  from = 0n,
): Interruptible<SegmentDiscards> {
  const files = new OpenFiles(disk);
  try {
    const { spans } = yield* discardedSpans(disk, copies, files, from);
    return summarize(spans);
  } finally {
    files.close();
  }
}

function summarize(spans: readonly DiscardedSpan[]): SegmentDiscards {
  let records = 0n;
  for (const { first, end, versions } of spans) records += (end - first) * BigInt(versions.length);
  const parts = spans.flatMap(({ versions, ...bounds }) =>
    versions.flatMap(({ nodes }) => nodes.map((node) => ({ node, ...bounds }))),
  );
  const byNode = [...Map.groupBy(parts, ({ node }) => node)].map(
    ([node, group]) => [node, offsetsOf(group)] as const,
  );
  return { records, byNode: new Map(byNode) };
}

/** A line can be larger than memory, so it is represented by its digest. */
function* linesOf(file: ByteSource): Generator<{ start: number; end: number; digest: string }> {
  let [start, position, hash] = [0, 0, createHash('sha256')];
  for (const chunk of readInChunks(file, 0, file.size)) {
    let from = 0;
    for (let to; (to = chunk.indexOf(0x0a, from) + 1) > 0; from = to) {
      yield {
        start,
        end: position + to,
        digest: hash.update(chunk.subarray(from, to)).digest('base64'),
      };
      [start, hash] = [position + to, createHash('sha256')];
    }
    hash.update(chunk.subarray(from));
    position += chunk.length;
  }
}

/** A removed copy discards only the records that no other copy has. Placeholders are not records. */
function* discardedSpans(
  disk: Disk,
  copies: readonly StagedCopy[],
  openFiles: OpenFiles,
  from: bigint,
): Interruptible<{ spans: DiscardedSpan[]; bytesOf: FileBytes }> {
  const isAnyRemoved = copies.some(({ superseded, repaired }) => superseded && !repaired);
  const places = copies.flatMap((copy) => [
    ...(copy.superseded ? [{ copy, path: copy.superseded, isOld: true }] : []),
    ...(copy.repaired && (copy.superseded ?? isAnyRemoved)
      ? [{ copy, path: copy.repaired, isOld: false }]
      : []),
  ]);
  const catalogue = yield* readCatalogue(
    disk,
    places.map(({ path }) => path),
  );
  const { files } = catalogue;
  const bytesOf = openFiles.of(new Map(files.entries()));
  const placeOf = (run: Run) => itemAt(places, itemAt(files, run.file).source);
  const remaining = new Set(catalogue.runs.filter((run) => !placeOf(run).isOld));
  const embedded = new Set(embeddedRuns(catalogue, remaining, bytesOf));
  const runs = catalogue.runs.filter((run) => !embedded.has(run));
  const extent = extentOfRuns(runs);
  const cuts = [
    ...files.flatMap(({ filled }) => filled),
    ...copies.flatMap(({ within }) => within ?? []),
  ].flatMap(edgesOf);
  const spans = extent ? yield* findVersions(runs, extent.first, extent.end, cuts, bytesOf) : [];
  const losersOf = ({ holders }: Version, offset: bigint): string[] => {
    const owners = holders.map(({ run }) => placeOf(run));
    const keepers = owners.filter(({ isOld }) => !isOld).map(({ copy }) => copy);
    const isLost = (copy: StagedCopy) =>
      (!copy.within || containsOffset([copy.within], offset)) &&
      (copy.repaired ? !keepers.includes(copy) : keepers.length === 0);
    return [
      ...new Set(owners.flatMap(({ copy, isOld }) => (isOld && isLost(copy) ? copy.node : []))),
    ];
  };
  const discarded = spans.flatMap(({ first, end, versions: all }) => {
    const versions = all
      .map((version) => ({ version, nodes: losersOf(version, first) }))
      .filter(({ version, nodes }) => nodes.length > 0 && !isPlaceholderVersion(version, bytesOf));
    return versions.length > 0 && end > from ? { first: larger(first, from), end, versions } : [];
  });
  return { spans: discarded, bytesOf };
}

/** Each directory is one source. @throws StorageError, because an unread file could hide a loss. */
function* readCatalogue(
  disk: Disk,
  paths: readonly string[],
): Interruptible<Pick<Catalogue, 'files' | 'runs'>> {
  const { copies } = yield* readCopiesSteps(disk, { paths, endOffset: null, hashing: null });
  const [failure] = copies.flatMap(({ failures }) => failures);
  if (failure)
    throw new StorageError(failure.code, 'staging', `the staging area failed: ${failure.message}`);
  const readings = copies.flatMap(({ files }, source) => files.map((one) => ({ ...one, source })));
  return {
    files: readings.map(({ file, source }) => ({ ...file, source })),
    runs: readings.flatMap(({ runs }, file) => runs.map((run) => ({ ...run, file }))),
  };
}
