import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isDamage } from '../../format/scan/tail.js';
import { contentOf, type CopyStatus } from '../../policy/compare-verdict.js';
import type { ApartSegment, HeldAndDue } from '../../policy/holdings/apart.js';
import { chainOf, findLost } from '../../policy/holdings/apart.js';
import { recordsInDamagedEnd } from '../../policy/holdings/damaged-end.js';
import { differByRanges } from '../../policy/holdings/differ-by-ranges.js';
import { differByRecords } from '../../policy/holdings/differ-by-records.js';
import type { DifferingRun } from '../../policy/holdings/differing-run.js';
import type { RangeRule } from '../../policy/holdings/held-range.js';
import type { Holdings } from '../../policy/holdings/holdings.js';
import { holdingsOf, NO_HOLDINGS } from '../../policy/holdings/holdings.js';
import { offsetsDue } from '../../policy/holdings/offsets-due.js';
import type { CopyToFill } from '../../policy/holdings/pieces.js';
import { planPieces } from '../../policy/holdings/pieces.js';
import type { Seal } from '../../policy/seal-decision.js';
import type { RecordedPlace } from '../inventory/recorded-places.js';
import { readRecordedCopies } from '../inventory/recorded-copy.js';
import type { RecordedTexts } from '../inventory/recorded-texts.js';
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

export interface CopiesToCompare extends Pick<CopiesToRead, 'early'> {
  readonly copies: readonly CopyToCompare[];
  /** Nodes that should have a copy and have none. */
  readonly absent: readonly Pick<CopyToCompare, 'node' | 'root'>[];
  /** What the metadata records of their segment, if it is sealed. */
  readonly seal: Seal | null;
  /** How inventories digested their records; `null` where none is given. */
  readonly rule: RangeRule | null;
  /** Whether to tell what is lost even where all copies are the same. */
  readonly tellsLost: boolean;
}

export interface CopiesCompared {
  readonly readings: readonly CopyReading[];
  /** Where those differ that could be read. */
  readonly differs: readonly DifferingRun[];
  /** What its copies on several hosts lack, and who has it; `null` where all log roots are here, or nobody asks. */
  readonly apart: ApartSegment | null;
}

interface KnownCopy {
  readonly reading: CopyReading;
  readonly isStray: boolean;
  /** Of one from an inventory. */
  readonly holdings: Holdings | undefined;
}

interface PlacedCopy extends HeldAndDue {
  readonly node: string;
  readonly root: string | null;
  readonly directory: string | null;
}

/** Reads the copies of a segment and finds where they differ. Yields how many bytes were read, now and then. */
export function* compareCopiesSteps(
  disk: Disk,
  { copies, early, absent, seal, rule, tellsLost }: CopiesToCompare,
  texts: RecordedTexts,
): Generator<number, CopiesCompared> {
  const places = copies.map(({ from }) => (typeof from === 'string' ? null : from));
  const recorded = readRecordedCopies(disk, texts, places, seal);
  const paths = copies.flatMap(({ from }) => (typeof from === 'string' ? from : []));
  const read = yield* readCopiesSteps(disk, { paths, early, endOffset: seal && seal.endOffset });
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
      return { readings, differs, apart: null };
    }
    if (isSame && absent.length === 0) {
      if (!tellsLost) return { readings, differs: [], apart: null };
      const alike = readable.map((copy): PlacedCopy => {
        const { facts } = copy.reading;
        const { firstOffset, nextOffset, gaps } = facts;
        const chain = { ranges: chainOf(firstOffset, nextOffset, gaps), doubtful: [] };
        const due = copy.isStray ? NOTHING_DUE : offsetsDue(facts, NO_HOLDINGS, seal);
        return { ...copy, ...due, ...(copy.holdings ?? chain) };
      });
      return { readings, differs: [], apart: { copies: lossesOf(alike), pieces: [] } };
    }
    const digested: (CopyToFill & PlacedCopy & KnownCopy & { readonly directory: string })[] = [];
    for (const { runs, ...copy } of readable) {
      const holdings = copy.holdings ?? (yield* holdingsOf(runs, bytesOf, rule));
      const due = copy.isStray ? NOTHING_DUE : offsetsDue(copy.reading.facts, holdings, seal);
      digested.push({ ...copy, ...holdings, ...due });
    }
    const lacking = absent.map((copy) => {
      const due = { start: seal?.startOffset ?? 0n, end: seal?.endOffset ?? 0n, guessed: 0n };
      return { ...copy, directory: null, ...NO_HOLDINGS, ...due };
    });
    const known = digested.map((copy) => {
      const { facts, scanned } = copy.reading;
      const last = scanned?.at(-1);
      if (seal || copy.isStray || !isDamage(last?.classification)) return copy;
      const open = recordsInDamagedEnd(copy, facts, last, digested);
      // What was found behind the last record that can be read may be a part of a damaged one's value.
      const openFrom = facts.nextOffset ?? copy.end;
      // Damage is room for one of them in any case.
      const guessed = open > 0n ? open - 1n : copy.guessed;
      return { ...copy, end: copy.end + open, openFrom, guessed };
    });
    const all = [...known, ...lacking];
    const strays = new Set(digested.flatMap(({ node, isStray }) => (isStray ? node : [])));
    const due = planPieces(all).filter((piece) => !strays.has(piece.for));
    const pieces = due.map((piece) => {
      const { directory = '', root = null } =
        digested.find(({ node }) => node === piece.from) ?? {};
      return { ...piece, directory, fromRoot: root };
    });
    return {
      readings,
      differs: differByRanges(digested.filter(({ isStray }) => !isStray)),
      apart: { copies: lossesOf(all), pieces },
    };
  } finally {
    files.close();
  }
}

function lossesOf(copies: readonly PlacedCopy[]): ApartSegment['copies'] {
  return findLost(copies).map(({ copy: { node, root, directory }, ...found }) => {
    return { node, root, directory, ...found };
  });
}

const NOTHING_DUE = { start: 0n, end: 0n, guessed: 0n };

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
