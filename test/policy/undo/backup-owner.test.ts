import { describe, expect, test } from 'vitest';
import {
  assignBackup,
  decideOwnership,
  isConfirmedByVolume,
  isOriginal,
  renamesSince,
  type BackupSource,
  type Claim,
  type Evidence,
  type Ownership,
  type PresentVolume,
  type Rename,
  type SharedBackup,
  type VolumeMarks,
} from '../../../src/policy/undo/backup-owner.js';

const [N1, N2, N3, NEW] = ['malachi@n1', 'malachi@n2', 'malachi@n3', 'malachi@new'];
const CLUSTER = () => [N1, N2, N3];
const RENAMED_CLUSTER = () => [N1, N2, NEW];

const STAMPS = { copyStamp: '31:3000', logStamp: '30:2000' };
const OTHER_STAMPS = { copyStamp: '11:1000', logStamp: '10:1000' };
const ONLY_LOG_STAMP = { ...STAMPS, copyStamp: null };

const own = (...evidence: Evidence[]): Ownership => ({ kind: 'own', evidence });
const OTHER: Ownership = { kind: 'other' };
const UNKNOWN: Ownership = { kind: 'unknown' };

const backupOf = (node: string | null, marks: Partial<VolumeMarks>): BackupSource => ({
  node,
  volume: { ...STAMPS, raftNames: [], ...marks },
});

/** By default, the volume has other stamps, no name and no readable Raft state. */
const volumeWith = (facts: Partial<PresentVolume>): PresentVolume => ({
  ...OTHER_STAMPS,
  raftNames: [],
  node: null,
  namedNodes: facts.node ? [facts.node] : [],
  members: () => [],
  ...facts,
});

type Row = [volume: string, facts: Partial<PresentVolume>, expected: Ownership];

function decides(backup: BackupSource, rows: readonly Row[]): void {
  test.each(rows)('%s', (_, facts, expected) => {
    expect(decideOwnership(backup, volumeWith(facts))).toEqual(expected);
  });
}

describe('a backup of n3, compared with', () => {
  decides(backupOf(N3, { raftNames: [N3] }), [
    ['its volume', { ...STAMPS, raftNames: [N3] }, own('copy_stamp', 'name', 'log_stamp')],
    ['its volume without ra/', STAMPS, own('copy_stamp', 'log_stamp')],
    ['its volume after a rename', { ...STAMPS, raftNames: [NEW] }, own('copy_stamp', 'log_stamp')],
    [
      "its volume with a peer's ra/",
      { ...STAMPS, raftNames: [N1], members: CLUSTER },
      own('copy_stamp', 'log_stamp'),
    ],
    [
      'its copy, moved to a new log directory after a rename',
      { copyStamp: STAMPS.copyStamp, raftNames: [NEW] },
      own('copy_stamp'),
    ],
    [
      'its volume after a rename and the expiry of the copy',
      { ...ONLY_LOG_STAMP, raftNames: [NEW], members: RENAMED_CLUSTER },
      own('log_stamp'),
    ],
    [
      'a volume from the same machine image whose Raft state is unreadable',
      { ...ONLY_LOG_STAMP, raftNames: [N1] },
      OTHER,
    ],
    [
      "a renamed peer's volume from the same machine image",
      { logStamp: STAMPS.logStamp, raftNames: [N1], members: RENAMED_CLUSTER },
      OTHER,
    ],
    [
      'a renamed volume without the copy, from another image',
      { copyStamp: null, raftNames: [N1], members: RENAMED_CLUSTER },
      OTHER,
    ],
    ['its volume without ra/ and the copy', ONLY_LOG_STAMP, own('log_stamp')],
    [
      "a peer's volume from the same machine image",
      { ...ONLY_LOG_STAMP, raftNames: [N1], members: CLUSTER },
      OTHER,
    ],
    ['a copy of its volume', { raftNames: [N3] }, own('name')],
    ['a copy with a second Raft directory', { raftNames: [NEW, N3] }, own('name')],
    ['a copy without ra/ that is given as n3', { node: N3 }, own('name')],
    ['a copy that is given under a label', { raftNames: [N3], node: 'third' }, own('name')],
    ['a renamed copy', { raftNames: [NEW], members: RENAMED_CLUSTER }, OTHER],
    [
      'a renamed copy that is given as n3',
      { raftNames: [NEW], members: RENAMED_CLUSTER, node: N3 },
      own('former_name'),
    ],
    ["a peer's volume", { raftNames: [N1] }, OTHER],
    ["a peer's volume with two Raft directories", { raftNames: [N1, NEW] }, OTHER],
    ["a peer's volume that is given as n3", { raftNames: [N1], members: CLUSTER, node: N3 }, OTHER],
    ['the same, if its Raft state is unreadable', { raftNames: [N1], node: N3 }, OTHER],
    ['a volume without ra/ that is given as n1', { node: N1 }, OTHER],
    ['a volume without ra/ that is given under a label', { node: 'n1' }, UNKNOWN],
    ['a volume without a name', {}, UNKNOWN],
  ]);
});

