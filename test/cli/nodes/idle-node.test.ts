import { closeSync, mkdirSync, openSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { observeNode, requireUnused } from '../../../src/disk/in-use.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { bin, malachi } from '../../helpers/cli/cli.js';
import { SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { OPEN_FILES, requireLinux } from '../../helpers/machine/linux.js';

const WAL = 'ra/malachi@n1/0000000000000001.wal';
const CLUSTER =
  '--metadata metadata.json --node malachi@n1=volume/log --node malachi@n2=n2 --node malachi@n3=n3';

/** Gives n1 a volume of its own, with an overrun, a corrupt index and a torn tail. */
function prepare() {
  const cluster = new SmallCluster();
  const { cwd } = cluster;
  cluster.write('n1', 0, recordsOf(0, 12));
  cluster.write('n1', 1, recordsOf(10, 20).subarray(0, -5));
  writeFileSync(cluster.log('n1', 0).replace(/log$/, 'sealed'), '');
  writeFileSync(cluster.log('n1', 0).replace(/log$/, 'idx'), 'corrupt');
  const volume = join(cwd, 'volume');
  mkdirSync(volume);
  renameSync(join(cwd, 'n1'), join(volume, 'log'));
  return { volume, run: (line: string) => malachi(line.split(' '), { cwd }) };
}

function openWal(volume: string, flags = 'a', name = WAL): void {
  requireLinux(OPEN_FILES);
  const path = join(volume, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, 'RAWA\x01');
  const fd = openSync(path, flags);
  onTestFinished(() => closeSync(fd));
}

test.each([
  ['settle', CLUSTER],
  ['repair', CLUSTER],
  ['recover', 'volume/log'],
  ['reindex', 'volume/log/t-r0-s0'],
  ['restore', 'malachi-quarantine'],
])('%s refuses to write while only the Raft WAL is open', (command, args) => {
  const { volume, run } = prepare();
  if (command === 'restore') run(`settle ${CLUSTER} --apply`);
  openWal(volume);
  const before = readTree(volume);
  const { status, stdout } = run(`${command} ${args} --apply --yes --json`);
  expect(stdout).toContain(`${WAL} open: the node is running`);
  expect(status).toBe(4);
  expect(readTree(volume)).toEqual(before);
});

test('diagnose treats an idle node like a node with an open log file', () => {
  const diagnose = (openFile: string | null): string => {
    const { volume, run } = prepare();
    if (openFile !== null) openWal(volume, 'a', openFile);
    return run(`diagnose ${CLUSTER}`).stdout;
  };
  expect(diagnose(WAL)).toBe(diagnose('log/open-file'));
  expect(diagnose(WAL)).not.toBe(diagnose(null));
});

test('finds the WAL beside a symbolic link to the log directory', () => {
  const { volume, run } = prepare();
  const target = join(tempDirectory(), 'log');
  renameSync(join(volume, 'log'), target);
  symlinkSync(target, join(volume, 'log'));
  openWal(volume);
  expect(run(`settle ${CLUSTER} --apply`).status).toBe(4);
});

test('ignores a reader of the WAL and a node of the same name on another volume', () => {
  const { volume, run } = prepare();
  openWal(volume, 'r');
  openWal(prepare().volume);
  expect(run('recover volume/log --apply').status).toBe(0);
});

test('detects an idle node in another container', ({ skip }) => {
  skip(nodeDisk.whoHolds([bin], 'writers').kind !== 'free', 'needs the file leases of Linux');
  const { volume } = prepare();
  const root = join(volume, 'log');
  const disk = overlay(nodeDisk, {
    readDirectory: (path) => (path === '/proc' ? [] : nodeDisk.readDirectory(path)),
    readLink: (path) => (path === '/proc/self/ns/pid' ? 'pid:[1]' : nodeDisk.readLink(path)),
  });
  openWal(volume, 'r');
  expect(observeNode(disk, { root })).toBe('stopped');
  openWal(volume);
  expect(observeNode(disk, { root })).toBe('running');
  expect(() => requireUnused(disk, { root }, true)).toThrow(`${WAL} open: the node may be running`);
});
