import { join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { contentOf } from '../../policy/compare-verdict.js';
import type { ApartSegment } from '../../policy/holdings/apart.js';
import type { CopyStatus } from '../../policy/holdings/copy-holding.js';
import { hasFalseFrames } from '../../policy/holdings/copy-holding.js';
import { differByRanges } from '../../policy/holdings/differ-by-ranges.js';
import { differByRecords } from '../../policy/holdings/differ-by-records.js';
import type { DifferingRun } from '../../policy/holdings/differing-run.js';
import type { RangeRule } from '../../policy/holdings/held-range.js';
import { holdingsOf } from '../../policy/holdings/holdings.js';
import type { ApartAim, DigestedCopy } from '../../policy/holdings/plan-apart.js';
import { planApart } from '../../policy/holdings/plan-apart.js';
import type { RecordedPlace } from '../inventory/recorded-places.js';
import { readRecordedCopies } from '../inventory/recorded-copy.js';
import type { RecordedTexts } from '../inventory/recorded-texts.js';
import type { ForeseenMending, MendingQuestion } from '../judging/foresee-mending.js';
import { foreseeMendingSteps } from '../judging/foresee-mending.js';
import type { CopyReading } from '../reading/copy-reading.js';
import { OpenFiles } from '../reading/open-files.js';
import { readCopiesSteps, runsOf } from '../reading/read-copies.js';
import type { CopiesToRead } from '../reading/read-copies.js';
import { sumUpCopy } from '../reading/sum-up-copy.js';

export interface CopyToCompare {
  readonly node: string;
  /** Its directory, or where an inventory has it. */
  readonly from: string | RecordedPlace;
  /** The node's log root, where that is known. */
  readonly root: string | null;
  /** Its node is not of the replica set: others may take records from it, and it is owed none. */
  readonly isStray: boolean;
}

export interface CopiesToCompare extends ApartAim, Pick<CopiesToRead, 'early'> {
  readonly copies: readonly CopyToCompare[];
  /** Their nodes run, and may append while they are read. */
  readonly live: boolean;
  /** How inventories digested their records; `null` where none is given. */
  readonly rule: RangeRule | null;
  /** Whether to tell what is lost even where all copies are the same. */
  readonly tellsLost: boolean;
  /** Make pictures of damaged files. */
  readonly drawn?: boolean;
  /** Given where all log roots are here, and it is asked how the copies can be mended. */
  readonly question?: MendingQuestion;
}

export interface CopiesCompared {
  readonly readings: readonly CopyReading[];
  /** Where those differ that could be read. */
  readonly differs: readonly DifferingRun[];
  /** What its copies on several hosts lack, and who has it; `null` where all log roots are here, or nobody asks. */
  readonly apart: ApartSegment | null;
  /** The answer to the question, unless the copies plainly need nothing. */
  readonly mending?: ForeseenMending;
}

/** Reads the copies of a segment and finds where they differ. Yields how many bytes were read, now and then. */
export function* compareCopiesSteps(
  disk: Disk,
  {
    copies,
    early,
    absent,
    seal,
    levelFrom,
    live,
    rule,
    tellsLost,
    question,
    drawn = false,
  }: CopiesToCompare,
  texts: RecordedTexts,
): Steps<CopiesCompared> {
  const places = copies.map(({ from }) => (typeof from === 'string' ? null : from));
  const recorded = readRecordedCopies(disk, texts, places, seal);
  const paths = copies.flatMap(({ from }) => (typeof from === 'string' ? from : []));
  const read = yield* readCopiesSteps(disk, {
    paths,
    early,
    live,
    drawn,
    tolerant: question !== undefined,
    endOffset: seal && seal.endOffset,
  });
  const files = new OpenFiles(disk);
  const bytesOf = files.of(read.files);
  try {
    let next = 0;
    const held = copies.map(({ node, from, root, isStray }, at) => {
      const copy = recorded[at];
      const own = copy ? undefined : read.copies[next++];
      const reading = copy?.reading ?? (own && sumUpCopy(disk, own));
      if (!reading) throw new RangeError('a copy was not read');
      const directory = typeof from === 'string' ? from : join(root ?? '', copy?.directory ?? '');
      const runs = own ? runsOf(own) : [];
      return { node, root, isStray, reading, directory, holdings: copy?.holdings, runs };
    });
    const readings = held.map(({ reading }) => reading);
    const isSame = areEqual(readings);
    const readable = held.filter(({ reading }) => reading.scanned !== null);
    if (!rule) {
      const replicas = readable.filter(({ isStray }) => !isStray);
      const differs = isSame ? [] : yield* differByRecords(replicas, bytesOf);
      if (!question || (isSame && arePlain(readings, question)))
        return { readings, differs, apart: null };
      return {
        readings,
        differs,
        apart: null,
        mending: yield* foreseeMendingSteps(disk, question, read, files),
      };
    }
    if (isSame && absent.length === 0 && !tellsLost) return { readings, differs: [], apart: null };
    const digested: DigestedCopy[] = [];
    // Copies that are the same have the same ranges.
    let shared = isSame ? readable.find(({ holdings }) => holdings)?.holdings : undefined;
    for (const { runs, reading, holdings: recorded, ...copy } of readable) {
      const holdings = recorded ?? shared ?? (yield* holdingsOf(runs, bytesOf, rule));
      if (isSame) shared = holdings;
      digested.push({
        ...copy,
        ...holdings,
        facts: reading.facts,
        lastFile: reading.scanned?.at(-1),
      });
    }
    return {
      readings,
      differs: isSame ? [] : differByRanges(digested.filter(({ isStray }) => !isStray)),
      apart: planApart(digested, { absent, seal, levelFrom }),
    };
  } finally {
    files.close();
  }
}

const UNDAMAGED: readonly CopyStatus[] = ['ok', 'bad_index', 'empty'];

/** Whether digests alone tell that they hold the same: nothing but their chains of records is in them. */
function areEqual(readings: readonly CopyReading[]): boolean {
  const [one] = readings;
  return readings.every(
    ({ facts }) =>
      UNDAMAGED.includes(facts.status) &&
      one !== undefined &&
      contentOf(facts) === contentOf(one.facts),
  );
}

/** Whether equal copies are all there, hold what is recorded and nothing else, and carry no mark that asks for a look. */
function arePlain(
  readings: readonly CopyReading[],
  { copies, absent, seal, activeFrom }: MendingQuestion,
): boolean {
  const isPlain = ({ facts, unfinished, settled, settledByNode = false }: CopyReading): boolean =>
    facts.status === 'ok' &&
    unfinished === undefined &&
    facts.gaps.length === 0 &&
    facts.files.every(
      (file) => file.size === file.valid && file.namedEnd === undefined && !hasFalseFrames(file),
    ) &&
    (seal
      ? facts.firstOffset === seal.startOffset &&
        facts.nextOffset === seal.endOffset &&
        facts.bytes === Number(seal.byteSize)
      : facts.firstOffset === activeFrom && !facts.fenced && !settled && !settledByNode);
  return (
    absent.length === 0 &&
    readings.length === copies.length &&
    copies.every(({ skipped }) => skipped === null) &&
    readings.every(isPlain)
  );
}
