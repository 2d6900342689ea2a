import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

const NODES = ['n1', 'n2', 'n3'];
const METADATA = ['--metadata', 'c/metadata.json'];

/** Generates a healthy cluster with one segment, and returns the log file of each replica. */
function cluster(state: 'active' | 'sealed') {
  const cwd = tempDirectory();
  const run = (...args: string[]) => malachi(args, { cwd });
  const nodes = NODES.map((path) => ({ name: `malachi@${path}`, path }));
  const segment = {
    topic: 'sales',
    range: 0,
    segment: 0,
    state,
    start_offset: 0,
    replica_set: nodes.map(({ name }) => name),
    records: [{ count: 10, value: 'sale' }],
    ...(state === 'sealed' && { length: 10 }),
  };
  const spec = { cluster: { name: 'sample', nodes, segments: [segment] } };
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify(spec));
  expect(run('fixture', 'spec.json', '--out', 'c')).toMatchObject({ status: 0 });
  const logs = NODES.map((node) => join(cwd, 'c', node, 'sales-r0-s0', `${'0'.repeat(20)}.log`));
  return { cwd, run, logs };
}

describe.each([
  ['active', '.1', Buffer.alloc(0)],
  ['active', '-20260101', Buffer.alloc(4096)],
  ['active', '.bak', null],
  ['sealed', '.gz', null],
  ['sealed', '.2.gz', Buffer.alloc(0)],
] as const)('%s segment with its records in NAME.log%s', (state, suffix, replacement) => {
  const isCompressed = suffix.endsWith('.gz');
  const rotatedCluster = () => {
    const generated = cluster(state);
    for (const log of generated.logs) {
      renameSync(log, log + suffix);
      if (isCompressed) writeFileSync(log + suffix, gzipSync(readFileSync(log + suffix)));
      if (replacement) writeFileSync(log, replacement);
    }
    return generated;
  };

  test('is reported, is not repaired, and is healthy once the files are put back', () => {
    const { run, logs } = rotatedCluster();
    const saved = logs.map((log) => readFileSync(log + suffix));
    for (const args of [
      ['inspect', 'c'],
      ['diagnose', 'c', ...METADATA],
    ]) {
      const { status, stdout } = run(...args, '--json');
      expect(status).toBe(1);
      expect(stdout.match(/"EROTATED"/g)).toHaveLength(3);
    }
    const { stdout } = run('diagnose', 'c', ...METADATA, '--plan-out', 'plan.json');
    expect(stdout).toMatch(/put\s+it\s+back/);
    expect(stdout).not.toMatch(/Healthy|--fill-lost/);
    run('settle', 'c', ...METADATA, '--all', '--apply', '--yes');
    run('repair', 'c', ...METADATA, '--fill-lost', '--apply', '--yes');
    expect(logs.map((log) => readFileSync(log + suffix))).toEqual(saved);

    for (const log of logs) {
      const bytes = readFileSync(log + suffix);
      writeFileSync(log, isCompressed ? gunzipSync(bytes) : bytes);
      rmSync(log + suffix);
    }
    expect(run('diagnose', 'c', ...METADATA)).toMatchObject({ status: 0 });
  });

  test('gets no placeholders from a plan', () => {
    const { cwd, run } = rotatedCluster();
    const before = readTree(join(cwd, 'c'));
    const planning = ['--plan-out', 'plan.json', '--fill-lost', 'sales-r0-s0'];
    expect(run('diagnose', 'c', ...METADATA, ...planning).stdout).not.toContain('DATA LOSS');
    run('apply', 'plan.json', 'c', ...METADATA, '--apply', '--yes');
    expect(readTree(join(cwd, 'c'))).toEqual(before);
  });

  test('is reported from inventories', () => {
    const { cwd, run } = rotatedCluster();
    const inventories = NODES.flatMap((node) => {
      const { stdout } = run('inventory', '--records', '--node', `malachi@${node}=c/${node}`);
      writeFileSync(join(cwd, `${node}.json`), stdout);
      return ['--inventory', `${node}.json`];
    });
    const { status, stdout } = run('diagnose', ...inventories, ...METADATA);
    expect(status).toBe(1);
    expect(stdout).toContain(`.log${suffix}`);
    expect(stdout).not.toContain('--fill-lost');
  });
});

test('a backup or a temporary file beside a complete log leaves the cluster healthy', () => {
  const { run, logs } = cluster('sealed');
  for (const log of logs)
    for (const suffix of ['.bak', '.orig', '.rewrite']) copyFileSync(log, log + suffix);
  expect(run('diagnose', 'c', ...METADATA)).toMatchObject({ status: 0 });
});

test('a rotated file beside a complete log is reported and does not block a repair', () => {
  const { run, logs } = cluster('sealed');
  for (const log of logs) writeFileSync(`${log}.gz`, gzipSync(readFileSync(log)));
  expect(run('diagnose', 'c', ...METADATA, '--json').stdout).toContain('"EEXTRALOG"');
  expect(run('repair', 'c', ...METADATA)).toMatchObject({ status: 0 });
});
