/*
 * What the groups of a salvaged cluster show about each other's losses. They share each node's directory and WAL,
 * and an upgrade raises the machine version of all of them.
 */
import { sumOf } from '../../../basics/lists.js';
import { storesTopics } from '../../../format/raft/groups.js';
import { lacksMajority } from '../../advice/plan/copy-files.js';
import type { GroupSalvage } from '../../advice/plan/plan.js';
import { nodesOf } from '../merge/histories.js';
import type { RebuiltGroup } from '../merge/merge-cluster.js';
import { electionsIn } from './chain.js';
import type { Insertion } from './draft.js';
import { NO_EDITS, type Remains } from './salvage-groups.js';

export interface GroupOutcome {
  readonly remains: Remains;
  readonly rebuilt: RebuiltGroup;
  /** The points at which the log of `rebuilt` raises the machine version. */
  readonly versions: Remains['versions'];
  /** The commands that the salvage has inferred, in order; absent if it kept the log. */
  readonly insertions?: readonly Pick<Insertion, 'kind' | 'index'>[] | undefined;
}

/**
 * The commands that the cluster commits before it writes a file. On its own, no other insertion shows that an entry was lost:
 * a fence precedes its seal, and the salvage itself rewinds consumers and corrects replica sets.
 */
const PROVEN_BY_FILES: ReadonlySet<Insertion['kind']> = new Set([
  'create_topic',
  'split_range',
  'merge_ranges',
  'register_segment',
]);

/** Completes the report of each group that may have lost entries. If no group was salvaged, nothing changes. */
export function withSharedLosses(outcomes: readonly GroupOutcome[]): RebuiltGroup[] {
  const isSalvage = outcomes.some(({ rebuilt }) => rebuilt.summary.salvage);
  if (!isSalvage) return outcomes.map(({ rebuilt }) => rebuilt);

  const metadata = outcomes.find(({ remains }) => storesTopics(remains.group));
  const isOld = metadata !== undefined && isOlderThanSegments(metadata);
  const mayLackEnd = (one: GroupOutcome): boolean => isOld || endsOnMinority(one);
  const provesVersion = (one: GroupOutcome): boolean =>
    !mayLackEnd(one) && hasNewestElection(one.remains);
  const versions = {
    ...(!outcomes.some(provesVersion) && { mayLackUpgrade: true as const }),
    ...(metadata?.rebuilt.snapshot === null && { metadataVersion: writtenVersion(metadata) }),
  };

  return outcomes.map((outcome) => {
    const { remains, rebuilt } = outcome;
    if (!rebuilt.summary.salvage && !mayLackEnd(outcome)) return rebuilt;

    const own = rebuilt.summary.salvage ?? { ...remains.report, ...NO_EDITS };
    const gaps = mayLackEnd(outcome) ? withLostEnd(own.gaps, endOf(remains)) : own.gaps;
    return { ...rebuilt, summary: { ...rebuilt.summary, salvage: { ...own, gaps, ...versions } } };
  });
}

/** Whether too few members survive to the end of their logs to have every committed entry. */
function endsOnMinority({
  remains: { merged, chosen },
  rebuilt: { voters },
}: GroupOutcome): boolean {
  const complete = chosen.filter(({ log }) => log.runs.length > 0 && !log.endsInDamage);
  return lacksMajority(merged ?? { voters, survivors: nodesOf(complete) });
}

/** The index after the last surviving entry. */
function endOf({ merged, pieces }: Remains): number {
  if (merged) return merged.lastIndex + 1;
  const piece = pieces.at(-1);
  return piece ? piece.last + 1 : 1;
}

function withLostEnd(gaps: GroupSalvage['gaps'], end: number): GroupSalvage['gaps'] {
  return gaps.at(-1)?.first === end ? gaps : [...gaps, { first: end, last: null }];
}

/**
 * Whether the segments show that the log went on, although nothing in the Raft directory does. That directory is then
 * a backup or has lost its end, and every group in it is as old.
 *
 * Example: one gap explains one inferred segment, even at the end of the log. It does not explain 17 segments.
 */
function isOlderThanSegments({ remains, insertions = [] }: GroupOutcome): boolean {
  // A successor proves that the seal before it was committed too.
  const lastProven = insertions.findLastIndex(({ kind }) => PROVEN_BY_FILES.has(kind));
  const inferred = insertions
    .slice(0, lastProven + 1)
    .filter(({ kind }) => PROVEN_BY_FILES.has(kind) || kind === 'seal_segment');

  const wentOn = inferred.at(-1)?.index === endOf(remains);
  const lostEntries = sumOf(remains.report.gaps, ({ first, last }) =>
    last === null ? Infinity : last - first + 1,
  );

  return wentOn && inferred.length > lostEntries;
}

/** Whether the log has its last entry, and the election that began that term. No later upgrade can then be lost. */
function hasNewestElection(remains: Remains): boolean {
  const { pieces, report } = remains;
  const lastTerm = pieces.filter(({ run }) => run.term === pieces.at(-1)?.run.term);
  const hasLostEnd = report.gaps.at(-1)?.first === endOf(remains);

  return !hasLostEnd && electionsIn(lastTerm).length > 0;
}

/** The machine version at which a group without a snapshot resumes. Each of its logs starts at version 0. */
function writtenVersion({ versions }: GroupOutcome): number {
  return Math.max(0, ...versions.map(({ version }) => version));
}
