import { cpSync, existsSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { compare, diagnose, repair, type RepairOptions } from '../src/index.js';
import { malachi, parseResult } from './helpers/cli/cli.js';
import { readReport } from './helpers/cli/report-file.js';
import { fixtures } from './helpers/clusters/golden.js';
import { snapshotTree } from './helpers/clusters/log-files.js';
import { tempDirectory } from './helpers/disk/temp.js';
import { runProgram } from './helpers/library-program.js';

function threeNodes() {
  const home = tempDirectory();
  cpSync(join(fixtures, 'three-nodes'), home, { recursive: true });
  const nodes = Object.fromEntries(
    ['n1', 'n2', 'n3'].map((name) => [`malachi@${name}`, join(home, name)]),
  );
  const flags = Object.entries(nodes).flatMap((pair) => ['--node', pair.join('=')]);
  const cluster = { nodes, metadata: join(home, 'metadata.json') };
  const writable = { ...cluster, quarantine: join(home, 'kept') };
  return { home, flags, cluster, writable };
}

test('the built package uses worker threads', async () => {
  const { home, cluster } = threeNodes();
  truncateSync(join(home, 'n1/bills-r0-s0', `${'0'.repeat(20)}.log`), 33 * 1024 * 1024);
  const printed = runProgram(`
    import { compare } from 'malachi-kit';

    process.once('worker', () => console.log('a thread'));
    const { segments } = await compare(${JSON.stringify({ ...cluster, jobs: 2 })});
    console.log(segments.map(({ verdict }) => verdict).join());`);
  const { segments } = await compare(cluster);
  expect(printed).toBe(`a thread\n${segments.map(({ verdict }) => verdict).join()}\n`);
});

test('diagnose returns the same steps as the CLI, and repair writes only with apply', async () => {
  const { home, flags, cluster, writable } = threeNodes();
  const before = snapshotTree(home);
  const { stdout } = malachi(['diagnose', ...flags, '--metadata', cluster.metadata, '--json']);
  const { steps } = parseResult<{ steps: { what: string }[] }>(stdout);
  expect((await diagnose(cluster)).steps).toMatchObject(steps.map(({ what }) => ({ what })));
  expect(await repair(writable)).toMatchObject({ applied: false, isDone: false });
  expect(snapshotTree(home)).toEqual(before);

  const listeners = process.listenerCount('exit');
  expect(await repair({ ...writable, apply: true })).toMatchObject({ applied: true, isDone: true });
  expect(process.listenerCount('exit')).toBe(listeners);
  expect(existsSync(writable.quarantine)).toBe(true);
  expect((await diagnose(cluster)).summary.isHealthy).toBe(true);
  expect((await diagnose({ nodes: cluster.nodes })).summary.isHealthy).toBe(false);

  const inventories = join(home, 'all.json');
  writeFileSync(inventories, malachi(['inventory', '--records', ...flags]).stdout);
  expect((await compare({ inventories, metadata: cluster.metadata })).summary.passed).toBe(true);
});

test('replaces an unrecoverable record only with fillLost, and keeps reporting the loss', async () => {
  const { home, flags, cluster, writable } = threeNodes();
  for (const node of ['n2', 'n3']) {
    rmSync(join(home, node, 'bills-r0-s0'), { recursive: true });
    cpSync(join(home, 'n1/bills-r0-s0'), join(home, node, 'bills-r0-s0'), { recursive: true });
  }
  const options = { ...writable, apply: true };
  expect(await repair(options)).toMatchObject({ isDone: false, summary: { incomplete: 3 } });
  expect(await repair({ ...options, fillLost: true })).toMatchObject({
    isDone: true,
    summary: { filled: 3 },
  });
  const { status, stdout } = malachi([
    'report',
    ...flags,
    '--metadata',
    cluster.metadata,
    '--running',
    '--out',
    '-',
  ]);
  const { remarks } = readReport(stdout).overview;
  expect([status, remarks[0]?.isWarning]).toEqual([0, true]);
  expect(remarks.map(({ text }) => text)).toEqual([
    expect.stringContaining('offset 4'),
    expect.stringMatching(/^Assumed to be running: malachi@n1, malachi@n2 and malachi@n3\./),
  ]);
});

test('refuses one of two concurrent repairs in the same process', async () => {
  const { cluster, writable } = threeNodes();
  const options = { ...writable, apply: true };
  const answers = await Promise.all([repair(options), repair(options)]);
  expect(answers.map(({ summary }) => summary.refused > 0).sort()).toEqual([false, true]);
  expect((await diagnose(cluster)).summary.isHealthy).toBe(true);
});

test.each<[Partial<RepairOptions>, RegExp]>([
  [{ nodes: {} }, /^nodes: expected a log directory/],
  [{ nodes: ['n1', 'n2'] as never }, /^nodes: expected log directories keyed by node name/],
  [{ nodes: { 'malachi@n1': '' } }, /^nodes: malachi@n1: .* an empty one/],
  [{ segments: [] }, /^segments: expected a name/],
  [{ quarantine: '' }, /^quarantine: /],
  [{ quarantine: false }, /lost permanently/],
  [{ out: 'spare' }, /^out: cannot be combined with apply/],
  [{ jobs: 0 }, /^jobs: /],
  [{ maxMend: 0 }, /would be repaired/],
])('rejects %j without changing anything', async (options, message) => {
  const { cluster, writable } = threeNodes();
  const before = await compare(cluster);
  await expect(repair({ ...writable, apply: true, ...options })).rejects.toThrow(message);
  expect(await compare(cluster)).toEqual(before);
});

test('repair rejects an unknown option', async () => {
  const options = { nodes: { a: tempDirectory() }, segment: 'events-r0-s0', apply: true };
  await expect(repair(options)).rejects.toThrow(/^segment: expected one of the options/);
});
