/* Reads what one copy proves about its segment's metadata: offsets, sizes, age and key positions. */
import type { Interruptible } from '../../basics/interruptible.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import type { Disk } from '../../disk/disk.js';
import { withFile, type FileSource } from '../../disk/file-source.js';
import { keyPosition } from '../../format/digest/key-position.js';
import { formatOf } from '../../format/frame-format.js';
import { DamagedRecords } from '../../format/frame/damaged-record.js';
import {
  frameChecksumMatches,
  readFrameHead,
  readU32,
  readU64,
} from '../../format/frame/frame-header.js';
import {
  FLAG_HAS_KEY,
  FRAME_HEADER_BYTES,
  KEY_LENGTH_AT,
  MIN_FRAME_BYTES,
  TIMESTAMP_AT,
} from '../../format/frame/frame.js';
import { isUnfinished } from '../../format/frame/rotted-record.js';
import { isPlaceholderFrame, PLACEHOLDER_PREFIX_BYTES } from '../../format/healing/placeholder.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { mapPositions } from '../../format/scan/walk.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { parseManifest } from '../../format/sidecar/file-manifest.js';
import type { Run } from '../../policy/segment/frame-runs/catalogue.js';
import { scanRuns } from '../../policy/segment/frame-runs/scan-runs.js';
import type { CopyEvidence, CopyQuery, Extent } from '../../policy/raft/salvage/evidence.js';
import type { LogFile } from '../copies/copy-files.js';
import { declaredHolesOf } from '../copies/declared-holes.js';
import { findManifest } from './check-manifest.js';
import { RecordDigests } from './record-digests.js';
import { withLogFile } from './scan-log-file.js';
import { requireKnownBatches } from './newer-files.js';
import { manifestPath } from '../../format/layout/names.js';
import { requireKnownManifest } from '../../store/newer-manifest.js';

const KEY_AT = FRAME_HEADER_BYTES + KEY_LENGTH_AT + 4;
const FLAGS_AT = FRAME_HEADER_BYTES + KEY_LENGTH_AT - 1;
const CHECKSUM_AT = FRAME_HEADER_BYTES - 4;
const RECORDS_PER_STEP = 4096;
const HASH_BITS = 32;

/** The manifest of a file is read only if `sealed` and `manifested` are set. */
type EvidenceFile = Pick<LogFile, 'path' | 'baseOffset'> &
  Partial<Pick<LogFile, 'sealed' | 'manifested'>>;

/**
 * Answers a query for one copy. Yields the number of stored bytes read so far.
 * @returns `null` if the copy has no log file.
 * @throws StorageError if a file cannot be read.
 */
export function* readCopyEvidence(
  disk: Disk,
  files: readonly EvidenceFile[],
  query: CopyQuery,
): Interruptible<CopyEvidence | null> {
  const [first] = files;
  if (!first) return null;
  const tally = new Tally(query, first.baseOffset);
  const sidecars = files.map((file) => readSidecars(disk, file));
  const hasTtls = sidecars.some(({ manifest }) => Number(manifest?.expiry?.stamped) > 0);
  const ttls = hasTtls && ({ hasTtls } as const);
  const { seal, keyBits } = query;
  if (seal && keyBits === null && seal.end >= first.baseOffset) {
    const bytes = sumOf(files, ({ path }) => disk.stat(path).size);
    const front = BigInt(bytes) === seal.bytes && withFile(disk, first.path, readFront);
    if (front && !front.isBatch) {
      const start = first.baseOffset;
      const offsets = seal.end > start ? [{ first: start, last: seal.end - 1n }] : [];
      return {
        segment: query.segment,
        start,
        end: seal.end,
        offsets,
        extents: [seal],
        keys: null,
        ...front,
        ...ttls,
      };
    }
  }
  let doneBytes = 0;
  for (const { path, baseOffset, manifest, holes } of sidecars) {
    const before = tally.sizeBefore(baseOffset);
    doneBytes += yield* withLogFile(disk, path, function* (source, kernel) {
      yield* mapPositions(readFile(source, kernel, baseOffset, tally), (at) => doneBytes + at);
      return source.size;
    });
    // The scan has counted the corrupt frames too, but the seal counts only what the manifest does.
    if (manifest && holes.length > 0) {
      const end = holes.reduce((sum, { count }) => sum + count, baseOffset + manifest.records);
      tally.endFileAt(end, before + Number(manifest.logicalBytes));
    }
  }
  const lost = joinHoles(sidecars.flatMap(({ holes }) => holes));
  const declared = lost.length > 0 && { declared: { lost, storedBytes: BigInt(doneBytes) } };
  return { ...tally.evidence(), ...declared, ...ttls };
}

