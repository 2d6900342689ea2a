import { expect, test } from 'vitest';
import type { Evidence, Ownership } from '../../../src/policy/undo/backup-owner.js';
import { locateBackup, type Candidate } from '../../../src/policy/undo/backup-place.js';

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
    expect(locateBackup(candidates)).toEqual({ kind: 'found', candidate: chosen });
  }
});

test.each<[Volume[]]>([[[]], [['peer']], [['unnamed']], [['lookalike']], [['unmounted']]])(
  'finds no volume among %j at other paths',
  (volumes) => {
    expect(locateBackup(volumes.map((volume) => target(volume)))).toEqual({ kind: 'not_given' });
  },
);

test('does not choose between two copies', () => {
  const copies = [target('copy'), target('refilled')];

  expect(locateBackup([...copies, target('peer')])).toEqual({
    kind: 'ambiguous',
    candidates: copies,
  });
});
