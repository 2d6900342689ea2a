import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  readFileSync,
  readdirSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bareEnvironment } from '../../helpers/cli/cli.js';
import { NOBODY, worldReadableBin } from '../../helpers/cli/other-user.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

const isRoot = process.getuid?.() === 0;
const NODES = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const METADATA = ['--metadata', 'metadata.json'];
const COPY = join('n1', 'orders-r0-s0');
const FIRST = join(COPY, '00000000000000000000');

function listTree(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return [directory, ...names.map((name) => join(directory, name))];
}

/** Lists the distinct combinations of file type, mode and owner in the directories. */
function ownersAndModes(cwd: string, ...directories: string[]): string[] {
  const found = directories.flatMap((name) => listTree(join(cwd, name)));
  const kinds = found.map((path) => {
    const stat = lstatSync(path);
    const mode = (stat.mode & 0o7777).toString(8);
    return `${stat.isDirectory() ? 'directory' : 'file'} ${mode} ${stat.uid}:${stat.gid}`;
  });
  return [...new Set(kinds)].sort();
}

/** Copies the incident cluster. `run` executes malachi on it with a given umask and user. */
function clusterOf(owner: readonly [number, number], files: number, directories: number) {
  const cwd = tempCopy(join(fixtures, 'incident'));
  for (const path of [join(cwd, '..'), ...listTree(cwd)]) {
    chmodSync(path, lstatSync(path).isDirectory() ? directories : files);
    if (isRoot) chownSync(path, ...owner);
  }
  const bin = worldReadableBin();
  const run = (mask: string, user: object, ...args: string[]): void => {
    const script = `umask ${mask}; exec "$@"`;
    const ran = spawnSync('sh', ['-c', script, 'sh', process.execPath, bin, ...args], {
      cwd,
      encoding: 'utf8',
      env: bareEnvironment,
      ...user,
    });
    expect(ran.stderr).not.toMatch(/E[A-Z]{3,}/);
    expect([0, 1]).toContain(ran.status);
  };
  return { cwd, run };
}

const SELF = [process.getuid?.() ?? 0, process.getgid?.() ?? 0] as const;
const nobody = isRoot ? ([65534, 65534] as const) : SELF;

describe('preserves the owner and permissions of files in a log directory', () => {
  test.each([
    ['as root, with group-readable files', [4711, 4712], {}, 0o640, 0o750, '000'],
    ['as the owner, with private files', nobody, NOBODY, 0o600, 0o700, '022'],
    ['as the owner, with a stricter umask', nobody, NOBODY, 0o664, 0o775, '077'],
  ] as const)('%s', (_, wanted, user, files, directories, mask) => {
    const owner = isRoot ? wanted : SELF;
    const { cwd, run } = clusterOf(owner, files, directories);
    const ids = owner.join(':');
    const access = [
      `directory ${directories.toString(8)} ${ids}`,
      `file ${files.toString(8)} ${ids}`,
    ];
    const toolkit = isRoot && !('uid' in user) ? '0:0' : ids;
    const kept = [`directory 700 ${toolkit}`, `file 600 ${toolkit}`];
    const roots = ['n1', 'n2', 'n3'];
    const bytes = readFileSync(join(cwd, `${FIRST}.log`));

    // Delete one copy and corrupt a record in another.
    rmSync(join(cwd, 'n2', 'orders-r0-s0'), { recursive: true });
    bytes[40] = (bytes[40] ?? 0) ^ 1;
    writeFileSync(join(cwd, `${FIRST}.log`), bytes);
    run(mask, user, 'repair', ...NODES, ...METADATA, '--out', 'mended');
    expect(ownersAndModes(cwd, 'mended')).toEqual(access);
    run(mask, user, 'repair', ...NODES, ...METADATA, '--apply');
    expect(existsSync(join(cwd, 'n2', 'orders-r0-s0'))).toBe(true);
    expect(ownersAndModes(cwd, ...roots)).toEqual(access);

    run(mask, user, 'settle', ...NODES, ...METADATA, '--all', '--apply');
    expect(ownersAndModes(cwd, ...roots)).toEqual(access);
    expect(ownersAndModes(cwd, 'malachi-quarantine')).toEqual(kept);
    run(mask, user, 'restore', 'malachi-quarantine', '--apply');
    const index = join(cwd, 'n3', 'orders-r0-s0', '00000000000000000000.idx');
    unlinkSync(index);
    run(mask, user, 'reindex', 'n3', '--apply');
    expect(existsSync(index)).toBe(true);
    run(mask, user, 'recover', 'n1', '--apply', '--discard-recoverable', '--yes');
    expect(ownersAndModes(cwd, ...roots)).toEqual(access);
  });
});

test('restricts access to exported records and keeps the mode of overwritten files', () => {
  const { cwd, run } = clusterOf(SELF, 0o640, 0o755);
  const modeOf = (name: string): string => (lstatSync(join(cwd, name)).mode & 0o777).toString(8);
  run('022', {}, 'salvage', `${FIRST}.log`, '--out', 'rescued/a.log');
  expect(modeOf('rescued/a.log')).toBe('640');

  run('022', {}, 'report', ...NODES, ...METADATA, '--out', 'ticket.html');
  run('022', {}, 'report', ...NODES, ...METADATA, '--with-records', '--out', 'records.html');
  expect([modeOf('ticket.html'), modeOf('records.html')]).toEqual(['644', '600']);
  chmodSync(join(cwd, 'records.html'), 0o660);
  run(
    '022',
    {},
    'report',
    ...NODES,
    ...METADATA,
    '--with-records',
    '--out',
    'records.html',
    '--force',
  );
  expect(modeOf('records.html')).toBe('660');

  const scrub = ['scrub', ...NODES, '--state', 'state', '--metrics', 'malachi.prom'];
  run('077', {}, ...scrub);
  expect([modeOf('state'), modeOf('malachi.prom')]).toEqual(['600', '644']);
  for (const name of ['state', 'malachi.prom']) chmodSync(join(cwd, name), 0o640);
  run('022', {}, ...scrub);
  expect([modeOf('state'), modeOf('malachi.prom')]).toEqual(['640', '640']);
});
