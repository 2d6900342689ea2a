/* Separates the members of a Raft group into unrelated histories, and selects the one to keep. */
import { count, sentenceList } from '../../basics/counting.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import { rfc3339 } from '../../basics/timestamp.js';
import {
  haveSameEntries,
  overlaps,
  type SurvivingLog,
} from '../../control-plane/raft/surviving-log.js';
import { RefusedError } from '../../errors.js';
import { showsSharding } from '../../format/raft/groups.js';

export interface SurvivingSnapshot {
  readonly index: number;
  readonly term: number;
  readonly voters: readonly string[];
  readonly directory: string;
}

/** What remains of one member directory. */
export interface Survivor {
  readonly node: string;
  readonly uid: string;
  readonly group: string;
  readonly isRegistered: boolean;
  readonly log: SurvivingLog;
  readonly snapshot: SurvivingSnapshot | null;
  /** Lower bounds from `meta.dets` and the names of snapshots; 0 if unknown. */
  readonly term: number;
  readonly applied: number;
  /** `null` if the file is missing or invalid. */
  readonly config: {
    readonly bytes: Buffer;
    readonly voters: readonly string[];
    readonly settings: string;
  } | null;
}

/** The group is `undefined` if neither `config` nor `names.dets` gives it. */
export type SurvivingMember = Omit<Survivor, 'group'> & { readonly group: string | undefined };

export type History = readonly Survivor[];

/** The index after which the log starts. */
export function floorOf(snapshot: SurvivingSnapshot | null): number {
  return snapshot ? snapshot.index : 0;
}

/** Ends a refusal that a salvage may resolve. */
export const OR_SALVAGE =
  '. DATA LOSS: otherwise plan with --salvage-raft, which infers the missing metadata from the segments';

/** A salvage refuses sharded clusters, and cannot renumber a log with a snapshot or a membership change. */
export function salvageAdvice(cluster: readonly string[], members: History = []): string {
  const isFixed = ({ snapshot, log }: Survivor): boolean =>
    snapshot !== null || log.runs.some(({ change }) => change);
  return cluster.some((group) => showsSharding(group)) || members.some(isFixed) ? '' : OR_SALVAGE;
}

export function refuseRebuild(reason: string): RefusedError {
  return new RefusedError('ERAFT', `refused to rebuild the Raft state: ${reason}`);
}

/** Equal terms prove nothing: `ra` appends to an unrelated log whose terms happen to match. */
export function relationOf(
  a: SurvivingMember,
  b: SurvivingMember,
): 'shared' | 'contradictory' | 'unknown' {
  let isShared = false;
  for (const { x, y, first, last } of overlaps(a.log.runs, b.log.runs)) {
    const isSame = x.term === y.term && haveSameEntries(x, y, first, last);
    // A later leader can replace any entry but the first. A slot's term can also be corrupt.
    if (!isSame && (x.term === y.term || (first === 1 && !haveSameEntries(x, y, 1, 1))))
      return 'contradictory';
    isShared ||= isSame;
  }
  const hasSnapshotOf = ({ snapshot }: SurvivingMember, other: SurvivingMember): boolean =>
    snapshot !== null &&
    snapshot.term ===
      (other.snapshot?.index === snapshot.index ? other.snapshot : other.log.runAt(snapshot.index))
        ?.term;
  return isShared || hasSnapshotOf(a, b) || hasSnapshotOf(b, a) ? 'shared' : 'unknown';
}

export function historiesOf(members: readonly Survivor[]): History[] {
  const size = ({ log }: Survivor): number => sumOf(log.runs, ({ length }) => length);
  const rest = members.toSorted((a, b) => size(b) - size(a));
  const histories: Survivor[][] = [];
  while (rest.length > 0) {
    const history = rest.splice(0, 1);
    const belongs = (member: Survivor): boolean => {
      const relations = history.map((other) => relationOf(member, other));
      return relations.includes('shared') && !relations.includes('contradictory');
    };
    for (let at; (at = rest.findIndex(belongs)) >= 0;) history.push(...rest.splice(at, 1));
    histories.push(history);
  }
  return histories;
}

/** The commands of the longest log, not counting those in a snapshot. */
export function countCommands(history: readonly SurvivingMember[]): number {
  return Math.max(...history.map(({ log }) => sumOf(log.runs, ({ commands }) => commands)));
}

export function hasCommands(history: readonly SurvivingMember[]): boolean {
  return countCommands(history) > 0 || history.some(({ snapshot }) => snapshot);
}

export function nodesOf(history: History): string[] {
  return [...new Set(history.map(({ node }) => node))].sort();
}

/** Whether a value of `--raft-history`, `NODE` or `NODE/UID`, names a member. */
export function isNamedBy(choice: string, { node, uid }: Survivor): boolean {
  return choice === node || choice === `${node}/${uid}`;
}

/**
 * A history without commands is never worth keeping beside another. Neither `names.dets`, length nor
 * age can decide between the others.
 *
 * @returns the history, or the question for the operator.
 */
export function chooseHistory(
  histories: readonly History[],
  choices: readonly string[],
): History | string {
  const used = histories.filter(hasCommands);
  if (used.length === 0) {
    const weight = (history: History): number =>
      history.filter(({ isRegistered, log }) => isRegistered && log.runs.length > 0).length;
    return histories.reduce((a, b) => (weight(b) > weight(a) ? b : a));
  }
  const historiesNamed = (list: readonly string[]) =>
    used.filter((history) => history.some((one) => list.some((text) => isNamedBy(text, one))));
  const selection = [
    used,
    historiesNamed(choices.filter((text) => text.includes('/'))),
    historiesNamed(choices),
  ].find(({ length }) => length === 1);
  if (selection) return itemAt(selection, 0);
  const { group } = itemAt(itemAt(used, 0), 0);
  return `group ${group} has ${used.length} unrelated histories: ${used.map(describeHistory).join('; or ')}`;
}

function describeHistory(history: History): string {
  const { node, uid } = itemAt(history, 0);
  const times = history.flatMap(({ log }) => log.startedAt ?? []).sort((a, b) => Number(a - b));
  const since = times[0] === undefined ? '' : ` since ${rfc3339(times[0]) ?? times[0]}`;
  const snapshot = history.some((one) => one.snapshot) ? 'a snapshot and ' : '';
  return `--raft-history ${node}/${uid} (${snapshot}${count(countCommands(history), 'command')}${since}, on ${sentenceList(nodesOf(history))})`;
}
