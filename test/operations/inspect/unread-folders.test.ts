import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { inspect, type Inspection } from '../../../src/operations/inspect/inspect.js';
import { SEARCH_LIMIT, hasOnlySegments } from '../../../src/policy/volumes/unread-folders.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { Site } from '../../helpers/gate/site.js';
import { requireLinux } from '../../helpers/machine/linux.js';
import { seedCount } from '../../helpers/seeds.js';

/** Creates a tree with an empty log file in each of the directories. */
function treeOf(directories: readonly string[]): string {
  const top = tempDirectory();
  for (const directory of directories) {
    mkdirSync(join(top, directory), { recursive: true });
    writeFileSync(join(top, directory, logName(0)), '');
  }
  return top;
}

const isIn = (file: string, path: string): boolean => `${file}/`.startsWith(`${path}/`);

/** The operands of each printed command. */
function commandsOf({ unreadFolders = [] }: Inspection): (readonly string[])[] {
  return unreadFolders.map(({ targets }) => targets);
}

const NAMES = [
  'a',
  'b',
  'n1',
  'n1.bak',
  'log',
  'ra/m@n1',
  'shard_0',
  't-r0-s0',
  't-r0-s1',
  '.hidden',
  'before-restore',
];
const directory = fc
  .array(fc.constantFrom(...NAMES), { maxLength: 5 })
  .map((names) => join(...names));

test('every log file is read or reported, and every printed command leads to an unread file', async () => {
  const check = async (targets: readonly string[], files: readonly string[]): Promise<void> => {
    const result = await inspect(nodeDisk, targets);
    const read = result.files.map(({ path }) => path);
    const unread = files.filter((file) => !read.includes(file));
    const reported = [...result.errors.map(({ path }) => path), ...(result.ignoredFiles ?? [])];
    expect(unread.filter((file) => !reported.some((path) => isIn(file, path)))).toEqual([]);
    for (const operands of commandsOf(result)) {
      expect(
        operands.filter(
          (path) => targets.includes(path) || !unread.some((file) => isIn(file, path)),
        ),
      ).toEqual([]);
      await check(
        operands,
        files.filter((file) => operands.some((path) => isIn(file, path))),
      );
    }
  };
  await fc.assert(
    fc.property(fc.array(directory, { minLength: 1, maxLength: 6 }), (directories) => {
      const top = treeOf(directories);
      return check(
        [top],
        directories.map((path) => join(top, path, logName(0))),
      );
    }),
    { numRuns: 300 },
  );
});

test('following the commands reads every file that is not listed as saved data', async () => {
  const tree = fc.array(fc.tuple(directory, fc.nat(20)), { minLength: 1, maxLength: 7 });
  await fc.assert(
    fc.property(tree, async (entries) => {
      const top = treeOf(entries.map(([path]) => path));
      const overlapping = entries.flatMap(([path, depth]) => {
        const names = join(path, logName(0)).split('/');
        return depth > names.length ? [] : join(top, ...names.slice(0, depth));
      });
      let unread = entries.map(([path]) => join(top, path, logName(0)));
      const queue: (readonly string[])[] = [[top, ...overlapping]];
      for (const targets of queue) {
        const result = await inspect(nodeDisk, targets);
        const { files, errors, ignoredFiles = [], unreadFolders = [] } = result;
        const read = files.map(({ path }) => path);
        unread = unread.filter(
          (file) => ![...read, ...ignoredFiles].some((path) => isIn(file, path)),
        );
        for (const folder of unreadFolders)
          expect(errors.some(({ path }) => isIn(folder.path, path))).toBe(true);
        const operands = commandsOf(result).flat();
        expect(operands).toEqual([...new Set(operands)]);
        expect(queue.push(...commandsOf(result))).toBeLessThan(50);
      }
      expect(unread).toEqual([]);
    }),
    { numRuns: seedCount(300) },
  );
});

test.each([
  [
    'a cluster beside a sample',
    ['sample', 'cluster/n1/t-r0-s0', 'cluster/n2/t-r0-s0'],
    ['cluster'],
  ],
  ['a folder of clusters', ['sample', 'all/a/n1/t-r0-s0', 'all/b/n1/t-r0-s0'], ['all/a', 'all/b']],
  [
    'a cluster with a name like our staging area',
    ['sample', 'malachi-staging/n1/t-r0-s0'],
    ['malachi-staging'],
  ],
  ['a folder in a copy', ['log/t-r0-s0', 'log/t-r0-s0/more'], ['log/t-r0-s0/more']],
  ['a folder in a shard', ['shard_0/t-r0-s0', 'shard_0/more/t-r0-s1'], ['shard_0/more']],
  ['a target without a known layout', ['a/b/n1/t-r0-s0'], ['a/b']],
])('the printed command reads %s', async (_, directories, expected) => {
  const top = treeOf(directories);
  const operands = expected.map((path) => join(top, path));
  expect(commandsOf(await inspect(nodeDisk, [top]))).toEqual([operands]);
  const together = await inspect(nodeDisk, [top, ...operands]);
  expect([together.files.length, commandsOf(together)]).toEqual([directories.length, []]);
});

