import { spawn, spawnSync } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, test } from 'vitest';
import { bareEnvironment, bin, malachi, parseResult } from '../../helpers/cli/cli.js';
import { framesOf, snapshotTree, writeLog } from '../../helpers/clusters/log-files.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { sealedRoot } from '../../helpers/operations/scrubbing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

let place = '';
let root = '';
let files: string[] = [];
let args: string[] = [];

beforeEach(() => {
  place = tempDirectory();
  root = join(place, 'data');
  mkdirSync(root);
  files = sealedRoot(root, 2);
  args = ['scrub', '--node', `malachi@n1=${root}`, '--state', join(place, 'n1.state')];
});

test('exits 0 for intact files, prints valid JSON and does not modify the log directory', () => {
  const before = snapshotTree(root);
  const { status, stdout, stderr } = malachi([...args, '--json']);
  expect([status, stderr]).toEqual([0, '']);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(snapshotTree(root)).toEqual(before);
  expect(malachi(args).stdout).toContain('No open findings. Checked 4 of 4 sealed files');
  expect(readdirSync(place).sort()).toEqual(['data', 'n1.state']);
});

test('exits 1 for an open finding, no sealed files or an unusable state file', () => {
  const path = files[0] ?? '';
  const bytes = readFileSync(path);
  bytes[20] = 0xff;
  writeFileSync(path, bytes);
  for (let run = 0; run < 2; run++) {
    const { status, stdout } = malachi([...args, '--json']);
    expect(status).toBe(1);
    expect(schemaViolations(stdout)).toEqual([]);
    expect(parseResult<{ findings: object[] }>(stdout).findings).toMatchObject([
      { path, kind: 'rot', position: 0, offset: 0 },
    ]);
  }
  expect(malachi(args).stdout).toContain(`rot at byte 0, offset 0: ${path}`);

  const empty = join(place, 'empty');
  mkdirSync(empty);
  const none = malachi(['scrub', '--node', `a=${empty}`, '--state', join(place, 'a.state')]);
  expect(none.status).toBe(1);
  expect(none.stderr).toContain('no sealed file was found');

  writeFileSync(join(place, 'n1.state'), 'malachi-scrub-state 9\n');
  const cut = malachi(args);
  expect(cut.status).toBe(1);
  expect(cut.stderr).toContain('n1.state.unusable-1');
  expect(readFileSync(join(place, 'n1.state.unusable-1'), 'utf8')).toBe('malachi-scrub-state 9\n');
});

test('reports unchecked files, with and without metadata', () => {
  const cluster = fileURLToPath(new URL('../../../fixtures/incident', import.meta.url));
  const metadata = ['--metadata', join(cluster, 'metadata.json')];
  const ofNode2 = ['scrub', '--node', `malachi@n2=${cluster}/n2`, '--state'];
  const bare = malachi([...ofNode2, join(place, 'bare')]);
  expect([bare.status, bare.stdout]).toEqual([
    1,
    expect.stringContaining('NOT CHECKED: 1 of 8 files, 8.0 KiB of 19.5 KiB. Pass --metadata'),
  ]);
  expect(bare.stdout).toContain('short at byte 1,628, offset 92: ');
  const assessed = malachi([...ofNode2, join(place, 'assessed'), ...metadata]);
  expect(assessed.status).toBe(1);
  expect(assessed.stdout).toContain('short at byte 1,628, offset 92: ');
  expect(assessed.stdout).toContain('Not checked: 1 of 8 files');
  expect(assessed.stdout).toContain(
    'Not assessed: 1 sealed segment in the metadata has no file here.',
  );
  const misnamed = malachi([...args, ...metadata, '--node', `n9=${cluster}/n1`]);
  expect(misnamed.stderr).toContain('node "n9" is in no replica set of the metadata');
});

test('exits 2 for invalid options and 4 for output inside a log directory', () => {
  for (const wrong of [
    ['--max-rate', '50'],
    ['--max-rate', '50MB'],
    ['--max-time', '5'],
    ['--metrics', join(place, 'metrics')],
    ['--state', join(place, 'none', 'state')],
  ]) {
    expect(malachi([...args, ...wrong]).status, wrong.join(' ')).toBe(2);
  }
  expect(malachi([...args, '--state', join(root, 'state')]).status).toBe(4);
  expect(malachi([...args, '--metrics', join(root, 'a.prom')]).status).toBe(4);
  expect(existsSync(join(root, 'state'))).toBe(false);
});

