import { expect, test } from 'vitest';
import type { Situation } from '../../../../src/policy/nodes/rejoin/situation.js';
import {
  NOT_EXAMINED,
  type StartDecision,
} from '../../../../src/policy/nodes/start/decide-start.js';
import { mustStopForRebuild } from '../../../../src/policy/nodes/rejoin/stop-for-rebuild.js';
import { raftNodes, type ClusterSpec } from '../../../helpers/raft/node-states.js';

const INTACT: ClusterSpec = [{}, {}, {}];
const MINORITY = { kind: 'offline', reason: 'no_majority', running: ['n1'] } as const;
const SERVING = { kind: 'serving', running: ['n1', 'n2'] } as const;

function forbidden(conflictingNodes: readonly string[] = []): Pick<StartDecision, 'order'> {
  const conflicts = conflictingNodes.map(
    (node) =>
      ({ node, kind: 'replaced', group: 'log', segments: 0, path: '', message: '' }) as const,
  );
  const causes = { unreadable: [], withoutMajority: ['log'], refusing: [], forgotten: [] };
  return { order: { kind: 'forbidden', conflicts, ...causes } };
}

test.each<[string, boolean, Pick<StartDecision, 'order'>, Partial<Situation>, ClusterSpec]>([
  ['an intact survivor', true, forbidden(), MINORITY, [{}, null, null]],
  ['a survivor with a replaced member', true, forbidden(['n1']), MINORITY, INTACT],
  ['a survivor with a damaged file', false, forbidden(), MINORITY, [{ damaged: ['a.wal'] }]],
  ['a survivor that lacks a member', false, forbidden(), MINORITY, [{ absent: ['users'] }]],
  ['a survivor with an emptied directory', false, forbidden(), MINORITY, [{ members: [] }]],
  [
    'a survivor with an unreadable directory',
    false,
    forbidden(),
    MINORITY,
    [{ isReadable: false }],
  ],
  ['a survivor without a directory', false, forbidden(), MINORITY, [null, {}, {}]],
  ['a minority whose peers may start', false, NOT_EXAMINED, MINORITY, INTACT],
  ['a stopped cluster', false, forbidden(), { ...MINORITY, running: [] }, INTACT],
  ['a majority without a conflict', false, forbidden(), SERVING, INTACT],
  ['a majority with a conflict of its own', true, forbidden(['n1']), SERVING, INTACT],
  ['a majority beside a stopped node with one', false, forbidden(['n1', 'n3']), SERVING, INTACT],
  [
    'a node whose peers were not read',
    false,
    forbidden(['n1']),
    { ...SERVING, kind: 'unread' },
    INTACT,
  ],
])('%s stops for a rebuild: %s', (_, stops, start, situation, specs) => {
  expect(mustStopForRebuild(start, situation as Situation, raftNodes(specs))).toBe(stops);
});
