/*
 * `malachi salvage` extracts intact records from corrupt files in two passes. The first pass finds
 * runs of valid frames. The second writes the runs that form an ascending offset sequence. Memory
 * use is proportional to the number of runs, not frames.
 */
import { basename, resolve } from 'node:path';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { storedPosition } from '../../format/frame-format.js';
import { LOG_SUFFIX, fileStem } from '../../format/layout/names.js';
import {
  extentOf,
  gapsOf,
  unreadExtent,
  type FileExtent,
} from '../../policy/segment/findings/logs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { FrameRuns, type FrameRun } from '../../policy/segment/salvage/frame-runs.js';
import { keptFrames } from '../../policy/segment/salvage/kept-frames.js';
import {
  splitRun,
  type OffsetFilter,
  type RunPart,
} from '../../policy/segment/salvage/split-run.js';
import { sizeOf } from '../../engine/copies/file-targets.js';
import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import { runCooperatively, yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { forwardOnly, withProgress, type Progress } from '../../engine/runtime/progress.js';
import { findSteps, type FoundInFile, type Damage } from './find-frames.js';
import { findLostEnd } from './lost-end.js';
import { framesWithin, spansOf, rawFrames, type SpanWriter } from './frame-span.js';
import { SalvageLedger, type SalvageFindings, type OutOfSequenceFrame } from './ledger.js';
import type { SalvageInput } from './salvage-input.js';
import { SalvagedFile } from './salvaged-file.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { RecordView } from '../../format/batch/record-view.js';
import { followBatches, plausibleHead } from '../../format/healing/corrupt-batches.js';
import type { CorruptRegion, HealedBit } from '../../format/healing/heal-bits.js';
import { healedFirstOffset, healRegion } from '../../format/healing/heal-region.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { AscentPart } from '../../policy/segment/salvage/longest-ascent.js';

export interface SalvageRequest {
  /** Also output valid frames that are out of sequence or embedded in a corrupt record. */
  readonly includeOutOfSequence: boolean;
  readonly range: OffsetFilter;
  /** Correct a record if a single flipped bit explains its corruption. */
  readonly healBits: boolean;
  readonly progress?: Progress | undefined;
}

export interface Salvage extends SalvageFindings {
  readonly path: string;
  /** Size of the files that were read, in bytes. */
  readonly fileBytes: number;
  readonly fromOffset: bigint | null;
  readonly toOffset: bigint | null;
  /** The log file name for the output, derived from its first offset. */
  readonly logName: string | null;
  /** Offset discontinuities between the files. */
  readonly gaps: readonly SegmentGap[];
  /** Bad sectors, files that have lost their end and, if there are several files, the files that could not be read. */
  readonly errors: readonly Problem[];
}

/**
 * Writes the intact records of a log to a sink.
 * If the sink closes early, the findings are complete, but the output counts are not.
 *
 * @throws StorageError if the only input file is unreadable, or `ECHANGED` on a concurrent write.
 */
export async function salvage(
  disk: Disk,
  { path, files: inputs, problems }: SalvageInput,
  { range, includeOutOfSequence, healBits, progress }: SalvageRequest,
  writer: SpanWriter,
  sink: SalvageSink,
): Promise<Salvage> {
  const view = withPaddedBackups(disk);
  const total = sumOf(inputs, (file) => sizeOf(view, file));
  const files = inputs.map((file) => new SalvagedFile(view, file));
  const base = files[0]?.baseOffset ?? null;
  const ledger = new SalvageLedger(base, range);
  const runs = new FrameRuns();
  const errors = [...problems];
  const extents: FileExtent[] = [];
  const reach = forwardOnly(total, (bytes) => progress?.advance(bytes));

  return withProgress(progress, total, 'bytes', async () => {
    let fileBytes = 0;
    for (const [at, file] of files.entries()) {
      const runsBefore = runs.length;
      try {
        const onPosition = (position: number): void => {
          reach((fileBytes + position) / 2);
        };
        if (healBits) await heal(file, at, ledger, files.length > 1, onPosition);
        const extent = await find(file, at, runs, ledger, files.length > 1, onPosition);
        extents.push(extentOf({ ...file.named(), ...extent, format: file.format.name }));
        if (file.badSectors) errors.push(file.badSectors);

        // With an end offset, `missing` shows whether the range is complete.
        if (extent.beyond === null && range.to === null) {
          const end = { ...extent, format: file.format };
          errors.push(...(await findLostEnd(disk, itemAt(inputs, at).target, end)));
        }
      } catch (error) {
        if (files.length === 1) throw error;
        runs.truncate(runsBefore);
        extents.push(unreadExtent(file.named()));
        errors.push(toProblem(file.path, error));
      }
      fileBytes += file.size;
    }
    const selection = keptFrames(runs, base);
    const choice = { runs, kept: selection, range, keepAll: includeOutOfSequence };
    const share = fileBytes / Math.max(1, runs.bytes());
    await writeFrames(files, choice, ledger, writer, sink, (passedBytes) => {
      reach((fileBytes + passedBytes * share) / 2);
    });
    reach(total);
    const findings = ledger.findings(includeOutOfSequence);
    const { firstOffset } = findings;
    return {
      path,
      fileBytes,
      fromOffset: range.from,
      toOffset: range.to,
      logName: firstOffset === null ? null : fileStem(firstOffset) + LOG_SUFFIX,
      gaps: base === null ? [] : gapsOf(basename(resolve(path)), extents),
      errors,
      ...findings,
    };
  });
}

/** Finds single-bit errors and corrects them in memory for subsequent reads of the file. */
async function heal(
  file: SalvagedFile,
  at: number,
  ledger: SalvageLedger,
  namesFile: boolean,
  reach: (position: number) => void,
): Promise<void> {
  const runs = new FrameRuns();
  const bits = await file.scan(async (source) => {
    let damages = 0;
    const addDamage = (): void => void damages++;
    await runCooperatively(findSteps(source, at, file.baseOffset, { runs, addDamage }), reach);
    if (damages === 0) return [];
    return runCooperatively(healDamages(source, runs, file.baseOffset), reach);
  });
  file.heal(bits);
  for (const record of bits) {
    ledger.addHealed(namesFile ? { path: file.path, ...record } : record);
  }
}

async function find(
  file: SalvagedFile,
  at: number,
  runs: FrameRuns,
  ledger: SalvageLedger,
  namesFile: boolean,
  reach: (position: number) => void,
): Promise<FoundInFile & { readonly fileBytes: number }> {
  return file.scan(async (source) => {
    const addDamage = (range: Damage): void => {
      const position = storedPosition(source, range.position);
      const damage = {
        position,
        bytes: storedPosition(source, range.position + range.bytes) - position,
      };
      ledger.addDamage(namesFile ? { path: file.path, ...damage } : damage);
    };
    const steps = findSteps(source, at, file.baseOffset, { runs, addDamage });
    const extent = await runCooperatively(steps, reach);
    ledger.addBlankTail(extent.blankTailBytes);
    return { ...extent, fileBytes: source.size };
  });
}

/**
 * Searches the corrupt ranges for records or batches with a single flipped bit. Yields the file
 * position.
 *
 * @param base offset of the first record, if known from the file name.
 */
function* healDamages(
  source: ByteSource,
  runs: FrameRuns,
  base: bigint | null,
): Interruptible<HealedBit[]> {
  const bits: HealedBit[] = [];
  let position = 0;
  let nextOffset = base ?? firstOffsetOf(source);
  for (let at = 0; at <= runs.length; at++) {
    const next = at < runs.length ? runs.at(at) : null;
    // A frame embedded in a corrupt record's value does not end the corrupt range.
    if (next?.kind === 'inside') continue;
    const end = next?.position ?? source.size;
    const records = nextOffset === null || next === null ? null : Number(next.first - nextOffset);
    if (nextOffset !== null && end > position && (records === null || records > 0)) {
      const region = { position, end, offset: nextOffset, records };
      yield* source instanceof RecordView
        ? healBatches(source, region, bits)
        : healRecords(source, region, bits);
    }
    if (next) {
      position = next.end;
      nextOffset = next.last + 1n;
    }
  }
  return bits;
}

function firstOffsetOf(source: ByteSource): bigint | null {
  if (source instanceof RecordView) return plausibleHead(source.stored, 0)?.offset ?? null;
  return healedFirstOffset(source);
}

function* healRecords(
  source: ByteSource,
  region: CorruptRegion,
  bits: HealedBit[],
): Interruptible<void> {
  for (const { place, result } of healRegion(source, region)) {
    if (result.kind === 'healed') bits.push({ offset: place.offset, ...result.flip });
    yield place.position;
  }
}

/** `region` has positions in the view. The resulting `bits` have positions in the stored file. */
function* healBatches(
  view: RecordView,
  region: CorruptRegion,
  bits: HealedBit[],
): Interruptible<void> {
  const position = view.storedPosition(region.position);
  for (const { offset, records, healed } of followBatches(view.stored, position, region.offset)) {
    if (region.records !== null && Number(offset - region.offset) + records > region.records)
      return;
    if (healed?.flip) bits.push({ offset, records, ...healed.flip });
    yield position;
  }
}

/** The output destination. `write` applies backpressure. */
interface SalvageSink {
  write(bytes: Uint8Array): void | Promise<void>;
  /** The reader has closed, so nothing more is written. */
  readonly isGone: boolean;
}

/** All frames found, and the selection to write. */
interface FrameChoice {
  readonly runs: FrameRuns;
  readonly kept: readonly AscentPart[];
  readonly range: OffsetFilter;
  /** Also write the frames outside `kept`. */
  readonly keepAll: boolean;
}

const READ_AHEAD_BYTES = 1024 * 1024;

/**
 * Writes the selected frames in file order, and records written and skipped frames in the ledger.
 *
 * @param reach receives the number of bytes processed.
 */
async function writeFrames(
  files: readonly SalvagedFile[],
  choice: FrameChoice,
  ledger: SalvageLedger,
  writer: SpanWriter,
  sink: SalvageSink,
  reach: (position: number) => void,
): Promise<void> {
  const parts = partsOf(choice);
  let next = parts.next();
  for (const [at, file] of files.entries()) {
    if (next.done === true) break;
    if (next.value.run.file !== at) continue;
    await file.read(async (view) => {
      const source = new BufferedSource(view, READ_AHEAD_BYTES);
      for (; next.done !== true && next.value.run.file === at; next = parts.next()) {
        const { run, part, bytesBefore } = next.value;
        recordInLedger(source, run, part, files.length > 1 ? file.path : null, ledger);
        if (sink.isGone || (part.reason !== null && !choice.keepAll)) continue;
        for (const { source: memory, span } of spansOf(source, run, part)) {
          const bytes = await writeSpan(writer(memory, span, view, file.format.name), sink);
          if (bytes === null) break;
          ledger.addWritten(
            span.first,
            span.last,
            writer === rawFrames ? bytes : span.end - span.position,
          );
          reach(bytesBefore + span.end - run.position);
        }
      }
    });
  }
}

interface Step {
  readonly run: FrameRun;
  readonly part: RunPart;
  /** Total size of the preceding runs. */
  readonly bytesBefore: number;
}

function* partsOf({ runs, kept, range }: FrameChoice): Generator<Step, void> {
  let next = 0;
  let last: bigint | null = null;
  let bytesBefore = 0;
  for (let at = 0; at < runs.length; at++) {
    const run = runs.at(at);
    const nextPiece = kept[next];
    const piece: AscentPart | null = nextPiece?.run === at ? nextPiece : null;
    for (const part of splitRun(run, piece, last, range)) yield { run, part, bytesBefore };
    bytesBefore += run.end - run.position;
    if (piece === null) continue;
    next++;
    last = piece.last;
  }
}

function recordInLedger(
  source: ByteSource,
  run: FrameRun,
  part: RunPart,
  path: string | null,
  ledger: SalvageLedger,
): void {
  const { first, last, reason } = part;
  if (reason === null) {
    ledger.addInSequence(first, last);
    return;
  }
  const listFrames = function* (): Generator<OutOfSequenceFrame> {
    for (const frame of framesWithin(source, run, part)) {
      yield { ...(path !== null && { path }), ...frame, reason };
    }
  };
  ledger.addOutOfSequence(Number(last - first) + 1, listFrames);
}

/** @returns the number of bytes written; `null` if the sink closed early. */
async function writeSpan(pieces: Iterable<Uint8Array>, sink: SalvageSink): Promise<number | null> {
  let bytes = 0;
  for (const piece of pieces) {
    if (sink.isGone) return null;
    bytes += piece.length;
    await sink.write(piece);
    await yieldToEventLoop();
  }
  return bytes;
}
