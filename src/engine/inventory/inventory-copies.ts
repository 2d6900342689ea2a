import { itemAt } from '../../basics/lists.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import type { TailClass } from '../../format/scan/tail.js';
import type { ComparedFile, CopyHolding } from '../../policy/segment/model/copy-holding.js';
import { areSameRuns } from '../../policy/segment/digests/differ-by-records.js';
import type { DigestedRange, RangeRule } from '../../policy/segment/model/digested-range.js';
import { digestRanges } from '../../policy/segment/digests/digest-ranges.js';
import { digestRuns, NO_DIGESTS, type Digests } from '../../policy/segment/digests/digests.js';
import { combineDigests, rangeStreamFor } from '../../policy/segment/digests/range-hash.js';
import type { Run } from '../../policy/segment/frame-runs/catalogue.js';
import { subtractFromRange, type OffsetRange } from '../../basics/offset-ranges.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { supportsBatches } from '../copies/root-release.js';
import { claimOf } from '../copies/settled-marker.js';
import { unreadable, type CopyReading } from '../reading/copy-reading.js';
import { OpenFiles } from '../reading/open-files.js';
import {
  readCopiesSteps,
  runsOf,
  flawsOf,
  whyUnchangeable,
  type CopiesToRead,
  type ReadCopy,
} from '../reading/read-copies.js';
import { sumUpCopy } from '../reading/sum-up-copy.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import {
  hasDeclaredHoles,
  inventoriedMeasures,
  measureCopy,
  UNMEASURED,
  type CopyInventory,
} from './take-inventory.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';
import { nextOffsetOf, hasInvalidFrames } from '../../policy/common/file-offsets.js';

/** A summary of a copy's contents, sufficient to compare it without access to its files. */
type InventoriedLog = CopyHolding &
  Digests & {
    readonly files: readonly InventoriedFile[];
    /** Offsets between the ranges. */
    readonly missing: readonly OffsetRange[];
  };

interface InventoriedFile extends ComparedFile {
  readonly classification: TailClass;
  /** Intact frames after the first invalid byte of a torn file. */
  readonly framesBeyond: number;
}

/** The fields shared with a size-only inventory; `null` where measuring failed. */
type Measured = Omit<CopyInventory, 'segment' | 'shard'>;

/** A copy's entry in an inventory taken with `--records`. */
export interface InventoriedCopy extends Measured {
  /** Why commands would refuse to change the copy; absent if it can be changed. */
  readonly refusal?: string;
  readonly strayFiles?: readonly StrayFile[];
  readonly hasOtherContents?: true;
  readonly nestedLogs?: readonly string[];
  readonly differsFromLive?: true;
  readonly extendsLive?: true;
  readonly replacedOffsets?: readonly OffsetRange[];
  readonly log: InventoriedLog;
  readonly errors: readonly Problem[];
}

/** An inventory entry with the copy's location. */
export interface InventoryLine extends InventoriedCopy {
  /** The name of the segment directory. */
  readonly segment: string;
  /** The shard number; `null` if the copy is directly in the log directory. */
  readonly shard: bigint | null;
}

export interface CopiesToInventory extends Pick<CopiesToRead, 'paths' | 'cachedListings'> {
  readonly rule: RangeRule;
}

/**
 * Builds inventory entries for a segment's copies, hashing identical copies only once. Periodically
 * yields the total bytes read.
 *
 * If the rule has a key, a copy's digest is derived from its range digests to avoid a second hash.
 *
 * @param hashesRecords disables that shortcut, which requires increasing offsets.
 */
