/* Like the merge, finds the newest line of entries in a group's members, but continues past gaps. */
import { partitionPoint } from '../../../basics/search.js';
import { lastOf } from '../../../control-plane/raft/surviving-log.js';
import type { History } from '../merge/histories.js';
import { newestEntry, type Piece } from '../merge/merge-group.js';

/** The surviving pieces, in order. */
export function survivingPieces(members: History): Piece[] {
  const pieces: Piece[] = [];
  let { index, term } = newestEntry(members, { index: 0, term: 0 });
  while (index > 0) {
    const piece = pieceAt(members, index, term, pieces.at(-1));
    if (piece) pieces.push(piece);
    term = piece?.run.term ?? term;
    index = piece ? piece.first - 1 : nextCandidate(members, index);
  }
  return pieces.reverse();
}

/**
 * An entry of an earlier term may have been overwritten. It counts only if its member has applied it, or
 * also has the entry that follows in the result.
 */
function pieceAt(
  members: History,
  index: number,
  term: number,
  newer: Piece | undefined,
): Piece | undefined {
  const candidates = members.flatMap((member): Piece[] => {
    const run = member.log.runAt(index);
    if (!run || run.term > term) return [];
    const hasNewer = newer !== undefined && member.log.runAt(newer.first)?.term === newer.run.term;
    const counts = run.term === term || member.applied >= index || hasNewer;
    return counts ? [{ member, run, first: run.first, last: index }] : [];
  });
  return candidates.sort((a, b) => b.run.term - a.run.term)[0];
}

/** The highest index below `index` at which a run ends, or up to which a member has applied its log. */
function nextCandidate(members: History, index: number): number {
  const ends = members.flatMap(({ log: { runs }, applied }) => {
    const isBelow = (at: number): boolean =>
      runs.slice(at, at + 1).some((run) => lastOf(run) < index);
    const run = runs[partitionPoint(runs.length, isBelow) - 1];
    return [run ? lastOf(run) : 0, applied < index ? applied : 0];
  });
  return Math.max(0, ...ends);
}

/** The missing entries before and between the pieces. */
export function gapsIn(pieces: readonly Piece[]): { first: number; last: number }[] {
  return pieces.flatMap(({ first }, at) => {
    const previous = pieces[at - 1];
    const expected = previous ? previous.last + 1 : 1;
    return first > expected ? { first: expected, last: first - 1 } : [];
  });
}

export function electionsIn(pieces: readonly Piece[]): { index: number; version: number }[] {
  return pieces.flatMap(({ run, first }) =>
    run.isElection && first === run.first ? { index: first, version: run.version } : [],
  );
}

/**
 * The points at which the machine version rises. A lost election may have raised it, so a gap takes the version
 * of the next surviving election, or else `highest`.
 */
export function versionSteps(
  pieces: readonly Piece[],
  highest: number,
): { index: number; version: number }[] {
  const elections = electionsIn(pieces);
  const afterGaps = gapsIn(pieces).map(({ first }) => ({
    index: first,
    version: elections.find(({ index }) => index > first)?.version ?? highest,
  }));
  return risingSteps([...elections, ...afterGaps]);
}

/** Orders the steps, and keeps those that raise the version. */
export function risingSteps<Step extends { readonly index: number; readonly version: number }>(
  all: readonly Step[],
): Step[] {
  const steps: Step[] = [];
  for (const step of all.toSorted((a, b) => a.index - b.index))
    if (step.version > 0 && steps.every(({ version }) => version < step.version)) steps.push(step);
  return steps;
}
