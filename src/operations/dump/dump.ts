/*
 * `malachi dump` streams records copy by copy and file by file. It uses the sidecar index to seek
 * to the start offset. reverse.ts implements reading backwards.
 */
import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { sizeOf, type FileTarget } from '../../engine/copies/file-targets.js';
import type { StoredRecord } from '../../format/frame/stored-record.js';
import { runToEnd } from '../../format/scan/walk.js';
import { gapsOf, unreadExtent, type FileExtent } from '../../policy/segment/findings/logs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import {
  dumpFileSteps,
  type DumpedRecords,
  type DumpOptions,
  type FileDamage,
} from './dump-file.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { VolumeLosses } from '../../engine/cluster/volume-losses.js';
import type { DeclaredLoss } from '../../policy/segment/findings/declared-loss.js';

export interface DumpEnd {
  readonly records: number;
  /** Corruption between the dumped records, or after them unless the limit ended the dump. */
  readonly damages: readonly FileDamage[];
  /** Offset discontinuities between the files that were read. */
  readonly gaps: readonly SegmentGap[];
  /** The offsets that were skipped because a seal declares them lost. They are no findings. */
  readonly lost: readonly DeclaredLoss[];
  readonly errors: readonly Problem[];
}

/**
 * Yields records in order without copying them, interleaved with progress positions.
 * Consume each group of records before resuming the generator. Corruption or a read error ends only
 * the affected file.
 *
 * @param files in output order, with each copy's files sorted by base offset.
 */
export function* dumpSteps(
  ownDisk: Disk,
  files: readonly FileTarget[],
  options: DumpOptions,
): Generator<number | DumpedRecords, DumpEnd> {
  const disk = withPaddedBackups(ownDisk);
  const copies = [...Map.groupBy(files, ({ path }) => dirname(path)).values()].map((copyFiles) =>
    filesInOrder(copyFiles, options),
  );
  if (options.reverse) copies.reverse();
  const { progress } = options;
  progress?.begin(bytesToRead(disk, copies.flat(), options), 'bytes');
  try {
    return yield* dumpCopies(disk, copies, options);
  } finally {
    progress?.end();
  }
}

export const NOTHING_DUMPED: DumpEnd = { records: 0, damages: [], gaps: [], lost: [], errors: [] };

/** Runs a dump, handling signals between steps. Stops and returns `null` if `use` returns `false`. */
export async function forEachGroup(
  steps: ReturnType<typeof dumpSteps>,
  use: (records: DumpedRecords) => Promise<boolean>,
): Promise<DumpEnd | null> {
  try {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      if (typeof step.value === 'object' && !(await use(step.value))) return null;
      await yieldToEventLoop();
    }
  } finally {
    // Always close the file and clear the progress line.
    steps.return(NOTHING_DUMPED);
  }
}

/** Returns `null` if a limit or an index seek makes the total unpredictable. */
function bytesToRead(
  disk: Disk,
  files: readonly FileTarget[],
  { fromOffset, limit }: DumpOptions,
): number | null {
  const readsAllBytes =
    limit === Infinity && files.every(({ baseOffset }) => baseOffset >= fromOffset);
  return readsAllBytes ? sumOf(files, (file) => sizeOf(disk, file)) : null;
}

function* dumpCopies(
  disk: Disk,
  copies: readonly (readonly FileTarget[])[],
  options: DumpOptions,
): Generator<number | DumpedRecords, DumpEnd> {
  // A limit normally selects small reads, but a search may read any amount before it is reached.
  const isSearch = options.filter !== undefined || copies.length > 1;
  const fileOptions = isSearch ? { ...options, limit: Infinity } : options;
  const losses = new VolumeLosses(disk);
  const ends: DumpEnd[] = [];
  let records = 0;
  for (const files of copies) {
    const end = yield* dumpFiles(disk, files, fileOptions, options.limit - records, losses);
    ends.push(end);
    records += end.records;
    if (records === options.limit) break;
  }
  return {
    records,
    damages: ends.flatMap((end) => end.damages),
    gaps: ends.flatMap((end) => end.gaps),
    lost: ends.flatMap((end) => end.lost),
    errors: ends.flatMap((end) => end.errors),
  };
}

/** Yields at most `limit` records of one copy. */
function* dumpFiles(
  disk: Disk,
  files: readonly FileTarget[],
  options: DumpOptions,
  limit: number,
  losses: VolumeLosses,
): Generator<number | DumpedRecords, DumpEnd> {
  const damages: FileDamage[] = [];
  const holes: DeclaredLoss[] = [];
  const errors: Problem[] = [];
  const extents: FileExtent[] = [];
  let records = 0;
  const summarize = (): DumpEnd => {
    const inOrder = options.reverse ? extents.toReversed() : extents;
    // A quarantine entry has only the parts that a change removed.
    const found = files[0] && !files[0].alone ? gapsOf(files[0].segment, inOrder) : [];
    const { gaps, declared } = losses.explainGaps(found);
    return { records, damages, gaps, lost: [...holes, ...declared], errors };
  };
  const countRecords = function* (
    fileRecords: Iterable<StoredRecord>,
  ): Generator<StoredRecord, void> {
    for (const record of fileRecords) {
      records++;
      yield record;
      if (records === limit) return;
    }
  };
  for (const file of files) {
    extents.push(unreadExtent(file));
    try {
      for (const step of dumpFileSteps(disk, file, options, losses)) {
        if (typeof step === 'object' && 'damage' in step) {
          damages.push(step.damage);
          continue;
        }
        if (typeof step === 'object' && 'extent' in step) {
          extents[extents.length - 1] = step.extent;
          continue;
        }
        if (typeof step === 'number') {
          yield step;
        } else if ('lost' in step) {
          holes.push(step.lost);
        } else if ('problem' in step) {
          errors.push(step.problem);
        } else {
          const stepRecords = countRecords(step.records);
          yield { file, source: step.source, records: stepRecords };
          // Count the records that the consumer did not iterate over.
          runToEnd(stepRecords);
        }
        if (records === limit) return summarize();
      }
    } catch (error) {
      errors.push(toProblem(file.path, error));
    }
  }
  return summarize();
}

/** Skips the files that end before `fromOffset`, based on the next file's base offset. */
function filesInOrder(
  files: readonly FileTarget[],
  { fromOffset, reverse }: DumpOptions,
): readonly FileTarget[] {
  const start = files.findLast(({ baseOffset }) => baseOffset <= fromOffset);
  // After an undo, a quarantine entry can have two pieces of one log file.
  const first = files.findIndex(({ baseOffset }) => baseOffset === start?.baseOffset);
  const dumpedFiles = files.slice(Math.max(0, first));
  return reverse ? dumpedFiles.reverse() : dumpedFiles;
}