describe('a backup under the label n3, from a volume with two Raft directories, compared with', () => {
  decides(backupOf('n3', { raftNames: [NEW, N3] }), [
    ['a copy with one of them', { raftNames: [N3] }, own('name')],
    ["a peer's volume under the same label", { raftNames: [N1], node: 'n3' }, OTHER],
  ]);
});

describe('a backup that was given as n3, from a volume without ra/, compared with', () => {
  decides(backupOf(N3, {}), [
    ['a copy whose Raft state was rebuilt', { raftNames: [N3] }, own('name')],
    ["a peer's volume", { raftNames: [N1] }, OTHER],
  ]);
});

describe.each([null, 'n3'])('a backup without a name (label: %s), compared with', (label) => {
  decides(backupOf(label, {}), [
    ['its volume', STAMPS, own('copy_stamp', 'log_stamp')],
    ['any other volume', { raftNames: [N1], members: CLUSTER }, UNKNOWN],
    ['a volume under the same label', { node: label }, UNKNOWN],
  ]);
});

describe('a backup of n3 from a file system without birth times, compared with', () => {
  const stamps = { copyStamp: null, logStamp: '30:0' };
  decides(backupOf(N3, { ...stamps, raftNames: [N3] }), [
    [
      'its volume after a rename',
      { ...stamps, raftNames: [NEW], members: RENAMED_CLUSTER },
      own('log_stamp'),
    ],
    ["a peer's volume", { copyStamp: null, raftNames: [N1] }, OTHER],
    [
      "a peer's volume with the same inode",
      { ...stamps, raftNames: [N1], members: CLUSTER },
      OTHER,
    ],
  ]);
});

describe('a backup of n3 from an earlier release, compared with', () => {
  decides({ node: N3 }, [
    ['its volume', { raftNames: [N3], members: CLUSTER }, own('name')],
    ['its volume after a rename', { raftNames: [NEW], members: RENAMED_CLUSTER }, UNKNOWN],
    ['its volume under a new given name', { node: NEW, namedNodes: [N1, N2, NEW] }, UNKNOWN],
    ['a volume whose Raft state is unreadable', { raftNames: [N1] }, UNKNOWN],
    [
      'a volume whose Raft directory was set aside',
      { raftNames: [`${N3}.old`], members: CLUSTER },
      UNKNOWN,
    ],
    ['a volume whose Raft state has n3 as a peer', { raftNames: [N1], members: CLUSTER }, OTHER],
    ['the same, with a second Raft directory', { raftNames: [N1, NEW], members: CLUSTER }, OTHER],
    ['the volume of n1, if the command names both', { node: N1, namedNodes: [N1, N3] }, OTHER],
    ['a volume without a name, if the command names n3', { namedNodes: [N3] }, UNKNOWN],
  ]);
});

const [JANUARY, FEBRUARY] = ['2026-01-01T00:00:00Z', '2026-02-01T00:00:00Z'];
const rename = (from: string, to: string, at: string, logStamp: string | null): Rename => ({
  from,
  to,
  at,
  logStamp,
});

describe('a backup of n3, after its copy A became n1 and then new, and volume B became n3, compared with', () => {
  const members = () => [NEW, N2, N3];
  const renames = [
    rename(N1, NEW, FEBRUARY, 'A'),
    rename(N3, N1, JANUARY, 'A'),
    rename(N1, N3, JANUARY, 'B'),
  ];
  decides({ ...backupOf(N3, { raftNames: [N3] }), renames }, [
    ['A', { logStamp: 'A', raftNames: [NEW], members }, own('name')],
    ['B', { logStamp: 'B', raftNames: [N3], members }, OTHER],
    ['a copy of A from January', { raftNames: [N1] }, own('name')],
    ['a copy of A from February', { raftNames: [NEW] }, own('name')],
    ['a copy that was not renamed', { raftNames: [N3] }, own('name')],
    ['another volume', { raftNames: [N2], members }, OTHER],
  ]);
});

