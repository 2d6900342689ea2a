import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import type { TailClass } from '../../format/scan/tail.js';
import type { ComparedFile, CopyHolding } from '../../policy/holdings/copy-holding.js';
import { hasFalseFrames } from '../../policy/holdings/copy-holding.js';
import type { RangeRule } from '../../policy/holdings/held-range.js';
import type { Holdings } from '../../policy/holdings/holdings.js';
import { holdingsOf, NO_HOLDINGS } from '../../policy/holdings/holdings.js';
import { RangeStream } from '../../policy/holdings/range-stream.js';
import type { Run } from '../../policy/repair/catalogue.js';
import type { Stretch } from '../../policy/holdings/stretches.js';
import { without } from '../../policy/holdings/stretches.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { takesBatches } from '../copies/root-release.js';
import { claimOf } from '../copies/settled-marker.js';
import type { CopyReading } from '../reading/copy-reading.js';
import { unreadable } from '../reading/copy-reading.js';
import { OpenFiles } from '../reading/open-files.js';
import { readCopiesSteps, runsOf, tailOf } from '../reading/read-copies.js';
import type { CopiesToRead } from '../reading/read-copies.js';
import { sumUpCopy } from '../reading/sum-up-copy.js';
import type { Problem } from '../work/problem.js';
import { orProblem } from '../work/problem.js';
import type { CopyInventory } from './take-inventory.js';
import { measureCopy, UNMEASURED } from './take-inventory.js';

/** What an inventory says of a copy whose files were read: all that comparing it asks of them. */
export type RecordedLog = CopyHolding &
  Holdings & {
    readonly files: readonly RecordedFile[];
    /** Offsets between the ranges. */
    readonly missing: readonly Stretch[];
  };

export interface RecordedFile extends ComparedFile {
  readonly classification: TailClass;
  /** Whole frames behind the first unreadable byte of a torn file. */
  readonly framesBeyond: number;
}

/** As in an inventory of sizes; null for what could not be measured. */
type Measured = Omit<CopyInventory, 'segment' | 'shard'>;

/** One copy as an inventory of records lists it. */
export interface CopyRecorded extends Measured {
  readonly log: RecordedLog;
  readonly errors: readonly Problem[];
}

/** The same with where it was found. */
export interface CopyRecords extends CopyRecorded {
  /** Name of its directory. */
  readonly segment: string;
  /** Number of the shard directory that it lies in; null for the root itself. */
  readonly shard: bigint | null;
}

export interface CopiesToRecord extends Pick<CopiesToRead, 'paths' | 'early'> {
  readonly rule: RangeRule;
}

/**
 * Reads copies of a segment for an inventory, in step: those that are the same are digested once. Yields how many bytes
 * were read, now and then.
 */
export function* recordCopiesSteps(
  disk: Disk,
  { paths, early, rule }: CopiesToRecord,
): Steps<CopyRecorded[]> {
  const seen = new RangeStream(rule);
  const read = yield* readCopiesSteps(disk, {
    paths,
    early,
    endOffset: null,
    live: true,
    onFrames: seen,
  });
  const files = new OpenFiles(disk);
  try {
    const known: { readonly runs: readonly Run[]; readonly holdings: Holdings }[] = [];
    const copies: CopyRecorded[] = [];
    for (const [at, copy] of read.copies.entries()) {
      const reading = sumUpCopy(disk, copy);
      const runs = reading.scanned ? runsOf(copy) : [];
      const same = known.find((one) => isSame(one.runs, runs));
      const holdings =
        same?.holdings ??
        (at === 0 && !reading.facts.files.some(hasFalseFrames) ? seenWhole(seen, runs) : null) ??
        (yield* holdingsOf(runs, files.of(read.files), rule));
      if (!same) known.push({ runs, holdings });
      const log = recordedLog(reading, {
        ...holdings,
        ...(reading.scanned && tailOf(copy, files)),
      });
      copies.push({ ...measure(disk, copy.path, reading), log, errors: reading.problems });
    }
    return copies;
  } finally {
    files.close();
  }
}

/** Copies that were read in step share their runs. */
function isSame(a: readonly Run[], b: readonly Run[]): boolean {
  return a.length === b.length && a.every((run, at) => run === b[at]);
}

/** `null` if more counts, or less, than the frames that were seen: those behind damage, or of a copy that failed. */
function seenWhole(seen: RangeStream, runs: readonly Run[]): Holdings | null {
  const isSeen = runs.length > 0 && runs.every(({ chain }) => chain);
  const ranges = isSeen ? seen.finish() : null;
  return ranges && { ranges, doubtful: [] };
}

/** What an inventory of sizes would say; of a copy that was read it is known. */
function measure(disk: Disk, path: string, reading: CopyReading): Measured {
  const { facts, unfinished } = reading;
  if (facts.fenced !== null && facts.files.every((file) => file.logicalBytes === undefined)) {
    const storedBytes = facts.files.reduce((sum, { size }) => sum + BigInt(size), 0n);
    return {
      storedBytes,
      fenced: facts.fenced,
      ...claimOf(reading),
      ...(unfinished && { unfinished }),
    };
  }
  // What is wrong with the copy was found by who could not read it.
  return (
    orProblem(path, [], () =>
      measureCopy(
        disk,
        listCopyFiles(disk, path),
        facts.fenced !== null || takesBatches(disk, logRootOfCopy(path)),
      ),
    ) ?? UNMEASURED
  );
}

/** Of a copy that is there and was not read. */
export function unreadCopy(errors: readonly Problem[]): CopyRecorded {
  return { ...UNMEASURED, log: recordedLog(unreadable([]), NO_HOLDINGS), errors };
}

function recordedLog(
  { facts, scanned }: Pick<CopyReading, 'facts' | 'scanned'>,
  holdings: Holdings,
): RecordedLog {
  const files = facts.files.map((file, at): RecordedFile => {
    const { classification = 'clean', framesBeyond = 0 } = scanned?.[at] ?? {};
    return { ...file, classification, framesBeyond };
  });
  return { ...facts, files, ...holdings, missing: holesOf(holdings) };
}

function holesOf({ ranges }: Holdings): Stretch[] {
  const [first] = ranges;
  const last = ranges.at(-1);
  return first && last ? without({ first: first.first, last: last.last }, ranges) : [];
}
