import type { MemberLog } from './member-log.js';
import { majorityOf } from '../../basics/majority.js';

export interface MemberProgress {
  readonly node: string;
  readonly log: MemberLog;
  /** A lower bound: nodes save it seconds late. */
  readonly applied: number;
  /** The election term that was saved with `applied`; `null` if unknown. */
  readonly term: number | null;
}

export interface Commitment {
  /** Entries up to this index survive every restart. */
  readonly committedIndex: number;
  /** A member has applied entries that the replayed log lacks. */
  readonly isOutdated: boolean;
  /** Fewer members can all lack committed entries without any sign of it. */
  readonly hasMajority: boolean;
}

/** Raft's election order: the most up-to-date log first. */
export function compareLogs(
  { log: a }: Pick<MemberProgress, 'log'>,
  { log: b }: Pick<MemberProgress, 'log'>,
): number {
  return b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex;
}

/**
 * Determines how much of the replayed log is committed: whatever a member has applied, and whatever
 * a majority of all voters holds in the newest term.
 */
export function commitmentOf(
  log: MemberLog,
  intact: readonly MemberProgress[],
  corrupt: readonly MemberProgress[],
  voters: readonly string[],
): Commitment {
  const members = [...intact, ...corrupt];
  // A member that lost entries may have acknowledged more than its log shows.
  const complete = intact.filter((member) => member.log.lastIndex >= Math.max(1, member.applied));
  const matches = complete
    .filter(({ node }) => voters.includes(node))
    .map((member) => log.matchIndex(member.log))
    .sort((a, b) => a - b);
  const majority = majorityOf(voters.length);
  const quorumIndex = matches.at(-majority);
  const hasMajority = quorumIndex !== undefined;
  return {
    committedIndex: Math.max(
      // An entry that a majority lacks is not committed, whatever meta.dets says.
      Math.min(appliedIndex(log, members, complete), matches[majority - 1] ?? Infinity),
      hasMajority && log.termAt(quorumIndex) === log.lastTerm ? quorumIndex : log.base,
    ),
    isOutdated: members.some(({ applied }) => applied > log.lastIndex),
    hasMajority,
  };
}

/**
 * The highest entry of `log` that a member is known to have applied. meta.dets has no checksum, so if
 * any member is damaged, a second member must have stored or applied the entry too.
 */
function appliedIndex(
  log: MemberLog,
  members: readonly MemberProgress[],
  complete: readonly MemberProgress[],
): number {
  const claimOf = (member: MemberProgress): number => {
    if (complete.includes(member)) return Math.min(member.applied, log.matchIndex(member.log));
    // The unreadable part may have overwritten the readable part, but only under a later leader.
    return member.term === log.lastTerm ? Math.min(member.applied, log.lastIndex) : log.base;
  };
  if (complete.length === members.length) return Math.max(...members.map(claimOf));
  const confirmedBy = (other: MemberProgress): number =>
    Math.max(claimOf(other), log.matchIndex(other.log));
  return Math.max(
    log.base,
    ...complete.flatMap((member) =>
      members.flatMap((other) =>
        other === member ? [] : Math.min(claimOf(member), confirmedBy(other)),
      ),
    ),
  );
}
