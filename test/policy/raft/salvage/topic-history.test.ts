import { expect, test } from 'vitest';
import { Copies } from '../../../../src/policy/raft/salvage/copies.js';
import { historyOf } from '../../../../src/policy/raft/salvage/topic-history.js';
import { inputsOf } from '../../../helpers/raft/salvage-notation.js';

const OPEN = 'create, register s0 0';
const EXPIRED = `${OPEN}, seal s0 5, delete s0`;

test.each<[string, string, string, string[]]>([
  ['an active segment refuses a split', `${OPEN}, split r0`, 's0 0-5, r1s0 0-2', ['lost at 4']],
  [
    'a segment without records was active since its registration',
    'create, gap, register s0 0, split r0',
    's0 0-0, r1s0 0-2',
    ['lost at 5'],
  ],
  [
    'a seal may be lost after the registration',
    `${OPEN}, gap, split r0`,
    's0 0-0, r1s0 0-2',
    ['kept at 4'],
  ],
  [
    'a segment of a range that began again casts doubt on a split',
    `${EXPIRED}, register s0 0, gap, split r0`,
    's0 0-2',
    [],
  ],
  [
    'a directory that no command of such a range names casts no doubt',
    `${EXPIRED}, register s0 0, seal s0 2, gap, split r0`,
    's0 0-2, s1 2-3',
    ['kept at 8'],
  ],
  ['a directory of any other range casts doubt', 'create, gap, split r0', 's0 0-2', []],
  [
    'one active parent refuses a merge, although the other may be sealed',
    'create, split r0, register r1s0 0, gap, register r2s0 0, merge r1 r2',
    'r1s0 0-2, r2s0 0-0, r3s0 0-1 keys=0-255',
    ['kept at 2', 'lost at 7'],
  ],
])('%s', (_, log, copies, expected) => {
  const { traces, evidence, gaps, versions } = inputsOf(log, copies);
  const sources = { copies: new Copies(evidence), gaps, versions };
  const changes = historyOf(traces.topic('orders'), sources)?.changes;
  expect(changes?.map(({ isLost, index }) => `${isLost ? 'lost' : 'kept'} at ${index}`)).toEqual(
    expected,
  );
});
