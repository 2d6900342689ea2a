import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { bareEnvironment, malachi } from '../helpers/cli/cli.js';
import { threeNodes } from '../helpers/cli/diagnosing.js';
import { NOBODY, worldReadableBin } from '../helpers/cli/other-user.js';
import { inShell } from '../helpers/cli/shell.js';
import { onTerminal } from '../helpers/cli/terminal.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { activeJson, topicJson } from '../helpers/clusters/snapshots.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { requireLinux } from '../helpers/machine/linux.js';
import { malachiAsync } from '../helpers/network/beside.js';
import { PASSWORD, startFakeNode, USER } from '../helpers/network/played-node.js';

const NODES = threeNodes.join(' ');
const PLAN = `plan-overrun --json ${NODES}`;
const CLUSTER = JSON.stringify({
  nodes: { 'malachi@n1': 'n1', 'malachi@n2': 'n2', 'malachi@n3': 'n3' },
  metadata: ['metadata.json'],
});
let cwd = '';

beforeEach(() => {
  cwd = tempCopy(join(fixtures, 'incident'));
});

const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
const outputOf = (line: string): string => malachi(line.split(' '), { cwd }).stdout;
const batch = (): string => outputOf(`${PLAN} --metadata metadata.json`);
/** The pipes of Node's `spawn` are sockets. */
const fromSocket = (line: string, input: string | Uint8Array) =>
  malachiAsync(line.split(' '), { cwd, input });

function expectBatch(
  ran: { status: number | null; stdout: string; stderr: string },
  expected = batch(),
): void {
  const actionsOf = (json: string) => (JSON.parse(json) as { actions: unknown }).actions;
  expect(ran.status, ran.stderr).toBe(1);
  expect(actionsOf(ran.stdout)).toEqual(actionsOf(expected));
}

test.each(['--metadata -', '--metadata=-', '--metadata /dev/fd/0 --metadata /dev/stdin'])(
  'reads %s from a socket',
  async (option) => expectBatch(await fromSocket(`${PLAN} ${option}`, read('metadata.json'))),
);

test('reads an inventory from a socket', async () => {
  const line = 'plan-overrun --json --metadata metadata.json --inventory -';
  // An inventory has no bytes to sample.
  const unsampled = batch().replaceAll(/(?<="after_seal": ?")\w+/g, 'unknown');
  expectBatch(await fromSocket(line, outputOf(`inventory ${NODES}`)), unsampled);
});

test('applies a batch from a socket', async () => {
  const { stdout } = await fromSocket(`settle --json ${NODES} --plan - --apply`, batch());
  expect(JSON.parse(stdout)).toMatchObject({
    results: [{ outcome: 'trimmed' }, { outcome: 'fenced' }],
  });
});

test('reads a password from a socket', async () => {
  const { url } = await startFakeNode([topicJson('events', [activeJson(0)])]);
  const line = `metadata --url ${url} --user ${USER} --password-file /dev/stdin --out m.json`;
  expect(await fromSocket(line, PASSWORD)).toMatchObject({ status: 0, stderr: '' });
});

test.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16LE', (text: string) => Buffer.from(text, 'utf16le')],
  ['UTF-16BE', (text: string) => Buffer.from(text, 'utf16le').swap16()],
])('reads a password in %s with a byte-order mark and CRLF', async (_, encode) => {
  const { url } = await startFakeNode([topicJson('events', [activeJson(0)])]);
  const password = encode(`\ufeff${PASSWORD}\r\n`);
  writeFileSync(join(cwd, 'password'), password, { mode: 0o600 });
  for (const file of ['password', '-']) {
    const line = `metadata --url ${url} --user ${USER} --password-file ${file} --out m.json`;
    expect(await fromSocket(line, password)).toMatchObject({ status: 0, stderr: '' });
  }
});

test('rejects a token that no HTTP header can carry', async () => {
  const { url } = await startFakeNode([]);
  const ran = await fromSocket(`metadata --url ${url} --token-file - --out m.json`, 'to€ken');
  expect(ran).toMatchObject({
    status: 2,
    stderr: 'malachi: --token-file: expected printable ASCII, found other characters\n',
  });
});

test('resolves the paths of a fixture spec against the working directory', async () => {
  const copies = [{ path: 't-r0-s0', records: [{ value: { file: 'metadata.json' } }] }];
  const ran = await fromSocket('fixture - --out made', JSON.stringify({ copies }));
  expect(ran).toMatchObject({ status: 0, stderr: '' });
  expect(read('made/t-r0-s0/00000000000000000000.log')).toContain(read('metadata.json'));
});

test.each([
  'malachi plan-overrun --json --cluster - <cluster.json',
  'cat cluster.json | MALACHI_CLUSTER=- malachi plan-overrun --json',
])('resolves the paths of a cluster file against the working directory: %s', (line) => {
  writeFileSync(join(cwd, 'cluster.json'), CLUSTER);
  expectBatch(inShell(line, cwd));
});

test.each([
  ['pipe', 'cat metadata.json | run "$@"'],
  ['file', 'cp metadata.json "$TMPDIR/private" && run "$@" <"$TMPDIR/private"'],
])('reads a %s that it may not open, as under sudo -u', (_, line) => {
  requireLinux('permissions on /dev/stdin');
  const env = { ...bareEnvironment, TMPDIR: tempDirectory() };
  for (const directory of [cwd, env.TMPDIR]) chmodSync(directory, 0o777);
  const script = `run() { chmod 0 /dev/stdin && "$@"; }; ${line}`;
  const command = [process.execPath, worldReadableBin(), ...`${PLAN} --metadata -`.split(' ')];
  const options = { cwd, env, encoding: 'utf8', ...NOBODY } as const;
  expectBatch(spawnSync('sh', ['-c', script, 'sh', ...command], options));
});

test('rejects empty input like an empty file', async () => {
  writeFileSync(join(cwd, 'empty'), '');
  const stdout = outputOf(`${PLAN} --metadata empty`).replace('empty', '/dev/stdin');
  expect(await fromSocket(`${PLAN} --metadata -`, '')).toMatchObject({ status: 2, stdout });
});

test('rejects closed input', () => {
  const { status, stderr } = inShell(`malachi ${PLAN} --metadata - <&-`, cwd);
  expect(stderr).toContain('standard input is closed');
  expect(status).toBe(2);
});

test('does not wait for a document on a terminal', () => {
  requireLinux('the options of script that provide the terminal');
  const { status, terminal } = onTerminal(`${PLAN} --metadata -`.split(' '), '', cwd);
  expect(terminal).toContain('standard input is a terminal');
  expect(status).toBe(2);
});