describe('a backup of n3, after every node was renamed, compared with a volume that is given as n3:', () => {
  const given = { node: N3, members: () => ['malachi@a', 'malachi@b', NEW] };
  const backup = backupOf(N3, { raftNames: [N3] });
  const renames = [rename(N3, 'malachi@a', JANUARY, 'A'), rename(N1, 'malachi@b', JANUARY, 'B')];
  decides({ ...backup, renames }, [
    ['a peer', { ...given, logStamp: 'B', raftNames: ['malachi@b'] }, OTHER],
    [
      'a copy that was renamed again without a record',
      { ...given, raftNames: [NEW] },
      own('former_name'),
    ],
  ]);
  decides({ ...backup, renames: [rename('malachi@a', NEW, FEBRUARY, 'A')] }, [
    [
      'a copy whose first rename has no record',
      { ...given, logStamp: 'A', raftNames: [NEW] },
      own('former_name'),
    ],
  ]);
});

test.each<[string, Rename[], name: string]>([
  [
    'was renamed, copied and renamed again',
    [rename(N3, N1, JANUARY, 'old'), rename(N1, NEW, FEBRUARY, 'A')],
    NEW,
  ],
  ['has the stamp of a peer that was renamed', [rename(N1, NEW, JANUARY, 'A')], N3],
  [
    'has the stamp of a peer that was renamed with it',
    [rename(N1, N2, JANUARY, 'A'), rename(N3, NEW, JANUARY, 'A')],
    NEW,
  ],
  ['got its name back after a rename without a record', [rename(NEW, N3, JANUARY, 'A')], N3],
  [
    'exchanged its name twice',
    [
      rename(N3, N1, JANUARY, 'A'),
      rename(N1, N3, JANUARY, 'B'),
      rename(N1, N3, FEBRUARY, 'A'),
      rename(N3, N1, FEBRUARY, 'B'),
    ],
    N3,
  ],
])('a backup of n3 belongs to a copy of its volume that %s', (_, renames, name) => {
  const backup = { ...backupOf(N3, { raftNames: [N3] }), renames };
  expect(decideOwnership(backup, volumeWith({ logStamp: 'A', raftNames: [name] }))).toEqual(
    own('name'),
  );
});

describe.each([null, 'A'])(
  'an earlier backup of n1, after a rehearsed shift (stamp: %s), compared with',
  (stamp) => {
    const shift = (at: string, logStamp: string | null) => [
      rename(N1, N2, at, logStamp),
      rename(N2, N3, at, null),
    ];
    decides(
      { node: N1, renames: [...shift(JANUARY, stamp && 'copy of A'), ...shift(FEBRUARY, stamp)] },
      [['its volume', { logStamp: 'A', raftNames: [N2], members: () => [N2, N3] }, own('name')]],
    );
  },
);

test.each([
  [own('name'), true],
  [own('copy_stamp', 'former_name'), true],
  [own('former_name'), false],
  [UNKNOWN, false],
])('decides whether the volume itself confirms %j', (ownership, expected) => {
  expect(isConfirmedByVolume(ownership)).toBe(expected);
});

test.each([N3, N1])('replays no Raft state if the stamps and names decide: %s', (name) => {
  const members = () => expect.unreachable();
  const volume = volumeWith({ raftNames: [name], node: name, members });
  const { kind } = decideOwnership(backupOf(N3, { raftNames: [N3] }), volume);
  expect(kind).toBe(name === N3 ? 'own' : 'other');
});

test.each([
  ['its volume', backupOf(N3, {}), STAMPS, true],
  ['its volume without the copy', backupOf(N3, {}), ONLY_LOG_STAMP, true],
  ['its copy in a new log directory', backupOf(N3, {}), { ...STAMPS, logStamp: '9:9' }, true],
  ['a copy of its volume', backupOf(N3, {}), OTHER_STAMPS, false],
  [
    'a copy without birth times',
    backupOf(N3, ONLY_LOG_STAMP),
    { ...OTHER_STAMPS, copyStamp: null },
    false,
  ],
  ['any volume, for an earlier release', { node: N3 }, OTHER_STAMPS, true],
])(
  'decides whether the undo of a plan may delete a backup on %s',
  (_, backup, stamps, expected) => {
    expect(isOriginal(backup, stamps)).toBe(expected);
  },
);

