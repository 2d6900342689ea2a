import { expect, test } from 'vitest';
import type { Evidence, Ownership } from '../../../src/policy/changes/backup-owner.js';
import {
  locateBackup,
  type Candidate,
  type NameSource,
} from '../../../src/policy/changes/backup-place.js';

const own = (...evidence: Evidence[]): Ownership => ({ kind: 'own', evidence });

const VOLUMES = {
  original: { ownership: own('copy_stamp', 'name', 'log_stamp'), isOriginal: true },
  renamed: { ownership: own('copy_stamp', 'log_stamp'), isOriginal: true },
  /** The segment's directory was deleted or refilled. */
  refilled: { ownership: own('name', 'log_stamp'), isOriginal: true },
  /** It has no name, and the backup has no stamps. */
  unmarked: { ownership: { kind: 'unknown' }, isOriginal: true },
  /** Only the inode of the log directory is equal. */
  lookalike: { ownership: own('log_stamp'), isOriginal: true },
  copy: { ownership: own('name'), isOriginal: false },
  unnamed: { ownership: { kind: 'unknown' }, isOriginal: false },
  peer: { ownership: { kind: 'other' }, isOriginal: false },
  /** Without stamps in the backup, only the names show that this is a peer. */
  'unmarked peer': { ownership: { kind: 'other' }, isOriginal: true },
  unmounted: { ownership: null, isOriginal: true },
} satisfies Record<string, Pick<Candidate, 'ownership' | 'isOriginal'>>;

type Volume = keyof typeof VOLUMES;

function target(volume: Volume, facts: Partial<Candidate> = {}): Candidate {
  return {
    ...VOLUMES[volume],
    isRecorded: false,
    givenFor: 'no_node',
    isNewer: false,
    hasNewerCopy: false,
    ...facts,
  };
}

const recorded = (volume: Volume, facts: Partial<Candidate> = {}) =>
  target(volume, { isRecorded: true, ...facts });
const named = (volume: Volume, facts: Partial<Candidate> = {}) =>
  target(volume, { givenFor: 'its_node', ...facts });
const AS_PEER = { givenFor: 'another_node' } as const;

test.each<[string, chosen: Candidate, ...others: Candidate[]]>([
  ['the original over a copy', recorded('original'), target('copy')],
  ['the original over a copy with its name', recorded('original'), named('copy')],
  ['a refilled original over a copy with its name', recorded('refilled'), named('copy')],
  ['the path of an unmarked backup over a name', recorded('unmarked'), named('copy')],
  ['the original under a new name', recorded('renamed', AS_PEER), named('copy')],
  ['the name if the original is given under a label', named('copy'), recorded('original', AS_PEER)],
  ['the name if the mount points were exchanged', named('unmarked'), recorded('unmarked', AS_PEER)],
  ['the name over a copy at the recorded path', named('unnamed'), recorded('copy')],
  ['the name over a bare mount point', named('copy'), recorded('unmounted')],
  ['the name over a peer at the recorded path', named('copy'), recorded('unmarked peer')],
  ['a missing directory with the name, to report it', named('unmounted'), target('copy')],
  ['a moved volume among its peers', target('original'), target('peer'), recorded('unmounted')],
  ["a peer's disk at the recorded path, to refuse it", recorded('peer'), target('original')],
  ['a copy among its peers', target('copy'), target('peer'), target('unnamed')],
  ['a copy over a bare mount point', target('copy'), target('unmounted')],
  ['the volume itself over a wrong name', target('refilled'), named('peer')],
  ['the recorded path among two copies', recorded('copy'), target('copy')],
  ['the recorded path if nothing is recognized', recorded('unnamed'), target('lookalike')],
  ['a wrong name over a wrong path, to refuse it', named('peer'), recorded('peer')],
])('chooses %s', (_, chosen, ...others) => {
  for (const candidates of [
    [chosen, ...others],
    [...others, chosen],
  ]) {
    expect(locateBackup(candidates, 'command')).toEqual({ kind: 'found', candidate: chosen });
  }
});

test.each<[Volume[]]>([[[]], [['peer']], [['unnamed']], [['lookalike']], [['unmounted']]])(
  'finds no volume among %j at other paths',
  (volumes) => {
    expect(
      locateBackup(
        volumes.map((volume) => target(volume)),
        'command',
      ),
    ).toEqual({ kind: 'not_given' });
  },
);

test('does not choose between two copies', () => {
  const copies = [target('copy'), target('refilled')];

  expect(locateBackup([...copies, target('peer')], 'command')).toEqual({
    kind: 'ambiguous',
    candidates: copies,
  });
});

const LIVE = named('copy');
const NEW_DISK = named('copy', { isNewer: true, hasNewerCopy: true });
const PREPARED_DISK = named('copy', { hasNewerCopy: true });
const MOVED = named('original');

test.each<[string, NameSource, Volume, Candidate, 'recorded' | 'named']>([
  ['a rehearsal', 'environment', 'original', LIVE, 'recorded'],
  ['a rehearsal whose copy is gone', 'environment', 'unmounted', LIVE, 'recorded'],
  ['a rehearsal whose copy is gone', 'environment_with_run', 'unmounted', LIVE, 'recorded'],
  [
    'a rehearsal, and a later refill of the live volume',
    'environment',
    'original',
    PREPARED_DISK,
    'recorded',
  ],
  ['a copy to a new disk', 'environment', 'original', NEW_DISK, 'named'],
  ['a copy to a new disk', 'environment_with_run', 'original', NEW_DISK, 'recorded'],
  ['a replaced disk', 'environment_with_run', 'unmounted', NEW_DISK, 'named'],
  [
    'a new disk without the segment',
    'environment_with_run',
    'unmounted',
    named('copy', { isNewer: true }),
    'named',
  ],
  ['a copy into an older directory', 'environment_with_run', 'unmounted', PREPARED_DISK, 'named'],
  ['a move', 'environment_with_run', 'unmounted', MOVED, 'named'],
  ['a rehearsal whose copy is gone', 'command', 'unmounted', LIVE, 'named'],
])('decides after %s, with names from the %s', (_, source, volume, ofNode, expected) => {
  const atPath = recorded(volume, { isOriginal: volume === 'original' });

  expect(locateBackup([atPath, ofNode], source)).toEqual({
    kind: 'found',
    candidate: expected === 'named' ? ofNode : atPath,
  });
});
