import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { repair } from '../../../src/library/repair.js';
import { malachi } from '../../helpers/cli/cli.js';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { contentState } from '../../helpers/disk/tree-state.js';

const NODES = ['n1', 'n2', 'n3'];
const INPUTS = [...threeNodes, '--metadata', 'metadata.json'];
const SEALED_AT = 1_700_000_000_000;
const LATER = SEALED_AT + 90 * 86_400_000;

interface Segment {
  start: number;
  count: number;
  /** The sealed length; absent for an active segment. */
  length?: number;
  segment?: number;
  timestamp?: number;
  value?: string;
  copies?: object;
}

function cluster(...specs: Segment[]): string {
  const cwd = tempDirectory();
  const nodes = NODES.map((path) => ({ name: `malachi@${path}`, path }));
  const segments = specs.map(
    ({ start, count, timestamp = SEALED_AT, value = 'v', ...rest }, segment) => ({
      topic: 't',
      range: 0,
      segment,
      start_offset: start,
      state: rest.length === undefined ? 'active' : 'sealed',
      replica_set: nodes.map(({ name }) => name),
      records: [{ count, timestamp, value }],
      ...rest,
    }),
  );
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({ cluster: { name: 'c', nodes, segments } }),
  );
  expect(malachi(['fixture', 'spec.json', '--out', 'c'], { cwd })).toMatchObject({ status: 0 });
  return join(cwd, 'c');
}

function withMetadataOf(source: string, cwd: string): string {
  cpSync(join(source, 'metadata.json'), join(cwd, 'metadata.json'));
  return cwd;
}

function remove(cwd: string, segment: string, nodes: readonly string[]): void {
  for (const node of nodes) rmSync(join(cwd, node, segment), { recursive: true });
}

function expectUnchanged(cwd: string, args: string[], status: number, message: string): void {
  const before = contentState(cwd);
  const result = malachi([...args, '--apply'], { cwd });
  expect(result.stderr).toContain(message);
  expect(result.status).toBe(status);
  expect(contentState(cwd)).toEqual(before);
}

/**
 * Asserts that the steps start with a refresh and change nothing by default, and that following
 * their choices leads to a healthy cluster.
 */
function expectOperatorDecides(cwd: string): void {
  const { steps } = diagnose(cwd);
  expect(steps[0]?.kind).toBe('retake');
  expect(steps.flatMap(({ commands }) => commands).join()).not.toContain('--apply');
  for (const line of steps
    .flatMap(({ choices = [] }) => choices)
    .flatMap(({ commands }) => commands)) {
    expect(malachi(line.split(' ').slice(1), { cwd })).toMatchObject({ status: 0 });
  }
  expect(diagnose(cwd).summary.is_healthy).toBe(true);
}

test('does not resync a segment that has rolled since the metadata was saved', () => {
  const cwd = withMetadataOf(
    cluster({ start: 0, count: 5 }),
    cluster(
      {
        start: 0,
        count: 8,
        length: 5,
        copies: { 'malachi@n1': { count: 8 }, 'malachi@n2': { count: 5 } },
      },
      { start: 5, count: 5 },
    ),
  );
  for (const command of ['repair', 'settle']) {
    expectUnchanged(cwd, [command, ...INPUTS, '--segment', 't-r0-s0'], 1, 'may have been sealed');
  }
});

test('an unlisted range suggests a split, unless the metadata is an excerpt', () => {
  const cwd = cluster({ start: 0, count: 5, copies: { 'malachi@n2': { count: 3 } } });
  cpSync(join(cwd, 'n1/t-r0-s0'), join(cwd, 'n1/t-r1-s0'), { recursive: true });
  const args = ['repair', ...INPUTS, '--segment', 't-r0-s0'];
  expectUnchanged(cwd, args, 1, 'may have been sealed');
  const file = join(cwd, 'metadata.json');
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace('"ranges"', '"known_nodes":["malachi@n1"],"ranges"'),
  );
  expect(malachi([...args, '--apply'], { cwd }).status).toBe(0);
});

