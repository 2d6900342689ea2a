/* The boundaries of each rule. `layout.test.ts` has the usual layouts, with both pairs of directory names. */
import { expect, test } from 'vitest';
import {
  classifyDirectory,
  isNamedLikeBackup,
  logDirectoryOf,
  logIn,
  raftNodes,
  subdirectories,
  type DirectoryKind,
  type Listing,
} from '../../../src/policy/volumes/classify-directory.js';
import { memoryListing } from '../../helpers/disk/listing.js';

const FILE = '00000000000000000000.log';
const MARKER = 'malachi.format';
const ENCODED_ID = 'g2gCaAJtAAAAA2EgYmEAYQE';
const [S0, S1, S2] = ['t-r0-s0/', 't-r0-s1/', 't-r0-s2/'];
const [RAFT_1, RAFT_2] = ['ra/malachi@n1/', 'ra/malachi@n2/'];

const within = (directory: string, ...paths: string[]) =>
  paths.map((path) => `${directory}/${path}`);
const kindOf = (paths: string[]) => classifyDirectory(memoryListing('d', paths));

/** Adds an entry that cannot be listed. */
function withEntry(directory: Listing, name: string, kind: string, utf8 = true): Listing {
  return { ...directory, entries: [...directory.entries, { name, kind, utf8 }] };
}

test.each<[string, DirectoryKind, string, string[] | null]>([
  ['a segment name with a marker', 'copy', 't-r0-s9', [MARKER]],
  ['a segment name with a segment', 'copy', 't-r0-s9', [S0]],
  ['an encoded ID without entries', 'copy', ENCODED_ID, []],
  ['an encoded ID with an unrelated file', 'other', ENCODED_ID, ['notes']],
  ['an encoded ID that cannot be listed', 'other', ENCODED_ID, null],
  ['log/ with a segment and a fuller directory', 'log', 'log', [S0, ...within('a', S0, S1)]],
  ['log/ with only a log file', 'copy', 'log', [FILE]],
  ['a file that is named like a segment', 'other', 'd', ['t-r0-s0']],
  ['a log file beside an empty log/', 'volume', 'd', [FILE, 'log/']],
  ['a segment beside an empty log/', 'log', 'd', [S0, 'log/']],
])('%s is classified as %s', (_, kind, name, paths) => {
  expect(classifyDirectory(memoryListing(name, paths))).toBe(kind);
});

test.each<[string, DirectoryKind, string[]]>([
  ['a segment beside a log/ with only a marker', 'volume', [S0, `log/${MARKER}`]],
  ['marked segments beside a log/ with only a marker', 'log', [S0, MARKER, `log/${MARKER}`]],
  [
    'marked segments beside two volumes of one node',
    'ambiguous',
    [S0, MARKER, `a/${RAFT_1}`, `b/${RAFT_1}`],
  ],
  [
    'marked segments beside the volumes of two nodes',
    'parent',
    [S0, MARKER, `a/${RAFT_1}`, `b/${RAFT_2}`],
  ],
  ['a marker beside an unrelated directory', 'log', [MARKER, 'a/notes']],
  ['a marker beside a log directory', 'parent', [MARKER, `a/${S0}`]],
  ['a marker beside two backups', 'parent', [MARKER, `old/${S0}`, `bak/${S0}`]],
  ['a marker beside a backup with Raft state', 'parent', [MARKER, `old/${RAFT_1}`]],
  ['a segment beside a marked log directory', 'parent', [S0, ...within('a', S0, MARKER)]],
  ['a segment beside a marked volume', 'parent', [S0, ...within('a/log', S0, MARKER)]],
  [
    'a segment beside a marked and an unmarked directory',
    'parent',
    [S0, ...within('a', S0, MARKER), `b/${S0}`],
  ],
  ['a segment beside a marked backup', 'log', [S0, ...within('old', S0, MARKER)]],
  [
    'a marked segment beside a marked log directory',
    'log',
    [S0, MARKER, ...within('a', S0, MARKER)],
  ],
])('by markers and Raft state, %s is classified as %s', (_, kind, paths) => {
  expect(kindOf(paths)).toBe(kind);
});

