import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { stringify } from 'lossless-json';
import { expect, test } from 'vitest';
import { commandTable } from '../../../src/cli/command-table.js';
import { isObject } from '../../../src/json/json-node.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { check } from '../../../src/operations/check/check.js';
import type { ProcessResult } from '../../../src/operations/check/run-case.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';

const CLUSTER = 'n1 n2 n3 --metadata metadata.json';
const COPY = 'n1/orders-r0-s0';
/** Command lines that run in this order on one copy of the incident. */
const LINES = [
  'inspect n3',
  `dump ${COPY} --limit 2`,
  'explain torn',
  'inventory --node malachi@n1=n1',
  'metadata --ra-dir raft/three-after-race/n2/ra --out saved.json',
  ...['compare', 'report', 'plan-overrun', 'repair'].map((name) => `${name} ${CLUSTER}`),
  'scrub --node malachi@n1=n1 --state scrub.json',
  `diagnose ${CLUSTER} --plan-out plan.json`,
  'apply plan.json n1 n2 n3',
  `settle ${CLUSTER} --apply --yes`,
  'quarantine list malachi-quarantine',
  'restore malachi-quarantine --apply --yes',
  'recover n3 --discard-recoverable',
  'reindex n3',
  `salvage ${COPY} --out salvaged`,
  'fixture --example --out example',
  'check .',
];

function recordRuns(): ProcessResult[] {
  const cwd = tempCopy(join(fixtures, 'incident'));
  mkdirSync(join(cwd, 'raft'));
  execFileSync('tar', [
    '-xzf',
    join(fixtures, 'raft-boot/volumes.tar.gz'),
    '-C',
    join(cwd, 'raft'),
    './three-after-race/n2/ra',
  ]);
  writeFileSync(join(cwd, 'case.json'), '{"args":["--version"],"exit":0}');
  return LINES.map((line) => {
    const { status, stdout, stderr } = malachi([...line.split(' '), '--json'], { cwd });
    expect([0, 1], `${line}: ${stderr}`).toContain(status);
    return { exitCode: status, isFinished: true, stdout, stderr };
  });
}

/** An outdated expectation: some keys of a value, with wrong scalars, lengths and spellings. */
function outdated(value: unknown, roll: (sides: number) => number): unknown {
  if (Array.isArray(value)) return value.slice(0, roll(3)).map((one) => outdated(one, roll));
  if (!isObject(value)) return roll(3) === 0 ? null : value;
  const entries = Object.entries(value).filter(() => roll(2) === 0);
  return Object.fromEntries(
    entries.map(([key, part]) => [roll(30) === 0 ? `${key}_typo` : key, outdated(part, roll)]),
  );
}

/** The pointer of every key and element. */
function pointersOf(value: unknown, pointer = ''): string[] {
  if (typeof value !== 'object' || value === null) return [pointer];
  const below = Object.entries(value).flatMap(([key, part]) =>
    pointersOf(part, `${pointer}/${key}`),
  );
  return [pointer, ...below];
}

/** Runs `check` on one case, whose command gives the recorded results in turn. */
async function checkWith(
  directory: string,
  runs: ProcessResult[],
  update: boolean,
  sleep = () => undefined as void,
) {
  const pending = [...runs];
  const tools = {
    disk: nodeDisk,
    writesOf: () => [],
    run: () => Promise.resolve(pending.shift() ?? expect.fail('too many runs')),
    onInterrupt: () => () => undefined,
    clusterFile: undefined,
    sleep: () => Promise.resolve(sleep()),
  };
  const { cases } = await check(tools, [directory], { filters: [], update, jobs: 1 });
  return cases[0];
}

let recordings: ProcessResult[][] | undefined;

/** The runs of one line in two directories, at two times. */
function runsOf(line: number): ProcessResult[] {
  recordings ??= [recordRuns(), recordRuns()];
  return recordings.flatMap((recording) => recording[line] ?? []);
}

test('the property covers every command with JSON output', () => {
  const names = Object.keys(commandTable).filter((name) => !['agent', 'completion'].includes(name));
  expect(LINES.map((line) => line.split(' ')[0]).sort()).toEqual(names.sort());
});

test('an update leaves a passing case that asserts no less, or says why it changed nothing', async () => {
  const directory = tempDirectory();
  const path = join(directory, 'case.json');
  const outcomes = new Set<string | undefined>();
  for (const [at, line] of LINES.entries()) {
    const runs = runsOf(at);
    const output = parseResult(String(runs[0]?.stdout));
    const property = fc.property(fc.gen(), async (generate) => {
      const json = outdated(output, (sides) => generate(fc.nat, sides - 1));
      const before = String(stringify({ args: line.split(' ').slice(0, 1), exit: 4, json }));
      writeFileSync(path, before);
      const report = await checkWith(directory, runs, true);
      const after = readFileSync(path, 'utf8');
      outcomes.add(report?.notUpdated?.match(/changes between runs|has no/)?.[0] ?? report?.status);
      if (report?.status !== 'updated') {
        expect(report?.notUpdated).toBeDefined();
        expect(after).toBe(before);
        return;
      }
      for (const run of runs)
        expect((await checkWith(directory, [run], false))?.status).toBe('passed');
      const kept = new Set(pointersOf(parseResult(after)));
      expect(pointersOf(json, '/json').filter((pointer) => !kept.has(pointer))).toEqual([]);
    });
    await fc.assert(property, { numRuns: 12, plugins: [fc.unbiased()] });
  }
  expect(outcomes).toEqual(new Set(['updated', 'changes between runs', 'has no']));
});

test.each(LINES.map((line, at) => [line, at] as const))(
  'records %s without a time or a directory',
  async (line, at) => {
    const runs = runsOf(at);
    const args = line.split(' ').slice(0, 1);
    const containers = Object.entries(parseResult<object>(String(runs[0]?.stdout))).flatMap(
      ([key, part]) => {
        if (Array.isArray(part) && part.every(isObject)) return [[key, []]];
        return isObject(part) ? [[key, {}]] : [];
      },
    );
    const directory = tempDirectory();
    const path = join(directory, 'case.json');
    for (const json of [undefined, {}, Object.fromEntries(containers) as unknown]) {
      writeFileSync(path, JSON.stringify({ args, json }));
      const report = await checkWith(directory, runs, true);
      expect(report?.notUpdated).toBeUndefined();
      expect(report?.status).toBe('updated');

      const text = readFileSync(path, 'utf8');
      expect(pointersOf(parseResult<{ json: unknown }>(text).json).length).toBeGreaterThan(2);
      expect(text).not.toContain(`${tmpdir()}/`);
      expect(text).not.toContain(`"${hostname()}"`);
      expect(text).not.toContain(new Date().toISOString().slice(0, 10));
      for (const update of [false, true])
        expect((await checkWith(directory, runs, update))?.status).toBe('passed');
    }
  },
);

test('an update does not overwrite an edit that was made during the run', async () => {
  const directory = tempDirectory();
  const path = join(directory, 'case.json');
  writeFileSync(path, '{"args":["inspect"],"exit":0}');
  const edited = '{"args":["recover"],"exit":0}';
  const run = { exitCode: 1, isFinished: true, stdout: '', stderr: '' };
  const report = await checkWith(directory, [run, run], true, () => writeFileSync(path, edited));
  expect(report?.notUpdated).toBe('case.json was edited during the run');
  expect(readFileSync(path, 'utf8')).toBe(edited);
});