export function* inventoryCopiesSteps(
  disk: Disk,
  { paths, cachedListings, rule }: CopiesToInventory,
  hashesRecords = false,
): Interruptible<InventoriedCopy[]> {
  const { key = null } = rule;
  const isDerived = key !== null && !hashesRecords;
  const stream = rangeStreamFor(rule);
  const segmentRead = yield* readCopiesSteps(disk, {
    paths,
    cachedListings,
    endOffset: null,
    live: true,
    tolerant: true,
    onFrames: stream,
    hashing: { key, scope: isDerived ? 'batch_files' : 'all' },
  });
  // The stream counts offsets from each file's start, which is wrong after a hole.
  const isStreamed =
    !stream.isBroken &&
    segmentRead.copies[0]?.failures.length === 0 &&
    segmentRead.copies[0].files.every(({ scanned }) => !scanned.holes);
  const streamed = isStreamed ? stream.finish() : null;
  const files = new OpenFiles(disk);
  try {
    const originals: { readonly runs: readonly Run[]; readonly digests: Digests }[] = [];
    const copies: InventoriedCopy[] = [];
    for (const [at, copy] of segmentRead.copies.entries()) {
      if (isDerived && !isInOrder(copy)) {
        copies.push(...(yield* inventoryCopiesSteps(disk, { paths: [copy.path], rule }, true)));
        continue;
      }
      const prefix = at === 0 ? streamed : null;
      const substitute = isDerived
        ? combineDigests(
            prefix ?? (yield* digestRanges(chainOf(copy), files.of(segmentRead.files), rule)),
          )
        : undefined;
      const reading = sumUpCopy(disk, copy, substitute);
      const runs = reading.scanned ? runsOf(copy) : [];
      const twin = originals.find((one) => areSameRuns(one.runs, runs));
      const digests =
        twin?.digests ??
        (reading.holding.files.some(hasInvalidFrames) ? null : streamedDigests(prefix, runs)) ??
        (yield* digestRuns(runs, files.of(segmentRead.files), rule));
      if (!twin) originals.push({ runs, digests });
      const log = inventoriedLog(reading, {
        ...digests,
        ...(reading.scanned && flawsOf(copy, files)),
      });
      const refusal = whyUnchangeable(disk, copy);
      copies.push({
        ...measure(disk, copy.path, reading),
        ...(refusal !== null && { refusal }),
        ...(reading.strayFiles && { strayFiles: reading.strayFiles }),
        ...(reading.hasOtherContents && { hasOtherContents: true }),
        ...(reading.nestedLogs && { nestedLogs: reading.nestedLogs }),
        ...(reading.differsFromLive && { differsFromLive: true }),
        ...(reading.extendsLive && { extendsLive: true }),
        ...(reading.replacedOffsets && { replacedOffsets: reading.replacedOffsets }),
        log,
        errors: reading.problems,
      });
    }
    return copies;
  } finally {
    files.close();
  }
}

/**
 * Returns the digests computed during the scan. Returns `null` if they do not cover exactly the
 * intact records, because records follow a corruption or the read failed.
 */
function streamedDigests(
  ranges: readonly DigestedRange[] | null,
  runs: readonly Run[],
): Digests | null {
  const isSeen = runs.length > 0 && runs.every(({ chain }) => chain);
  return isSeen && ranges ? { ranges, doubtful: [] } : null;
}

/** Whether the valid prefixes have strictly increasing offsets, so that ranges describe them. */
function isInOrder({ files }: ReadCopy): boolean {
  return files.every(({ scanned }, at) => {
    const next = files[at + 1]?.scanned.baseOffset;
    const overlaps = next !== undefined && next < nextOffsetOf(scanned);
    return !overlaps && !hasInvalidFrames(scanned);
  });
}

/** The runs of the valid prefixes; none if the copy could not be read completely. */
function chainOf(copy: ReadCopy): Run[] {
  return copy.failures.length > 0 ? [] : runsOf(copy).filter(({ chain }) => chain);
}

/** Returns the size-only inventory fields, reusing the scan's results if possible. */
function measure(disk: Disk, path: string, reading: CopyReading): Measured {
  const { holding, unfinished } = reading;
  const hasHoles =
    orProblem(path, [], () => hasDeclaredHoles(disk, listCopyFiles(disk, path))) === true;
  const hasBatches = holding.files.some((file) => file.logicalBytes !== undefined);
  if (holding.fenced !== null && !hasBatches && !hasHoles) {
    const storedBytes = holding.files.reduce((sum, { size }) => sum + BigInt(size), 0n);
    return {
      storedBytes,
      fenced: holding.fenced,
      ...claimOf(reading),
      ...(unfinished && { unfinished }),
    };
  }
  // Discard errors here: the scan has already reported them.
  return inventoriedMeasures(
    orProblem(path, [], () =>
      measureCopy(
        disk,
        listCopyFiles(disk, path),
        holding.fenced !== null || hasHoles || supportsBatches(disk, logRootOfCopy(path)),
      ),
    ),
  );
}

/** The entry for a copy that exists but could not be read. */
export function unreadCopy(errors: readonly Problem[]): InventoriedCopy {
  return { ...UNMEASURED, log: inventoriedLog(unreadable([]), NO_DIGESTS), errors };
}

function inventoriedLog(
  { holding, scanned }: Pick<CopyReading, 'holding' | 'scanned'>,
  digests: Digests,
): InventoriedLog {
  const files = (scanned ?? []).map(({ classification, framesBeyond }, at): InventoriedFile => {
    return { ...itemAt(holding.files, at), classification, framesBeyond };
  });
  return { ...holding, files, ...digests, missing: holesOf(digests) };
}

function holesOf({ ranges }: Digests): OffsetRange[] {
  const [first] = ranges;
  const last = ranges.at(-1);
  return first && last ? subtractFromRange({ first: first.first, last: last.last }, ranges) : [];
}