describe('an entry of a shared quarantine', () => {
  type Seen = Ownership | null | Partial<Claim>;
  const STAMPED = { hasStamps: true, hasUnreadHost: false };
  const EARLIER = { hasStamps: false, hasUnreadHost: false };
  const sameMachine = (ownership: Ownership, isTarget: boolean): Seen => ({
    ownership,
    isTarget,
    volumeId: 'one',
  });

  /** By default, each host has its own volume at the entry's path, and the command names it. */
  function claimOf(seen: Seen, host: number): Claim & { host: number } {
    const facts = seen === null || 'kind' in seen ? { ownership: seen } : seen;
    return { host, ownership: null, isTarget: true, volumeId: `volume ${host}`, ...facts };
  }

  test.each<[string, SharedBackup, [Seen, ...Seen[]], number | 'contested']>([
    ['goes to the only owner', STAMPED, [OTHER, UNKNOWN, own('name')], 2],
    ['prefers the original to a copy', STAMPED, [own('name'), own('copy_stamp')], 1],
    ['prefers a name to a machine image', STAMPED, [own('log_stamp'), own('name')], 1],
    [
      'uses the name if two stamps collide',
      STAMPED,
      [own('copy_stamp'), own('copy_stamp', 'name')],
      1,
    ],
    ['uses the log directory if the copy is gone', STAMPED, [UNKNOWN, own('log_stamp')], 1],
    ['is contested between two copies', STAMPED, [own('name'), own('name')], 'contested'],
    ['is refused once if no host owns it', STAMPED, [null, OTHER, OTHER], 1],
    ['is refused once if no host has its path', STAMPED, [null, null], 0],
    ['follows the path if one host sees it', STAMPED, [UNKNOWN], 0],
    ['follows the path if one host has that path', STAMPED, [null, UNKNOWN], 1],
    ['needs evidence if two hosts have the path', STAMPED, [UNKNOWN, UNKNOWN], 'contested'],
    ['needs evidence even if the other host is ruled out', STAMPED, [OTHER, UNKNOWN], 'contested'],
    [
      'needs evidence if a host is down',
      { ...STAMPED, hasUnreadHost: true },
      [UNKNOWN],
      'contested',
    ],
    ['goes to its owner if a host is down', { ...STAMPED, hasUnreadHost: true }, [own('name')], 0],
    ['of an earlier release goes to the last candidate', EARLIER, [OTHER, UNKNOWN], 1],
    ['of an earlier release is contested between two', EARLIER, [UNKNOWN, UNKNOWN], 'contested'],
    [
      'is not contested by another name of the same machine',
      STAMPED,
      [sameMachine(UNKNOWN, false), sameMachine(UNKNOWN, true)],
      1,
    ],
    [
      'is refused if the host of the target rules it out',
      STAMPED,
      [sameMachine(UNKNOWN, false), sameMachine(OTHER, true)],
      1,
    ],
  ])('%s', (_, backup, [first, ...others], expected) => {
    const rest = others.map((seen, at) => claimOf(seen, at + 1));
    const { claim, isContested } = assignBackup([claimOf(first, 0), ...rest], backup);
    expect(isContested ? 'contested' : claim.host).toBe(expected);
  });
});

test('a backup counts the renames from the start of its own run on', () => {
  const renameOn = (day: number): Rename => ({
    from: N3,
    to: NEW,
    at: `2026-03-0${day}T00:00:00.000Z`,
    logStamp: null,
  });

  expect(renamesSince([1, 2, 3].map(renameOn), renameOn(2).at)).toEqual([2, 3].map(renameOn));
});

test.each([
  ['neither has a birth time', '30:0', '30:0', true],
  ['only the backup has a birth time', '30:2000', '30:0', true],
  ['only the volume has a birth time', '30:0', '30:2000', true],
  ['the birth times differ', '30:2000', '30:20', false],
  ['the inodes differ', '30:2000', '3:0', false],
])('compares the stamps of log directories if %s', (_, recorded, present, expected) => {
  const backup = backupOf(N1, { logStamp: recorded });

  expect(isOriginal(backup, { copyStamp: null, logStamp: present })).toBe(expected);
});
