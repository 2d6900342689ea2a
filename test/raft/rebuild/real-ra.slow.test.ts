/*
 * Boots rebuilt directories with the real `ra`. Skipped unless RABBITMQ_PREFIX names an installation.
 * TEST_SEEDS and TEST_FIRST_SEED select the seeds.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { confirmVolumes } from '../../helpers/cli/confirm-volumes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { nodeDirectories, remove, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { intactVolumes } from '../../helpers/raft/rebuild.js';
import { damageRaftFile } from '../../helpers/real-ra/raft-damage.js';
import { RABBITMQ_PREFIX, RealRa, type BootReport } from '../../helpers/real-ra/real-ra.js';
import { randomFrom } from '../../helpers/records/random.js';
import { FIRST_SEED, IS_BATCH, seedCount } from '../../helpers/seeds.js';

const SEEDS = seedCount(6);
/** A block of names.dets that Erlang skips, two groups without a name, and three logs without a known end. */
const REGRESSIONS = [1261, 1535, 1781, 1708, 2212, 2669];
const CLUSTERS = ['short', 'sharded', 'snapshot', 'short', 'restarted', 'boot/reflushed'];

/** Returns `refused` if the plan was refused, which must change nothing. */
async function rebuild(
  root: string,
  directories: readonly string[],
  label = '',
  flags: readonly string[] = [],
) {
  const plan = join(tempDirectory(), 'plan.json');
  const nodes = directories.flatMap((path) => [
    '--node',
    `${basename(path)}=${join(path, '../../log')}`,
  ]);
  const before = readTree(root);
  const { exitCode, stderr } = await runInProcess([
    'diagnose',
    ...nodes,
    '--plan-out',
    plan,
    '--rebuild-raft',
    ...flags,
  ]).catch((error: Error & { exitCode: number }) => ({
    exitCode: error.exitCode,
    stderr: String(error.stack),
  }));
  if (exitCode === 4) {
    expect(stderr, label).toContain('refused to rebuild the Raft state');
    expect(readTree(root), label).toEqual(before);
    return 'refused';
  }
  expect(existsSync(plan), `${label} ${stderr}`).toBe(true);
  const quarantine = join(dirname(plan), 'quarantine');
  const applied = await runInProcess([
    'apply',
    plan,
    '--quarantine',
    quarantine,
    '--apply',
    '--yes',
    '--json',
    ...confirmVolumes(plan),
  ]);
  expect(JSON.parse(applied.stdout), label).toMatchObject({
    errors: [],
    diagnosis: { start_order: 'together' },
  });
  return 'rebuilt';
}

describe.runIf(RABBITMQ_PREFIX)('the real ra applies the same commands after a rebuild', () => {
  let ra: RealRa;
  const baselines = new Map<string, BootReport['joined']>();
  const outcomes = new Map<string, number>();
  beforeAll(() => void (ra = new RealRa(String(RABBITMQ_PREFIX))));
  afterAll(() => {
    ra.close();
    if (IS_BATCH) console.log(Object.fromEntries(outcomes));
  });

  async function baseline(name: string) {
    const joined =
      baselines.get(name) ?? (await ra.boot(nodeDirectories(intactVolumes(name)))).joined;
    baselines.set(name, joined);
    expect(Object.keys(joined)).not.toEqual([]);
    return joined;
  }

  const GOLDEN = [
    'two-raft-lost',
    'volume-lost',
    'raft-all-corrupt',
    'raft-names-gone',
    'raft-users-corrupt',
    'raft-wal-corrupt',
    'short',
    'group-tail',
    'group-allshort',
  ];
  const directoriesOf = (root: string) =>
    ['n1', 'n2', 'n3'].map((name) => join(root, name, 'ra', `malachi@${name}`));

  test.each(GOLDEN)('%s', async (name) => {
    const root = unpackVolumes(name, tempDirectory());
    expect(await rebuild(root, directoriesOf(root))).toBe('rebuilt');
    expect((await ra.boot(directoriesOf(root))).joined).toEqual(await baseline('short'));
  });

  test('raft-replaced', async () => {
    const root = unpackVolumes('raft-replaced', tempDirectory());
    expect(await rebuild(root, directoriesOf(root))).toBe('rebuilt');
    const [first, ...others] = Object.values((await ra.boot(directoriesOf(root))).joined);
    expect(first?.members?.['malachi_log']).toMatchObject({ commands: 33 });
    expect(others).toEqual([first, first]);
  });

  test('three-renamed-started, under other names', async () => {
    const root = unpackVolumes('three-renamed-started', tempDirectory());
    const old = nodeDirectories(root).filter((path) => /@n\d$/.test(path));
    const commandsOf = async (directories: readonly string[]) =>
      Object.values((await ra.boot(directories)).joined).map(({ members = {} }) =>
        Object.entries(members).map(([group, one]) => [group, 'error' in one ? NaN : one.commands]),
      );
    const expected = await commandsOf(old);
    expect(expected.map(({ length }) => length)).toEqual([4, 4, 4]);
    const flags = ['a', 'b', 'c'].map(
      (host, at) => `--rename-node=malachi@n${at + 1}=malachi@new-${host}`,
    );
    expect(await rebuild(root, old, '', flags)).toBe('rebuilt');
    expect(await commandsOf(nodeDirectories(root))).toEqual(expected);
  });

  const seeds = Array.from({ length: SEEDS }, (_, n) => FIRST_SEED + n);
  test.each([...new Set([...REGRESSIONS, ...seeds])])('seed %i', async (seed) => {
    const random = randomFrom(Math.imul(seed, 0x9e3779b1) >>> 1);
    const name = itemAt(CLUSTERS, seed % CLUSTERS.length);
    const root = intactVolumes(name);
    const directories = nodeDirectories(root);
    for (const path of directories) mkdirSync(join(path, '../../log'), { recursive: true });
    const lost = directories.filter((_, at) => at !== seed % directories.length && random(4) === 0);
    lost.map(dirname).forEach(remove);
    const damage = Array.from({ length: 1 + random(4) }, () => damageRaftFile(root, random));
    const label = `${name} without ${lost.map((path) => basename(path)).join()}: ${damage.join('; ')}`;
    const outcome = await rebuild(root, directories, label);
    const key = `${outcome} with ${lost.length} lost`;
    outcomes.set(key, (outcomes.get(key) ?? 0) + 1);
    if (outcome === 'refused') return;
    const { alone, joined } = await ra.boot(directories);
    expect(joined, `${label} ${JSON.stringify(alone)}`).toEqual(await baseline(name));
  });
});
