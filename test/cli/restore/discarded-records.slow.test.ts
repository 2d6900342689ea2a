import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { malachi } from '../../helpers/cli/cli.js';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { NODES, RECORD_BYTES, SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { replay } from '../../helpers/cli/replay-script.js';

const PREFER = 'diagnose --plan-out plan.json --prefer t-r0-s1=malachi@n1';
const QUARANTINE = 'malachi-quarantine';

/** After offset 11, n1 has one record and the others have 50 different ones. */
function diverged(): SmallCluster {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, Buffer.concat([recordsOf(10, 12), recordsOf(12, 13, 'new')]));
  for (const node of ['n2', 'n3']) cluster.write(node, 1, recordsOf(10, 62));
  return cluster;
}

const logsOf = ({ cwd }: SmallCluster) => NODES.map((node) => readTree(join(cwd, node)));

function entriesOf({ cwd }: SmallCluster): string[] {
  return readdirSync(join(cwd, QUARANTINE), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('Z'))
    .map((path) => join(QUARANTINE, path));
}

test('states the cost of each distinct choice', () => {
  const text = diverged().text('diagnose --plan-out plan.json');
  expect(text.match(/keep the records of .*?\)\./g)).toEqual([
    'keep the records of malachi@n1 and discard 50 records (offsets 12 to 61).',
    'keep the records of malachi@n2 and malachi@n3 and discard 1 record (offset 12).',
  ]);
  expect(text.match(/ diverged +resolve/g)).toHaveLength(3);
});

test('saves each discarded record once, and reads it from the quarantine too', () => {
  const cluster = diverged();
  const records = cluster.run(['malachi dump n2/t-r0-s1 --from-offset 12 --format ndjson']);
  cluster.text(PREFER);
  const path = join(cluster.cwd, 'plan.json.discarded');
  const parse = (text: string) =>
    text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as object);
  expect(parse(readFileSync(path, 'utf8'))).toEqual(
    parse(records).map((record) => ({ ...record, segment: 't-r0-s1' })),
  );
  expect(statSync(path).mode & 0o777).toBe(0o600);
  for (const line of ['malachi apply plan.json', 'malachi apply plan.json --apply --yes'])
    expect(cluster.run([line])).toContain('plan.json.discarded has the 50');
  const entries = entriesOf(cluster);
  expect(entries).toHaveLength(2);
  for (const command of ['dump', 'salvage --out=-'])
    expect(cluster.run([`malachi ${command} ${entries[0]} --from-offset 12 --format ndjson`])).toBe(
      records,
    );
  expect(
    parse(cluster.run([`malachi dump ${QUARANTINE} --from-offset 12 --format ndjson`])),
  ).toHaveLength(100);
  expect(malachi(['salvage', QUARANTINE, '--out=-'], cluster).stderr).toContain(
    'expected one quarantine entry',
  );
});

test('dumps the overrun that settle removed', () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 0, recordsOf(0, 13));
  const records = cluster.run(['malachi dump n1/t-r0-s0 --from-offset 10 --format ndjson']);
  cluster.text('settle --apply --yes');
  expect(malachi(['dump', QUARANTINE, '--format', 'ndjson'], cluster)).toMatchObject({
    status: 0,
    stdout: records,
  });
});

test('restores the backups of a plan from the quarantine, including a removed copy', () => {
  const cluster = diverged();
  cluster.writeMetadata({ replica_set: ['malachi@n1', 'malachi@n2'] });
  for (const node of ['n2', 'n3']) cluster.write(node, 0, recordsOf(0, 10, 'new'));
  const original = logsOf(cluster);
  cluster.text(`${PREFER} --prefer t-r0-s0=malachi@n1`);
  cluster.run(['malachi apply plan.json --apply --yes']);
  expect(readdirSync(join(cluster.cwd, 'n3'))).toEqual(['t-r0-s1']);
  expect(malachi(['restore', QUARANTINE], cluster).status).toBe(1);
  expect(malachi(['restore', QUARANTINE, '--apply', '--yes'], cluster).status).toBe(0);
  expect(logsOf(cluster)).toEqual(original);
  expect(cluster.run(['malachi quarantine list'])).toMatch(/malachi restore .*\n.*\n +Undid: /);
});

