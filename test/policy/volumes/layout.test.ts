import { describe, expect, test } from 'vitest';
import { classifyDirectory, type Listing } from '../../../src/policy/volumes/classify-directory.js';
import {
  findTooDeep,
  isUsed,
  layoutOf,
  otherRaftDirectories,
} from '../../../src/policy/volumes/layout.js';
import { findLogFiles } from '../../../src/policy/volumes/other-data.js';
import { memoryListing } from '../../helpers/disk/listing.js';
import { PAIRS } from '../../helpers/disk/directory-pairs.js';

const FILE = '00000000000000000000.log';
const MARKER = 'malachi.format';
const SAVED = `t-r0-s0/${FILE}`;

const within = (directory: string, paths: string[]) => paths.map((path) => `${directory}/${path}`);
const SEGMENTS = [SAVED, `t-r0-s1/${FILE}`];
const MARKED = [...SEGMENTS, MARKER];
const LOG = within('log', SEGMENTS);
const volume = (node: number) => [...LOG, `ra/malachi@n${node}/names.dets`];
/** Three directories, named by replacing # in a pattern. */
const three = (pattern: string, contents: (node: number) => string[] = volume) =>
  [1, 2, 3].flatMap((node) => within(pattern.replace('#', String(node)), contents(node)));

describe.each(PAIRS)('classifyDirectory with $log', ({ named }) => {
  const listing = (name: string, paths: string[]) => memoryListing(named(name), paths.map(named));

  test.each<[string, string, string, string[]]>([
    ['a segment name', 'copy', 't-r0-s0', []],
    ['log files under any name', 'copy', 'd', [FILE]],
    ['a fence', 'copy', 'd', ['SEALED']],
    ['a log file beside a marker', 'copy', 'd', [FILE, MARKER]],
    ['a marker beside one backup', 'log', 'd', [MARKER, ...within('old', SEGMENTS)]],
    [
      'a log file beside the only log directory',
      'parent',
      'd',
      [FILE, ...within('snap1', SEGMENTS)],
    ],
    ['segments', 'log', 'd', SEGMENTS],
    ['shards', 'log', 'd', within('shard_0', SEGMENTS)],
    ['only a marker', 'log', 'd', [MARKER]],
    ['an empty log/ with a saved file', 'log', 'log', [MARKER, FILE]],
    ['a log directory that is named like a segment', 'log', 't-r0-s9', MARKED],
    ['a log/ with a copy of itself', 'log', 'log', [...SEGMENTS, ...LOG]],
    ['segments beside their backup', 'log', 'd', [...SEGMENTS, ...within('keep', SEGMENTS)]],
    ['segments beside a fuller backup', 'log', 'd', [SAVED, ...within('backup', SEGMENTS)]],
    [
      'marked segments beside a saved volume',
      'log',
      'd',
      [...MARKED, ...within('keep', volume(1))],
    ],
    ['segments beside the Raft directory', 'log', 'd', [...SEGMENTS, 'ra/malachi@n1/']],
    ['log/ with copies', 'volume', 'd', LOG],
    ['log/ and ra/ under the name log', 'volume', 'log', [...volume(1), SAVED]],
    ['only Raft state', 'volume', 'd', ['ra/malachi@n1/']],
    ["the server's default Raft directory", 'volume', 'd', ['malachi_ra/malachi@n1/']],
    ['an empty log/', 'volume', 'd', ['log/']],
    ['a volume with a saved file', 'volume', 'd', [...LOG, FILE]],
    ['a volume with a saved segment', 'volume', 'd', [...LOG, SAVED]],
    ['a volume with a saved marker', 'volume', 'd', [...LOG, MARKER]],
    ['a volume with both', 'volume', 'd', [...LOG, MARKER, SAVED]],
    ['a volume with all its segments saved', 'volume', 'd', [...volume(1), ...MARKED]],
    ['an emptied volume with a saved segment', 'volume', 'd', ['log/', 'ra/malachi@n1/', SAVED]],
    ['volumes', 'parent', 'd', three('n#')],
    ['log directories', 'parent', 'd', three('n#', () => SEGMENTS)],
    ['log directories and a saved segment', 'parent', 'd', [...three('n#', () => SEGMENTS), SAVED]],
    ['volumes named like backups', 'parent', 'd', [...three('snap#'), ...MARKED]],
    ['such log directories and a file', 'parent', 'd', [...three('snap#', () => MARKED), FILE]],
    ['one volume and an expired segment', 'parent', 'd', [...within('n1', volume(1)), 't-r0-s9/']],
    ['one volume and saved files', 'parent', 'd', [...within('n1', LOG), SAVED, MARKER]],
    ['volumes and a saved log/', 'parent', 'd', [...three('n#'), ...LOG]],
    [
      'log directories that share ra/',
      'parent',
      'd',
      [...three('n#', () => SEGMENTS), ...three('ra/malachi@n#', () => [''])],
    ],
    ['marked segments beside an equal log/', 'ambiguous', 'd', [...MARKED, ...LOG]],
    ['a segment beside one fuller directory', 'ambiguous', 'd', [SAVED, ...within('a', SEGMENTS)]],
    [
      'all segments beside volumes without Raft state',
      'ambiguous',
      'd',
      [...three('n#', () => LOG), ...SEGMENTS],
    ],
    ['nothing', 'other', 'd', []],
    ["another program's log/", 'other', 'd', ['log/syslog']],
    ['volumes two levels down', 'other', 'd', within('a', three('n#'))],
  ])('%s: %s', (_, kind, name, paths) => {
    expect(classifyDirectory(listing(name, paths))).toBe(kind);
  });
});

