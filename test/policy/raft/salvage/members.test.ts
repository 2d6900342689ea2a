import { expect, test } from 'vitest';
import { chooseHistories } from '../../../../src/policy/raft/merge/merge-cluster.js';
import { clusterMembers } from '../../../../src/policy/raft/salvage/members.js';
import { withVersions } from '../../../helpers/raft/salvage-members.js';
import { VOTERS, configOf, survivors, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

interface Given {
  readonly nodes?: string[];
  readonly waiting?: string[];
  readonly version?: number;
}

const PAIR = ['n1', 'n2'];
const FOUNDER = { log: 'Aa', config: configOf(['n1']) };
const admitted = (...before: string[]) => ({
  log: 'Aa',
  config: { ...configOf(before), isAdmitted: true },
});
const ADMITTING_N3 = { voters: PAIR, admitted: new Map([['n3', 'U3']]) };

test.each<[string, SurvivorSpec[], Given, string[], boolean]>([
  ['no file', [], {}, VOTERS, true],
  ['the original members', [{}, {}], { nodes: ['n1'] }, VOTERS, false],
  ['a release that admits no node', [FOUNDER], { version: 13 }, ['n1'], false],
  ['a release that admits nodes', [FOUNDER], { version: 14 }, VOTERS, true],
  ['a pinned release with a waiting node', [FOUNDER], { waiting: ['n2'] }, VOTERS, true],
  ['admitted members', [FOUNDER, admitted('n1'), admitted(...PAIR)], {}, VOTERS, false],
  ['an admitted member, and a volume without any', [FOUNDER, admitted('n1')], {}, VOTERS, true],
  ['an admission', [{ ...FOUNDER, changes: { 2: ADMITTING_N3 } }], { nodes: [] }, VOTERS, false],
  ['a removal', [{ log: 'Aa', changes: { 2: PAIR } }], { nodes: PAIR }, PAIR, false],
  ['a vnode', [{ log: 'Aa', group: 'log_vn_0', changes: { 2: ['n4'] } }], {}, VOTERS, true],
])('finds the members of a cluster from %s', (_, specs, given, voters, isAssumed) => {
  const members = survivors(specs).map((member) => withVersions(member, [given.version ?? 0]));
  const request = { members, nodes: VOTERS, without: [], choices: [], ...given };
  expect(clusterMembers(chooseHistories(request), request)).toEqual({ voters, isAssumed });
});
