import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { describe, expect, test } from 'vitest';
import { PLACE, renamePlace } from '../../scripts/released/left.mjs';
import { unpack } from '../../scripts/released/unpack.mjs';
import { mockHosts, RUNS } from '../../scripts/released/runs.mjs';
import { bin, malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { contentState } from '../helpers/disk/tree-state.js';
import { runInOneProcess } from '../helpers/gate/site.js';
import { IS_FULL } from '../helpers/selection.js';

type State = 'unapplied' | 'half-applied' | 'applied' | 'half-undone' | 'undone';

const contentsOf = (cwd: string): string[] =>
  readdirSync(cwd)
    .filter((name) => /^n\d$/.test(name))
    .sort()
    .flatMap((node) => [...contentState(join(cwd, node))])
    .filter(([path]) => !path.includes('malachi-quarantine'))
    .map(([path, bytes]) => `${relative(cwd, path)} ${bytes}`);

const RECORDED = [
  ['byte-ranges', '82c7f2fc'],
  ['raft-rebuild', '82c7f2fc'],
  ['remote-settle', '82c7f2fc'],
  ['byte-ranges', '07433049'],
  ['raft-salvage', '07433049'],
  ['raft-rename', '07433049'],
  ['raft-salvage', '2dad2622'],
  ['raft-salvage', '4bbea59b'],
  ['fenced-followers', 'd0677d24'],
  ['old-copy', 'ac6370ce'],
  ['expired-copies', 'b8c38239'],
  ['expired-copies', 'e2e5bbf4'],
  ['local-settle', '2059760c'],
  ['local-settle', 'b78501cc'],
  ['remote-settle', 'b78501cc'],
  ['raft-rename', 'b78501cc'],
  ['byte-ranges', 'b78501cc'],
  ['local-repair', 'b78501cc'],
  ['local-repair', '3eecea49'],
  ['donor-plan', '3eecea49'],
  ['raft-salvage', '3eecea49'],
  ['local-repair', 'd661a8a7'],
  ['donor-plan', 'd661a8a7'],
  ['expired-copies', 'd661a8a7'],
  ['local-settle', 'd661a8a7'],
] as const;

const LOCK = 'malachi-toolkit.lock.1';

function unpackRun(commit: string, name: string, state: State): string {
  const cwd = tempDirectory();
  unpack(join(fixtures, 'released', commit, 'runs', `${name}-${state}.tar.gz`), cwd);
  renamePlace(cwd, PLACE, cwd);
  return cwd;
}

/** Only a full run gives each agent a process, which does not affect how it reads a recording. */
function runRemotely(words: readonly string[], cwd: string) {
  if (!IS_FULL) return runInOneProcess(words, cwd);
  const environment = { PATH: mockHosts(tempDirectory(), [process.execPath, bin]) };
  return malachi(words, { cwd, environment });
}

test('reads the lock and the marker of a plan that 2dad2622 left on another host', () => {
  const cwd = unpackRun('2dad2622', 'raft-salvage', 'half-applied');
  const resumed = malachi([...RUNS['raft-salvage'].apply, '--apply', '--yes', '--json'], { cwd });
  expect(resumed.status).toBe(4);
  expect(resumed.stdout).toMatch(/process \d+ on host recorder/);
  rmSync(join(cwd, 'n1/log', LOCK));
  const { stdout } = malachi(['diagnose', 'n1', '--json'], { cwd });
  expect(JSON.parse(stdout)).toHaveProperty('interrupted_plan.id', '790ab9670382d4e0');
});

test('warns of the expired records that b8c38239 saved beside its plan', () => {
  const cwd = unpackRun('b8c38239', 'expired-copies', 'unapplied');
  const { apply } = RUNS['expired-copies'];
  const review = malachi(apply, { cwd }).stdout.replace(/\s+/g, ' ');
  expect(review).toMatch(/has the 60 intact records .* Do not produce those marked "expired"/);
  expect(review).not.toContain('Only the quarantine');
  const { stdout } = malachi([...apply, '--json'], { cwd });
  expect(JSON.parse(stdout)).toHaveProperty('plan.discarded.records', 60);
});

test('reports the expired records that e2e5bbf4 counted in its plan and did not save', () => {
  const cwd = unpackRun('e2e5bbf4', 'expired-copies', 'unapplied');
  expect(readFileSync(join(cwd, 'plan.json.discarded'), 'utf8')).toBe('');
  const { apply } = RUNS['expired-copies'];
  const review = malachi(apply, { cwd }).stdout.replace(/\s+/g, ' ');
  expect(review).toContain('Only the quarantine has the 60 expired records');
  expect(review).not.toContain('Do not produce');
  const { stdout } = malachi([...apply, '--json'], { cwd });
  expect(JSON.parse(stdout)).toHaveProperty('plan.expired_records', 60);
  expect(JSON.parse(stdout)).not.toHaveProperty('plan.discarded');
});

test('reports the expired records of a plan that d661a8a7 saved without a .discarded file', () => {
  const cwd = unpackRun('d661a8a7', 'expired-copies', 'unapplied');
  expect(existsSync(join(cwd, 'plan.json.discarded'))).toBe(false);
  const { apply } = RUNS['expired-copies'];
  const review = malachi(apply, { cwd }).stdout.replace(/\s+/g, ' ');
  expect(review).toContain('Only the quarantine has the 60 expired records');
  const { stdout } = malachi([...apply, '--json'], { cwd });
  expect(JSON.parse(stdout)).toHaveProperty('plan.expired_records', 60);
  expect(JSON.parse(stdout)).not.toHaveProperty('plan.discarded');
});

test('counts the undo of a plan of d661a8a7 only for the log directory in its record', () => {
  const cwd = unpackRun('d661a8a7', 'donor-plan', 'undone');
  const entries = readdirSync(join(cwd, 'kept'), { recursive: true, encoding: 'utf8' });
  const record = entries.find((path) => /@n1\.orders-r0-s0\..*\/restored\./.test(path));
  const path = join(cwd, 'kept', String(record));
  // The entry no longer fits its copy, which is an error unless the entry was undone.
  truncateSync(join(cwd, 'n1/orders-r0-s0/00000000000000000000.log'), 100);
  const restore = () => malachi(['restore', 'kept'], { cwd });
  expect(restore()).toMatchObject({ status: 0 });

  const text = readFileSync(path, 'utf8');
  writeFileSync(path, text.replace(`"log_root": "${cwd}/n1"`, `"log_root": "${cwd}/clone"`));

  expect(restore()).toMatchObject({
    status: 4,
    stderr: expect.stringContaining('the copy has changed') as string,
  });
});

describe('a plan of b78501cc that gives an empty file a manifest', () => {
  const { apply, undo } = RUNS['empty-seal'];
  const APPLY = ['--apply', '--yes'];
  const MANIFEST = 'n2/log/mail-r0-s0/00000000000000000000.manifest';

  function stored(state: State): string {
    const cwd = unpackRun('b78501cc', 'empty-seal', state);
    for (const node of ['n1', 'n2', 'n3']) rmSync(join(cwd, node, 'log', LOCK), { force: true });
    return cwd;
  }

  function expectUndone(cwd: string): void {
    expect(malachi([...undo, ...APPLY], { cwd }).status).toBe(0);
    expect(contentsOf(cwd)).toEqual(contentsOf(stored('unapplied')));
  }

  test.each<State>(['unapplied', 'half-applied'])(
    'is completed without it if %s, and can be undone',
    (state) => {
      const cwd = stored(state);
      const expected = stored('applied');
      rmSync(join(expected, MANIFEST));

      expect(malachi([...apply, ...APPLY], { cwd }).status).toBe(0);

      expect(contentsOf(cwd)).toEqual(contentsOf(expected));
      expect(malachi([...apply, ...APPLY], { cwd }).stdout).toContain('was already applied');
      expectUndone(cwd);
    },
  );

  test('is reported once applied, and can still be undone after reindex has removed the manifest', () => {
    const cwd = stored('applied');
    const again = malachi([...apply, ...APPLY], { cwd });
    expect(again.status).toBe(1);
    expect(again.stdout).toMatch(/was already applied[^]*mail-r0-s0 .* bad index/);

    expect(malachi(['reindex', 'n2', ...APPLY], { cwd }).status).toBe(0);

    expect(malachi([...apply, ...APPLY], { cwd }).status).toBe(0);
    expectUndone(cwd);
  });
});

describe('the backups of a settle', () => {
  const NODES = ['n1', 'n2', 'n3'];
  const RESTORE = ['restore', 'malachi-quarantine', '--apply'];

  test('of 2059760c, which have no stamp, are restored after every node was renamed', () => {
    const cwd = unpackRun('2059760c', 'local-settle', 'applied');
    const renames = NODES.map((node) => `--rename-node=malachi@${node}=malachi@new-${node}`);
    malachi(['diagnose', ...NODES, '--plan-out=rename.json', ...renames], { cwd });
    malachi(['apply', 'rename.json', ...NODES, '--quarantine=other', '--apply'], { cwd });
    expect(readdirSync(join(cwd, 'n1/ra'))).toEqual(['malachi@new-n1']);
    expect(malachi(RESTORE, { cwd }).status).toBe(0);
    const original = unpackRun('2059760c', 'local-settle', 'unapplied');
    expect(readTree(join(cwd, 'n1/log'))).toEqual(readTree(join(original, 'n1/log')));
  });

  test.each(['2059760c', 'b78501cc'])("of %s are refused on a peer's volume", (commit) => {
    const cwd = unpackRun(commit, 'local-settle', 'applied');
    rmSync(join(cwd, 'n1'), { recursive: true });
    renameSync(join(cwd, 'n2'), join(cwd, 'n1'));
    const before = readTree(cwd);
    const { status, stderr } = malachi(RESTORE, { cwd });
    expect(stderr).toMatch(/from the volume of malachi@n1, but \S+ belongs to malachi@n2/);
    expect(status).toBe(4);
    expect(readTree(cwd)).toEqual(before);
  });
});

describe.each([
  ['local-repair', '3eecea49', 67],
  ['donor-plan', '3eecea49', 48],
  // Since 0.14.0, a piece also has the frame that follows a corrupt record. This run repaired two such records.
  ['local-repair', 'd661a8a7', 69],
  ['donor-plan', 'd661a8a7', 48],
] as const)('the records that the undo of a %s run of %s backed up', (name, commit, records) => {
  const CLUSTER = ['--cluster', 'cluster.json'];
  const APPLY = ['--apply', '--yes'];

  function stored(state: State): string {
    const cwd = unpackRun(commit, name, state);
    for (const node of ['n1', 'n2', 'n3']) rmSync(join(cwd, node, LOCK), { force: true });
    return cwd;
  }

  function run<T>(cwd: string, ...args: string[]): T {
    const { stdout, stderr } = malachi([...args, '--json'], { cwd });
    const result: unknown = JSON.parse(stdout);
    expect(result, stderr).toMatchObject({ errors: [] });
    return result as T;
  }

  const listRuns = (cwd: string) =>
    run<{ runs: { id: string }[] }>(cwd, 'quarantine', 'list', ...CLUSTER).runs;
  const firstRunId = (cwd: string): string => String(listRuns(cwd)[0]?.id);

  /** The paths of the pieces that the release's undo added to its entries. */
  const piecesIn = (cwd: string): string[] =>
    readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((path) =>
      /\.log\.0\d+-\d+$/.test(path),
    );

  /** The values of all records in the given log files, pieces or entries. */
  function valuesIn(cwd: string, paths: readonly string[]): string[] {
    return paths.flatMap((path) => {
      const { stdout } = malachi(['dump', path, '--format', 'ndjson'], { cwd });
      const lines = stdout.split('\n').filter((line) => line !== '');
      return lines.map((line) => (JSON.parse(line) as { value: { data: string } }).value.data);
    });
  }

  test('are listed with their run and its undo', () => {
    const runs = listRuns(stored('undone'));
    expect(runs).toMatchObject([
      { operation: 'repair' },
      { operation: 'restore', undid: [runs[0]?.id] },
    ]);
  });

  test('are read from their entries', () => {
    const cwd = stored('undone');
    const removed = valuesIn(cwd, piecesIn(cwd));
    expect(removed).toHaveLength(records);
    expect(valuesIn(cwd, piecesIn(cwd).map(dirname))).toEqual(expect.arrayContaining(removed));
  });

  test('are put back after every other source has lost them', () => {
    const cwd = stored('undone');
    const LOG = 'n1/orders-r0-s0/00000000000000000000.log';
    const [entry = ''] = piecesIn(cwd)
      .filter((path) => path.includes('@n1.orders-r0-s0.'))
      .map(dirname);
    for (const source of ['donor', 'n2/orders-r0-s0', 'n3/orders-r0-s0'])
      rmSync(join(cwd, source), { recursive: true, force: true });

    run(cwd, 'repair', ...CLUSTER, '--segment', 'orders-r0-s0', '--donor', entry, ...APPLY);

    expect(readFileSync(join(cwd, LOG))).toEqual(readFileSync(join(fixtures, 'incident', LOG)));
  });

  test('are completed when an interrupted undo is resumed', () => {
    const [cwd, undone] = [stored('half-undone'), stored('undone')];
    const { undo } = RUNS[name];

    run(cwd, ...undo, ...(undo.includes('--run') ? [firstRunId(cwd)] : []), ...APPLY);

    expect(contentsOf(cwd)).toEqual(contentsOf(undone));
    const backedUp = valuesIn(cwd, piecesIn(undone).map(dirname));
    expect(backedUp).toEqual(expect.arrayContaining(valuesIn(undone, piecesIn(undone))));
  });

  test('are pruned with their run', () => {
    const cwd = stored('undone');
    const entries = piecesIn(cwd).map(dirname);
    expect(entries).not.toEqual([]);

    run(cwd, 'quarantine', 'prune', ...CLUSTER, '--run', firstRunId(cwd), ...APPLY);

    expect(entries.filter((entry) => existsSync(join(cwd, entry)))).toEqual([]);
  });
});

describe.each(RECORDED)('a %s run of %s', (name, commit) => {
  const { apply, undo } = RUNS[name];

  function stored(state: State): string {
    const cwd = unpackRun(commit, name, state);
    // The lock of another host is never taken over.
    for (const logDir of ['n1/log', 'n2/log', 'n3/log', 'n1', 'n2', 'n3'])
      rmSync(join(cwd, logDir, LOCK), { force: true });
    return cwd;
  }

  const contents: Partial<Record<State, readonly string[]>> = {};
  const recorded = (state: State) => (contents[state] ??= contentsOf(stored(state)));

  function run(cwd: string, args: readonly string[]): unknown {
    const words = [...args, '--json'];
    const { stdout, stderr } = name.startsWith('remote')
      ? runRemotely(words, cwd)
      : malachi(words, { cwd });
    const result: unknown = JSON.parse(stdout);
    expect(result, stderr).toMatchObject({ errors: [] });
    return result;
  }

  const change = (cwd: string, args: readonly string[]) => run(cwd, [...args, '--apply', '--yes']);

  function undoAll(cwd: string): void {
    if (undo.at(-1) !== '--run') return void change(cwd, undo);
    const list = ['quarantine', 'list', ...undo.slice(1, -1)];
    const { runs } = run(cwd, list) as { runs: { id: string }[] };
    for (const { id } of runs) change(cwd, [...undo, id]);
  }

  test.each<State>(['unapplied', 'half-applied', 'applied'])(
    'that is %s ends as it did in that release, and can then be undone',
    (state) => {
      const [cwd, before] = [stored(state), recorded('unapplied')];
      change(cwd, apply);
      const after = contentsOf(cwd);
      expect(after).toEqual(recorded('applied'));
      expect(after).not.toEqual(before);
      undoAll(cwd);
      expect(contentsOf(cwd)).toEqual(before);
    },
  );

  test.each<State>(['half-applied', 'applied'])('that is %s can be undone', (state) => {
    const cwd = stored(state);
    undoAll(cwd);
    expect(contentsOf(cwd)).toEqual(recorded('unapplied'));
  });
});
