import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { clusterRoot, metadataPath } from '../../helpers/clusters/cluster.js';
import { framesOf, snapshotTree, writeLog } from '../../helpers/clusters/log-files.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';

const SEGMENT = 'events-r0-s0';
const RECORDS = framesOf(0, 3);

interface Result {
  segments: {
    segment: string;
    verdict: string;
    nodes: string[];
    stray: string[];
    not_supplied: string[];
  }[];
  skipped: { segment: string; reason: string }[];
  errors: { path: string; code: string }[];
  summary: Record<string, unknown>;
}

/** Writes metadata for one sealed segment, plus one for each set of overrides in `more`. */
function metadataFile(
  directory: string,
  replicas: string[],
  changes: object = {},
  ...more: object[]
): string {
  const path = join(directory, 'metadata.json');
  const segment = {
    seq: 0,
    state: 'sealed',
    start_offset: 0,
    length: 3,
    byte_size: RECORDS.length,
    sealed_at: 1,
    primary: replicas[0],
    replica_set: replicas,
    ...changes,
  };
  const segments = [segment, ...more.map((other) => ({ ...segment, ...other }))];
  const range = { seq: 0, key_start: 0, key_end: 256, state: 'active', parents: 0 };
  writeFileSync(path, JSON.stringify({ name: 'events', ranges: [{ ...range, segments }] }));
  return path;
}

/** Creates nodes a, b and c and their --node values. The first `holders` nodes get a copy. */
function cluster(holders: number) {
  const root = tempDirectory();
  const nodes = ['a', 'b', 'c'].map((node, n) => {
    const path = join(root, node);
    mkdirSync(path);
    if (n < holders) writeLog(join(path, SEGMENT), 0, RECORDS);
    return `${node}=${path}`;
  });
  return { root, nodes };
}

function compare(nodes: readonly string[], ...args: string[]) {
  const options = nodes.flatMap((node) => ['--node', node]);
  const { status, stdout, stderr } = malachi(['compare', '--json', ...options, ...args]);
  return { status, stderr, result: status === 2 ? null : parseResult<Result>(stdout) };
}

test('passes copies that have the sealed records, regardless of file layout', () => {
  const { root, nodes } = cluster(3);
  const metadata = metadataFile(root, ['a', 'b', 'c']);
  expect(compare(nodes, '--metadata', metadata)).toMatchObject({
    status: 0,
    result: { summary: { whole_file: 'same', content: 'same', control: 'ok', passed: true } },
  });
  writeLog(join(root, 'b', SEGMENT), 0, framesOf(0, 1));
  writeLog(join(root, 'b', SEGMENT), 1, framesOf(1, 3));
  const result = {
    segments: [{ verdict: 'benign', nodes: ['b'] }],
    summary: { whole_file: 'differs', content: 'same', control: 'ok' },
  };
  expect(compare(nodes, '--metadata', metadata)).toMatchObject({ status: 0, result });
  // A blank tail is benign too, but diagnose asks to settle it.
  writeLog(join(root, 'b', SEGMENT), 1, Buffer.concat([framesOf(1, 3), Buffer.alloc(100)]));
  expect(compare(nodes, '--metadata', metadata)).toMatchObject({ status: 1, result });
});

test('fails when the metadata, a copy or a replica is missing', () => {
  const { root, nodes } = cluster(3);
  expect(compare(nodes)).toMatchObject({
    status: 1,
    result: { segments: [{ verdict: 'identical' }], summary: { control: 'unavailable' } },
  });
  const metadata = metadataFile(root, ['a', 'b', 'c']);
  expect(compare(nodes.slice(0, 2), '--metadata', metadata)).toMatchObject({
    status: 1,
    result: { segments: [{ verdict: 'identical', not_supplied: ['c'] }] },
  });
  const other = metadataFile(
    root,
    ['a', 'b', 'c'],
    {},
    { seq: 1, start_offset: 3, primary: 'd', replica_set: ['d'] },
  );
  expect(compare([`d=${tempDirectory()}`], '--metadata', other)).toMatchObject({
    status: 1,
    result: {
      segments: [{ segment: 'events-r0-s1', verdict: 'missing' }],
      skipped: [{ segment: SEGMENT, reason: 'replica_not_supplied' }],
      summary: { segments: 1, whole_file: null, content: null },
    },
  });
});

test('reports a segment without copies as missing, or as benign if no record is expected', () => {
  const { root, nodes } = cluster(0);
  const sealed = metadataFile(root, ['a', 'b', 'c']);
  expect(compare(nodes, '--metadata', sealed)).toMatchObject({
    status: 1,
    result: { segments: [{ verdict: 'missing', nodes: ['a', 'b', 'c'] }] },
  });
  // The marker shows that a node has used the directory, so the volume is mounted.
  writeFileSync(
    join(root, 'a', 'malachi.format'),
    'format=1\nwritten_by=0.25.0\nrequires=0.12.0\n',
  );
  const active = { state: 'active', length: null, byte_size: null, sealed_at: null };
  expect(compare(nodes, '--metadata', metadataFile(root, ['a', 'b', 'c'], active))).toMatchObject({
    status: 0,
    result: { segments: [{ verdict: 'benign' }], summary: { content: 'same' } },
  });
});