test('writes complete, world-readable metrics and omits unknown values', () => {
  const metrics = join(place, 'n1.prom');
  expect(malachi([...args, '--metrics', metrics]).status).toBe(0);
  expect(statSync(metrics).mode & 0o777).toBe(0o644);
  const text = readFileSync(metrics, 'utf8');
  expect(text.endsWith('\n')).toBe(true);
  expect(text).toContain('malachi_scrub_checked_files_total{node="malachi@n1"} 4\n');
  expect(text).toContain('malachi_scrub_findings{node="malachi@n1",kind="rot"} 0\n');
  expect(text).toContain('malachi_scrub_last_run_exit_code{node="malachi@n1"} 0\n');
  const empty = join(place, 'empty');
  mkdirSync(empty);
  const none = ['scrub', '--node', `a=${empty}`, '--state', join(place, 'a.state')];
  malachi([...none, '--metrics', join(place, 'a.prom')]);
  const unknown = readFileSync(join(place, 'a.prom'), 'utf8');
  expect(unknown).not.toMatch(/oldest_check|last_success|scrub_findings{/);
  expect(unknown).toContain('malachi_scrub_known_files{node="a"} 0\n');
});

test('finishes the scan and exits 3 with advice if metrics cannot be written', () => {
  const metrics = join(place, 'taken.prom');
  // Even root cannot replace a directory with a file.
  mkdirSync(metrics);
  const { status, stdout, stderr } = malachi([...args, '--metrics', metrics]);
  expect(status).toBe(3);
  expect(stdout).toContain('No open findings. Checked 4 of 4 sealed files');
  expect(stderr).toContain(`--metrics: ${metrics}`);
  expect(stderr).toContain(`Give this user write access to ${place}`);
  expect(malachi(args).stdout).toContain('Checked 4 of 4');
});

test('reports a corrupt journal and continues', () => {
  expect(malachi(args).status).toBe(0);
  const journal = join(place, 'n1.state.journal');
  writeFileSync(journal, 'no journal\n');
  const { status, stdout, stderr } = malachi([...args, '--json']);
  expect(status).toBe(1);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(stderr).toContain(`The journal was backed up as ${journal}.unusable-1`);
  expect(malachi(args).status).toBe(0);
});

test('refuses a concurrent run, and saves its state and prints its result on SIGTERM', async () => {
  const big = join(root, 'big-r0-s0');
  for (let n = 0; n < 20; n++)
    writeLog(big, n * 100, framesOf(n * 100, n * 100 + 100, 'v'.repeat(2000)));
  const metrics = join(place, 'n1.prom');
  const slow = [...args, '--json', '--max-rate', '256KiB', '--metrics', metrics];
  const child = spawn(process.execPath, [bin, ...slow], { env: bareEnvironment });
  const output = text(child.stdout);
  const ended = new Promise((resolve) => child.on('exit', resolve));
  const journal = join(place, 'n1.state.journal');
  while (!existsSync(journal) || statSync(journal).size < 1000) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  const second = malachi(args);
  expect(second.status).toBe(4);
  expect(second.stderr).toContain(`process ${child.pid}`);
  child.kill('SIGTERM');
  expect(await ended).toBe(143);
  const answer = parseResult<{ complete: boolean; files_checked: number }>(await output);
  expect(answer.complete).toBe(false);
  expect(answer.files_checked).toBeGreaterThan(0);
  expect(existsSync(journal)).toBe(false);
  expect(readFileSync(metrics, 'utf8')).toContain('last_run_exit_code{node="malachi@n1"} 143\n');
  const { stdout } = malachi([...args, '--json', '--max-time', '1s', '--max-rate', '256KiB']);
  expect(parseResult<{ never_checked: number }>(stdout).never_checked).toBeLessThan(24);
});

test('fits findings into 80 columns without splitting paths', () => {
  const cwd = fileURLToPath(new URL('../../..', import.meta.url));
  // On a slow machine, the progress line would count toward the length of the first line.
  const line =
    'stty cols 80; "$NODE" "$BIN" scrub --no-progress --node n2=fixtures/incident/n2 --state "$STATE"';
  const env = {
    ...bareEnvironment,
    TERM: 'dumb',
    NODE: process.execPath,
    BIN: bin,
    STATE: join(place, 'state'),
  };
  const { stdout } = spawnSync('script', ['-qec', line, '/dev/null'], {
    cwd,
    env,
    encoding: 'utf8',
  });
  const lines = stdout.split('\r\n');
  expect(lines).toContain('  fixtures/incident/n2/orders-r0-s2/00000000000000000070.log');
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
});
