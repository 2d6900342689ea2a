import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { recordAt, snapshotTree, writeLog } from '../helpers/clusters/log-files.js';
import { readReport } from '../helpers/cli/report-file.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { goldenCase } from '../helpers/raft/volumes.js';

const incident = join(fixtures, 'incident');
const inputs = [
  ...['n1', 'n2', 'n3'].flatMap((node) => ['--node', `malachi@${node}=${node}`]),
  ...['--metadata', 'metadata.json'],
];

/** States whose label in the report differs from their JSON value. */
const STATE_LABELS: Record<string, string> = { damaged: 'corrupt', good_after_settle: 'overrun' };

interface JsonResult {
  segments: {
    segment: string;
    control: { length: number | null };
    need: string;
    copies: {
      node: string;
      state: string;
      records: number | null;
      overrun_records?: number;
      bytes: number | null;
    }[];
    differs?: unknown[];
  }[];
  steps: { commands: string[] }[];
}

test('writes one HTML file that matches the JSON diagnosis', () => {
  const out = join(tempDirectory(), 'report.html');
  const before = snapshotTree(incident);
  const { status, stdout } = malachi(['report', ...inputs, '--out', out, '--json'], {
    cwd: incident,
  });
  expect(status).toBe(1);
  expect(snapshotTree(incident)).toEqual(before);

  const html = readFileSync(out, 'utf8');
  expect(html).toContain('7 of 8 segments need attention');
  expect(html).toContain(
    'Recovery steps (keep the nodes stopped until step 3), as an alternative to the command above</h2>',
  );
  expect(html).toMatch(/Next command<\/h2>.*--plan-out.*Recovery steps \(/s);
  const { overview, rows, details } = readReport(html);
  const answer = parseResult<JsonResult>(stdout);
  for (const { commands } of answer.steps) {
    for (const command of commands) {
      expect(overview.alternative?.steps.flatMap((step) => step.commands)).toContain(command);
    }
  }
  const shown = rows.map((row) => ({
    segment: row.name,
    length: row.length === null ? null : Number(row.length),
    copies: row.copies.map(({ node, state, records, bytes }) => [
      overview.nodes[node]?.name,
      overview.copyStates[state]?.word,
      records === null ? null : Number(records),
      bytes === null ? null : Number(bytes),
    ]),
  }));
  expect(shown).toEqual(
    answer.segments.map(({ segment, control, copies }) => ({
      segment,
      length: control.length,
      copies: copies.map((copy) => [
        ...[
          copy.node,
          STATE_LABELS[copy.state] ?? copy.state.replaceAll('_', ' '),
          copy.records === null ? null : copy.records + (copy.overrun_records ?? 0),
          copy.bytes,
        ],
      ]),
    })),
  );
  const unhealthy = answer.segments.filter(({ need }) => need !== 'nothing');
  expect(details.map(({ name, differs }) => ({ segment: name, differs }))).toEqual(
    unhealthy.map(({ segment, differs }) => ({ segment, differs })),
  );
});

test('shows inventory sources and notes that remote corruption is not mapped', () => {
  const directory = tempDirectory();
  const out = join(directory, 'report.html');
  const inventory = join(directory, 'all.json');
  const nodes = inputs.slice(0, -2);
  writeFileSync(inventory, malachi(['inventory', '--records', ...nodes], { cwd: incident }).stdout);
  const given = ['--inventory', inventory, '--metadata', 'metadata.json'];
  const args = ['report', ...given, '--out', out, '--json'];
  const { status, stdout } = malachi(args, { cwd: incident });
  expect(status).toBe(1);
  const { overview } = readReport(readFileSync(out, 'utf8'));
  const takenAt = parseResult<{ taken_at: number }>(readFileSync(inventory, 'utf8')).taken_at;
  expect(overview.nodes.map(({ source }) => source)).toEqual(
    ['n1', 'n2', 'n3'].map((node) => ({ host: hostname(), root: join(incident, node), takenAt })),
  );
  expect(overview.remarks.map(({ text }) => text).join('\n')).toContain(
    'No corruption map is included for 3 copies',
  );
  expect(parseResult<{ unmapped: number }>(stdout).unmapped).toBe(3);
  const short = malachi(['report', '.', ...inputs.slice(-2), '--format', 'markdown'], {
    cwd: incident,
  });
  expect(short.stdout).toContain('| `orders-r0-s5` | `malachi@n3` | 13/20 | corrupt | repair |');
});

test('includes keys and values only with --with-records', () => {
  const root = tempDirectory();
  const frames = [0, 1, 2, 3].map((offset) => {
    const key = Buffer.from(`KEY-OF-${offset}`);
    return Buffer.from(encodeFrame({ ...recordAt(offset, `SECRET-${offset}`), key }));
  });
  for (const node of ['n1', 'n2']) {
    const bytes = Buffer.concat(frames);
    if (node === 'n2') bytes.writeUInt8(1, (frames[0]?.length ?? 0) + 12);
    writeLog(join(root, node, 'events-r0-s0'), 0, bytes);
  }
  const args = ['report', '--node', 'a=n1', '--node', 'b=n2', '--out'];
  const hexOf = (text: string): string => Buffer.from(text).toString('hex');
  const read = (name: string): string => readReport(readFileSync(join(root, name), 'utf8')).text;

  expect(malachi([...args, 'safe.html'], { cwd: root }).status).toBe(1);
  const safe = read('safe.html');
  expect(safe).toContain('"hex":{');
  for (const secret of ['SECRET', 'KEY-OF']) {
    expect(safe).not.toContain(secret);
    expect(safe).not.toContain(hexOf(secret));
  }
  malachi([...args, 'whole.html', '--with-records'], { cwd: root });
  expect(read('whole.html')).toContain(hexOf('SECRET-1'));
});

test('refuses to overwrite without --force or to write inside a log directory', () => {
  const root = tempDirectory();
  cpSync(incident, root, { recursive: true });
  const run = (...args: string[]): number | null =>
    malachi(['report', ...inputs, ...args], { cwd: root }).status;
  writeFileSync(join(root, 'report.html'), 'mine');
  expect(run('--out', 'report.html')).toBe(4);
  expect(readFileSync(join(root, 'report.html'), 'utf8')).toBe('mine');
  expect(run('--out', 'report.html', '--force')).toBe(1);
  expect(readFileSync(join(root, 'report.html'), 'utf8')).toMatch(/^<!doctype html>/u);
  expect(run('--out', 'n1/report.html')).toBe(4);
  expect(existsSync(join(root, 'n1/report.html'))).toBe(false);
});

test('escapes special characters in Markdown output', () => {
  const root = tempDirectory();
  const name = '`a`|<b>\u202e';
  mkdirSync(join(root, 'n1'));
  writeLog(join(root, 'n2', 'events-r0-s0'), 0, encodeFrame(recordAt(0)));
  const args = ['report', '--format', 'markdown', '--node', `${name}=n1`, '--node', 'b=n2'];
  const { status, stdout } = malachi(args, { cwd: root });
  expect(status).toBe(1);
  expect(stdout).toMatch(/^## 1 of 1 segment needs/u);
  expect(stdout).toContain('| `events-r0-s0` | `` `a`\\|<b>\\u202e `` | ? | missing |');
  expect(stdout).toContain('diagnose again before starting any node');
  expect(stdout).not.toContain('\u202e');
});

test.each([
  ['no node', [], 'expected'],
  ['no --out', ['--node', 'a=n1'], 'expected'],
  ['two documents on stdout', ['--node', 'a=n1', '--out', '-', '--json'], 'expected'],
  [
    '--force without --out',
    ['--node', 'a=n1', '--format', 'markdown', '--force'],
    '--force: requires --out FILE',
  ],
])('exits 2 for %s', (_, args, message) => {
  const { status, stderr } = malachi(['report', ...args], { cwd: incident });
  expect(status).toBe(2);
  expect(stderr).toMatch(/^malachi: .*\n$/u);
  expect(stderr).toContain(message);
});

test('shows the cluster name, the hosts and the age of the metadata', () => {
  const metadata = join(tempDirectory(), 'metadata.json');
  cpSync(join(fixtures, 'three-nodes/metadata.json'), metadata);
  const reportAt = (ageMinutes: number): string => {
    const time = new Date(Date.now() - ageMinutes * 60_000);
    utimesSync(metadata, time, time);
    return malachi(['report', join(fixtures, 'three-nodes'), '--metadata', metadata, '--out', '-'])
      .stdout;
  };
  const html = reportAt(190);
  expect(html).toContain('<dt>Cluster</dt><dd>demo</dd>');
  expect(html).toContain(`<dd>3 nodes, read on ${hostname()}</dd>`);
  expect(html).toContain('metadata.json was written 3 hours before this report');
  expect(reportAt(3 * 24 * 60 + 1)).toContain('3 days before this report');
  expect(reportAt(-60)).toContain('on a host whose clock is ahead');
  const taken = `"taken_at": ${Date.now() - 20 * 60_000}, "ranges"`;
  writeFileSync(metadata, readFileSync(metadata, 'utf8').replaceAll('"ranges"', taken));
  expect(reportAt(0)).toContain('metadata.json was taken 20 minutes before this report');
});

test.each([
  [
    'empty',
    'No segment copies were found, so nothing was checked. A new cluster without records looks like this, and so does a missing mount',
  ],
  ['sound', 'No corruption in 1 segment; whether any records are missing is not known'],
])('uses the diagnose headline if no copy needs attention: %#', (root, headline) => {
  const cwd = tempDirectory();
  mkdirSync(join(cwd, 'empty'));
  cpSync(join(incident, 'n1/orders-r0-s0'), join(cwd, 'sound/orders-r0-s0'), { recursive: true });
  const firstLine = (...args: string[]) =>
    malachi([...args, '--node', `malachi@n1=${root}`], { cwd }).stdout.split('\n')[0];
  const [verdict = ''] = malachi(['diagnose', '--node', `malachi@n1=${root}`], {
    cwd,
  }).stdout.split('\n\n');
  expect(verdict.replaceAll('\n', ' ')).toBe(`${headline}.`);
  expect(firstLine('report', '--format', 'markdown')).toBe(`## ${headline}`);
  expect(firstLine('report', '--out', 'report.html')).toBe(`${headline}.`);
  expect(readReport(readFileSync(join(cwd, 'report.html'), 'utf8')).overview.headline).toBe(
    headline,
  );
});

test('does not date Raft state by its directory', () => {
  const volumes = tempCopy(goldenCase('lagging'));
  for (const path of readdirSync(volumes, { recursive: true, encoding: 'utf8' }).filter(
    (name) => basename(dirname(name)) === 'ra',
  ))
    utimesSync(join(volumes, path), 981_173_106, 981_173_106);
  const { stdout } = malachi(['report', volumes, '--out', '-']);
  expect(stdout).toContain('read for this report from the Raft state of 3 nodes');
  expect(stdout).not.toContain('2001-02-03');
});
