import { describe, expect, test } from 'vitest';
import {
  isBlank,
  lacksLogDirectory,
  nodesWithoutRaftState,
  requireSegmentsInPlace,
  volumeFixes,
  type Mode,
  type NodeVolume,
  type VolumeFix,
} from '../../../../src/policy/nodes/start/assess-volumes.js';

type Spec = Partial<NodeVolume>;

const USER = { ownerId: 1000, groupId: 100 };

function volume(spec: Spec, at = 0): NodeVolume {
  return {
    node: `n${at + 1}`,
    root: 'log',
    rootName: 'log',
    isRemote: false,
    log: 'used',
    raft: 'present',
    hasLocalWal: true,
    lacksPrivileges: false,
    capacity: 'writable',
    raftDirectory: 'ra',
    clusterName: null,
    hasSegments: true,
    hasIncarnation: false,
    requiredRelease: '0.26.0',
    hasShards: false,
    user: USER,
    logOwner: USER,
    logModes: [],
    raftModes: [],
    ...spec,
  };
}

test.each<[Spec, boolean]>([
  [{ log: 'blank', raft: 'empty' }, true],
  [{ log: 'absent', raft: 'absent' }, true],
  [{ log: 'used', raft: 'absent' }, false],
  [{ log: 'blank', raft: 'present' }, false],
])('a volume is blank only without copies and Raft state: %j', (spec, expected) => {
  expect(isBlank(volume(spec))).toBe(expected);
});

const NO_RA: Spec = { raft: 'absent' };
const MARKED: Spec = { ...NO_RA, hasIncarnation: true };

test.each<[string, Spec[], string[]]>([
  ['an empty ra/', [{ raft: 'empty' }], ['n1']],
  ['no ra/, unlike its peer', [{}, NO_RA], ['n2']],
  ['no ra/, like its peer', [NO_RA, NO_RA], []],
  ['a local copy of a log directory', [{}, { ...NO_RA, rootName: 'copy' }], []],
  ['a remote log directory of any name', [{}, { ...NO_RA, rootName: 'x', isRemote: true }], ['n2']],
  ['no incarnation marker, unlike its peer', [MARKED, NO_RA], ['n2']],
  ['no incarnation marker, but Raft state', [{ hasIncarnation: true }, {}], []],
])('decides whether the Raft state is lost: %s', (_, specs, nodes) => {
  expect(nodesWithoutRaftState(specs.map(volume))).toEqual(nodes);
});

describe('volume fixes', () => {
  const mode = (ownerId: number, groupId: number, permissions: number): Mode => ({
    ownerId,
    groupId,
    permissions,
  });
  const [OWN, ROOTS, READ_ONLY] = [
    mode(1000, 100, 0o644),
    mode(0, 0, 0o644),
    mode(1000, 100, 0o444),
  ];
  const fix = (problem: VolumeFix['problem'], path: string, owner: string | null = '1000:100') => ({
    node: 'n1',
    path,
    problem,
    owner,
  });
  const [LOG, RAFT] = [fix('wrong_owner', 'log'), fix('unwritable_raft', 'ra')];
  const AS_ROOT = { user: null, logOwner: null };
  const REPLACED: Spec = { ...AS_ROOT, log: 'absent', raft: 'absent' };

  test.each<[string, Spec[], VolumeFix[]]>([
    ['writable paths', [{ logModes: [OWN], raftModes: [OWN] }], []],
    ["root's paths", [{ logModes: [READ_ONLY, ROOTS], raftModes: [OWN, ROOTS] }], [LOG, RAFT]],
    ['a read-only backup', [{ logModes: [READ_ONLY], raftModes: [READ_ONLY] }], [RAFT]],
    ["root's path that everyone can write", [{ logModes: [mode(0, 0, 0o777)] }], []],
    ['no Raft directory', [{ raftDirectory: null, raftModes: [ROOTS] }], []],
    ['a local copy', [{ rootName: 'copy', logModes: [ROOTS] }], []],
    [
      'a remote directory of any name',
      [{ rootName: 'x', isRemote: true, logModes: [ROOTS] }],
      [LOG],
    ],
    ['a node that runs as root, unlike its peer', [{ ...AS_ROOT, logModes: [ROOTS] }, {}], []],
    ["a new disk of root's", [{ ...REPLACED, log: 'blank', logModes: [ROOTS] }, {}], [LOG]],
    ['a new disk without a log directory', [REPLACED, {}], [fix('no_log_directory', 'log')]],
    ['the same where all run as root', [REPLACED, AS_ROOT], [fix('no_log_directory', 'log', null)]],
    ['a single node without a log directory', [REPLACED], []],
  ])('for %s', (_, specs, fixes) => expect(volumeFixes(specs.map(volume))).toEqual(fixes));

  test.each([
    ['owner', 1000, 100, 0o200],
    ['group', 7, 100, 0o020],
    ['others', 7, 7, 0o002],
  ])('depend only on the write bit of the %s', (_, ownerId, groupId, bit) => {
    const fixesWith = (permissions: number) =>
      volumeFixes([volume({ raftModes: [mode(ownerId, groupId, permissions)] })]);
    expect([fixesWith(bit), fixesWith(0o777 & ~bit)]).toEqual([[], [RAFT]]);
  });

  test('create a directory only if it is absent', () => {
    const fixes = [fix('no_log_directory', 'log'), LOG, RAFT];
    expect(fixes.map(lacksLogDirectory)).toEqual([true, false, false]);
  });
});

test.each([
  ['log', 'malachi_log'],
  ['data', 'data'],
])(
  'a peer with %s and Raft state shows that a volume with %s has lost its own',
  (peerName, rootName) => {
    const specs: Spec[] = [{ rootName: peerName }, { rootName, raft: 'absent' }];
    expect(nodesWithoutRaftState(specs.map(volume))).toEqual(['n2']);
  },
);

describe('segments beside the Raft directory', () => {
  const FLAT = { root: 'v/n2', rootName: 'n2', containsRaft: true };
  const check = (specs: Spec[]) => () => requireSegmentsInPlace(specs.map(volume));

  test.each(['log', 'malachi_log'])('are refused if a peer has %s', (rootName) => {
    expect(check([{ rootName }, FLAT])).toThrow(
      new RegExp(`^v/n2: .* create v/n2/${rootName}, .* files into it\\. .*--ra-dir`),
    );
  });

  test.each<[string, Spec[]]>([
    ['every node has that layout', [FLAT, FLAT]],
    ['the directory has no Raft state', [{}, { ...FLAT, containsRaft: false }]],
    ['they are in log/', [{}, { containsRaft: true }]],
  ])('are accepted if %s', (_, specs) => {
    expect(check(specs)).not.toThrow();
  });
});
