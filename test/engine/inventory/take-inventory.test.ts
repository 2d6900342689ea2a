import { mkdirSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { takeInventory } from '../../../src/engine/inventory/take-inventory.js';
import { clusterCopies, clusterRoot, expectedCluster } from '../../helpers/clusters/cluster.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const LOG = '00000000000000000000.log';
const NEXT_LOG = '00000000000000000009.log';

/** Creates a log directory. Each value is a file's content (string) or size (number). */
function logRoot(files: Record<string, string | number>): string {
  const root = tempDirectory();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(join(root, path, '..'), { recursive: true });
    writeFileSync(join(root, path), typeof content === 'string' ? content : '');
    if (typeof content === 'number') truncateSync(join(root, path), content);
  }
  return root;
}

async function measure(root: string, disk: Disk = nodeDisk) {
  const [inventory] = await takeInventory(disk, [{ node: 'n1', root }], {});
  if (!inventory) throw new Error('no inventory');
  return inventory;
}

/** The real disk, except that `call` fails on paths that match `isRefused`. */
function diskFailingAt(
  call: 'stat' | 'readDirectory' | 'open',
  isRefused: (path: string) => boolean,
) {
  const refused = (path: string, ...rest: never[]): unknown => {
    if (isRefused(path)) throw new StorageError('EACCES', path, `EACCES: ${path}`);
    return (nodeDisk[call] as (path: string, ...rest: never[]) => unknown)(path, ...rest);
  };
  return { ...nodeDisk, [call]: refused };
}

test('measures the sharded and unsharded copies of the golden cluster', async () => {
  const roots = Object.entries(expectedCluster.nodes).map(([node, directory]) => ({
    node,
    root: join(clusterRoot, directory),
  }));
  const inventories = await takeInventory(nodeDisk, roots, {});
  expect(inventories.flatMap(({ errors }) => errors)).toEqual([]);
  const bySegment = inventories.map(({ node, complete, copies }) => {
    const named = copies.map(
      (copy) => [copy.segment, { ...copy, segment: undefined, shard: undefined }] as const,
    );
    return { node, complete, copies: new Map(named) };
  });
  expect(bySegment).toEqual(clusterCopies());
  const [n1] = inventories;
  const shards = n1?.copies.filter(({ segment }) => /^(gone-r0-s0|Z-r0-s[04])$/.test(segment));
  expect(shards?.map(({ segment, shard }) => [segment, shard])).toEqual([
    ['gone-r0-s0', null],
    ['Z-r0-s0', 0n],
    ['Z-r0-s4', 1n],
  ]);
});

test('counts all *.log files with their preallocated tails, but no markers or indexes', async () => {
  const root = logRoot({
    [`a-r0-s0/${LOG}`]: 67_108_864,
    [`a-r0-s0/${NEXT_LOG}`]: 41,
    'a-r0-s0/00000000000000000000.idx': 16,
    'a-r0-s0/00000000000000000000.sealed': 'not empty',
    'a-r0-s0/SEALED': 'not empty',
    'a-r0-s0/odd.log': 1000,
    'a-r0-s0/other': 5,
    [`b-r0-s0/other`]: 7,
  });
  const { copies, complete } = await measure(root);
  expect(complete).toBe(true);
  expect(copies).toEqual([
    { segment: 'a-r0-s0', shard: null, storedBytes: 67_109_905n, fenced: true, settled: null },
    { segment: 'b-r0-s0', shard: null, storedBytes: 0n, fenced: false, settled: null },
  ]);
});

test('reads a SETTLED marker and distrusts an invalid one', async () => {
  const root = logRoot({
    'a-r0-s0/SETTLED': 'end_offset=9007199254740993\nrecords=3\nbyte_size=123\n',
    'b-r0-s0/SETTLED': 'records=3\n',
    'c-r0-s0/SETTLED': '',
  });
  const { copies } = await measure(root);
  expect(copies.map(({ settled, settledByNode }) => [settled, settledByNode])).toEqual([
    [{ endOffset: 9007199254740993n, records: 3n, byteSize: 123n }, undefined],
    [null, undefined],
    [null, true],
  ]);
});

test('lists foreign segment directories and ignores unrelated directories', async () => {
  const foreign = Buffer.from([131, 104, 2, 97, 1, 97, 2]).toString('base64url');
  const root = logRoot({
    [`${foreign}/${LOG}`]: 5,
    'lost+found/x': 1,
    'tmp/y': 2,
    'malachi.x': '',
  });
  expect((await measure(root)).copies.map(({ segment }) => segment)).toEqual([foreign]);
});

test('opens only marker files', async () => {
  const opened: string[] = [];
  const disk: Disk = {
    ...nodeDisk,
    open: (path, mode) => {
      opened.push(`${mode} ${basename(path)}`);
      return nodeDisk.open(path, mode);
    },
  };
  const root = logRoot({
    [`a-r0-s0/${LOG}`]: 5,
    'malachi.format': 'format=1\n',
    'b-r0-s0/SETTLED': '',
  });
  await measure(root, disk);
  expect(opened).toEqual([
    'read malachi.format',
    'read malachi.cluster',
    'read malachi.incarnation',
    'read SETTLED',
  ]);
});

