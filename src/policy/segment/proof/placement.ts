/*
 * Finds the runs that their position in a file disproves.
 *
 * Offsets ascend within a file, and the bytes between two frames bound the gap between their
 * offsets. Runs are placed in order of evidence: proven runs first, then the longest. A run that
 * does not fit between its placed neighbours is misplaced.
 */
import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';
import { MIN_FRAME_BYTES, TIMESTAMP_AT, FRAME_HEADER_BYTES } from '../../../format/frame/frame.js';
import { readU64 } from '../../../format/frame/frame-header.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import { endOf, runContains, startsFile, type RunOutline } from '../model/outline.js';
import type { Catalogue, CatalogueFile, Run } from '../frame-runs/catalogue.js';
import { RunCursor, type FileBytes } from '../frame-runs/run-cursor.js';

type Scan = Pick<Catalogue, 'files' | 'runs'>;

/** A position in a file, and the offset of the record that is due there. */
interface Boundary {
  readonly position: number;
  readonly offset: bigint;
}

/**
 * Among the runs that are not proven, finds those inside another frame and those whose offsets cannot
 * fit their position.
 *
 * @param start the first offset of the segment; `null` if unknown.
 */
export function disprovenRuns(
  scan: Scan,
  proven: ReadonlySet<RunOutline>,
  bytesOf: FileBytes,
  start: bigint | null,
): { embedded: Run[]; misplaced: Run[] } {
  const embedded = new Set(embeddedRuns(scan, proven, bytesOf));
  const runs = scan.runs.filter((run) => !embedded.has(run));
  return {
    embedded: [...embedded],
    misplaced: misplacedRuns({ ...scan, runs }, proven, bytesOf, start),
  };
}

function misplacedRuns(
  scan: Scan,
  proven: ReadonlySet<RunOutline>,
  bytesOf: FileBytes,
  start: bigint | null,
): Run[] {
  const { files } = scan;
  const rank = (run: Run): number => Number(startsFile(files, run)) + Number(proven.has(run));
  return [...Map.groupBy(scan.runs, ({ file }) => file)].flatMap(([number, runs]) => {
    if (runs.every((run) => proven.has(run))) return [];
    const [file, next] = [itemAt(files, number), files[number + 1]];
    const limit = next?.source === file.source && next.records > 0 ? next.baseOffset : null;
    const front = frontOf(scan, itemAt(runs, 0), bytesOf, start);
    const placed: Run[] = [];
    const place = (run: Run): boolean => {
      const at = partitionPoint(placed.length, (n) => itemAt(placed, n).position < run.position);
      const [before, after] = [placed[at - 1], placed[at]];
      const from = before ? boundaryAfter(before) : front;
      const endsFile = run.position + run.bytes === file.sizeBytes;
      const fits =
        (limit === null || run.firstOffset < limit) &&
        (from === null || follows(from, run, file, endsFile)) &&
        (after === undefined || follows(boundaryAfter(run), after, file, false));
      if (fits) placed.splice(at, 0, run);
      return fits;
    };
    return runs
      .toSorted((a, b) => rank(b) - rank(a) || b.bytes - a.bytes)
      .filter((run) => !place(run) && !proven.has(run));
  });
}

/** Where a file's records start; `null` if that is unknown. */
function frontOf(
  { files, runs }: Scan,
  first: Run,
  bytesOf: FileBytes,
  start: bigint | null,
): Boundary | null {
  const file = itemAt(files, first.file);
  const continuesCopy = (): boolean =>
    first.firstOffset === start ||
    runs.some((run) => files[run.file]?.source === file.source && endOf(run) === first.firstOffset);
  // The name of a file is wrong if its first frame continues the copy.
  if (gapBytes(0, first, file) === 0 && continuesCopy()) return null;
  if (file.baseOffset !== null) return { position: 0, offset: file.baseOffset };
  if (file.format === 'batch') return null;
  const header = readBytes(bytesOf(first.file), 0, TIMESTAMP_AT);
  return { position: 0, offset: readU64(header, FRAME_HEADER_BYTES) };
}

function boundaryAfter(run: Run): Boundary {
  return { position: run.position + run.bytes, offset: endOf(run) };
}

/** Whether a run can be the next intact run after a boundary. */
function follows(from: Boundary, run: Run, file: CatalogueFile, endsFile: boolean): boolean {
  const records = Number(run.firstOffset - from.offset);
  const bytes = gapBytes(from.position, run, file);
  // A run with the offset that was due earlier is inside that record. A value never ends a file.
  if (records === 0) return bytes === 0 || endsFile;
  // A file can lose bytes, as when a copy skips bad sectors. The loss must not outweigh the run.
  return records > 0 && records * MIN_FRAME_BYTES <= bytes + run.bytes;
}

/** The record view of a batch file marks a break in the offsets with one minimal frame of filler. */
function gapBytes(from: number, { position }: Run, { format }: CatalogueFile): number {
  return format === 'batch' && position - from === MIN_FRAME_BYTES ? 0 : position - from;
}

/** Returns the runs that are part of a corrupt record's value, according to an intact version of it. */
export function embeddedRuns(
  { files, runs }: Scan,
  proven: ReadonlySet<RunOutline>,
  bytesOf: FileBytes,
): Run[] {
  const witnesses = runs.filter((run) => proven.has(run));
  return [...Map.groupBy(runs, ({ file }) => file)].flatMap(([number, ownRuns]) => {
    const { baseOffset, format } = itemAt(files, number);
    // The record view of a batch file never exposes the frames in a value.
    if (format === 'batch') return [];
    let from = baseOffset === null ? null : { position: 0, offset: baseOffset };
    return ownRuns.filter((run) => {
      const isEmbedded = from && !proven.has(run) && isInValue(run, from, witnesses, bytesOf);
      if (!isEmbedded) from = boundaryAfter(run);
      return isEmbedded;
    });
  });
}

/** Searches the intact versions of the records that were stored from `from` up to the run's end. */
function isInValue(
  run: Run,
  from: Boundary,
  witnesses: readonly Run[],
  bytesOf: FileBytes,
): boolean {
  let cursor: RunCursor | undefined;
  for (let { position, offset } = from; position < run.position + run.bytes; offset++) {
    const holder =
      cursor && runContains(cursor.run, offset)
        ? cursor.run
        : witnesses.find((one) => one.file !== run.file && runContains(one, offset));
    if (!holder) return false;
    if (cursor?.run !== holder) cursor = new RunCursor(holder, bytesOf);
    cursor.seekOffset(offset);
    const bytes = cursor.frameBytes();
    if (bytes > run.bytes) {
      const frames = Buffer.from(readBytes(bytesOf(run.file), run.position, run.bytes));
      if (Buffer.from(readBytes(cursor.source, cursor.position, bytes)).includes(frames))
        return true;
    }
    position += bytes;
  }
  return false;
}