test.each<[string, DirectoryKind, string[]]>([
  ['one volume', 'log', within('a/log', S0, S1)],
  ['one volume with more, but not all of them', 'log', within('a/log', S0, S2, 't-r0-s3/')],
  ['two log directories', 'log', [`a/${S0}`, `b/${S1}`]],
  ['two volumes', 'ambiguous', [`a/log/${S0}`, `b/log/${S1}`]],
  ['a volume and a backup of a volume', 'log', [`a/log/${S0}`, `old/log/${S1}`]],
])('segments that cannot have been saved from %s are classified as %s', (_, kind, below) => {
  expect(kindOf([S0, S1, ...below])).toBe(kind);
});

test.each<[string, DirectoryKind, string[]]>([
  ['one volume', 'parent', within('a/log', S0, S1)],
  ['a volume that has a saved segment too', 'parent', [...within('a/log', S0, S1), `a/${S2}`]],
  ['two log directories together', 'parent', [`a/${S0}`, `b/${S1}`]],
  ['a log directory and a backup', 'ambiguous', [`a/${S0}`, `old/${S1}`]],
  ['two backups', 'ambiguous', [`bak/${S0}`, `old/${S1}`]],
  ['a backup of a volume', 'log', within('old/log', S0, S1)],
  ['a backup with Raft state', 'ambiguous', [...within('old/log', S0, S1), `old/${RAFT_1}`]],
])('a segment that may have been saved from %s is classified as %s', (_, kind, below) => {
  expect(kindOf([S0, ...below])).toBe(kind);
});

test.each<[string, DirectoryKind, string[]]>([
  ['a log/ with only a marker', 'volume', [`log/${MARKER}`]],
  ['an empty ra/', 'volume', ['ra/']],
  ["a log/ beside one node's volume", 'volume', [`log/${S0}`, `a/${RAFT_1}`]],
  ["a log/ beside two nodes' volumes", 'parent', [`log/${S0}`, `a/${RAFT_1}`, `b/${RAFT_2}`]],
  [
    "log/ and ra/ beside two nodes' volumes",
    'volume',
    [`log/${S0}`, 'ra/', `a/${RAFT_1}`, `b/${RAFT_2}`],
  ],
  [
    "a log/ with saved Raft state beside another node's volume",
    'volume',
    [...within('log', S0, RAFT_1), `a/${RAFT_2}`],
  ],
  ["one node's Raft state beside a log directory", 'volume', [RAFT_1, `a/${S0}`]],
  ["two nodes' Raft state", 'volume', [RAFT_1, RAFT_2, 'a/notes']],
  ["two nodes' Raft state beside a log/", 'volume', [RAFT_1, RAFT_2, `log/${S0}`, `a/${S0}`]],
  [
    "two nodes' Raft state beside a log directory",
    'parent',
    [RAFT_1, RAFT_2, `a/${S0}`, 'b/notes'],
  ],
  ["two nodes' Raft state beside a marked directory", 'parent', [RAFT_1, RAFT_2, `a/${MARKER}`]],
  ["two nodes' Raft state with a segment saved in ra/", 'volume', [RAFT_1, RAFT_2, `ra/${S0}`]],
  [
    'collected Raft state beside a log directory',
    'parent',
    ['ra/n1/malachi@n1/', 'ra/n2/', `a/${S0}`],
  ],
  ['a backup in ra/ beside a log directory', 'volume', ['ra/old/malachi@n1/', `a/${S0}`]],
  ['an unrelated folder in ra/ beside a log directory', 'volume', ['ra/n1/notes', `a/${S0}`]],
  ["collected Raft state beside a node's own", 'volume', [RAFT_1, 'ra/n2/malachi@n2/', `a/${S0}`]],
])('without segments of its own, %s is classified as %s', (_, kind, paths) => {
  expect(kindOf(paths)).toBe(kind);
});

