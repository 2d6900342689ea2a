import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const PRELOAD = fileURLToPath(new URL('../../helpers/disk/bad-sector.cjs', import.meta.url));
const LOG = 'n2/t-r0-s0/00000000000000000000.log';
const METADATA = ['--metadata', 'metadata.json'];
const CLUSTER = [...METADATA, '--node', 'a@n1=n1', '--node', 'a@n2=n2'];
const APPLY = ['--apply', '--yes'];

/** A segment sealed at 300 records, on two nodes. One sector of a file on n2 is unreadable. */
function clusterWithBadSector(position: number, overrides: object, file = LOG) {
  const segment = {
    topic: 't',
    range: 0,
    segment: 0,
    state: 'sealed',
    length: 300,
    replica_set: ['a@n1', 'a@n2'],
    records: [{ count: 500, value: { size: 61, seed: 1 } }],
    ...overrides,
  };
  const nodes = ['n1', 'n2'].map((path) => ({ name: `a@${path}`, path }));
  const [spec, cwd] = [join(tempDirectory(), 'spec.json'), tempDirectory()];
  writeFileSync(spec, JSON.stringify({ cluster: { name: 'c', nodes, segments: [segment] } }));
  expect(malachi(['fixture', spec, '--out', cwd]).status).toBe(0);
  const { ino, mtimeMs } = statSync(join(cwd, file));
  const environment = {
    NODE_OPTIONS: `--require "${PRELOAD}"`,
    BAD_FILE: `${ino}:${mtimeMs}`,
    BAD_POSITION: `${position}`,
  };
  const run = (status: number, ...args: string[]) => {
    const result = malachi(args, { cwd, environment });
    expect(result.status, result.stdout + result.stderr).toBe(status);
    return result;
  };
  return { cwd, run, read: () => readFileSync(join(cwd, file)) };
}

const offsetsIn = (ndjson: string): number[] =>
  ndjson
    .split('\n')
    .filter(Boolean)
    .map((line) => parseResult<{ offset: number }>(line).offset);
const range = (first: number, end: number): number[] =>
  Array.from({ length: end - first }, (_, n) => first + n);

describe.each([
  { name: 'record', format: {}, perFrame: 1, truncate: 'settle' },
  { name: 'batch', format: { batches: { records: 10 } }, perFrame: 10, truncate: 'repair' },
])('a bad sector in a $name file', ({ format, perFrame, truncate }) => {
  test.each([0, 8192])('at byte %i stops dump and is skipped by salvage', (position) => {
    const { run, read } = clusterWithBadSector(position, format);
    const frameBytes = (read().length * perFrame) / 300;
    const before = range(0, Math.floor(position / frameBytes) * perFrame);
    const after = range(Math.ceil((position + 4096) / frameBytes) * perFrame, 300);
    const dump = run(3, 'dump', LOG, '--format', 'ndjson');
    const salvage = run(1, 'salvage', LOG, '--format', 'ndjson', '--out', '-');
    expect(offsetsIn(dump.stdout)).toEqual(before);
    expect(offsetsIn(salvage.stdout)).toEqual([...before, ...after]);
    for (const { stderr } of [dump, salvage])
      expect(stderr).toContain(`${position}-${position + 4095} (EIO)`);
  });

  test.each([0, 8192])('at byte %i is repaired, and restored as filler', (position) => {
    const { run, read } = clusterWithBadSector(position, format);
    const original = read();
    expect(run(1, 'diagnose', '--steps', ...CLUSTER).stdout).toContain('malachi repair');
    expect(run(0, 'repair', ...CLUSTER, ...APPLY).stdout).toContain('bad sectors');
    expect(read()).toEqual(original);
    const { stdout } = run(0, 'restore', 'malachi-quarantine', '--json', ...APPLY);
    expect(schemaViolations(stdout)).toEqual([]);
    expect(stdout).toMatch(/"unreadable_bytes": ?4096/);
    expect(read()).toEqual(original.fill(0xa5, position, position + 4096));
  });

  test('leads to a repair when diagnosed from inventories', () => {
    const { cwd, run } = clusterWithBadSector(20480, format);
    const inventory = run(1, 'inventory', '--records', '--node', 'a@n2=n2').stdout;
    writeFileSync(join(cwd, 'n2.json'), inventory);
    const { stdout } = run(
      1,
      'diagnose',
      ...METADATA,
      '--node',
      'a@n1=n1',
      '--inventory',
      'n2.json',
    );
    expect(stdout).toMatch(/a@n2 .* repair/);
  });

  test('is truncated if it is after the sealed end', () => {
    const { cwd, run, read } = clusterWithBadSector(32768, {
      ...format,
      copies: { 'a@n2': { count: 500 } },
    });
    expect(run(1, 'diagnose', '--steps', ...CLUSTER).stdout).toContain(`malachi ${truncate}`);
    run(0, truncate, ...CLUSTER, ...APPLY);
    expect(read()).toEqual(readFileSync(join(cwd, LOG.replace('n2', 'n1'))));
  });
});

test('repair rebuilds a sidecar index that has a bad sector', () => {
  const { run } = clusterWithBadSector(
    0,
    { copies: { 'a@n2': { sealed: true } } },
    LOG.replace('.log', '.idx'),
  );
  expect(run(1, 'diagnose', '--steps', ...CLUSTER).stdout).toContain('malachi repair');
  run(0, 'repair', ...CLUSTER, ...APPLY);
  run(0, 'diagnose', ...CLUSTER);
});

test('diagnose backs up a file that has a bad sector with dd', () => {
  const { run } = clusterWithBadSector(8192, { replica_set: ['a@n2'] });
  expect(run(1, 'diagnose', '--steps', ...METADATA, '--node', 'a@n2=n2').stdout).toMatch(
    /dd .*n2\/t-r0-s0\/0+\.log.*conv=noerror.*cp -a/s,
  );
});