describe.each(PAIRS)('layoutOf with $log', ({ named }) => {
  const listing = (name: string, paths: string[]) => memoryListing(named(name), paths.map(named));

  const two = (pattern: string) => three(pattern).filter((path) => !/^[^/]*3\//.test(path));
  const LIVE = ['v/n1/log', 'v/n2/log', 'v/n3/log'].map(named);

  test.each<[string, string[], string[]]>([
    ['nothing else', [], []],
    ['a saved segment', [SAVED], ['v/t-r0-s0']],
    ['a folder of log files', [`saved/${FILE}`], ['v/saved']],
    ['a segment in a volume', [`n2/${SAVED}`], ['v/n2/t-r0-s0']],
    ['a backup of log/', within('n1/log2', SEGMENTS), ['v/n1/log2']],
    ['a backup inside log/', within('n1/log/keep', SEGMENTS), ['v/n1/log/keep']],
    ['a volume inside a volume', within('n1/before-restore', volume(1)), ['v/n1/before-restore']],
    ['a backup of a volume', within('n3.bak', volume(3)), ['v/n3.bak']],
    ['a dated backup of a volume', within('n3-20261230', volume(3)), ['v/n3-20261230']],
    ['a dated backup without Raft state', within('n3-20261230', LOG), ['v/n3-20261230']],
    ['a saved log/', LOG, ['v/log']],
    ['a folder of backups', within('keep', three('n#')), ['v/keep/n1', 'v/keep/n2', 'v/keep/n3']],
    ['a volume that is called backup', within('backup', volume(3)), ['v/backup']],
    ['a backup on a spare disk', within('n4/backup', volume(1)), ['v/n4/backup']],
    ['a volume deep in a folder', within('a/var/lib/malachi', volume(1)), ['v/a/var/lib/malachi']],
    ['a quarantine', [`malachi-quarantine/entry/${FILE}`], []],
    ['unrelated directories', ['lost+found/', 'notes/todo', 'n4/'], []],
  ])('reads the volumes beside %s', (_, extra, ignored) => {
    const layout = layoutOf(listing('v', [...three('n#'), ...extra]));
    expect(layout.volumes.filter(isUsed).map(({ root }) => root.path)).toEqual(LIVE);
    expect(layout.volumes.flatMap(({ doubt, innerVolume }) => doubt ?? innerVolume ?? [])).toEqual(
      [],
    );
    expect(layout.ignored).toEqual(ignored.map(named));
  });

  test.each<[string, string[], string | null]>([
    ['n3.old', [...two('n#'), 'n3/'], 'n3'],
    ['old-pvc-3', [...two('pvc-#'), 'pvc-3/lost+found/'], 'pvc-3'],
    ['broken', [...two('n#'), 'n3/log/'], 'n3'],
    ['saved', [...two('pvc-#'), 'pvc-3/'], 'pvc-3'],
    ['n3.old', [...two('n#'), 'n3/log/lost+found/', 'n3/ra/', 'n3/.keep'], 'n3'],
    ['n3-data', [...two('n#-data'), 'n3/vm.args'], null],
    ['n3-data', [...two('n#-data'), 'n3/malachi.env'], null],
    ['n3-data', [...two('n#-data'), 'n3/log/erlang.1'], null],
    ['n3.old', [...two('n#'), 'n3/README'], 'n3'],
    ['n3-failed', [...two('n#'), ...within('n3/restore', volume(3))], 'n3'],
    ['backup-n3', [...two('disk#'), 'disk3/'], 'disk3'],
    ['n3-restored', [...two('n#'), 'n4/'], null],
    ['n3.old', two('n#'), null],
    ['n30', [...two('n#'), 'n3/notes'], null],
    ['data-3', [...two('data-#'), 'data/'], null],
    ['snap3', [...two('snap#'), 'snap4/'], null],
  ])('decides whether %s was moved aside (%#)', (name, others, home) => {
    const { volumes } = layoutOf(listing('v', [...others, ...within(name, volume(3))]));
    expect(volumes.flatMap(({ doubt }) => doubt ?? [])).toEqual(
      home === null ? [] : [expect.stringMatching(`^v/${name}: .* v/${home} has no data`)],
    );
  });

  test.each(['n3.bak', 'n3-20261230'])(
    'prefers a volume without Raft state to its backup %s',
    (name) => {
      const paths = [...two('n#'), ...within('n3', LOG), ...within(name, volume(3))];
      const { volumes, ignored } = layoutOf(listing('v', paths));
      expect([volumes.map(({ root }) => root.path), ignored]).toEqual([LIVE, [`v/${name}`]]);
    },
  );

  test.each([
    ['n3/data', 1],
    ['n3/before-restore', 0],
    ['keep/n3', 0],
  ])('has doubts about a volume in %s: %i', (path, doubts) => {
    const { volumes } = layoutOf(listing('v', [...two('n#'), ...within(path, volume(3))]));
    expect(volumes.filter(({ innerVolume }) => innerVolume?.includes(`v/${path}`))).toHaveLength(
      doubts,
    );
  });

  test.each([
    ['a', 'b'],
    ['n1-failed', 'n1-restored'],
    ['n1', 'n1-new'],
    ['n1', 'n1-failed'],
    ['node', 'node-compacted'],
    ['old', 'new'],
  ])('keeps both %s and %s as candidates for one node', (first, second) => {
    const paths = [...within(first, volume(1)), ...within(second, volume(1))];
    expect(layoutOf(listing('v', paths)).volumes.filter(isUsed)).toHaveLength(2);
  });

  test.each([
    ['ra/ra/malachi@n1/', ['n1/ra/ra']],
    ['ra.bak/malachi@n1/', ['n1/ra.bak']],
    ['before-restore/ra/malachi@n1/', []],
  ])('finds Raft state in %s', (path, expected) => {
    const found = (paths: string[]) =>
      layoutOf(listing('n1', paths))
        .volumes.flatMap(otherRaftDirectories)
        .map((one) => one.path);
    expect(found([...LOG, path])).toEqual(expected.map(named));
    expect(found([...volume(1), path])).toEqual([]);
  });

  test('lists no copy of a live log directory', () => {
    const listed = new Set<string>();
    const watched = new Map<Listing, Listing>();
    const watch = (listing: Listing): Listing => {
      const spy = watched.get(listing) ?? {
        ...listing,
        get entries() {
          listed.add(listing.name);
          return listing.entries;
        },
        child: (name: string) => watch(listing.child(name)),
      };
      watched.set(listing, spy);
      return spy;
    };
    layoutOf(watch(listing('v', [...three('n#'), SAVED, ...within('n1/log2', SEGMENTS)])));
    expect(listed).toContain(named('log'));
    expect([...listed].filter((name) => name.startsWith('t-r0'))).toEqual([]);
  });
});

test.each([
  [`a/b/c/d/${FILE}`, 'v/a/b/c/d'],
  [`malachi-quarantine/entry/${FILE}`, undefined],
  ['log/t-r0-s0/SEALED', undefined],
])('findLogFiles with %s', (path, expected) => {
  expect(findLogFiles(memoryListing('v', [path]))?.path).toBe(expected);
});

test.each<[string, boolean]>([
  ['v/n1 v/n2 v/n3>old', true],
  ['v/n1/log v/n2>malachi', true],
  ['pvc-a7 pvc-0c>data', true],
  ['v/n1 v/n2>n2', true],
  ['a/malachi b/malachi>malachi', true],
  ['a/lib/malachi b/lib>malachi', false],
  ['a/data other>n2', false],
  ['v/n1>malachi v/n2>malachi', false],
  ['v>n1', false],
  ['x/n1 v>a v>b', false],
])('findTooDeep of %s: %s', (line, isTooDeep) => {
  // TARGET>NAME is a volume that was found in the target.
  const places = line.split(' ').map((word, at) => ({
    target: word.replace(/>.*/, ''),
    path: word.replace('>', '/'),
    root: `${word.replace('>', '/')}/log`,
    isNested: word.includes('>'),
    owner: `malachi@n${at + 1}`,
  }));
  expect(findTooDeep(places) !== null).toBe(isTooDeep);
});

test.each<[string, string[], string]>([
  ['both pairs have data', [...volume(1), `malachi_log/${SAVED}`, 'malachi_ra/malachi@n1/'], 'log'],
  ['only ra/ is left of the first pair', ['ra/malachi@n1/', `malachi_log/${SAVED}`], 'log'],
  ['the first pair is empty', ['log/', 'ra/', `malachi_log/${SAVED}`], 'malachi_log'],
  ['log/ belongs to another program', ['log/syslog', 'malachi_ra/malachi@n1/'], 'malachi_log'],
  ['the names are mixed', [...LOG, 'malachi_ra/malachi@n1/'], 'log'],
  ['they are mixed, and log/ is empty', ['log/', 'malachi_ra/malachi@n1/'], 'log'],
  ['there is only an empty malachi_ra/', ['malachi_ra/'], 'malachi_log'],
  ['the volume is blank', [], 'log'],
])('chooses the log directory if %s', (_, paths, name) => {
  expect(layoutOf(memoryListing('n1', paths)).volumes.map(({ root }) => root.name)).toEqual([name]);
});
