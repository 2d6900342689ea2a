import type { Disk } from '../../disk/disk.js';
import type { GivenOption } from '../../policy/command-call.js';
import type {
  ComparedFacts,
  MendingOfSegment,
  MendingOfCopy,
} from '../../policy/diagnosis/diagnose-segment.js';
import { joined } from '../../policy/holdings/stretches.js';
import { NO_REMAKING } from '../../policy/repair/made-record.js';
import type { NodeNeeds } from '../../policy/repair/mend-limit.js';
import type { NodeRoot } from '../nodes/nodes.js';
import { groupBy } from '../../policy/group-by.js';
import type { RepairedSegment } from '../repair/repair-answer.js';
import { nodeToPrefer } from '../repair/repair-answer.js';
import type { RepairRequest } from '../repair/repair.js';
import { repair } from '../repair/repair.js';
import type { JobRunner } from '../work/jobs.js';
import type { Problem } from '../work/problem.js';
import type { Progress } from '../work/progress.js';

export interface TriedMending {
  /** By segment, what its records come to, put together. */
  readonly segments: ReadonlyMap<string, MendingOfSegment>;
  readonly overLimit: readonly NodeNeeds[];
  /** By segment, what repairing it takes beside the nodes: copies that were kept before, or whose records to prefer. */
  readonly options: ReadonlyMap<string, readonly GivenOption[]>;
  readonly errors: readonly Problem[];
}

export interface MendingRequest {
  readonly nodes: readonly NodeRoot[];
  /** Paths. */
  readonly metadata: readonly string[];
  readonly ignoreFormat: boolean;
  readonly without: readonly string[];
  /** Nodes that run: that their copies cannot be changed now says nothing of them. */
  readonly running: readonly string[];
  readonly segments: readonly Pick<ComparedFacts, 'segment'>[];
  /** By segment, the directories of copies that were kept before. */
  readonly kept: ReadonlyMap<string, readonly string[]>;
}

/** Finds out what repairing segments would come to: from the nodes' copies and, where those lack records, from kept ones. */
export async function tryMending(
  disk: Disk,
  request: MendingRequest,
  runner: JobRunner,
  progress: Progress | undefined,
): Promise<TriedMending> {
  const listener = { ...ALONE, progress, runner };
  const ask = (segments: readonly string[], more: Partial<RepairRequest> = {}) =>
    repair(disk, { ...request, ...DRY_RUN, ...more, segments }, listener);
  const first = await ask(request.segments.map(({ segment }) => segment));
  const answers = new Map(first.segments.map((segment) => [segment.segment, segment]));
  const options = new Map<string, GivenOption[]>();
  const overLimit = [...first.overLimit];
  const errors = [...first.errors];
  /** Takes the answers of another try where they are better. */
  const retry = async (
    tries: ReadonlyMap<string, readonly GivenOption[]>,
    more: Partial<RepairRequest>,
  ): Promise<void> => {
    const again = await ask([...tries.keys()], more);
    for (const segment of again.segments) {
      const { segment: name, conflictRecords } = segment;
      // Where the log went on after a start, what was kept is another one's past.
      if (conflictRecords > (answers.get(name)?.conflictRecords ?? 0n)) continue;
      answers.set(name, segment);
      options.set(name, [...(tries.get(name) ?? [])]);
    }
    overLimit.push(...again.overLimit);
    errors.push(...again.errors);
  };

  const cut = first.segments.flatMap((answer) => {
    const prefer = nodeToPrefer(answer);
    return prefer === null ? [] : { segment: answer.segment, prefer };
  });
  for (const [prefer, due] of groupBy(cut, (one) => one.prefer)) {
    const preferring = [{ flag: '--prefer', value: prefer }];
    await retry(new Map(due.map(({ segment }) => [segment, preferring])), { prefer });
  }

  const kept = new Map(
    first.segments.flatMap(({ segment, missing }) => {
      const donors = request.kept.get(segment);
      return donors && missing.length > 0 ? [[segment, donors] as const] : [];
    }),
  );
  if (kept.size > 0) {
    const giving = [...kept].map(([segment, donors]) => {
      return [segment, donors.map((value) => ({ flag: '--donor', value }))] as const;
    });
    await retry(new Map(giving), { donors: [...kept.values()].flat() });
  }
  const segments = new Map(
    [...answers].map(([name, segment]) => [name, mendingOf(segment, request.running)]),
  );
  return { segments, overLimit, options, errors };
}

const DRY_RUN = {
  donors: [],
  prefer: null,
  maxMend: null,
  apply: false,
  quarantine: null,
  out: null,
  remaking: NO_REMAKING,
  yes: true,
};

const ALONE = { onInterrupt: () => () => undefined, unseen: () => undefined };

function mendingOf(segment: RepairedSegment, running: readonly string[]): MendingOfSegment {
  const { copies, missing, conflicts, conflictRecords, endOffset } = segment;
  const byNode = copies.flatMap(
    ({ replica, outcome, records, taken, directory, reason, error }) => {
      if (replica === null) return [];
      const from = [...new Set(taken.map((one) => one.from))];
      const copy: MendingOfCopy = { outcome, records, from, directory, reason };
      const isBusy =
        running.includes(replica) && (error?.code === 'EINUSE' || error?.code === 'ECHANGED');
      return [
        [replica, isBusy ? { ...copy, outcome: 'skipped' as const, reason: null } : copy] as const,
      ];
    },
  );
  const listed = conflicts.map(({ offset }) => ({ first: offset, last: offset }));
  // Only the first are listed: the others are behind them.
  const isCut = endOffset !== null && conflictRecords > listed.length;
  const rest = isCut ? listed.slice(-1).map(({ first }) => ({ first, last: endOffset - 1n })) : [];
  const differing = joined([...listed, ...rest]);
  return {
    copies: new Map(byNode),
    lost: missing,
    unsure: [],
    conflictRecords,
    differing,
    notKnown: [],
  };
}
