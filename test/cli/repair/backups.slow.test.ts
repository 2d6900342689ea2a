import { cpSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { DonorArchives } from '../../../src/engine/donors/donor-archives.js';
import { repair } from '../../../src/library/repair.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import {
  DIVERGENT,
  INTACT,
  LOG,
  NODES,
  SEGMENT,
  archiveFixture,
  clusterWithLoss,
  tarOf,
  type Entry,
} from '../../helpers/clusters/backups.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const GOOD: Entry = { name: `./n1/log/${LOG}`, data: INTACT };
let cluster: ReturnType<typeof clusterWithLoss>;
let temporary = '';

beforeEach(() => {
  cluster = clusterWithLoss();
  temporary = tempDirectory();
  vi.stubEnv('TMPDIR', temporary);
});
afterEach(() => void vi.unstubAllEnvs());

async function run(donor: string, ...more: string[]) {
  const options = ['--donor', donor, '--apply', '--yes', ...cluster.quarantine, ...more];
  const result = await runInProcess(['repair', ...cluster.args, ...options]);
  expect(readdirSync(temporary)).toEqual([]);
  return { ...result, stderr: result.stderr.replace(/\s+/g, ' ') };
}

async function backup(...entries: Entry[]): Promise<string> {
  return cluster.write('backup.tar', await tarOf(entries));
}

function expectLogs(bytes: Buffer): void {
  expect(cluster.logs()).toEqual([bytes, bytes, bytes]);
}