test.each<[string, string | null, string, string[]]>([
  ['a volume', 'd/log', 'd', [RAFT_1]],
  ['a log directory', 'd', 'd', [S0]],
  ['an ambiguous directory', 'd', 'd', [S0, ...within('a', S0, S1)]],
  ['a marker beside a log file', 'd', 'd', [MARKER, FILE]],
  ['a segment with a marker', null, 't-r0-s0', [MARKER, FILE]],
  ['a copy', null, 'd', [FILE]],
  ['a marked parent', null, 'd', [MARKER, `a/${S0}`]],
])('the log directory of %s is %s', (_, path, name, paths) => {
  expect(logDirectoryOf(memoryListing(name, paths))?.path ?? null).toBe(path);
});

test.each<[string, string, string[]]>([
  ['only malachi_log/ has a marker', 'malachi_log', ['log/', `malachi_log/${MARKER}`]],
  ['both log directories are empty', 'log', ['log/', 'malachi_log/']],
  ['there is only an empty malachi_log/', 'malachi_log', ['malachi_log/']],
  [
    'both are empty, beside malachi_ra/',
    'malachi_log',
    ['log/', 'malachi_log/', 'malachi_ra/malachi@n1/'],
  ],
  ['log is a file', 'malachi_log', ['log', `malachi_log/${S0}`]],
])('if %s, the log directory is %s', (_, name, paths) => {
  expect(logIn(memoryListing('n1', paths)).name).toBe(name);
});

test.each(['directory', 'link'])(
  'prefers a log/ that is an unreadable %s to malachi_log/',
  (kind) => {
    const volume = memoryListing('n1', [`malachi_log/${S0}`]);
    expect(logIn(withEntry(volume, 'log', kind)).name).toBe('log');
  },
);

test.each<[string, string[], string[]]>([
  ['both Raft directories have state', ['malachi@n1'], [RAFT_1, 'malachi_ra/malachi@n2/']],
  ['ra/ is empty', ['malachi@n2'], ['ra/', 'malachi_ra/malachi@n2/']],
  ["a file has a node's name", [], ['ra/malachi@n1']],
])('if %s, the nodes are %j', (_, nodes, paths) => {
  expect(raftNodes(memoryListing('n1', paths))).toEqual(nodes);
});

test.each<[string, string[], Listing]>([
  ['a link', ['a'], withEntry(memoryListing('d', []), 'a', 'link')],
  ['a name that is not UTF-8', [], withEntry(memoryListing('d', []), 'a', 'directory', false)],
  ['a file, a segment and a shard', [], memoryListing('d', ['a', S0, 'shard_0/'])],
  ['the files from before a restore', [], memoryListing('d', ['before-restore/'])],
  ['an encoded ID', [ENCODED_ID], memoryListing('d', [`${ENCODED_ID}/`])],
  ['an encoded ID beside a segment', ['a'], memoryListing('d', [`${ENCODED_ID}/`, S0, 'a/'])],
])('with %s, the subdirectories to search are %j', (_, names, directory) => {
  expect(subdirectories(directory).map(({ name }) => name)).toEqual(names);
});

test.each([
  ...['.n1', 'n1~', 'log2', 'log.1', 'malachi_log-1', 'LOG2'],
  ...['old', 'n1.old', 'n1OLD', 'logold', 'dataold', 'older'],
  ...['n1.bak', 'Backup', 'copy', 'copies', 'n1.orig', 'previous', 'restored', 'saved', 'snap1'],
])('%s is named like a backup', (name) => {
  expect(isNamedLikeBackup({ name })).toBe(true);
});

test.each([
  'n1',
  'n.1',
  'n~1',
  'log',
  'logs',
  'logS',
  'malachi_log',
  'syslog2',
  'cold',
  'folder',
  'scope',
  'keep',
])('%s is not named like a backup', (name) => {
  expect(isNamedLikeBackup({ name })).toBe(false);
});
