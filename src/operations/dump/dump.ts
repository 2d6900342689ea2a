import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { sizeOf, type FileTarget } from '../../engine/copies/file-targets.js';
import type { StoredRecord } from '../../format/frame/stored-record.js';
import { runToEnd } from '../../format/scan/walk.js';
import { gapsOf, unreadExtent, type FileExtent } from '../../policy/findings/logs/gap.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { withWholePieces } from '../../engine/quarantine/whole-pieces.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import {
  dumpFileSteps,
  type DumpedRecords,
  type DumpOptions,
  type FileDamage,
} from './dump-file.js';

export interface DumpEnd {
  readonly records: number;
  /** What lies between the records, or behind them where no limit ended the dump. */
  readonly damages: readonly FileDamage[];
  /** Where the files that were read do not follow each other. */
  readonly gaps: readonly SegmentGap[];
  readonly errors: readonly Problem[];
}

/**
 * Yields the records of a log's files in order, where they lie, and numbers now and then. Records are to be
 * taken before the next step. What is damaged or cannot be read ends its file, and no other.
 *
 * @param files of one log, in the order of their base offsets.
 */
export function* dumpSteps(
  ownDisk: Disk,
  files: readonly FileTarget[],
  options: DumpOptions,
): Generator<number | DumpedRecords, DumpEnd> {
  const disk = withWholePieces(ownDisk);
  const dumpedFiles = filesInOrder(files, options);
  const { progress } = options;
  progress?.begin(bytesToRead(disk, dumpedFiles, options), 'bytes');
  try {
    return yield* dumpInTurn(disk, dumpedFiles, options);
  } finally {
    progress?.end();
  }
}

/** `null` where it is not known: a limit ends the dump anywhere, and an index leads past the front of a file. */
function bytesToRead(
  disk: Disk,
  files: readonly FileTarget[],
  { fromOffset, limit }: DumpOptions,
): number | null {
  const isWhole = limit === Infinity && files.every(({ baseOffset }) => baseOffset >= fromOffset);
  return isWhole ? sumOf(files, (file) => sizeOf(disk, file)) : null;
}

function* dumpInTurn(
  disk: Disk,
  files: readonly FileTarget[],
  options: DumpOptions,
): Generator<number | DumpedRecords, DumpEnd> {
  const damages: FileDamage[] = [];
  const errors: Problem[] = [];
  const extents: FileExtent[] = [];
  let records = 0;
  const sumUp = (): DumpEnd => {
    const inOrder = options.reverse ? extents.toReversed() : extents;
    const gaps = files[0] ? gapsOf(files[0].segment, inOrder) : [];
    return { records, damages, gaps, errors };
  };
  const countRecords = function* (
    fileRecords: Iterable<StoredRecord>,
  ): Generator<StoredRecord, void> {
    for (const record of fileRecords) {
      records++;
      yield record;
      if (records === options.limit) return;
    }
  };
  for (const file of files) {
    extents.push(unreadExtent(file));
    try {
      for (const step of dumpFileSteps(disk, file, options)) {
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
        } else if ('problem' in step) {
          errors.push(step.problem);
        } else {
          const stepRecords = countRecords(step.records);
          yield { source: step.source, records: stepRecords };
          // Records that nobody took were dumped all the same.
          runToEnd(stepRecords);
        }
        if (records === options.limit) return sumUp();
      }
    } catch (error) {
      errors.push(toProblem(file.path, error));
    }
  }
  return sumUp();
}

/** Leaves out the files that end before the offset asked for: those with a next one that starts up to it. */
function filesInOrder(
  files: readonly FileTarget[],
  { fromOffset, reverse }: DumpOptions,
): readonly FileTarget[] {
  const first = files.findLastIndex(({ baseOffset }) => baseOffset <= fromOffset);
  const dumpedFiles = files.slice(Math.max(0, first));
  return reverse ? dumpedFiles.reverse() : dumpedFiles;
}