function readSidecars(disk: Disk, { sealed = false, manifested = false, ...rest }: EvidenceFile) {
  const file = { ...rest, sealed, manifested };
  if (manifested) requireKnownManifest(disk, manifestPath(file.path));
  const bytes = findManifest(disk, file, true);
  const holes = declaredHolesOf(disk, file, { manifest: bytes });
  return { ...file, manifest: parseManifest(bytes), holes };
}

/** A lost stretch that spans two files is split between their manifests. */
function joinHoles(holes: readonly LostStretch[]): LostStretch[] {
  const lost: LostStretch[] = [];
  for (const { from, count, bound } of holes) {
    const last = lost.at(-1);
    if (!last || last.from + last.count !== from) lost.push({ from, count, bound });
    else lost[lost.length - 1] = { from: last.from, count: last.count + count, bound };
  }
  return lost;
}

function readFront(
  source: ByteSource,
): Pick<CopyEvidence, 'isBatch' | 'earliest' | 'firstTimestamp'> {
  const head = readFrameHead(source, 0);
  const earliest = head && frameChecksumMatches(source, head) ? timestampAt(source, 0) : null;
  const firstTimestamp = earliest !== null && isPlaceholderAt(source, 0) ? null : earliest;
  return { isBatch: formatOf(source).name === 'batch', earliest, firstTimestamp };
}

/** A placeholder has the timestamp of a neighbouring record. */
function isPlaceholderAt(source: ByteSource, position: number): boolean {
  const length = Math.min(PLACEHOLDER_PREFIX_BYTES, source.size - position);
  return isPlaceholderFrame(readBytes(source, position, length));
}

function timestampAt(source: ByteSource, position: number): bigint {
  return readU64(readBytes(source, position + TIMESTAMP_AT, 8), 0);
}

function* readFile(
  source: FileSource,
  kernel: FrameKernel,
  baseOffset: bigint,
  tally: Tally,
): Interruptible<void> {
  const format = formatOf(source);
  const scan = yield* scanRuns(source, kernel, { number: 0, baseOffset, format });
  yield* requireKnownBatches(source.path, source, scan.stored);
  const { view } = scan;
  const damaged = new DamagedRecords(view);
  let before = tally.beginFile(baseOffset, format.name === 'batch');
  let position = 0;
  let next = baseOffset;
  /** Counts the corrupt records whose ends are known, up to the next run or the end of the file. */
  const countCorrupt = (run: Run | null): void => {
    while (run ? next < run.firstOffset : !isUnfinished(view, position)) {
      const end = damaged.endOf(position);
      if (end === null || end > (run?.position ?? view.size)) return;
      tally.add(next, 1, before + end);
      next++;
      position = end;
    }
  };
  for (const run of scan.runs) {
    // Any other run is stale or belongs to another segment.
    const skippedRecords = run.firstOffset - next;
    if (skippedRecords < 0n || skippedRecords > run.position / MIN_FRAME_BYTES) continue;
    countCorrupt(run);
    // Missing records count with their smallest size, so that placeholders fit an inferred seal.
    before += Math.max(
      0,
      position + Number(run.firstOffset - next) * MIN_FRAME_BYTES - run.position,
    );
    const timestamp = timestampAt(view, run.position);
    tally.addTime(timestamp);
    if (tally.startsAt(run.firstOffset) && !isPlaceholderAt(view, run.position))
      tally.firstTimestamp = timestamp;
    position = run.position + run.bytes;
    next = run.firstOffset + BigInt(run.records);
    if (tally.needsEachRecord(run.firstOffset, next))
      yield* mapPositions(walkRun(view, run, before, tally), () => source.size);
    else tally.add(run.firstOffset, run.records, before + position);
  }
  const { isDamaged } = scan.shown;
  if (isDamaged || position < scan.shown.validBytes) countCorrupt(null);
  tally.unassignedBytes = isDamaged ? writtenEnd(view, position) - position : 0;
  yield source.size;
}

/** Visits the records of a run, which the scan has already validated. */
function* walkRun(view: ByteSource, run: Run, before: number, tally: Tally): Interruptible<void> {
  const source = new BufferedSource(view);
  const front = new Uint8Array(PLACEHOLDER_PREFIX_BYTES);
  let { position } = run;
  for (let n = 0; n < run.records; n++) {
    const leftBytes = source.size - position;
    source.readInto(leftBytes < front.length ? front.subarray(0, leftBytes) : front, position);
    const bytes = FRAME_HEADER_BYTES + readU32(front, 2);
    if (tally.needsKeys) {
      if ((itemAt(front, FLAGS_AT) & FLAG_HAS_KEY) !== 0)
        tally.addKey(readBytes(source, position + KEY_AT, readU32(front, KEY_AT - 4)));
      // The smallest placeholder has no marker.
      else if (bytes > MIN_FRAME_BYTES && !isPlaceholderFrame(front)) tally.addKey(null);
    }
    const offset = run.firstOffset + BigInt(n);
    tally.digests?.add(offset, front.subarray(CHECKSUM_AT, FRAME_HEADER_BYTES));
    position += bytes;
    tally.add(offset, 1, before + position);
    if (n % RECORDS_PER_STEP === 0) yield position;
  }
}

