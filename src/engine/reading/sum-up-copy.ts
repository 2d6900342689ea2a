import { basename } from 'node:path';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { Md5 } from '../../format/digest/md5.js';
import { FORMATS } from '../../format/frame-format.js';
import { isDamage } from '../../format/scan/tail.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import {
  isCorrupt,
  type ComparedFile,
  type CopyStatus,
  type UnreachableRange,
} from '../../policy/segment/model/copy-holding.js';
import { mayHaveSeveralRecords } from '../../policy/segment/assess/saved-tails.js';
import { isPossiblyEmbedded } from '../../policy/segment/digests/possibly-embedded.js';
import { mergeRanges, subtractRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import { rangeOfRun, unfinishedWriteIn } from '../../policy/segment/model/outline.js';
import type { Run } from '../../policy/segment/frame-runs/catalogue.js';
import { isHealable } from '../../policy/segment/frame-runs/corrupt-regions.js';
import {
  NOT_SEARCHED,
  extentOf,
  gapsOf,
  type FileExtent,
} from '../../policy/segment/findings/logs.js';
import { isMissingLog, unfinishedIn, type CopyFiles } from '../copies/copy-files.js';
import { readSettled } from '../copies/settled-marker.js';
import { orProblem } from '../runtime/problem.js';
import { unreadable, type CopyReading } from './copy-reading.js';
import type { FileDigests } from './digester.js';
import { OpenFiles } from './open-files.js';
import { flawsOf, type ReadCopy, newerDataIn } from './read-copies.js';
import type { ReadFile } from './read-in-lockstep.js';
import { findReplacedOffsets } from './replaced-offsets.js';
import { isBadSector } from '../runtime/bad-sectors.js';
import { findNestedLogs } from '../copies/unread-logs.js';
import { checkStrayFiles } from '../copies/stray-files.js';
import {
  compareWithLiveCopy,
  cutOfLiveCopy,
  liveDirectoryOf,
  startsWithLiveCopy,
} from '../copies/saved-copies.js';
import { endOfRecords, nextOffsetOf, startOfRecords } from '../../policy/common/file-offsets.js';
import { lossIfSealed } from './loss-if-sealed.js';
import { isNewerData } from '../../format/newer-data.js';

/**
 * Summarises a copy in the form that inventories use. The copy must have been read with digests.
 *
 * @param substitute the value to report as the copy's digest. Required if records were not hashed.
 */
export function sumUpCopy(disk: Disk, copy: ReadCopy, substitute?: string): CopyReading {
  const reading = sumUpFiles(disk, copy, substitute);
  const newer = newerDataIn(disk, copy);
  if (newer.length === 0) return reading;

  // An unreadable copy reports only its first error, but no error may hide that the copy must stay as it is.
  const others = reading.problems.filter((problem) => !isNewerData(problem));
  return { ...reading, problems: [...newer, ...others] };
}

function sumUpFiles(disk: Disk, copy: ReadCopy, substitute: string | undefined): CopyReading {
  const { path, listing, files: readings, failures } = copy;
  const errors = readings.flatMap(({ unread, unreadIndex }) => unread ?? unreadIndex ?? []);
  const problems = [...failures, ...errors.filter((error) => !isBadSector(error))].slice(0, 1);
  if (listing && !listing.problems.every(isMissingLog)) return unreadable(listing.problems);
  const claim =
    listing && problems.length === 0
      ? orProblem(path, problems, () => readSettled(disk, listing))
      : null;
  if (!listing || !claim) return unreadable(problems);

  const files = readings.map((reading) => comparedFile(reading, substitute));
  const [first] = files;
  const damaged = readings.flatMap(({ damage }) => damage ?? []);
  const last = readings.at(-1);
  const filled = mergeRanges(readings.flatMap(({ file }) => file.filled));
  const behindDamage = readings.flatMap((file) => rangesAfterCorruption(file, file === last));
  const isUnfinished =
    last !== undefined &&
    unfinishedWriteIn({ ...last.file, source: 0 }) === 'dropped' &&
    ['ok', 'empty'].includes(statusOf(readings.slice(0, -1)));
  const lostIfSealed = lossIfSealed(disk, copy);
  const holding = {
    status: statusOf(readings),
    fenced: listing.fenced,
    records: sumOf(readings, ({ scanned }) => scanned.records),
    bytes: sumOf(readings, ({ scanned }) => scanned.logicalBytes),
    firstOffset: first ? startOfRecords(first) : null,
    nextOffset: last ? endOfRecords(last.scanned) : null,
    gaps: gapsOf(basename(path), readings.map(extentOfFile)),
    digest: substitute ?? digestOfRecords(last),
    trailing: sumOf(readings, (file) => digestsOf(file).trailing),
    files,
    ...(filled.length > 0 && { filled }),
    ...(isUnfinished && { unfinishedWrite: true as const }),
    ...(behindDamage.length > 0 && { behindDamage }),
    ...(lostIfSealed.length > 0 && { lostIfSealed }),
  };
  const backups = compareBackups(disk, listing);
  const corruption =
    backups.isSavedCopy && isCorrupt(holding)
      ? orProblem(path, problems, () => corruptSavedCopy(disk, copy, listing, backups.differs))
      : {};
  if (!corruption) return unreadable(problems);
  const { strayFiles, replacedOffsets } = backups;
  const nestedLogs = listing.hasFolders ? findNestedLogs(disk, path) : [];
  return {
    holding,
    ...(nestedLogs.length > 0 && { nestedLogs }),
    ...(strayFiles.length > 0 && { strayFiles }),
    ...(listing.hasOtherContents && { hasOtherContents: true as const }),
    ...(backups.differs && { differsFromLive: true as const }),
    ...(replacedOffsets.length > 0 && { replacedOffsets }),
    ...corruption,
    problems: [...listing.problems, ...errors],
    scanned: readings.map(({ scanned }) => scanned),
    ...claim,
    ...(damaged.length > 0 && { damaged }),
    ...unfinishedIn(listing),
  };
}

/** Compares a saved copy, or the stray files of a live copy, with the live log files. */
function compareBackups(disk: Disk, listing: CopyFiles) {
  const saved = compareWithLiveCopy(disk, listing);
  const ownLogs = saved?.ownLogs ?? [];
  const strayFiles = saved?.otherFiles ?? checkStrayFiles(disk, listing.strayPaths);
  const differing = [...ownLogs, ...strayFiles].flatMap(({ path, mayHaveRecords }) =>
    mayHaveRecords ? path : [],
  );
  return {
    isSavedCopy: saved !== null,
    differs: ownLogs.some(({ mayHaveRecords }) => mayHaveRecords),
    strayFiles,
    replacedOffsets: findReplacedOffsets(disk, differing, liveDirectoryOf(listing)),
  };
}

/** The tail matters only if the live copy lacks some of the saved bytes, so most backups are not read again. */
function corruptSavedCopy(
  disk: Disk,
  copy: ReadCopy,
  listing: CopyFiles,
  differs: boolean,
): Pick<CopyReading, 'extendsLive' | 'tail'> {
  const last = itemAt(copy.files, copy.files.length - 1);
  const cut = differs ? null : cutOfLiveCopy(disk, listing);
  if (!differs && cut === null) return {};
  const tail = readTail(disk, copy);
  const lacksRecords =
    cut === null ||
    cut > last.scanned.validBytes ||
    mayHaveSeveralRecords(nextOffsetOf(last.scanned), tail?.frames) ||
    hasHealableTail(disk, last);
  return {
    ...(tail && { tail }),
    ...(lacksRecords && startsWithLiveCopy(disk, listing) && { extendsLive: true }),
  };
}

/** A repair restores such a record, so a live copy that lacks it is not the result of an accepted loss. */
function hasHealableTail(disk: Disk, reading: ReadFile): boolean {
  const start = { position: reading.scanned.validBytes, offset: nextOffsetOf(reading.scanned) };
  return withFile(disk, reading.file.path, (file) =>
    isHealable({ source: new TolerantSource(file), ...start }),
  );
}

function readTail(disk: Disk, copy: ReadCopy): CopyReading['tail'] {
  const files = new OpenFiles(disk);
  try {
    return flawsOf(copy, files).tail;
  } finally {
    files.close();
  }
}

/** Corruption in any log file takes precedence over a bad index, which loses no records. */
function statusOf(files: readonly ReadFile[]): Exclude<CopyStatus, 'missing' | 'unreadable'> {
  const damage = files.map(({ scanned }) => scanned.classification).find(isDamage);
  if (damage) return damage;
  if (files.length === 0) return 'empty';
  return files.some(({ file }) => file.badIndex) ? 'bad_index' : 'ok';
}

function comparedFile(reading: ReadFile, substitute: string | undefined): ComparedFile {
  const {
    baseOffset,
    sizeBytes,
    records,
    holes,
    validBytes,
    format,
    logicalBytes,
    firstOutOfSequencePosition,
    firstUnreadablePosition,
  } = reading.scanned;
  const { namedEnd } = reading.file;
  return {
    baseOffset,
    size: sizeBytes,
    // The copy's records and a file's size determine the bytes of an intact record file.
    md5: digestsOf(reading).file ?? `${substitute}-${sizeBytes}`,
    records,
    valid: validBytes,
    ...(holes && { holes, recordBytes: logicalBytes }),
    ...(!FORMATS[format].countsBySize && { logicalBytes }),
    ...(firstOutOfSequencePosition !== undefined && { firstOutOfSequencePosition }),
    ...(firstUnreadablePosition !== undefined && { firstUnreadablePosition }),
    ...(namedEnd !== null && { namedEnd }),
  };
}

function digestOfRecords(last: ReadFile | undefined): string {
  const records = last ? digestsOf(last).records : new Md5();
  if (!records) throw new RangeError('the records of a copy were not hashed');
  return records.copy().digest();
}

function digestsOf({ digests }: ReadFile): FileDigests {
  if (!digests) throw new RangeError('a copy was read without its digests');
  return digests;
}

function extentOfFile(reading: ReadFile): FileExtent {
  const { baseOffset, sizeBytes: fileBytes, validBytes, format, classification } = reading.scanned;
  const beyond = isDamage(classification) ? NOT_SEARCHED : null;
  return extentOf({
    path: reading.file.path,
    baseOffset,
    nextOffset: nextOffsetOf(reading.scanned),
    fileBytes,
    validBytes,
    format,
    beyond,
  });
}

function rangesAfterCorruption(reading: ReadFile, isLast: boolean): UnreachableRange[] {
  const { file, runs, mayBeDiscarded } = reading;
  // A node only runs recovery on the last file of a copy.
  const discarded = isLast && mayBeDiscarded;
  return [false, true].flatMap((doubtful) => {
    const group = runs.filter((run) => isPossiblyEmbedded(run, file.sizeBytes) === doubtful);
    return foundFrom(nextOffsetOf(reading.scanned), group).map((range) => ({
      ...range,
      discarded,
      doubtful,
    }));
  });
}

/** Returns the offsets, from `next` onwards, of intact records found after a corruption. */
function foundFrom(next: bigint, runs: readonly Run[]): OffsetRange[] {
  const finds = mergeRanges(runs.filter(({ chain }) => !chain).map(rangeOfRun));
  return subtractRanges(finds, [{ first: 0n, last: next - 1n }]);
}
