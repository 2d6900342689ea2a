/* Builds the facts of Raft directories in memory, for direct tests of the start rules. */
import { itemAt } from '../../../src/basics/lists.js';
import type { LogSummary } from '../../../src/control-plane/raft/member-log.js';
import type { MemberState, RaftNode } from '../../../src/control-plane/raft/node-state.js';
import { METADATA_MACHINE, storesTopics } from '../../../src/format/raft/groups.js';
import type { StartFacts } from '../../../src/policy/nodes/start/decide-start.js';
import { DEFAULT_RULES } from '../../../src/format/server-rules.js';

export interface MemberSpec extends Partial<Omit<MemberState, 'log'>> {
  /**
   * One letter for each entry: `A` is the election of term 1, `a` a command of that term, `B` and `b`
   * those of term 2. `_` is an entry in a snapshot of term 1.
   */
  readonly log?: string;
  /** Logs with different origins had their elections at different times. */
  readonly origin?: number;
}

export interface NodeSpec extends Partial<Omit<RaftNode, 'members' | 'absentMembers' | 'faults'>> {
  readonly members?: readonly MemberSpec[];
  /** The groups whose registered members have no directory. */
  readonly absent?: readonly string[];
  /** The names of damaged files. */
  readonly damaged?: readonly string[];
}

export const nodeNames = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `n${at + 1}`);

function summaryOf({ log = 'Aa', origin = 0 }: MemberSpec): LogSummary {
  const base = log.lastIndexOf('_') + 1;
  const elections = [...log.matchAll(/[A-Z]/g)].map(({ 0: letter, index }) => ({
    index: index + 1,
    term: parseInt(letter, 36) - 9,
  }));
  return {
    lastIndex: log.length,
    terms: [{ index: base, term: Math.min(base, 1) }, ...elections],
    electedAt: elections.map(({ term }) => [term, BigInt(1000 * origin + term)]),
    hasCommands: /[a-z_]/.test(log),
  };
}

/** By default, a registered member of the metadata group `log` that has applied entry 1 of `Aa`. */
function memberOf(node: string, voters: readonly string[], spec: MemberSpec): MemberState {
  const { group = 'log' } = spec;
  const log = summaryOf(spec);
  return {
    group,
    node,
    voters,
    machine: storesTopics(group) ? METADATA_MACHINE : group,
    directory: `ra/${node}/${group}`,
    isRegistered: true,
    hasChangedVoters: false,
    machineVersion: 0,
    applied: Math.max(1, itemAt(log.terms, 0).index),
    readUntil: 'end',
    hasTerm: true,
    unusedSegments: null,
    ...spec,
    log,
  };
}

/**
 * The directories `ra/n1`, `ra/n2` and so on. Every node is a voter.
 *
 * @param specs by node; a list of members, or `null` for a node without a directory.
 */
export function raftNodes(specs: readonly (NodeSpec | MemberSpec[] | null)[]): RaftNode[] {
  const voters = nodeNames(specs.length);
  return voters.flatMap((node, at) => {
    const given = specs[at];
    if (!given) return [];
    const spec = Array.isArray(given) ? { members: given } : given;
    const { members = [{}], absent = [], damaged = [], ...rest } = spec;
    const directory = `ra/${node}`;
    return {
      node,
      directory,
      isReadable: true,
      members: members.map((member) => memberOf(node, voters, member)),
      faults: damaged.map((name) => ({ path: `${directory}/${name}`, message: 'corrupt' })),
      absentMembers: absent.map((group) => ({ group, directory: `${directory}/${group}` })),
      strayFiles: [],
      copies: [],
      otherNames: [],
      ...rest,
    };
  });
}

export type ClusterSpec = Parameters<typeof raftNodes>[0];

/** Stopped nodes with segments. A node without a directory has a replaced disk. */
export function startFacts(specs: ClusterSpec, facts: Partial<StartFacts> = {}): StartFacts {
  const nodes = nodeNames(specs.length);
  return {
    nodes,
    absent: [],
    without: [],
    running: [],
    seenRunning: new Set(),
    directories: raftNodes(specs),
    replacedDisks: nodes.filter((_, at) => !specs[at]),
    emptyLogs: [],
    outdatedGroups: [],
    forgottenSegments: [],
    rules: DEFAULT_RULES,
    clusterName: null,
    hasSegments: true,
    ...facts,
  };
}