test('lists a copy outside the replica set as stray and does not compare it', () => {
  const { root, nodes } = cluster(3);
  writeLog(join(root, 'c', SEGMENT), 0, framesOf(0, 1));
  expect(compare(nodes, '--metadata', metadataFile(root, ['b', 'a']))).toMatchObject({
    status: 0,
    result: { segments: [{ verdict: 'identical', stray: ['c'] }] },
  });
});

test('fails identical copies that do not have the sealed size', () => {
  const { root, nodes } = cluster(3);
  const metadata = metadataFile(root, ['a', 'b', 'c'], { byte_size: RECORDS.length - 1 });
  expect(compare(nodes, '--metadata', metadata)).toMatchObject({
    status: 1,
    result: {
      segments: [{ verdict: 'identical', off_seal: ['a', 'b', 'c'] }],
      summary: { control: 'mismatch' },
    },
  });
});

test.each([
  ['no node', [], /--node NAME=LOG_DIR/],
  ['no pair', ['a'], /expected NAME=LOG_DIR/],
  ['a name twice', ['a=$/a', 'a=$/b'], /each name once/],
  ['a directory twice', ['a=$/a', 'b=$/link'], /a separate log directory/],
  ['a root that is not there', ['a=$/none'], /no such file or directory/],
])('rejects invalid input: %s', (_, nodes, message) => {
  const { root } = cluster(3);
  symlinkSync(join(root, 'a'), join(root, 'link'));
  const { status, stderr } = compare(nodes.map((node) => node.replace('$', root)));
  expect(status).toBe(2);
  expect(stderr).toMatch(message);
});

test('reports an unreadable copy as damaged, compares the rest and exits 3', () => {
  const { root, nodes } = cluster(2);
  mkdirSync(join(root, 'c', SEGMENT, '00000000000000000000.log'), { recursive: true });
  writeLog(join(root, 'a', 'events-r0-s1'), 3, framesOf(3, 4));
  writeLog(join(root, 'b', 'events-r0-s1'), 3, framesOf(3, 5));
  writeLog(join(root, 'c', 'events-r0-s1'), 3, framesOf(3, 5));
  const { status, stderr, result } = compare(nodes);
  expect(status).toBe(3);
  expect(stderr).toContain('is a directory');
  expect(result).toMatchObject({
    segments: [
      { verdict: 'damaged', nodes: ['c'] },
      { verdict: 'lagging', nodes: ['a'] },
    ],
    errors: [{ code: 'EISDIR' }],
  });
});

test('reports EDUPLICATE when a node has two directories for one segment', () => {
  const { root, nodes } = cluster(3);
  writeLog(join(root, 'b', 'shard_1', SEGMENT), 0, RECORDS);
  expect(compare(nodes, '--metadata', metadataFile(root, ['a', 'b', 'c']))).toMatchObject({
    status: 3,
    result: { segments: [{ verdict: 'damaged', nodes: ['b'] }], errors: [{ code: 'EDUPLICATE' }] },
  });
});

test('reports a segment as skipped when its directory name cannot be derived', () => {
  const { root, nodes } = cluster(0);
  const foreign = Buffer.from([131, 104, 2, 97, 1, 97, 2]).toString('base64url');
  for (const node of ['a', 'b']) writeLog(join(root, node, foreign), 0, RECORDS);
  const listed = metadataFile(root, ['a', 'b', 'c'], { seq: null });
  expect(compare(nodes, '--metadata', listed)).toMatchObject({
    status: 1,
    result: {
      segments: [{ segment: foreign, verdict: 'identical', unlisted: false }],
      skipped: [{ segment: 'events-r0-s?', reason: 'foreign_id' }],
    },
  });
  // If the metadata has no foreign IDs at all, this segment is certainly unlisted.
  const unlisted = compare(nodes, '--metadata', metadataFile(root, ['a', 'b', 'c']));
  expect(unlisted.result?.segments).toMatchObject([
    { segment: SEGMENT, verdict: 'missing' },
    { segment: foreign, verdict: 'missing', nodes: ['c'], unlisted: true },
  ]);
  writeLog(join(root, 'c', foreign), 0, RECORDS);
  expect(
    compare(nodes, '--metadata', metadataFile(root, ['a', 'b', 'c'])).result?.segments[1],
  ).toMatchObject({ verdict: 'extra', nodes: ['a', 'b', 'c'] });
});