describe('retention', () => {
  const threeSegments = () =>
    cluster(
      { start: 0, count: 5, length: 5 },
      { start: 5, count: 5, length: 5 },
      { start: 10, count: 5 },
    );

  test.each([2, 3])('does not recreate the oldest segments if %i replicas lack them', (count) => {
    const cwd = threeSegments();
    for (const segment of ['t-r0-s0', 't-r0-s1']) remove(cwd, segment, NODES.slice(0, count));
    expectUnchanged(cwd, ['repair', ...INPUTS, '--fill-lost'], 1, 't-r0-s1 may have expired');
    expect(diagnose(cwd).summary).toMatchObject({ lost_records: 0 });
    expectOperatorDecides(cwd);
  });

  test('repairs missing copies that retention does not explain', () => {
    const cwd = threeSegments();
    remove(cwd, 't-r0-s0', ['n1']);
    remove(cwd, 't-r0-s1', ['n1', 'n2']);
    expect(malachi(['repair', ...INPUTS, '--apply'], { cwd }).status).toBe(0);
    expect(diagnose(cwd).summary.is_healthy).toBe(true);
  });

  test('the library skips a segment with possibly stale metadata unless it is requested', async () => {
    const cwd = threeSegments();
    remove(cwd, 't-r0-s0', ['n1', 'n2']);
    remove(cwd, 't-r0-s1', ['n1']);
    const step = diagnose(cwd).steps.find(({ kind }) => kind === 'repair');
    expect(step?.commands.join().match(/t-r0-s\d/g)).toEqual(['t-r0-s1']);
    const options = {
      nodes: Object.fromEntries(NODES.map((node) => [`malachi@${node}`, join(cwd, node)])),
      metadata: join(cwd, 'metadata.json'),
      quarantine: join(cwd, 'quarantine'),
      apply: true,
      jobs: 1,
    };
    expect(await repair(options)).toMatchObject({
      isDone: false,
      summary: { mended: 1, skipped: 3 },
    });
    expect(await repair({ ...options, trustMetadata: 't-r0-s0' })).toMatchObject({
      isDone: true,
      summary: { mended: 2 },
    });
  });

  test('does not report the leftover of an expired segment as data loss', () => {
    const cwd = cluster({ segment: 1, start: 5, count: 5 });
    cpSync(join(threeSegments(), 'n3/t-r0-s0'), join(cwd, 'n3/t-r0-s0'), { recursive: true });
    expect(diagnose(cwd)).toMatchObject({ leftovers: ['t-r0-s0'], steps: [] });
    expect(malachi(['repair', ...INPUTS], { cwd }).status).toBe(0);
    remove(cwd, 't-r0-s1', NODES);
    expect(diagnose(cwd)).not.toHaveProperty('leftovers');
  });
});

