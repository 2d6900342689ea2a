import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { reaching } from '../../format/scan/walk.js';
import type { Catalogue } from '../../policy/repair/catalogue.js';
import { segmentFormat } from '../../policy/repair/catalogue.js';
import type { ChosenSpan } from '../../policy/repair/choice.js';
import { chooseVersions } from '../../policy/repair/choice.js';
import { countMisplaced } from '../../policy/repair/copy-range.js';
import { fillLost, isTakenBack, withoutOutweighed } from '../../policy/repair/fill-lost.js';
import { NO_MARKERS, judgeCopy } from '../../policy/repair/judge-copy.js';
import { withoutLures } from '../../policy/repair/lures.js';
import { NO_REMAKING } from '../../policy/repair/made-record.js';
import { remakeLost } from '../../policy/repair/remake.js';
import type { FileBytes } from '../../policy/repair/run-cursor.js';
import { findVersions } from '../../policy/repair/versions.js';
import type { CopiesRead } from '../reading/read-copies.js';
import { readCopiesSteps } from '../reading/read-copies.js';
import type { Problem } from '../work/problem.js';
import { reasonOf } from './copy-reason.js';
import { whoHas } from './damage-at-end.js';
import { findingsOf } from './findings.js';
import type { JudgedSegment } from './judged-segment.js';
import { NOTHING_JUDGED } from './judged-segment.js';
import { OpenFiles } from '../reading/open-files.js';
import type { SourceCopy } from './gather-sources.js';
import { gatherSourcesSteps, readablePaths } from './gather-sources.js';
import type { RepairTask } from './repair-task.js';
import type { RangedTarget, Target } from './target-ranges.js';
import { absentNodes, withRanges } from './target-ranges.js';

/** So many records are looked for in the damage at the end of copies. */
const RECORDS_AT_END = 10_000n;

/** Reads all copies and donors of a segment, and judges what each copy needs. Yields the bytes read so far. */
export function* judgeSegmentSteps(disk: Disk, task: RepairTask): Steps<JudgedSegment> {
  if (task.copies.every(({ skipped }) => skipped !== null)) return NOTHING_JUDGED;
  const read = yield* readCopiesSteps(disk, {
    paths: readablePaths(task),
    early: task.copies.map(({ early }) => early),
    endOffset: null,
    tolerant: true,
    undigested: true,
  });
  const files = new OpenFiles(disk);
  try {
    refuseChanged(read.copies.flatMap(({ failures }) => failures));
    const judged = yield* judgeReadSteps(disk, task, read, files);
    refuseChanged(judged.problems);
    return judged;
  } finally {
    files.close();
  }
}

/** Without a file that was written to meanwhile, others could get what it disproves. */
function refuseChanged(problems: readonly Problem[]): void {
  const problem = problems.find(({ code }) => code === 'ECHANGED');
  if (problem) throw new RefusedError(problem.code, problem.message);
}

/** Judges what each copy needs, from what was read of all. */
export function* judgeReadSteps(
  disk: Disk,
  task: RepairTask,
  read: CopiesRead,
  files: OpenFiles,
): Steps<JudgedSegment> {
  const bytesRead = [...read.files.values()].reduce((sum, { storedBytes }) => sum + storedBytes, 0);
  const {
    catalogue: all,
    copies,
    problems,
  } = yield* reaching(gatherSourcesSteps(disk, task, read), (position) => bytesRead + position);
  const bytesOf = files.of(new Map(all.files.entries()));
  const catalogue = { ...all, runs: withoutLures(all, bytesOf) };
  const damagedBytesOf = aroundHoles(bytesOf);
  const absent = absentNodes(task, copies);
  const facts = { catalogue, copies, absent, bytesOf, damagedBytesOf };
  const targets = withRanges(task, targetsOf(task, copies), facts);
  const bytes = { bytesOf, damagedBytesOf, bytesRead };
  const isUnread = copies.some((copy) => copy.isUnread && !task.without.includes(copy.copy.node));
  // A record that is made up here may be whole in a copy that cannot be read now.
  const remaking = isUnread ? NO_REMAKING : task.remaking;
  const found = yield* chooseSteps(catalogue, targets, { ...task, remaking }, bytes);
  const isListed = task.seal !== null || task.activeFrom !== null;
  const mayFill = remaking.fillLost === true && isListed && absent.length === 0;
  const byteSize = task.seal && task.seal.byteSize;
  const chosen =
    mayFill || isTakenBack(found, catalogue)
      ? fillLost(found, { catalogue, byteSize, bytesOf })
      : found;
  const reached = withMade(targets, chosen);
  const span = spanOf(reached);
  return {
    ...span,
    absent,
    ...findingsOf(catalogue, chosen, bytesOf),
    copies: reached.map(({ replica, directory, target, range, damage, problem }) => {
      const judged = target && judgeCopy(catalogue, target, range, task.seal, chosen);
      const nodeBehind = judged?.mend && range && damage > 0 ? whoHas(catalogue, range.end) : null;
      const prefer = nodeBehind !== null && { prefer: nodeBehind };
      const reason =
        judged &&
        reasonOf(judged, {
          damage,
          isUnread,
          absent,
          format: segmentFormat(catalogue, target.source),
          misplaced: countMisplaced(catalogue, target.source),
          nodeBehind,
          remaking: task.remaking,
        });
      return { replica, directory, judgement: judged && { ...judged, reason, ...prefer }, problem };
    }),
    problems,
  };
}

