import { expect, test } from 'vitest';
import type { Ownership } from '../../../src/policy/undo/backup-owner.js';
import {
  divideEntries,
  type SeenEntry,
  type SeenQuarantine,
} from '../../../src/policy/undo/shared-backups.js';

const OWN: Ownership = { kind: 'own', evidence: ['name'] };
const OTHER: Ownership = { kind: 'other' };
const UNKNOWN: Ownership = { kind: 'unknown' };

const UNDO = { hasUnreadHost: false, separatesCopies: false };
const PRUNE = { hasUnreadHost: false, separatesCopies: true };
const NOTHING = { assigned: [], contested: [] };

function entry(
  key: string,
  ownership: Ownership | null,
  facts: Partial<SeenEntry> = {},
): SeenEntry {
  const place = { logRoot: '/data/log', copyStamp: null };
  return { entry: `/q/${key}`, key, bornAt: 1, hasStamps: true, ownership, ...place, ...facts };
}

function on(machine: string, ...entries: SeenEntry[]): SeenQuarantine {
  return { machine, targets: ['/data/log'], entries };
}

test('gives no share to a host whose entries no other host sees', () => {
  const quarantines = [on('n1', entry('a', OWN)), on('n2', entry('b', OTHER)), on('n3')];

  expect(divideEntries(quarantines, UNDO)).toEqual([undefined, undefined, undefined]);
});

test('assigns each shared entry to the host of its volume, beside the entries that only one host sees', () => {
  const quarantines = [
    on('n1', entry('a', OWN), entry('b', OTHER), entry('c', OWN)),
    on('n2', entry('a', OTHER), entry('b', OWN)),
  ];

  expect(divideEntries(quarantines, UNDO)).toEqual([
    { assigned: ['/q/a', '/q/c'], contested: [] },
    { assigned: ['/q/b'], contested: [] },
  ]);
});

test('assigns an entry without a volume to one host, which reports it', () => {
  const quarantines = [on('n1', entry('a', null)), on('n2', entry('a', null))];

  expect(divideEntries(quarantines, UNDO)).toEqual([
    { assigned: ['/q/a'], contested: [] },
    NOTHING,
  ]);
});

test('contests an entry that fits the volumes of two hosts', () => {
  const quarantines = [on('n1', entry('a', UNKNOWN)), on('n2', entry('a', UNKNOWN))];

  expect(divideEntries(quarantines, UNDO)).toEqual([
    { assigned: ['/q/a'], contested: ['/q/a'] },
    NOTHING,
  ]);
});

test('contests an unidentified entry that an unread host may see too', () => {
  const shares = divideEntries([on('n1', entry('a', UNKNOWN))], { ...UNDO, hasUnreadHost: true });

  expect(shares).toEqual([{ assigned: ['/q/a'], contested: ['/q/a'] }]);
});

test('prefers the host of the target among two names of one machine', () => {
  const seen = entry('a', OWN, { copyStamp: '7:1' });
  const quarantines = [{ ...on('alias', seen), targets: ['/other/log'] }, on('n1', seen)];

  expect(divideEntries(quarantines, UNDO)).toEqual([
    NOTHING,
    { assigned: ['/q/a'], contested: [] },
  ]);
});

test.each([
  ['a prune takes an entry and its copy as two', PRUNE, 2, [undefined, undefined]],
  [
    'a prune takes one directory as one',
    PRUNE,
    1,
    [{ assigned: ['/q/a'], contested: [] }, NOTHING],
  ],
  [
    'a prune takes an unknown birth time as equal',
    PRUNE,
    0,
    [{ assigned: ['/q/a'], contested: [] }, NOTHING],
  ],
  [
    'an undo takes an entry and its copy as one',
    UNDO,
    2,
    [{ assigned: ['/q/a'], contested: [] }, NOTHING],
  ],
])('%s', (_, division, bornAt, expected) => {
  const quarantines = [on('n1', entry('a', OWN)), on('n2', entry('a', OTHER, { bornAt }))];

  expect(divideEntries(quarantines, division)).toEqual(expected);
});
