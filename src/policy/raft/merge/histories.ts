/* Separates the members of a Raft group into unrelated histories, and selects the one to keep. */
import { itemAt, sumOf } from '../../../basics/lists.js';
import { DATA_LOSS } from '../../../basics/next-command.js';
import {
  haveSameEntries,
  overlaps,
  type SurvivingLog,
} from '../../../control-plane/raft/surviving-log.js';
import { RefusedError } from '../../../errors.js';
import { showsSharding } from '../../../format/raft/groups.js';
import type { Remedy } from '../../commands/remedy.js';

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
  /** The uids of all members of the node, which share its WAL. */
  readonly nodeUids: readonly string[];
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
    /** The member joined later, so `voters` may lack it, and those that joined after it. */
    readonly isAdmitted?: boolean;
  } | null;
}

/** The group is `undefined` if neither `config` nor `names.dets` gives it. */
export type SurvivingMember = Omit<Survivor, 'group'> & { readonly group: string | undefined };

export type History = readonly Survivor[];

/** The index after which the log starts. */
export function floorOf(snapshot: SurvivingSnapshot | null): number {
  return snapshot ? snapshot.index : 0;
}

export const SALVAGE: Remedy = {
  options: [{ flag: '--salvage-raft' }],
  dataLoss: true,
  reason:
    'Plan a salvage. It infers the missing metadata from the segments, and the plan lists what can be lost.',
};

/** A salvage refuses sharded clusters, and cannot renumber a log with a snapshot or of a deleted group. */
export function salvageIfPossible(cluster: readonly string[], members: History = []): WaysOn {
  const isFixed = ({ snapshot, log }: Survivor): boolean =>
    snapshot !== null || log.runs.some(({ change }) => change === 'deleted');
  const isRefused = cluster.some((group) => showsSharding(group)) || members.some(isFixed);
  return { remedies: isRefused ? [] : [SALVAGE] };
}

/** How to get past a refusal. */
export interface WaysOn {
  /** Best first. */
  readonly remedies?: readonly Remedy[];
  /** The members whose volumes were not given. */
  readonly absent?: readonly string[];
  /** For each group that needs a choice, its histories. */
  readonly undecided?: readonly (readonly History[])[];
}

export class RebuildRefusal extends RefusedError {
  constructor(
    message: string,
    readonly waysOn: WaysOn,
  ) {
    super('ERAFT', message);
  }
}

/** @param lastResort a clause that follows the offer of a salvage. */
export function refuseRebuild(
  reason: string,
  waysOn: WaysOn = {},
  lastResort?: string,
): RefusedError {
  const advice = waysOn.remedies?.includes(SALVAGE)
    ? `. ${DATA_LOSS}otherwise plan with --salvage-raft${lastResort ? `, or ${lastResort}` : ''}`
    : '';
  return new RebuildRefusal(`refused to rebuild the Raft state: ${reason}${advice}`, waysOn);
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
 * @returns `null` if the operator must choose.
 */
export function chooseRaftHistory(
  histories: readonly History[],
  choices: readonly string[],
): History | null {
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
  return selection ? itemAt(selection, 0) : null;
}

/** The value of `--raft-history` that selects a history. */
export function nameOf(history: History): string {
  const { node, uid } = itemAt(history, 0);
  return `${node}/${uid}`;
}
