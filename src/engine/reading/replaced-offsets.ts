/*
 * Compares a backup in the log directory with the live copy on the same host, record by record.
 * Example: the operator saved the only copy as s0.bak, and truncated s0 after offset 3. The node gave offsets 4 to 8 to
 * new records, and later sealed the segment. Only the backup still has the original records at those offsets.
 */
import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { logNameIn, parseLogName } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import {
  commonRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../basics/offset-ranges.js';
import { differByRecords } from '../../policy/segment/digests/differ-by-records.js';
import { rangeOfRun } from '../../policy/segment/model/outline.js';
import type { Run } from '../../policy/segment/frame-runs/catalogue.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { orProblem } from '../runtime/problem.js';
import { OpenFiles } from './open-files.js';
import { backupRunsOf, runsOf } from './read-copies.js';
import { readInLockstep, type ReadFile } from './read-in-lockstep.js';

/**
 * Returns the offsets at which a backup has an intact record, and the live copy has another. The encoding and the
 * positions of the records do not matter. Files that cannot be read are skipped: their own reading reports the error.
 *
 * @param backups the files that are not contained in the live copy. Each is named after a base offset.
 */
export function findReplacedOffsets(
  disk: Disk,
  backups: readonly string[],
  liveDirectory: string,
): OffsetRange[] {
  const reader = new LogReader(disk);
  const files = backups.flatMap((path) => reader.read(path) ?? []);
  // A compressed file has no run.
  if (runsOf({ files }).length === 0) return [];
  const listing = orProblem(liveDirectory, [], () => listCopyFiles(disk, liveDirectory));
  if (!listing) return [];
  const liveFiles = listing.logFiles.flatMap(({ path }) => reader.read(path) ?? []);
  // Frames after a corruption may be those of a misdirected write. They are compared once the live copy is repaired.
  const liveRuns = runsOf({ files: liveFiles }).filter(({ chain }) => chain);

  const openFiles = new OpenFiles(disk);
  const replacedIn = (backup: ReadFile): OffsetRange[] => {
    const runs = backupRunsOf({ files: [backup] }, openFiles);
    const copies = [
      { node: 'backup', runs },
      { node: 'live', runs: liveRuns },
    ];
    const differing = runToEnd(differByRecords(copies, openFiles.of(reader.files)));
    const inBoth = commonRanges(offsetsOf(runs), offsetsOf(liveRuns));
    // The live copy may since have got the real record for a placeholder.
    return subtractRanges(commonRanges(inBoth, differing), backup.file.filled);
  };
  try {
    return mergeRanges(
      files.flatMap((backup) => orProblem(backup.file.path, [], () => replacedIn(backup)) ?? []),
    );
  } finally {
    openFiles.close();
  }
}

function offsetsOf(runs: readonly Run[]): OffsetRange[] {
  return mergeRanges(runs.map(rangeOfRun));
}

/** Reads single files, and numbers them for `Run.file`. */
class LogReader {
  readonly files = new Map<number, ReadFile['file']>();
  readonly #disk: Disk;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  read(path: string): ReadFile | undefined {
    const logName = logNameIn(basename(path));
    const number = this.files.size;
    let reading: ReadFile | undefined;
    const request = {
      path,
      baseOffset: logName === null ? null : parseLogName(logName),
      sealed: false,
      indexed: false,
      manifested: false,
      number,
      hashing: null,
      before: null,
      onFrames: null,
      onRead: (file: ReadFile) => {
        reading = file;
        this.files.set(number, file.file);
      },
      onFailed: () => {},
    };
    runToEnd(
      readInLockstep(this.#disk, [request], { endOffset: null, tolerant: true, live: true }),
    );
    return reading;
  }
}