test.each([
  ['a backup of a log directory', ['log/t-r0-s0', 'log.bak/t-r0-s0']],
  [
    'a large folder of backups on a volume',
    ['log/t-r0-s0', ...Array.from({ length: 210 }, (_, n) => `backups/${n}/n1/data/t-r0-s0`)],
  ],
  ["this program's backups", ['sample', 'malachi-kept/run/m@n1/t-r0-s0']],
  ['an entry in a quarantine of any name', ['sample', 'q/p/m@n1.t-r0-s0.0-9.20260101T120000.000Z']],
])('%s is no finding', async (_, directories) => {
  expect((await inspect(nodeDisk, [treeOf(directories)])).errors).toEqual([]);
});

test.each([
  ['disks/a/data', 'log'],
  ['disks/a/data/t-r0-s0', 't-r0-s0'],
])('%s counts as read through the link %s', async (destination, link) => {
  const top = treeOf(['disks/a/data/t-r0-s0']);
  symlinkSync(destination, join(top, link));
  expect(await inspect(nodeDisk, [top])).toMatchObject({ errors: [], summary: { files: 1 } });
});

test('reports a linked cluster, and follows no link back up', async () => {
  const top = treeOf(['here/sample', 'there/n1/t-r0-s0']);
  symlinkSync('../there', join(top, 'here/cluster'));
  symlinkSync('..', join(top, 'here/up'));
  expect(commandsOf(await inspect(nodeDisk, [join(top, 'here')]))).toEqual([
    [join(top, 'here/cluster')],
  ]);
});

test('a file counts as read through its link', async () => {
  const top = treeOf(['t-r0-s0/store']);
  symlinkSync(`store/${logName(0)}`, join(top, 't-r0-s0', logName(0)));
  expect(await inspect(nodeDisk, [top])).toMatchObject({ errors: [], summary: { files: 1 } });
});

test.each([
  ['the only volume of a node', { 'n3/var/lib/malachi': 'n3' }, ['n3/var/lib']],
  ['another cluster', { 'prod/v/n1': 'p1', 'prod/v/n2': 'p2' }, ['prod/v']],
  ['a backup with one more node', { 'old/v/n1': 'n1', 'old/v/n3': 'n3' }, ['old/v']],
  ["another node's volume in a live one", { 'n1/more': 'n3' }, ['n1/more']],
  ['a backup of the same nodes', { 'prod/v/a': 'n1', 'prod/v/b': 'n2' }, []],
])('takes a volume for a backup only if its node was read: %s', async (_, others, expected) => {
  const volumes = Object.entries({ n1: 'n1', n2: 'n2', ...others });
  const top = treeOf(volumes.map(([path]) => `${path}/log/t-r0-s0`));
  for (const [path, node] of volumes)
    mkdirSync(join(top, path, `ra/m@${node}`), { recursive: true });

  const result = await inspect(nodeDisk, [top]);
  const operands = expected.map((path) => join(top, path));
  expect([commandsOf(result).flat(), result.errors.length]).toEqual([operands, operands.length]);
  expect((await inspect(nodeDisk, [top, ...operands])).errors).toEqual([]);
});

test.each(['inspect', 'dump', 'recover', 'reindex'])('%s exits 1 for an unread folder', (name) => {
  const cwd = treeOf(['sample', 'cluster/n1/t-r0-s0']);
  const { status, stdout, stderr } = malachi([name, '.', '--json'], { cwd });
  expect([status, stderr]).toEqual([1, expect.stringContaining('malachi inspect cluster\n')]);
  expect(schemaViolations(stdout)).toEqual([]);
});

test('prints one short command for each folder, with the options that classify files', () => {
  const clusters = ['one', ...['a', 'b', 'c', 'd'].map((name) => `all/${name}`)];
  const cwd = treeOf(['sample', ...clusters.map((path) => `${path}/n1/t-r0-s0`)]);
  const run = (target: string) => malachi(['inspect', target, '--release', '0.26'], { cwd });
  const targetsIn = (text: string) =>
    text.match(/(?<=^ {2}malachi inspect ).*(?= --release 0.26$)/gm);
  const { status, stdout, stderr } = run('.');
  expect([status, targetsIn(stdout), stderr]).toEqual([1, ['one', 'all'], '']);
  expect(targetsIn(run('all').stdout)).toEqual(clusters.slice(1));
});

test('the command for a remote folder runs on its host', () => {
  const site = new Site();
  const top = treeOf(['sample', 'all/a/n1/t-r0-s0', 'all/b/n1/t-r0-s0']);
  const command = new RegExp(`ssh .*n1 .*inspect ${top}/all/a ${top}/all/b`);
  expect(site.run(`inspect n1:${top}`).stdout).toMatch(command);
  expect(site.run(`dump n1:${top}`).stderr).toMatch(command);
  const { status, stdout } = site.run(`inspect n1:${top} --json`);
  expect([status, schemaViolations(stdout)]).toEqual([1, []]);
  const path = `n1:${top}/all`;
  const line: unknown = expect.stringMatching(command);
  expect(parseResult(stdout)).toMatchObject({
    errors: [{ path, message: line }],
    unread_folders: [{ path, targets: [`${path}/a`, `${path}/b`], command: line }],
  });
});