function targetsOf({ segment, out }: RepairTask, copies: readonly SourceCopy[]): Target[] {
  if (out) {
    const nothing = { exists: false, ...NO_MARKERS, source: null };
    const target = { node: '', segment, ...out, ...nothing };
    return [{ replica: null, directory: out.directory, target, problem: null }];
  }
  return copies
    .filter(({ copy }) => copy.skipped === null)
    .map(({ copy, source, markers, problem }) => {
      const { node, logRoot, directory, exists } = copy;
      const target = { node, segment, logRoot, directory, exists, ...markers, source };
      return { replica: node, directory, target: problem ? null : target, problem };
    });
}

interface SegmentBytes {
  readonly bytesOf: FileBytes;
  /** The same, also where some of them cannot be read. */
  readonly damagedBytesOf: FileBytes;
  /** How many of them were read so far. */
  readonly bytesRead: number;
}

/** Chooses the records of every range, and makes those that are whole nowhere where that was asked for. */
function* chooseSteps(
  catalogue: Catalogue,
  targets: readonly RangedTarget[],
  { activeFrom, prefer, remaking }: RepairTask,
  { bytesOf, damagedBytesOf, bytesRead }: SegmentBytes,
): Steps<ChosenSpan[]> {
  const ranges = targets.flatMap(({ range }) => range ?? []);
  const { startOffset, endOffset } = spanOf(targets);
  if (startOffset === null || endOffset === null) return [];
  const cuts = [
    ...ranges.flatMap(({ start, end }) => [start, end]),
    ...catalogue.files.flatMap(({ baseOffset }) => baseOffset ?? []),
    ...catalogue.files.flatMap(({ filled }) =>
      filled.flatMap(({ first, last }) => [first, last + 1n]),
    ),
  ];
  const steps = findVersions(catalogue.runs, startOffset, endOffset, cuts, bytesOf);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) yield bytesRead;
  const isWanted = ({ first, end }: ChosenSpan): boolean =>
    ranges.some((range) => range.start <= first && range.end >= end);
  const versions = chooseVersions(
    withoutOutweighed(step.value, catalogue, bytesOf),
    catalogue,
    prefer,
    activeFrom !== null,
  );
  const chosen = versions.filter(isWanted);
  if (!remaking.healBits && !remaking.splice) return chosen;
  const isOpen = targets.some((target) => isOpenAt(target, endOffset));
  const end = endOffset + RECORDS_AT_END;
  const wanted = isOpen ? [...chosen, { kind: 'missing', first: endOffset, end } as const] : chosen;
  const remade = remakeLost(wanted, catalogue, remaking, damagedBytesOf);
  let made = remade.next();
  for (; made.done !== true; made = remade.next()) yield bytesRead;
  // Nobody knows of the others that they ever were there.
  return isOpen && made.value.at(-1)?.end === end ? made.value.slice(0, -1) : made.value;
}

/** Damaged records are read also where a part of them cannot be. */
function aroundHoles(bytesOf: FileBytes): FileBytes {
  const sources = new Map<number, TolerantSource>();
  return (file) => {
    const known = sources.get(file) ?? new TolerantSource(bytesOf(file));
    sources.set(file, known);
    return known;
  };
}

/** Whether damage stands where no copy has a whole record any more: it may be of records that can be made. */
function isOpenAt({ range, damage }: RangedTarget, end: bigint | null): boolean {
  return damage > 0 && range?.end === end;
}

/** Has the copies that end in damage, or are to end alike, reach as far as records were made of it. */
function withMade(targets: readonly RangedTarget[], chosen: readonly ChosenSpan[]): RangedTarget[] {
  const { endOffset } = spanOf(targets);
  const end = chosen.at(-1)?.end ?? 0n;
  return targets.map((target) => {
    const { range } = target;
    if (range?.end !== endOffset || end <= range.end) return target;
    if (!range.goesOn && !isOpenAt(target, endOffset)) return target;
    return { ...target, range: { ...range, end }, damage: 0 };
  });
}

function spanOf(
  targets: readonly RangedTarget[],
): Pick<JudgedSegment, 'startOffset' | 'endOffset'> {
  let startOffset: bigint | null = null;
  let endOffset: bigint | null = null;
  for (const { range } of targets) {
    if (!range) continue;
    const { start, end } = range;
    if (startOffset === null || start < startOffset) startOffset = start;
    if (endOffset === null || end > endOffset) endOffset = end;
  }
  return { startOffset, endOffset };
}
