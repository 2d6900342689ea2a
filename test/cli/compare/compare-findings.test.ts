import { cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

interface Result {
  segments: { segment: string; verdict: string }[];
  summary: { segments: number };
}

/** Copies the example cluster of the manual, in which all but two segments need attention. */
function incident() {
  const cluster = tempDirectory();
  cpSync(fileURLToPath(new URL('../../../fixtures/incident', import.meta.url)), cluster, {
    recursive: true,
  });
  const nodes = ['n1', 'n2', 'n3'].flatMap((name) => [
    '--node',
    `malachi@${name}=${join(cluster, name)}`,
  ]);
  return { cluster, nodes, metadata: join(cluster, 'metadata.json') };
}

test('omits healthy segments with --only-findings, but counts them in the summary', () => {
  const { nodes, metadata } = incident();
  const args = ['compare', ...nodes, '--metadata', metadata];
  const all = parseResult<Result>(malachi([...args, '--json']).stdout);
  const { status, stdout } = malachi([...args, '--json', '--only-findings']);
  const result = parseResult<Result>(stdout);
  const isFinding = ({ verdict }: { verdict: string }) => !/identical|benign/.test(verdict);
  expect(result).toEqual({ ...all, segments: all.segments.filter(isFinding) });
  expect([status, result.segments.length, result.summary.segments]).toEqual([1, 6, 8]);
  const text = malachi([...args, '--only-findings']).stdout;
  expect(text).not.toContain('orders-r0-s0');
  expect(text.replace(/\s+/g, ' ')).toContain(
    'Not passed. 8 segments: 2 corrupt, 1 short, 2 overrun, 1 missing and 2 benign.',
  );
});

test('calls an overrun copy overrun in the text, and keeps the JSON verdict', () => {
  const { nodes, metadata } = incident();
  const args = ['compare', ...nodes, '--metadata', metadata];

  const { stdout } = malachi(args);
  expect(stdout).toMatch(/^orders-r0-s1 .* 30\/30\/33 +overrun +malachi@n3$/m);
  expect(stdout).toMatch(/^orders-r0-s2 .* 30\/22\/30 +short +malachi@n2$/m);

  const { segments } = parseResult<Result>(malachi([...args, '--json']).stdout);
  expect(segments[1]).toMatchObject({ segment: 'orders-r0-s1', verdict: 'lagging' });
});

test('produces JSON that repair accepts as metadata, even for a single node', () => {
  const { cluster, nodes, metadata } = incident();
  const found = join(cluster, 'compared.json');
  writeFileSync(found, malachi(['compare', ...nodes, '--metadata', metadata, '--json']).stdout);
  const segment = ['--segment', 'orders-r0-s4'];
  const donor = ['--donor', join(cluster, 'n1/orders-r0-s4')];
  const repair = (source: string, ...more: string[]) =>
    malachi(['repair', '--metadata', source, ...nodes.slice(2, 4), ...segment, ...more, '--json']);
  const mended = repair(found, ...donor);
  expect(mended.stdout).toContain('"outcome": "mended"');
  expect(mended.stdout).toBe(repair(metadata, ...donor).stdout);
  const alone = repair(found);
  expect(alone.status).toBe(1);
  expect(alone.stdout).toContain('"outcome": "incomplete"');
});

test('keeps healthy nodes known to repair when the JSON is used as metadata', () => {
  const { cluster, nodes, metadata } = incident();
  const sound = sealedJson(0, { length: 40, byte_size: 2940 });
  const replicas = { primary: 'malachi@n1', replica_set: ['malachi@n1', 'malachi@n2'] };
  const lacking = sealedJson(1, { start_offset: 40, length: 99, ...replicas });
  writeFileSync(metadata, jsonText(topicJson('orders', [sound, lacking])));
  const found = join(cluster, 'compared.json');
  writeFileSync(found, malachi(['compare', ...nodes, '--metadata', metadata, '--json']).stdout);
  const { topics } = parseResult<{ topics: object[] }>(readFileSync(found, 'utf8'));
  expect(topics).toMatchObject([{ ranges: [{ segments: [{ seq: 1 }] }] }]);
  expect(malachi(['repair', ...nodes, '--metadata', found]).status).toBe(1);
});

test('rejects a symbolic link to the copy of another node', () => {
  const { cluster, nodes, metadata } = incident();
  rmSync(join(cluster, 'n3/orders-r0-s1'), { recursive: true });
  symlinkSync('../n1/orders-r0-s1', join(cluster, 'n3/orders-r0-s1'));
  const { status, stdout, stderr } = malachi([
    'compare',
    ...nodes,
    '--metadata',
    metadata,
    '--json',
  ]);
  expect(stderr).toContain('expected an independent copy, found a link to the same directory as');
  expect(stdout).toContain('"code": "EDUPLICATE"');
  expect(status).toBe(3);
});