test('refuses a log directory in a newer format unless --ignore-format is given', () => {
  const { root, nodes } = cluster(3);
  writeFileSync(join(root, 'b', 'malachi.format'), 'format=4\nrequires=0.40.0\n');
  const metadata = metadataFile(root, ['a', 'b', 'c']);
  const refused = compare(nodes, '--metadata', metadata);
  expect(refused.status).toBe(4);
  expect(refused.stderr).toContain('0.40.0');
  expect(compare(nodes, '--metadata', metadata, '--ignore-format').status).toBe(0);
});

test('prints the disagreeing nodes, the required action and, with --copies, every copy', () => {
  const { root, nodes } = cluster(3);
  writeLog(join(root, 'b', SEGMENT), 0, framesOf(0, 2));
  const args = nodes.flatMap((node) => ['--node', node]);
  const metadata = metadataFile(root, ['a', 'b', 'c']);
  const { stdout } = malachi(['compare', ...args, '--metadata', metadata, '--copies']);
  expect(stdout).toMatch(/events-r0-s0 +sealed at 3 +3\/2\/3 +short +b\n/);
  expect(stdout).toMatch(/events-r0-s0 +b +ok +differs +1 +2 /);
  expect(stdout).toMatch(/events-r0-s0 +b +2\/3 +short +repair from a\n/);
  expect(stdout).toContain('\nNot passed. 1 segment: 1 short. Metadata check: mismatch.\n');
});

test('reports the majority as short when only the minority matches the seal', () => {
  const { root, nodes } = cluster(1);
  for (const node of ['b', 'c']) writeLog(join(root, node, SEGMENT), 0, framesOf(0, 1));
  const metadata = metadataFile(root, ['a', 'b', 'c']);
  expect(compare(nodes, '--metadata', metadata).result?.segments).toMatchObject([
    { verdict: 'lagging', nodes: ['a'], off_seal: ['b', 'c'] },
  ]);
  const { stdout } = malachi([
    ...['compare', '--metadata', metadata],
    ...nodes.flatMap((node) => ['--node', node]),
  ]);
  expect(stdout).toMatch(/events-r0-s0 +a +3\/3 +good +nothing\n/);
  expect(stdout).toMatch(/events-r0-s0 +c +1\/3 +short +repair from a\n/);
  expect(stdout).toMatch(/3\/1\/1 +short +b c\n/);
  // Commands are never wrapped.
  const prose = stdout.split('\n').filter((line) => !line.startsWith('  malachi '));
  expect(Math.max(...prose.map((line) => line.length))).toBeLessThanOrEqual(80);
  expect(stdout).toContain('To plan a repair:\n  malachi diagnose --metadata ');
});

test('warns about one unknown node name and exits 2 if all names are unknown', () => {
  const { root, nodes } = cluster(3);
  const metadata = metadataFile(root, ['x@a', 'x@b', 'x@c']);
  const unknown = `node "a" is in no replica set of the metadata: its nodes are x@a, x@b, x@c`;
  const remedy = 'If the name is wrong, correct it with --node NAME=DIR or in the cluster file';
  const refused = compare(nodes, '--metadata', metadata);
  expect(refused).toMatchObject({ status: 2, stderr: `malachi: ${unknown}. ${remedy}\n` });
  const mixed = compare([nodes[0] ?? '', `x@b=${root}/b`, `x@c=${root}/c`], '--metadata', metadata);
  expect(mixed).toMatchObject({ status: 1, stderr: `${unknown}\n` });
});

test('prints every reason for not passing exactly once', () => {
  const { root, nodes } = cluster(3);
  const shown = (given: readonly string[], ...args: string[]): string => {
    const options = given.flatMap((node) => ['--node', node]);
    return malachi(['compare', ...options, ...args]).stdout.replace(/\s+/g, ' ');
  };
  const metadata = metadataFile(root, ['a', 'b', 'c'], {}, { seq: 1, length: 0, byte_size: 0 });
  const partly = shown(nodes.slice(0, 2), '--metadata', metadata);
  expect(partly.match(/c: not given/g)).toHaveLength(1);
  expect(partly).toContain('not compared: events-r0-s0, events-r0-s1.');
  expect(partly).toMatch(
    /Not passed: replicas not given \(c\)\. 2 segments: [^.]+\. Metadata check: ok\. c: not given/,
  );
  expect(shown(nodes.slice(0, 1))).toContain(
    'Not passed: no metadata; nothing to compare, no segment has two copies.',
  );
  const moved = metadataFile(root, ['a', 'b', 'c'], { byte_size: RECORDS.length - 1 });
  expect(shown(nodes, '--metadata', moved)).toContain(
    'Not passed: 1 of 1 segment with copies that match each other but not the seal. 1 segment: 1 identical. Metadata check: mismatch.',
  );
});

test('changes no files', () => {
  const root = tempCopy(clusterRoot);
  const before = snapshotTree(root);
  compare([`malachi@n1=${root}/n1`, `malachi@n2=${root}/n2`], '--metadata', metadataPath);
  expect(snapshotTree(root)).toEqual(before);
});
