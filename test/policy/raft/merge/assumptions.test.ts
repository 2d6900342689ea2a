import { expect, test } from 'vitest';
import { USERS_GROUP } from '../../../../src/format/raft/groups.js';
import { commandArgv, renderCommand } from '../../../../src/policy/commands/command-call.js';
import {
  contradictionOf,
  correctingCommands,
} from '../../../../src/policy/raft/merge/assumptions.js';
import { VOTERS, configOf, survivors, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

const request = (specs: readonly SurvivorSpec[], nodes = VOTERS) => ({
  members: survivors(specs),
  nodes,
  without: [],
  choices: [],
});
const alone = (node: string): SurvivorSpec => ({ node, log: 'Aa', config: configOf([node]) });

test.each<[string, SurvivorSpec[], string[], boolean, string | null]>([
  ['a single node on its own volume', [alone('n1')], ['n1'], false, null],
  ['a single node beside empty volumes', [alone('n1')], VOTERS, false, 'n1'],
  ['the same if strangers are allowed', [alone('n1')], VOTERS, true, null],
  [
    'two single nodes if strangers are allowed',
    [alone('n1'), alone('n2')],
    VOTERS,
    true,
    'n1 and n2',
  ],
  ['a single node beside a member of three', [alone('n1'), {}], VOTERS, false, null],
  ['a member without a configuration', [{ config: null }], VOTERS, false, null],
  ['no member', [], VOTERS, false, null],
])('checks the size of the cluster for %s', (_, specs, nodes, allowsStrangers, named) => {
  expect(contradictionOf(request(specs, nodes), null, allowsStrangers)).toEqual(
    named && {
      finding: expect.stringContaining(
        `Raft state of ${named} is that of a single-node cluster`,
      ) as string,
      mistake: 'took one node for the whole cluster',
    },
  );
});

test.each<[string, SurvivorSpec[], string | null, string | null]>([
  ['no requested name', [{ log: 'Aa' }], null, null],
  ['the surviving name', [{ log: 'Aa' }], 'log', null],
  ['another name', [{ log: 'A' }], 'new', 'log'],
  ['a group without topics', [{ group: USERS_GROUP, log: 'Aa' }], 'new', null],
  ['an unused group beside the requested one', [{ log: 'A' }, { group: 'new' }], 'new', null],
  ['a used group beside the requested one', [{ log: 'Aa' }, { group: 'new' }], 'new', 'log'],
])('checks the name of the group for %s', (_, specs, name, group) => {
  expect(contradictionOf(request(specs), name, false)).toEqual(
    group && {
      finding: 'the surviving metadata group is not called new, but log',
      mistake: 'assumed the name log',
      group,
    },
  );
});

const MOVE = renderCommand({ sources: ['/ra/n2'], destination: '/ra/assumed-1.T' });
const START_OVER = [`ssh n2 ${MOVE} && malachi diagnose --raft-group new --salvage-raft`, true];

test.each([
  [{}, [START_OVER]],
  [{ group: 'log' }, [['malachi diagnose --rebuild-raft', false], START_OVER]],
])('moves only existing state aside, after any lossless way: %j', (name, expected) => {
  const volume = (node: string, digest: string | null) => ({
    node,
    directory: `/ra/${node}`,
    digest,
    siblings: [],
  });
  const next = correctingCommands(
    { finding: '', mistake: 'erred', ...name },
    {
      diagnose: {
        name: 'diagnose',
        options: [{ flag: '--rebuild-raft' }, { flag: '--raft-group', value: 'new' }],
      },
      volumes: [volume('n1', null), volume('n2', 'digest')],
      onHost: (node, command) => ['ssh', node, ...commandArgv(command)],
      stamp: 'T',
    },
  );
  expect(next.map(({ command, dataLoss }) => [command, dataLoss])).toEqual(expected);
  expect(next.at(-1)?.reason).toMatch(/^Only if a salvage erred.+its users.+Delete ra\/assumed-\*/);
});