const unmeasured = { shard: null, storedBytes: null, fenced: null, settled: null };

test.each<[string, Disk]>([
  [
    'a directory that cannot be listed',
    diskFailingAt('readDirectory', (path) => path.endsWith('b-r0-s0')),
  ],
  ['a file without a size', diskFailingAt('stat', (path) => path.includes('b-r0-s0'))],
  ['a marker that cannot be read', diskFailingAt('open', (path) => path.endsWith('SETTLED'))],
])('%s: leaves only the affected copy unmeasured', async (_, disk) => {
  const root = logRoot({ [`a-r0-s0/${LOG}`]: 5, [`b-r0-s0/${LOG}`]: 6, 'b-r0-s0/SETTLED': '' });
  const { copies, errors, complete } = await measure(root, disk);
  expect(complete).toBe(true);
  expect(copies.find(({ segment }) => segment === 'a-r0-s0')?.storedBytes).toBe(5n);
  expect(copies).toContainEqual({ segment: 'b-r0-s0', ...unmeasured });
  expect(errors).toMatchObject([{ path: join(root, 'b-r0-s0'), code: 'EACCES', exitCode: 3 }]);
});

test('marks the inventory incomplete if a shard or log directory cannot be listed', async () => {
  const root = logRoot({ [`shard_0/a-r0-s0/${LOG}`]: 5, [`shard_1/b-r0-s0/${LOG}`]: 6 });
  const shard = await measure(
    root,
    diskFailingAt('readDirectory', (path) => path.endsWith('shard_1')),
  );
  expect(shard).toMatchObject({ complete: false, errors: [{ code: 'EACCES' }] });
  expect(shard.copies.map(({ segment }) => segment)).toEqual(['a-r0-s0']);
  const nothing = await measure(
    root,
    diskFailingAt('readDirectory', (path) => path === root),
  );
  expect(nothing).toMatchObject({ complete: false, copies: [], errors: [{ code: 'EACCES' }] });
});

test('tolerates unreadable directories such as lost+found', async () => {
  const root = logRoot({ 'lost+found/x': 1 });
  const disk = diskFailingAt('readDirectory', (path) => path.endsWith('lost+found'));
  expect(await measure(root, disk)).toMatchObject({ complete: true, errors: [] });
});

test('does not measure a copy that exists in two locations', async () => {
  const root = logRoot({ [`a-r0-s0/${LOG}`]: 5, [`shard_2/a-r0-s0/${LOG}`]: 6 });
  const { copies, errors } = await measure(root);
  expect(copies).toEqual([{ segment: 'a-r0-s0', ...unmeasured, shard: 2n }]);
  expect(errors).toMatchObject([{ path: join(root, 'shard_2/a-r0-s0'), code: 'EDUPLICATE' }]);
});

test('reports a log that is not a regular file, and a dangling copy symlink', async () => {
  const root = logRoot({});
  mkdirSync(join(root, 'a-r0-s0', LOG), { recursive: true });
  symlinkSync('nowhere', join(root, 'b-r0-s0'));
  const { copies, errors } = await measure(root);
  expect(copies.map(({ segment, storedBytes }) => [segment, storedBytes]).sort()).toEqual([
    ['a-r0-s0', null],
    ['b-r0-s0', null],
  ]);
  expect(errors.map(({ code }) => code).sort()).toEqual(['ENOENT', 'ENOTREG']);
});

test('rejects a log directory of unknown format and measures the other node', async () => {
  const newer = logRoot({ 'malachi.format': 'format=4\nrequires=9.0.0\n', [`a-r0-s0/${LOG}`]: 5 });
  const nodes = [
    { node: 'n1', root: newer },
    { node: 'n2', root: logRoot({ [`a-r0-s0/${LOG}`]: 5 }) },
  ];
  const [n1, n2] = await takeInventory(nodeDisk, nodes, {});
  expect(n1).toMatchObject({ complete: false, copies: [], errors: [{ exitCode: 4 }] });
  expect(n2?.copies).toHaveLength(1);
  const [ignored] = await takeInventory(nodeDisk, nodes, { ignoreFormat: true });
  expect(ignored?.copies).toHaveLength(1);
});

test('rejects duplicate nodes, aliased directories and invalid log directories', async () => {
  const root = logRoot({ file: '' });
  const link = join(tempDirectory(), 'link');
  symlinkSync(root, link);
  const refuse = async (message: string, ...nodes: [string, string][]): Promise<void> => {
    const roots = nodes.map(([node, path]) => ({ node, root: path }));
    await expect(takeInventory(nodeDisk, roots, {})).rejects.toMatchObject({
      message,
      exitCode: 2,
    });
  };
  await refuse(
    `node "n1": expected each name once, found it for ${root} and ${link}`,
    ['n1', root],
    ['n1', link],
  );
  await refuse(
    `node "n2": expected a separate log directory, found that ${link} is also the directory of "n1"`,
    ['n1', root],
    ['n2', link],
  );
  const file = join(root, 'file');
  await refuse(`${file}: expected a log directory, found a file`, ['n1', file]);
  rmSync(file);
  await refuse(`${file}: no such file or directory`, ['n1', file]);
});