test('exits 1 if the search has stopped, and the printed commands finish it', () => {
  const site = new Site();
  const cwd = treeOf(['sample', 'photos/z/n1/t-r0-s0']);
  for (let n = 0; n < SEARCH_LIMIT; n++) mkdirSync(join(cwd, `photos/${n}`));
  const inspectIn = (...words: string[]) => malachi(['inspect', ...words], { cwd });

  const remote = site.run(`inspect n1:${cwd}`);
  expect(remote.status).toBe(1);
  expect(remote.stdout).toMatch(new RegExp(`ssh .*n1 .*inspect ${cwd}/photos\\b`));
  expect(inspectIn('photos').stdout).toContain('  malachi inspect photos/z\n');
  expect(inspectIn('sample', 'photos/z').status).toBe(0);

  renameSync(treeOf(['n1/t-r0-s0']), join(cwd, 'photos/!'));
  const { status, stdout } = inspectIn('.', '--json');
  expect([status, schemaViolations(stdout)]).toEqual([1, []]);
  expect(parseResult(stdout)).toMatchObject({
    errors: [{ path: 'photos' }, { path: 'photos', code: 'ENOVOLUMELOG' }],
    unread_folders: [{ targets: ['photos/!'] }],
    unsearched_directories: ['photos'],
  });
});

test.each([
  ['more/z', 'EACCES', true],
  ['more/z', 'EIO', true],
  ['n2', 'EACCES', true],
  ['n1/backup', 'EACCES', true],
  ['n1/log/more', 'EACCES', true],
  ['more/ra', 'EACCES', true],
  ['more/z', 'ENOENT', false],
  ['n1/lost+found', 'EACCES', false],
  ['more/disk/lost+found', 'EACCES', false],
  ['n1/before-restore', 'EACCES', false],
  ['n1/ra', 'EACCES', false],
  ['n1/ra/m@n1', 'EACCES', false],
  ['n1/malachi-quarantine', 'EACCES', false],
])('listing %s fails with %s, which is an error: %s', async (name, code, isError) => {
  const top = treeOf(['n1/log/t-r0-s0']);
  const path = join(top, name);
  mkdirSync(path, { recursive: true });
  const disk = new FaultyDisk().inject({ kind: 'fail', code }, (call) => isIn(call.path, path));
  const { errors } = await inspect(disk, [top]);
  expect(errors).toMatchObject(isError ? [{ path, code, exitCode: 3 }] : []);
});

test('reports a link to an unlistable directory, and no link to a file or to nothing', async () => {
  const top = treeOf(['sample']);
  const links = { closed: tempDirectory(), file: process.execPath, gone: 'nothing', loop: 'loop' };
  for (const [name, destination] of Object.entries(links))
    symlinkSync(destination, join(top, name));
  const path = join(top, 'closed');
  const disk = new FaultyDisk().inject(
    { kind: 'fail', code: 'EACCES' },
    (call) => call.name === 'readDirectory' && call.path === path,
  );
  expect((await inspect(disk, [top])).errors).toMatchObject([{ path, code: 'EACCES' }]);
});

test('reports a folder whose name is not UTF-8', async () => {
  requireLinux('file names that are not UTF-8');
  const top = treeOf(['sample']);
  mkdirSync(join(top, 'more'));
  mkdirSync(Buffer.concat([Buffer.from(`${top}/more/`), Buffer.from([0xff])]));
  const { errors } = await inspect(nodeDisk, [top]);
  expect(errors).toMatchObject([{ code: 'EBADNAME', exitCode: 3 }]);
});

test.each([
  ['t-r0-s0', 'directory', true],
  ['malachi.format', 'file', true],
  ['t-r0-s0', 'link', false],
  ['t-r0-s0.bak', 'directory', false],
  ['shard_0', 'directory', false],
  [logName(0), 'file', false],
])('a log directory with %s as a %s needs no further search: %s', (name, kind, expected) => {
  expect(hasOnlySegments([{ name, kind, utf8: true }])).toBe(expected);
});

test('finds a folder inside a copy, although its log directory has only segments', async () => {
  const top = treeOf(['t-r0-s0', 't-r0-s1', 't-r0-s1/moved']);
  expect(commandsOf(await inspect(nodeDisk, [top]))).toEqual([[join(top, 't-r0-s1/moved')]]);
});

test('searches a directory although a target of the form link/.. seems to name it', async () => {
  const deep = 'all/1/2/3/4/log';
  const top = treeOf(['plain/t-r0-s0', 'all/sample', `${deep}/t-r0-s0`, `${deep}/old/t-r0-s1`]);
  const link = join(top, deep, 'link');
  symlinkSync(join(top, 'plain/t-r0-s0'), link);
  const result = await inspect(nodeDisk, [join(top, 'all'), `${link}/..`]);
  expect(commandsOf(result)).toEqual([[link], [join(top, deep, 'old')]]);
});
