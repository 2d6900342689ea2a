/* Salvages the logs of whole nodes of release 0.30.0 after the loss of each entry, of each start and of each end. */
import { describe, expect, test } from 'vitest';
import type { MachineState } from '../../../src/control-plane/raft/machine-state.js';
import { LossyLog } from '../../helpers/raft/lost-entries.js';

/** By name, the range and the seal of each listed segment that has a directory. */
function storedSegments({ segments }: MachineState, { stored }: LossyLog) {
  const entries = segments.values().map(({ range, seq, startOffset, seal }) => {
    const { topic, keyStart, keyEnd, isActive } = range;
    const sealed = seal && { length: seal.length, byteSize: seal.byteSize, lost: seal.lost };
    const name = `${topic.name}-r${range.seq}-s${seq}`;
    return [name, { keyStart, keyEnd, isActive, startOffset, sealed }] as const;
  });
  return Object.fromEntries(entries.filter(([name]) => stored.has(name)));
}

describe.each([
  ['a topic that starts at range 1', 'raft-0.30/replaced'],
  ['a topic that was deleted and created again', 'whole-0.30/three-retention'],
  ['declared losses', 'whole-0.30/rot-after'],
  ["an operator's seal", 'whole-0.30/blocked-returned'],
])('a salvage with %s', (_, name) => {
  test('lists the stored segments as the server did, at no higher machine version', () => {
    const log = new LossyLog(name);
    const { indexes, commands } = log;
    const losses = indexes.flatMap((at) => [
      [at],
      indexes.filter((index) => index < at),
      indexes.filter((index) => index >= at),
    ]);
    const deletion = commands.find(
      ({ kind, topic }) => kind === 'retire_topic' && topic === 'scratch',
    );

    for (const lost of losses) {
      const { state, versions } = log.salvage(new Set(lost));
      const listed = storedSegments(state, log);
      // Only its entry shows the deletion of a topic that was not created again.
      if (deletion && lost.includes(deletion.index)) delete listed['scratch-r0-s0'];
      expect(listed, `without ${lost.join()}`).toEqual(storedSegments(log.truth, log));
      expect(versions.filter(({ version }) => version > log.version)).toEqual([]);
    }
  });
});

test.each([
  ['whole-0.30/one-clean', []],
  ['raft-0.30/deleted', [14]],
  ['whole-0.30/rot-after', [15]],
  ['whole-0.30/blocked-returned', [18]],
])(
  'without any election, %s gets only the machine version that its files prove',
  (name, needed) => {
    const log = new LossyLog(name);
    const { versions } = log.salvage(new Set(log.indexes));
    expect(versions.map(({ version }) => version)).toEqual(needed);
  },
);

test.each(['raft-0.30/deleted', 'expiry-0.30/ttl-gap', 'whole-0.30/blocked-returned'])(
  'the complete log of %s needs no edit',
  (name) => {
    expect(new LossyLog(name).salvage(new Set())).toMatchObject({ insertions: [], omitted: [] });
  },
);
