import { expect, test } from 'vitest';
import { topicJson } from '../../src/control-plane/raft/topic-json.js';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { isPurged } from '../../src/policy/metadata/check-metadata.js';
import { commit } from '../helpers/raft/consumers.js';
import { command, map, noop, numbered } from '../helpers/raft/encoder.js';
import { CREATE, range, register, seal, segment, writeMember } from '../helpers/raft/volumes.js';

/** Replays the commands after a sealed s0 with offsets 0 to 19, and reads the result as a saved file. */
function replay(commands: readonly Buffer[]) {
  const entries = numbered([noop(12), CREATE, register(0, 0), seal(0, 20), ...commands]);
  const { topics } = readRaftMetadata(writeMember('n1', entries));
  const snapshot = readSnapshot(topics.map((topic) => ({ name: 'file', text: topicJson(topic) })));
  return { topics, snapshot };
}

const expire = (seq: number) => command('delete_segment', segment(seq));
const purge = (offset: number) => command('set_range_starts', 'orders', map([range(), offset]));
const READ = commit('a', 20);
const BEGIN_AGAIN = [expire(0), register(0, 0)];
const SECOND = [register(1, 20), seal(1, 10)];

test.each<[string, Buffer[], boolean]>([
  ['nothing has expired', [READ], false],
  ['the range is empty', [READ, expire(0)], true],
  ['the range has begun again', [READ, ...BEGIN_AGAIN], true],
  ['the commit follows the expiry', [expire(0), READ, register(0, 0)], true],
  ['the range continued without a restart', [READ, expire(0), register(1, 20)], false],
  ['the registration was refused', [READ, register(1, 0)], false],
  ['the commit follows the new beginning', [...BEGIN_AGAIN, READ], false],
  ['the group has committed it again', [READ, ...BEGIN_AGAIN, READ], true],
  [
    'the group has returned to it after a rewind',
    [READ, ...BEGIN_AGAIN, commit('a', 0), READ],
    false,
  ],
  ['it is at the start', [commit('a', 0), ...BEGIN_AGAIN], false],
  ['the new history has rolled', [READ, ...BEGIN_AGAIN, seal(0, 5), register(1, 5)], true],
  [
    'a later commit precedes that roll',
    [...BEGIN_AGAIN, commit('a', 7), seal(0, 5), register(1, 5)],
    false,
  ],
  [
    'only the newest segment has expired',
    [...SECOND, commit('a', 21), expire(1), register(1, 20)],
    true,
  ],
  ['it precedes that segment', [...SECOND, READ, expire(1), register(1, 20)], false],
])('whether a position has expired if %s', (_, commands, isExpired) => {
  const positions = [...(replay(commands).snapshot.positions?.values() ?? [])].flat();
  expect(positions.map(({ expired = false }) => expired)).toEqual([isExpired]);
});

test('a retired range does not begin again', () => {
  const { snapshot } = replay([READ, command('split_range', range()), expire(0)]);
  expect(snapshot.positions?.size).toBe(0);
});

test.each<[string, Buffer[], bigint, boolean]>([
  ['of the same history', [purge(20)], 20n, true],
  ['from before the new beginning', [purge(20), ...BEGIN_AGAIN, seal(0, 8)], 20n, false],
  ['after the new beginning', [purge(5), ...BEGIN_AGAIN, seal(0, 8), purge(8)], 8n, true],
])('whether a purge %s exempts a segment from the checks', (_, commands, start, isExempt) => {
  const { topics, snapshot } = replay(commands);
  expect(topics[0]?.ranges[0]?.logicalStart).toBe(start);
  expect(isPurged(snapshot.byName.get('orders-r0-s0'))).toBe(isExempt);
});