test('refuses a plan if another plan has already made one of its changes', () => {
  const cluster = diverged();
  cluster.write('n1', 0, recordsOf(0, 4));
  cluster.text('diagnose --plan-out first.json');
  cluster.text(PREFER);
  cluster.run(['malachi apply first.json --apply --yes']);
  const { status, stderr } = malachi(['apply', 'plan.json', '--apply', '--yes'], cluster);
  cluster.run(['malachi restore first.json --apply --yes']);
  expect(cluster.run(['malachi restore plan.json --apply --yes'])).toContain('Nothing was undone');
  expect([status, stderr]).toEqual([
    4,
    expect.stringContaining('another run has changed the copy'),
  ]);
});

test('undoes successive changes to a copy although the clock was set back, and can be rerun', () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, recordsOf(10, 20).subarray(0, 5.5 * RECORD_BYTES));
  const original = logsOf(cluster);
  cluster.run(['malachi recover n1/t-r0-s1 --apply --yes']);
  const path = join(cluster.cwd, `${entriesOf(cluster)[0]}`, 'manifest.json');
  writeFileSync(
    path,
    readFileSync(path, 'utf8').replace(/"created_at": "\d{4}/, '"created_at": "2999'),
  );
  cluster.text('repair --apply --yes', threeNodes);
  const restore = (...options: string[]) =>
    malachi(['restore', QUARANTINE, ...options], cluster).status;
  expect([restore(), restore('--apply', '--yes'), restore(), restore('--apply', '--yes')]).toEqual([
    1, 0, 0, 0,
  ]);
  expect(logsOf(cluster)).toEqual(original);
});

test('the documented script produces the discarded records again', () => {
  const cluster = diverged();
  cluster.text(PREFER);
  const lines = replay(cluster.cwd).stdout.trimEnd().split('\n');
  expect([lines.length, lines[0]]).toEqual([50, 't 1700000000000 null old 12...............']);
});

/** Replays a record without headers, and then one with `headers`, whose characters stand for bytes. */
function replayHeaders(headers: readonly (readonly [string, string])[]) {
  const cwd = tempDirectory();
  const pairs = headers.map(([key, value]) => ({
    key: Buffer.from(key, 'latin1'),
    value: Buffer.from(value, 'latin1'),
  }));
  const frames = [[], pairs].map((list, at) =>
    encodeFrame({
      offset: BigInt(at),
      timestamp: 1n,
      key: null,
      value: Buffer.from('v'),
      headers: list,
    }),
  );
  mkdirSync(join(cwd, 't-r0-s0'));
  writeFileSync(join(cwd, 't-r0-s0', logName(0)), Buffer.concat(frames));
  const { stdout } = malachi(['dump', '.', '--format', 'ndjson'], { cwd });
  writeFileSync(join(cwd, 'plan.json.discarded'), stdout);
  return replay(cwd);
}

test('the documented script keeps the timestamp and the headers', () => {
  const { stdout } = replayHeaders([
    ['trace', 'caf\xc3\xa9'],
    ['control', '\x01'],
    ['empty', ''],
  ]);
  expect(stdout).toBe('t 1 null v\nt 1 null v trace=café control=\x01 empty=\n');
});

test.each([
  ['binary header', [['trace', '\xff']]],
  [
    'repeated header',
    [
      ['trace', '1'],
      ['trace', '2'],
    ],
  ],
] as const)('the documented script sends nothing if a record has a %s', (problem, headers) => {
  const { status, stdout, stderr } = replayHeaders(headers);
  expect([status, stdout]).toEqual([1, '']);
  expect(stderr).toContain(`Error: ${problem}: `);
});

const STAMP = 'malachi-expires-at-ms';
const FUTURE = '999999999999999';

// The server serves a record whose stamp is not valid, whatever it says.
test.each<[string, string[], boolean]>([
  ['has passed', ['1700000000000'], false],
  ['is 0', ['0'], false],
  ['has 15 digits, with leading zeros', ['000000000000001'], false],
  ['has not passed', [FUTURE], true],
  ['has 16 digits', ['0000000000000001'], true],
  ['is empty', [''], true],
  ['has a sign', ['-1'], true],
  ['ends with a newline', ['1\n'], true],
  ['is not text', ['\xff'], true],
  ['is repeated', ['1', '1'], true],
])('whether the documented script sends a record whose expiry stamp %s', (_, stamps, isSent) => {
  const { status, stdout } = replayHeaders(stamps.map((stamp) => [STAMP, stamp]));
  expect([status, stdout]).toEqual([0, 't 1 null v\n'.repeat(isSent ? 2 : 1)]);
});

test('an expired record that the client could not send does not stop the documented script', () => {
  const { status, stdout } = replayHeaders([
    ['trace', '\xff'],
    [STAMP, '1'],
  ]);
  expect([status, stdout]).toEqual([0, 't 1 null v\n']);
});
