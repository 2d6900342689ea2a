/*
 * `malachi salvage` extracts intact records from corrupt files in two passes. The first pass finds
 * runs of valid frames. The second writes the runs that form an ascending offset sequence. Memory
 * use is proportional to the number of runs, not frames.
 */
import { basename, resolve } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { storedPosition } from '../../format/frame-format.js';
import { LOG_SUFFIX, fileStem } from '../../format/layout/names.js';
import { extentOf, gapsOf, unreadExtent, type FileExtent } from '../../policy/findings/logs/gap.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { FrameRuns } from '../../policy/sequence/frame-runs.js';
import { keptFrames } from '../../policy/sequence/kept-frames.js';
import type { OffsetFilter } from '../../policy/sequence/split-run.js';
import { sizeOf } from '../../engine/copies/file-targets.js';
import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { forwardOnly, withProgress, type Progress } from '../../engine/runtime/progress.js';
import { findSteps, type FoundInFile, type Damage } from './find-frames.js';
import { healDamages } from './heal-damages.js';
import type { SpanWriter } from './frame-span.js';
import { SalvageLedger, type SalvageFindings } from './ledger.js';
import type { SalvageInput } from './salvage-input.js';
import { SalvagedFile } from './salvaged-file.js';
import { writeFrames, type SalvageSink } from './write-frames.js';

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
  /** Bad sectors and, if there are several files, the files that could not be read. */
  readonly errors: readonly Problem[];
}

/**
 * Writes the intact records of a log to a sink.
 *
 * @returns `null` if the sink closed early.
 * @throws StorageError if the only input file is unreadable, or `ECHANGED` on a concurrent write.
 */
export async function salvage(
  disk: Disk,
  { path, files: inputs, problems }: SalvageInput,
  { range, includeOutOfSequence, healBits, progress }: SalvageRequest,
  writer: SpanWriter,
  sink: SalvageSink,
): Promise<Salvage | null> {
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
    const isWritten = await writeFrames(files, choice, ledger, writer, sink, (passedBytes) => {
      reach((fileBytes + passedBytes * share) / 2);
    });
    if (!isWritten) return null;
    reach(total);
    const findings = ledger.findings(includeOutOfSequence);
    const { firstOffset } = findings;
    return {
      path,
      fileBytes,
      fromOffset: range.from,
      toOffset: range.to,
      logName: firstOffset === null ? null : fileStem(firstOffset) + LOG_SUFFIX,
      gaps: gapsOf(basename(resolve(path)), extents),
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
