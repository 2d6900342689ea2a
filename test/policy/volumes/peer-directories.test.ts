import { expect, test } from 'vitest';
import {
  raftNameFor,
  withPeerDirectory,
  roleOfEmptyDirectory,
} from '../../../src/policy/volumes/peer-directories.js';

const peer = (log: string, raft: string) => ({ root: `n1/${log}`, directories: [log, raft] });
const TEMPLATE = peer('log', 'ra');
const DEFAULT = peer('malachi_log', 'malachi_ra');
const BLANK = { path: 'n3', root: 'n3/log', directories: [], obstacle: null };
const USED = { ...BLANK, ...DEFAULT, root: 'n3/malachi_log', hasLog: true };

test.each([
  ['a blank volume follows its peers', BLANK, [DEFAULT, DEFAULT], 'n3/malachi_log'],
  ['a named node is a peer too', BLANK, [{ root: 'n1/malachi_log' }], 'n3/malachi_log'],
  ['a volume with data keeps its pair', USED, [TEMPLATE], 'n3/malachi_log'],
  ['without peers, it gets log/', BLANK, [], 'n3/log'],
  ['a custom name is not followed', BLANK, [peer('data', 'ra')], 'n3/log'],
  ['a bare log directory stays', { ...BLANK, root: 'n3' }, [DEFAULT], 'n3'],
  [
    'an existing log directory stays',
    { ...BLANK, directories: ['log'] },
    [DEFAULT, TEMPLATE],
    'n3/log',
  ],
  ['a Raft directory keeps its pair', { ...BLANK, directories: ['ra'] }, [DEFAULT], 'n3/log'],
  [
    'peers with mixed names are followed',
    { ...BLANK, root: 'n3/malachi_log', directories: ['malachi_ra'] },
    [peer('log', 'malachi_ra')],
    'n3/log',
  ],
])('%s', (_, volume, peers, root) => {
  expect(withPeerDirectory(volume, peers)).toEqual({ ...volume, root });
});

test.each([
  ['the other volumes differ', BLANK, [TEMPLATE, DEFAULT]],
  ['it has an empty log/', { ...BLANK, directories: ['log'] }, [DEFAULT]],
  [
    'its Raft state is in one pair',
    { ...BLANK, directories: ['malachi_log', 'ra'], otherRoots: ['n3/malachi_log'] },
    [],
  ],
  ['the other volumes use log/', { ...USED, directories: ['log', 'malachi_log'] }, [TEMPLATE]],
])('does not choose if %s', (reason, volume, peers) => {
  expect(withPeerDirectory(volume, peers).obstacle).toContain(reason);
});

const using = (raft: string, log = 'malachi_log') => ({ log, raft, isKnown: true });
const LOST = { ...using('malachi_ra'), isKnown: false };

test.each([
  ['the peers mix the pairs', LOST, [LOST, using('ra')], 'ra'],
  ['it exists', using('malachi_ra'), [using('ra')], 'malachi_ra'],
  ['the peers differ', LOST, [using('ra'), using('malachi_ra')], 'malachi_ra'],
  ['the peers use the other pair', LOST, [using('ra', 'log')], 'malachi_ra'],
  ['the peers use a custom name', LOST, [using('raft')], 'malachi_ra'],
  ['every node has lost it', LOST, [LOST, LOST], 'malachi_ra'],
])('names the Raft directory if %s', (_, own, peers, name) => {
  expect(raftNameFor(own, peers)).toBe(name);
});

test.each<[string, boolean, string[], string[], string]>([
  ['/mnt/n3', false, ['/mnt/n1'], [], 'volume'],
  ['/mnt/n3/data', false, [], ['/mnt/n1/data'], 'volume'],
  ['/mnt/other', true, ['/mnt/n1'], [], 'volume'],
  ['/mnt/n3-log', false, ['/mnt/n1'], [], 'either'],
  ['/new', false, [], ['/mnt/n1'], 'either'],
  ['/new', false, ['/mnt/n1'], [], 'log'],
])(
  'takes the empty %s (Raft state: %s) beside %j and %j for: %s',
  (path, hasRaft, ofTargets, ofNodes, role) => {
    expect(roleOfEmptyDirectory({ path, hasRaft }, { ofTargets, ofNodes })).toBe(role);
  },
);
