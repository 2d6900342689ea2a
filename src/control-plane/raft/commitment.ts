import type { MemberLog } from './member-log.js';

export interface MemberProgress {
  readonly node: string;
  readonly log: MemberLog;
  /** A lower bound: nodes save it seconds late. */
  readonly applied: number;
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
  const matchOf = (member: MemberProgress): number =>
    Math.max(log.base, log.matchIndex(member.log));
  const quorumIndex = intact
    .filter(({ node }) => voters.includes(node))
    .map(matchOf)
    .sort((a, b) => b - a)[Math.floor(voters.length / 2)];
  const hasMajority = quorumIndex !== undefined;
  // A majority contains every committed entry. Without one, only a matching prefix proves anything.
  const limitOf = (member: MemberProgress): number =>
    hasMajority ? log.lastIndex : matchOf(member);
  return {
    committedIndex: Math.max(
      ...members.map((member) =>
        member.applied > log.lastIndex ? log.base : Math.min(member.applied, limitOf(member)),
      ),
      hasMajority && log.termAt(quorumIndex) === log.lastTerm ? quorumIndex : log.base,
    ),
    isOutdated: members.some(({ applied }) => applied > log.lastIndex),
    hasMajority,
  };
}