test.each(['gnu-sparse.tar.gz', 'bsdtar.tar.zst'])('takes a lost record from %s', async (name) => {
  expect(await run(archiveFixture(name), '--fill-lost')).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

const corruptBackup = (): Promise<Buffer> => tarOf([{ ...GOOD, data: cluster.corrupt }]);
const TEXT = Buffer.from('pod "backup" deleted\n');

test.each<[string, () => Promise<Buffer[]>]>([
  [
    'the first of two versions',
    async () => [await tarOf([GOOD, { ...GOOD, data: cluster.corrupt }])],
  ],
  ['the last of two versions', async () => [await corruptBackup(), await tarOf([GOOD])]],
  [
    'a gzip member after zeros',
    async () => [gzipSync(await corruptBackup()), Buffer.alloc(700), gzipSync(await tarOf([GOOD]))],
  ],
  [
    'a gzip member after text',
    async () => [gzipSync(await corruptBackup()), TEXT, gzipSync(await tarOf([GOOD]))],
  ],
])('takes a lost record from %s', async (_, parts) => {
  const donor = cluster.write('nightly.tar', Buffer.concat(await parts()));
  expect(await run(donor, '--fill-lost')).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test.each(['gnu-sparse.tar.gz', 'bsdtar.tar.zst'])(
  'notes text after the end of %s',
  async (name) => {
    const donor = cluster.write(name, Buffer.concat([readFileSync(archiveFixture(name)), TEXT]));
    expect((await run(donor)).stderr).toContain('ignored text outside the compressed data');
    expectLogs(INTACT);
  },
);

test('refuses other data after a gzip member, which may be a corrupt member', async () => {
  const parts = [gzipSync(await corruptBackup()), gzipSync(await tarOf([GOOD])).fill(0, 0, 2)];
  expect(
    await run(cluster.write('nightly.tar.gz', Buffer.concat(parts)), '--fill-lost'),
  ).toMatchObject({ exitCode: 2 });
  expectLogs(cluster.corrupt);
});

test('notes backups without the segment while another has it', async () => {
  const others = [
    cluster.write('incremental.tar', await tarOf([{ name: 'etc/hosts' }])),
    tempDirectory(),
  ];
  const { exitCode, stderr } = await run(
    await backup(GOOD),
    ...others.flatMap((path) => ['--donor', path]),
  );
  expect(exitCode).toBe(0);
  for (const path of others) expect(stderr).toContain(`--donor ${path}: not used`);
  expectLogs(INTACT);
});

test('the library accepts an archive, whatever its name', async () => {
  const { directory } = cluster;
  const result = await repair({
    nodes: Object.fromEntries(NODES.map((node) => [`malachi@${node}`, join(directory, node)])),
    metadata: join(directory, 'metadata.json'),
    donors: cluster.write('nightly', gzipSync(await tarOf([GOOD]))),
  });
  const { copies = [] } = result.segments.find(({ segment }) => segment === SEGMENT) ?? {};
  expect(copies[0]?.taken).toMatchObject([{ from: join(directory, 'nightly'), first: 52n }]);
  expect(readdirSync(temporary)).toEqual([]);
});

test('extracts neither other topics nor segments that the replicas can repair', async () => {
  // Extracting a symbolic link would be an error.
  const unneeded = ['bills-r0-s0', 'bills-r0-s1'].map((name): Entry => ({
    name: `${name}/00000000000000000000.log`,
    type: 'symlink',
    linkname: 'x',
  }));
  const other = { name: LOG.replace('bills', 'clicks'), data: DIVERGENT };
  expect(await run(await backup(...unneeded, other, GOOD))).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('replaces an earlier placeholder with the record from an archive', async () => {
  await runInProcess(['repair', ...cluster.args, ...cluster.quarantine, '--fill-lost', '--apply']);
  expect(cluster.logs()[0]).not.toEqual(cluster.corrupt);
  expect(await run(await backup(GOOD))).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('uses the intact copy among corrupt and empty ones', async () => {
  const others = [cluster.corrupt, ''].map((data, at) => ({ name: `old-${at}/${LOG}`, data }));
  expect(await run(await backup(GOOD, ...others))).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('reports copies that diverge within an archive, and lets --prefer select one', async () => {
  const path = await backup(GOOD, { name: `n2/log/${LOG}`, data: DIVERGENT });
  const { exitCode, stdout } = await run(path, '--json');
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining(`${path}:n2/log`)]);
  for (const prefer of [path, `${path}:n3`]) {
    const { stderr } = await run(path, '--prefer', prefer);
    expect(stderr).toContain(`expected one copy in the backup: ${path}:n1/log, ${path}:n2/log`);
  }
  expectLogs(cluster.corrupt);
  expect(await run(path, '--prefer', `${path}:n1/log`)).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('follows a hard link to a member outside the segment directories', async () => {
  const link: Entry = { name: LOG, type: 'link', linkname: 'pool/1234' };
  expect((await run(await backup(link))).stderr).toContain('pool/1234, which is not in the');
  const path = await backup({ name: 'pool/1234', data: INTACT }, link);
  expect(await run(path)).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('never uses the name of a member as a path', async () => {
  const outside = tempDirectory();
  const path = await backup(
    { name: 'link', type: 'symlink', linkname: outside },
    ...['link', outside, '..', '../..'].map((top) => ({ name: `${top}/${LOG}`, data: INTACT })),
  );
  expect(await run(path)).toMatchObject({ exitCode: 0 });
  expect(readdirSync(outside)).toEqual([]);
});

const marker = (name: string, data: string): Entry => ({ name: `n1/log/malachi.${name}`, data });

test.each<[string, () => Promise<Buffer> | Buffer, number]>([
  ['is truncated after ./n1', async () => (await tarOf([GOOD])).subarray(0, -1024), 2],
  ['is truncated in its gzip', () => readFileSync(archiveFixture('gnu.tar.gz')).subarray(0, -9), 2],
  ['found xz data', () => Buffer.from('fd377a585a000004', 'hex'), 2],
  ['found no valid tar header', () => gzipSync(INTACT), 2],
  ['a segment being repaired, found none', () => tarOf([{ name: 'etc/hosts' }]), 2],
  ['found a symbolic link', () => tarOf([{ name: LOG, type: 'symlink', linkname: 'x' }]), 2],
  ['found "staging"', () => tarOf([GOOD, marker('cluster', 'cluster=staging\n')]), 4],
  ['has format 4', () => tarOf([GOOD, marker('format', 'format=4\n')]), 4],
])('changes nothing with an unusable archive: %s', async (cause, make, code) => {
  const path = cluster.write('backup.tar', await make());
  const { exitCode, stderr } = await run(path, '--fill-lost');
  expect(stderr).toContain(cause);
  expect(stderr).toContain(path);
  expect(exitCode).toBe(code);
  expectLogs(cluster.corrupt);
});

test('says to set TMPDIR if it is unusable', async () => {
  vi.stubEnv('TMPDIR', join(temporary, 'missing'));
  const { exitCode, stderr } = await run(await backup(GOOD));
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('set TMPDIR')]);
});

test('reuses an extraction, and removes it on an interrupt', async () => {
  const cleanups: (() => void)[] = [];
  const archives = new DonorArchives(nodeDisk, (cleanup) => {
    cleanups.push(cleanup);
    return () => undefined;
  });
  const segments = new Set([SEGMENT]);
  const request = { path: await backup(GOOD), kind: 'tar', segments, needed: segments } as const;
  expect(await archives.extract(request)).toBe(await archives.extract(request));
  expect(readdirSync(temporary)).toHaveLength(1);
  for (const cleanup of cleanups) cleanup();
  expect(readdirSync(temporary)).toEqual([]);
});

function backupDirectory(): string {
  const top = join(cluster.directory, 'backups');
  mkdirSync(top);
  cpSync(join(fixtures, 'three-nodes'), join(top, '.snapshots/monday'), { recursive: true });
  symlinkSync('.', join(top, 'loop'));
  cluster.write('backups/backup.log', Buffer.from('finished\n'));
  return top;
}

test('finds segment directories at any depth of a directory', async () => {
  expect(await run(backupDirectory())).toMatchObject({ exitCode: 0 });
  expectLogs(INTACT);
});

test('refuses a directory that contains a backup of another cluster', async () => {
  const top = backupDirectory();
  cluster.write('backups/.snapshots/monday/n2/malachi.cluster', Buffer.from('cluster=staging\n'));
  const { exitCode, stderr } = await run(top);
  expect([exitCode, stderr]).toEqual([4, expect.stringContaining('monday/n2: expected the')]);
});

/** A backup with a copy of the segment, and a file of the same name at its top. */
function backupWithLooseFile(own: Buffer, loose: Buffer): string {
  mkdirSync(join(cluster.directory, 'backup/log', SEGMENT), { recursive: true });
  cluster.write(`backup/log/${LOG}`, own);
  cluster.write(`backup/${basename(LOG)}`, loose);
  return join(cluster.directory, 'backup');
}

test.each([
  [
    ['--segment', SEGMENT],
    `it starts with a different record than the backup's copy of ${SEGMENT}`,
  ],
  [[], 'its path has no segment name'],
])('ignores and reports a loose file of another segment, with %j', async (selection, reason) => {
  const { exitCode, stderr } = await run(backupWithLooseFile(INTACT, DIVERGENT), ...selection);
  expect(exitCode).toBe(0);
  expect(stderr).toContain(`ignored ${basename(LOG)}, because ${reason}.`);
  expectLogs(INTACT);
});

test.each<[string, (corrupt: Buffer) => Buffer]>([
  ['starts with the same record', (corrupt) => corrupt],
  ['starts with a corrupt record', (corrupt) => Buffer.from(corrupt).fill(0xff, 6, 10)],
  ['is empty', () => Buffer.alloc(0)],
])("uses a loose file for the only segment if the backup's own file %s", async (_, own) => {
  const top = backupWithLooseFile(own(cluster.corrupt), INTACT);
  const { exitCode, stderr } = await run(top, '--segment', SEGMENT);
  expect(exitCode).toBe(0);
  expect(stderr).not.toContain('ignored');
  expectLogs(INTACT);
});

test.each(['file', 'directory'])(
  'diagnose uses a donor %s once it is named as the error advises',
  async (kind) => {
    const plan = join(tempDirectory(), 'plan.json');
    const diagnose = (directory: string) => {
      const path = writeLog(join(tempDirectory(), directory), 50, INTACT);
      const donor = kind === 'file' ? path : dirname(path);
      return runInProcess(['diagnose', ...cluster.args, '--plan-out', plan, '--donor', donor]);
    };
    const refusal = await diagnose('saved');
    expect(refusal.exitCode).toBe(2);
    expect(refusal.stderr.replace(/\s+/g, ' ')).toContain('after its segment (such as');

    expect(await diagnose(SEGMENT)).toMatchObject({ exitCode: 1 });
    await runInProcess(['apply', plan, ...cluster.args, '--apply', '--yes', ...cluster.quarantine]);
    expectLogs(INTACT);
  },
);