describe('reused segment names', () => {
  const deleted = () => cluster({ start: 0, count: 5, length: 5 });
  const recreated = (value = 'w') =>
    withMetadataOf(deleted(), cluster({ start: 0, count: 9, timestamp: LATER, value }));

  test.each(['w', 'longer'])('an old seal does not truncate records with value %s', (value) => {
    const cwd = recreated(value);
    const plan = (...options: string[]) =>
      malachi(['plan-overrun', ...INPUTS, '--json', ...options], { cwd }).stdout;
    expect(JSON.parse(plan())).toMatchObject({
      actions: [],
      refused: NODES.map(() => ({ reason: 'reused' })),
    });
    writeFileSync(join(cwd, 'plan.json'), plan('--trust-metadata', 't-r0-s0'));
    expectUnchanged(cwd, ['settle', ...INPUTS], 4, 'recreated');
    expectUnchanged(
      cwd,
      ['settle', '--plan', 'plan.json', '--node', 'malachi@n1=n1'],
      4,
      'recreated',
    );
    remove(cwd, 't-r0-s0', ['n1']);
    expectUnchanged(cwd, ['repair', ...INPUTS], 1, 'recreated');
  });

  test('the operator can overrule the timestamps', () => expectOperatorDecides(recreated()));

  test('ignores timestamps if the next segment confirms the seal', () => {
    const cwd = withMetadataOf(
      cluster({ start: 0, count: 5, length: 5 }, { start: 5, count: 1 }),
      cluster({ start: 0, count: 9, length: 9, timestamp: LATER }),
    );
    // A second overrun would complete a majority, and a copy of the sealed size would confirm the seal by itself.
    remove(cwd, 't-r0-s0', ['n2', 'n3']);
    expectUnchanged(cwd, ['settle', ...INPUTS], 4, 'recreated');

    cpSync(join(cluster({ segment: 1, start: 5, count: 1 }), 'n1'), join(cwd, 'n1'), {
      recursive: true,
    });
    const { status, stdout, stderr } = malachi(['settle', ...INPUTS, '--apply'], { cwd });

    expect(stdout).toMatch(/^Truncated 1 copy \(4 intact records\); settle cannot fix 2 short/);
    expect([status, stderr]).toEqual([1, '']);
  });

  test.each([
    [LATER, false],
    [SEALED_AT + 1000, true],
  ])('offers to replay only a recent backup (%i)', (timestamp, isOffered) => {
    const cwd = cluster({ start: 0, count: 3, timestamp });
    cpSync(join(deleted(), 'n1'), join(cwd, 'malachi-kept/run/malachi@n1'), { recursive: true });
    expect(diagnose(cwd).steps.some(({ kind }) => kind === 'rescue')).toBe(isOffered);
  });
});

test('does not truncate records that the metadata assigns to no segment', () => {
  const next = { start: 8, count: 1 };
  const cwd = withMetadataOf(
    cluster({ start: 0, count: 5, length: 5 }, next),
    cluster({ start: 0, count: 8, length: 8 }, next),
  );
  expectUnchanged(cwd, ['settle', ...INPUTS], 4, 'wrong sealed length');
  expectOperatorDecides(cwd);
});

test('does not truncate records if the metadata lacks the next segment', () => {
  const rest = [
    { start: 5, count: 5, length: 5 },
    { start: 10, count: 1 },
  ];
  const cwd = withMetadataOf(
    cluster({ start: 0, count: 5, length: 5 }, ...rest),
    cluster(
      { start: 0, count: 8, length: 8 },
      { start: 8, count: 2, length: 2 },
      { start: 10, count: 1 },
    ),
  );
  const path = join(cwd, 'metadata.json');
  const withoutSecond = (key: string, value: unknown): unknown =>
    key === 'segments' && Array.isArray(value) ? value.toSpliced(1, 1) : value;
  writeFileSync(path, JSON.stringify(JSON.parse(readFileSync(path, 'utf8'), withoutSecond)));
  expectUnchanged(cwd, ['settle', ...INPUTS], 4, 'wrong sealed length');
});

describe('files written by real nodes', () => {
  const nodes = NODES.flatMap((node) => ['--node', `${node}@127.0.0.1=${node}/log`]);
  const log = 'n1/log/orders-r0-s2/00000000000000000030.log';

  function logDirectories(): string {
    const cwd = tempCopy(join(fixtures, 'golden-control/clean'));
    for (const node of NODES) rmSync(join(cwd, node, 'ra'), { recursive: true });
    return cwd;
  }

  test('repair exits 1 for a corrupt segment that the metadata does not list', () => {
    const cwd = logDirectories();
    writeFileSync(join(cwd, log), readFileSync(join(cwd, log)).fill(255, 100, 104));
    expectUnchanged(
      cwd,
      ['repair', ...nodes, '--metadata', 'metadata-old.json'],
      1,
      'orders-r0-s2 is not in the metadata',
    );
  });

  test('repair without metadata exits 1 for a truncated copy', () => {
    const cwd = logDirectories();
    expect(malachi(['repair', ...nodes], { cwd }).status).toBe(0);
    truncateSync(join(cwd, log));
    expectUnchanged(cwd, ['repair', ...nodes], 1, 'different lengths');
  });
});
