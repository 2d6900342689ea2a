import { expect, test } from 'vitest';
import { USERS_GROUP } from '../../../../src/format/raft/groups.js';
import { decideStart, forbidStart } from '../../../../src/policy/nodes/start/decide-start.js';
import {
  awaitsFirstBoot,
  hasFailedFirstBoot,
  type NewClusterFacts,
} from '../../../../src/policy/nodes/start/first-boot.js';
import {
  decideRebuild,
  type OfferFacts,
} from '../../../../src/policy/nodes/start/offer-rebuild.js';
import { startFacts, type MemberSpec, type NodeSpec } from '../../../helpers/raft/node-states.js';

const USERS: MemberSpec = { group: USERS_GROUP };
const member = (spec: MemberSpec = {}): NodeSpec => ({
  members: [{ log: '', applied: 0, ...spec }, USERS],
});
const EMPTY = member();

/** Two nodes with an empty metadata log and a user, and a third that the arguments describe. */
function factsOf(
  node: NodeSpec | null = EMPTY,
  volume: Partial<OfferFacts['volumes'][number]> = {},
  start: Partial<OfferFacts['start']> = {},
): OfferFacts {
  const facts = startFacts([EMPTY, EMPTY, node], { hasSegments: false });
  const blank = { rootName: 'log', log: 'blank', raft: 'present', clusterName: null } as const;
  return {
    start: { ...forbidStart(decideStart(facts)), ...start },
    directories: facts.directories,
    volumes: facts.nodes.map((name) => ({
      node: name,
      ...blank,
      hasSegments: false,
      hasShards: false,
      ...(name === 'n3' && volume),
    })),
    canPlan: true,
    hasMetadata: true,
    hasUnlisted: false,
    hasUncertainSeals: false,
    isRequested: false,
  };
}

const WITHOUT_N3 = { ...factsOf(null), volumes: factsOf().volumes.slice(0, 2) };

test.each<[string, OfferFacts, boolean]>([
  ['empty members', factsOf(), true],
  ['an unregistered member', factsOf(member({ isRegistered: false })), true],
  ['a member without a directory', factsOf({ members: [USERS], absent: ['log'] }), true],
  ['a node that never booted', factsOf(null, { raft: 'absent' }), true],
  ['only markers in a log directory', factsOf(EMPTY, { log: 'used' }), true],
  ['an election', factsOf(member({ log: 'A' })), false],
  [
    'an entry in an unregistered member',
    factsOf(member({ log: 'Aa', isRegistered: false })),
    false,
  ],
  ['an applied entry that is lost', factsOf(member({ applied: 1 })), false],
  ['a log that cannot be read to its end', factsOf(member({ readUntil: 'gap' })), false],
  ['a damaged file', factsOf({ ...EMPTY, damaged: ['1.wal'] }), false],
  ['an unreadable directory', factsOf({ ...EMPTY, isReadable: false }), false],
  ['state under another name', factsOf({ ...EMPTY, otherNames: ['ra/other'] }), false],
  ['a segment', factsOf(EMPTY, { hasSegments: true }), false],
  ['a moved log directory', factsOf(EMPTY, { otherLog: 'log.old' }), false],
  ['no log directory', factsOf(EMPTY, { log: 'absent' }), false],
  ['a member that was not given', WITHOUT_N3, false],
  ['a running node', { ...factsOf(), canPlan: false }, false],
  ['no metadata group', { ...factsOf(), directories: [] }, false],
  ['a partial copy', factsOf(EMPTY, {}, { omittedGroups: [USERS_GROUP] }), false],
  ['state from elsewhere', factsOf(EMPTY, {}, { offVolume: ['n3'] }), false],
  ['an allowed start', factsOf(EMPTY, {}, { order: { kind: 'together' } }), false],
  [
    'an unchecked node',
    factsOf(null, {}, { nodes: [{ node: 'n3', state: 'unchecked', directory: null, faults: [] }] }),
    false,
  ],
])('whether a cluster with %s has failed its first boot', (_, facts, expected) => {
  expect(hasFailedFirstBoot(facts)).toBe(expected);
});

test('a rebuild of empty members is offered only if a further volume may have entries', () => {
  expect([factsOf(), WITHOUT_N3].map((one) => decideRebuild(one).kind)).toEqual([
    'none',
    'rebuild',
  ]);
});

const MOVED = { log: 'used', hasSegments: false, hasFirstBootBackup: true } as const;
const UNREAD_LOG = { path: 'saved/0.log', segment: null, baseOffset: 0n, firstTimestamp: null };

const withVolume = (volume: Partial<NewClusterFacts['volumes'][number]>) => ({
  volumes: [MOVED, MOVED, { ...MOVED, ...volume }],
});

test.each<[string, Partial<NewClusterFacts>, boolean]>([
  ['nothing else', {}, true],
  ['a log directory without a marker', withVolume({ log: 'blank' }), true],
  ['a volume without such a directory', withVolume({ hasFirstBootBackup: false }), false],
  ['a segment', withVolume({ hasSegments: true }), false],
  ['a log file outside the copies', withVolume({ unreadLogs: [UNREAD_LOG] }), false],
  ['a moved log directory', withVolume({ otherLog: 'log.old' }), false],
  ['no log directory', withVolume({ log: 'absent' }), false],
  ['Raft state elsewhere', { directories: factsOf().directories }, false],
  ['data that may be elsewhere', { mayHaveDataElsewhere: true }, false],
  ['no volume', { volumes: [] }, false],
])('whether the moved state of a first boot allows a start, with %s', (_, facts, expected) => {
  const moved = { ...withVolume({}), directories: [], mayHaveDataElsewhere: false };

  expect(awaitsFirstBoot({ ...moved, ...facts })).toBe(expected);
});