/** Accumulates the evidence. Records must be added in the order of their offsets. */
class Tally {
  /** The size of the corruption after the last record of the previous file. */
  unassignedBytes = 0;
  firstTimestamp: bigint | null = null;
  readonly digests: RecordDigests | null;
  readonly #query: CopyQuery;
  readonly #start: bigint;
  /** The probes that no record has reached, the lowest last. */
  readonly #probes: bigint[];
  readonly #offsets: { first: bigint; last: bigint }[] = [];
  readonly #extents: Extent[] = [];
  #end: bigint;
  #bytes = 0;
  #isBatch = false;
  #earliest: bigint | null = null;
  #lowest = Infinity;
  #highest = -1;
  #bitsOfEvery = ~0;
  #bitsOfAny = 0;

  constructor(query: CopyQuery, start: bigint) {
    this.#query = query;
    this.digests = query.digestsOf ? new RecordDigests(query.digestsOf) : null;
    this.#start = start;
    this.#end = start;
    this.#probes = query.probes.toSorted((a, b) => Number(b - a));
  }

  get needsKeys(): boolean {
    return this.#query.keyBits !== null;
  }

  startsAt(offset: bigint): boolean {
    return offset === this.#start;
  }

  needsEachRecord(first: bigint, end: bigint): boolean {
    return (
      this.needsKeys ||
      this.digests !== null ||
      first < this.#end ||
      (!this.#isBatch && this.#probes.some((probe) => first < probe && probe < end))
    );
  }

  /** Returns the logical size before the file. */
  beginFile(baseOffset: bigint, isBatch: boolean): number {
    this.#isBatch ||= isBatch;
    return this.sizeBefore(baseOffset);
  }

  /** Replaces the totals that the scan of the current file has reached. */
  endFileAt(end: bigint, bytes: number): void {
    this.#end = end;
    this.#bytes = bytes;
    this.unassignedBytes = 0;
    if (this.#extents.at(-1)?.end === end) this.#extents.pop();
  }

  /** Missing records count with their smallest size. */
  sizeBefore(baseOffset: bigint): number {
    const missingRecords = Number(baseOffset - this.#end);
    if (missingRecords <= 0) return this.#bytes;
    return this.#bytes + Math.max(this.unassignedBytes, missingRecords * MIN_FRAME_BYTES);
  }

  /** @param bytes the copy's logical size up to the last of these records. */
  add(first: bigint, records: number, bytes: number): void {
    if (first < this.#end) return;
    while ((this.#probes.at(-1) ?? Infinity) <= first) {
      this.#probes.pop();
      this.#markExtent();
    }
    const last = first + BigInt(records - 1);
    const previous = this.#offsets.at(-1);
    if (previous && first === this.#end) previous.last = last;
    else this.#offsets.push({ first, last });
    this.#end = last + 1n;
    this.#bytes = bytes;
  }

  addTime(timestamp: bigint): void {
    if (this.#earliest === null || timestamp < this.#earliest) this.#earliest = timestamp;
  }

  addKey(key: Uint8Array | null): void {
    const hash = keyPosition(key, HASH_BITS);
    const position = hash % 2 ** Number(this.#query.keyBits);
    this.#bitsOfEvery &= hash;
    this.#bitsOfAny |= hash;
    this.#lowest = Math.min(this.#lowest, position);
    this.#highest = Math.max(this.#highest, position);
  }

  evidence(): CopyEvidence {
    this.#markExtent();
    return {
      segment: this.#query.segment,
      start: this.#start,
      isBatch: this.#isBatch,
      end: this.#end,
      offsets: this.#offsets,
      extents: this.#isBatch ? [] : this.#extents,
      earliest: this.#earliest,
      firstTimestamp: this.firstTimestamp,
      keys: this.#highest < 0 ? null : { lowest: this.#lowest, highest: this.#highest },
      ...(this.#highest >= 0 && {
        hashBits: { every: this.#bitsOfEvery >>> 0, any: this.#bitsOfAny >>> 0 },
      }),
      ...this.digests?.result(),
    };
  }

  #markExtent(): void {
    if (this.#extents.at(-1)?.end !== this.#end)
      this.#extents.push({ end: this.#end, bytes: BigInt(this.#bytes) });
  }
}
