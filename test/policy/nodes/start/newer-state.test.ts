import { expect, test } from 'vitest';
import { NEWEST_MACHINE_VERSION } from '../../../../src/control-plane/raft/command-shapes.js';
import { newerAt, type RaftFault } from '../../../../src/control-plane/raft/node-state.js';
import { METADATA_MACHINE } from '../../../../src/format/raft/config.js';
import { decideStart } from '../../../../src/policy/nodes/start/decide-start.js';
import { newerInOwnState } from '../../../../src/policy/nodes/start/newer-state.js';
import { startFacts } from '../../../helpers/raft/node-states.js';

const NEWER_FILE = newerAt('file', 'version 9');
const NEWER_COMMAND = newerAt('command', 'an unknown command', 'command');
const KNOWN = NEWEST_MACHINE_VERSION;
const NEXT = KNOWN + 1;

/** The faults of the replay, or `null` if the group could not be replayed. */
type Replay = RaftFault[] | null;

test.each<['intact' | 'lost', number, Replay, string[]]>([
  ['intact', KNOWN, [NEWER_FILE], ['file']],
  ['intact', NEXT, [NEWER_COMMAND], []],
  ['intact', NEXT, null, []],
  ['lost', KNOWN, [NEWER_FILE], ['file']],
  ['lost', NEXT, [NEWER_COMMAND], ['command']],
  ['lost', NEXT, [], []],
  ['lost', KNOWN, null, []],
  ['lost', NEXT, null, ['command', 'command']],
])('a third node %s, machine version %i and replay %j', (third, machineVersion, faults, kinds) => {
  const node = [{ group: 'log', machine: METADATA_MACHINE, machineVersion }];
  const facts = startFacts([node, node, third === 'intact' ? node : null]);
  const replayed = faults && { faults, groups: [{ name: 'log' }] };
  const newerData = newerInOwnState(decideStart(facts), facts.directories, replayed);
  expect(newerData.map(({ newer }) => newer)).toEqual(kinds);
});
