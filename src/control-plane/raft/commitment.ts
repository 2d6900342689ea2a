import type { MemberLog } from './member-log.js';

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
export function compareLogs({ log: a }: MemberProgress, { log: b }: MemberProgress): number {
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
  const quorumIndex = complete
    .filter(({ node }) => voters.includes(node))
    .map((member) => log.matchIndex(member.log))
    .sort((a, b) => b - a)[Math.floor(voters.length / 2)];
  const hasMajority = quorumIndex !== undefined;
  const provenBy = (member: MemberProgress): number => {
    if (complete.includes(member)) return Math.min(member.applied, log.matchIndex(member.log));
    // The unreadable part may have overwritten the readable part, but only under a later leader.
    const sawNoLaterLeader = member.term !== null && member.term <= log.lastTerm;
    return sawNoLaterLeader ? Math.min(member.applied, log.lastIndex) : log.base;
  };
  return {
    committedIndex: Math.max(
      ...members.map(provenBy),
      hasMajority && log.termAt(quorumIndex) === log.lastTerm ? quorumIndex : log.base,
    ),
    isOutdated: members.some(({ applied }) => applied > log.lastIndex),
    hasMajority,
  };
}
