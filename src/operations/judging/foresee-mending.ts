import { join, relative } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import type { GivenOption } from '../../policy/command-call.js';
import type { MendingOfCopy, MendingOfSegment } from '../../policy/diagnosis/diagnose-segment.js';
import type { Stretch } from '../../policy/holdings/stretches.js';
import { joined } from '../../policy/holdings/stretches.js';
import { NO_REMAKING } from '../../policy/repair/made-record.js';
import { countsAgainstLimit } from '../../policy/repair/mend-limit.js';
import type { OpenFiles } from '../reading/open-files.js';
import type { CopiesRead } from '../reading/read-copies.js';
import type { Problem } from '../work/problem.js';
import { orProblem } from '../work/problem.js';
import { resolveDonors } from './donors.js';
import { judgeReadSteps } from './judge-segment.js';
import type { JudgedCopy, JudgedSegment } from './judged-segment.js';
import { NOTHING_JUDGED } from './judged-segment.js';
import type { RepairTask, TaskCopy } from './repair-task.js';

/** What has to be known of a segment, beside what its copies hold, to tell how it can be mended. */
export interface MendingQuestion extends Pick<
  RepairTask,
  'segment' | 'seal' | 'activeFrom' | 'absent' | 'without'
> {
  readonly copies: readonly Pick<
    TaskCopy,
    'node' | 'logRoot' | 'directory' | 'exists' | 'skipped' | 'obstacle'
  >[];
  /** Directories of copies that were kept before. */
  readonly kept: readonly string[];
}

export interface ForeseenMending extends MendingOfSegment {
  /** What repairing it takes beside the nodes: copies that were kept before, or whose records to prefer. */
  readonly options: readonly GivenOption[];
  /** By node that was judged, whether its mend counts against the limit. */
  readonly counted: ReadonlyMap<string, boolean>;
  readonly problems: readonly Problem[];
}

/** Judges copies that were read as a repair does; and again where a preference, or kept copies, would save records. */
export function* foreseeMendingSteps(
  disk: Disk,
  question: MendingQuestion,
  read: CopiesRead,
  files: OpenFiles,
): Steps<ForeseenMending> {
  const copies = question.copies.map((copy) => {
    const logRoot = orProblem(copy.logRoot, [], () => disk.realPath(copy.logRoot)) ?? copy.logRoot;
    const place = join(logRoot, relative(copy.logRoot, copy.directory));
    return { ...copy, logRoot, place, early: null, barred: null, begun: null };
  });
  const task = { ...question, copies, donors: [], prefer: null, remaking: NO_REMAKING, out: null };
  const isJudged = copies.some(({ skipped }) => skipped === null);
  const first = isJudged ? yield* judgeReadSteps(disk, task, read, files) : NOTHING_JUDGED;
  let best = { judged: first, options: [] as GivenOption[] };
  for (const [more, options] of furtherTries(disk, first, question)) {
    const judged = yield* judgeReadSteps(disk, { ...task, ...more }, read, files);
    // Where the log went on after a start, what was kept is another one's past.
    if (judged.conflictRecords <= best.judged.conflictRecords) best = { judged, options };
  }
  const { judged, options } = best;
  const byNode = new Map(judged.copies.map((copy) => [copy.replica, copy]));
  const counted = judged.copies.flatMap(({ replica, judgement }): [string, boolean][] =>
    replica === null || judgement?.outcome === 'skipped'
      ? []
      : [[replica, countsAgainstLimit(judgement?.mend, task.activeFrom !== null)]],
  );
  return {
    copies: new Map(
      copies.map(({ node, place, skipped }) => [node, mendingOf(byNode.get(node), place, skipped)]),
    ),
    lost: judged.missing,
    unsure: [],
    conflictRecords: judged.conflictRecords,
    differing: differingIn(judged),
    notKnown: [],
    options,
    counted: new Map(counted),
    problems: judged.problems,
  };
}

function* furtherTries(
  disk: Disk,
  { copies, conflictRecords, missing }: JudgedSegment,
  { segment, kept }: MendingQuestion,
): Generator<[Partial<RepairTask>, GivenOption[]]> {
  const [prefer] = copies.flatMap(({ judgement }) => judgement?.prefer ?? []);
  if (prefer !== undefined && conflictRecords === 0n)
    yield [{ prefer }, [{ flag: '--prefer', value: prefer }]];
  if (missing.length === 0 || kept.length === 0) return;
  const donors = kept.flatMap((path) => resolveDonors(disk, path, new Set([segment])));
  yield [{ donors }, kept.map((value) => ({ flag: '--donor', value }))];
}

function mendingOf(
  copy: JudgedCopy | undefined,
  directory: string,
  skipped: string | null,
): MendingOfCopy {
  const unread = { records: null, from: [], directory };
  if (!copy) return { ...unread, outcome: 'skipped', reason: skipped };
  if (!copy.judgement)
    return { ...unread, outcome: 'refused', reason: copy.problem && copy.problem.message };
  const { outcome, records, taken, reason } = copy.judgement;
  return { outcome, records, from: [...new Set(taken.map(({ from }) => from))], directory, reason };
}

function differingIn({ conflicts, conflictRecords, endOffset }: JudgedSegment): Stretch[] {
  const listed = conflicts.map(({ offset }) => ({ first: offset, last: offset }));
  // Only the first are listed: the others are behind them.
  const isCut = endOffset !== null && conflictRecords > listed.length;
  return joined([
    ...listed,
    ...(isCut ? listed.slice(-1).map(({ first }) => ({ first, last: endOffset - 1n })) : []),
  ]);
}
