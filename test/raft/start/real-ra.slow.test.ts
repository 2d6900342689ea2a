/*
 * Compares the start decision with what the real `ra` does. Skipped unless RABBITMQ_PREFIX names an
 * installation. TEST_SEEDS and TEST_FIRST_SEED select the seeds.
 */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import {
  nodeDirectories,
  pathsBelow,
  realVolumes,
  unpackVolumes,
  type ShownDiagnosis,
} from '../../helpers/raft/real-volumes.js';
import { goldenCase } from '../../helpers/raft/volumes.js';
import { damageRaftFile } from '../../helpers/real-ra/raft-damage.js';
import {
  RABBITMQ_PREFIX,
  RealRa,
  hasFailed,
  type BootReport,
} from '../../helpers/real-ra/real-ra.js';
import { randomFrom } from '../../helpers/records/random.js';
import { FIRST_SEED, IS_BATCH, seedCount } from '../../helpers/seeds.js';

const SEEDS = seedCount(12);
/** A misspelled machine module, corrupt DETS atoms, and the loss of a node's only group without topics. */
const RARE_SEEDS = [51, 5074, 5246, 11231, 10209];
const CLUSTERS = ['short', 'boot/three', 'short', 'boot/reflushed', 'restarted', 'snapshot'];

/** A healthy cluster. */
function healthy(name: string): string {
  if (name === 'restarted' || name === 'snapshot') return tempCopy(goldenCase(name));
  const root = unpackVolumes(name, tempDirectory());
  const active = (volume: string) => join(root, volume, 'log/orders-r0-s5');
  if (name === 'short') cpSync(active('n1'), active('n3'), { recursive: true });
  return root;
}

async function diagnose(root: string): Promise<ShownDiagnosis | null> {
  const { stdout, exitCode } = await runInProcess(['diagnose', root, '--json']);
  return exitCode > 1 ? null : (JSON.parse(stdout) as ShownDiagnosis);
}

describe.runIf(RABBITMQ_PREFIX)('the real ra', () => {
  let ra: RealRa;
  const baselines = new Map<string, BootReport>();
  const outcomes = new Map<string, number>();
  beforeAll(() => void (ra = new RealRa(String(RABBITMQ_PREFIX))));
  afterAll(() => {
    ra.close();
    if (IS_BATCH) console.log(Object.fromEntries(outcomes));
  });

  async function baseline(name: string): Promise<BootReport> {
    const report = baselines.get(name) ?? (await ra.boot(nodeDirectories(healthy(name))));
    baselines.set(name, report);
    expect(Object.values(report.joined).filter((node) => !hasFailed(node))).toHaveLength(
      Object.keys(report.alone).length,
    );
    return report;
  }

  /** Boots some nodes, whose members must apply the same commands as before the damage. */
  async function expectAllCommands(name: string, directories: readonly string[], label = '') {
    const { joined: expected } = await baseline(name);
    const { alone, joined } = await ra.boot(directories);
    const nodes = directories.map((directory) => basename(directory));
    expect(joined, `${label} ${JSON.stringify(alone)}`).toEqual(
      Object.fromEntries(nodes.map((node) => [node, expected[node]])),
    );
  }

  const seeds = [
    ...Array.from({ length: SEEDS }, (_, n) => FIRST_SEED + n),
    ...(IS_BATCH ? [] : RARE_SEEDS),
  ];
  test.each(seeds)('boots the nodes that may start with all commands: seed %i', async (seed) => {
    const random = randomFrom(Math.imul(seed, 0x9e3779b1) >>> 1);
    const name = itemAt(CLUSTERS, seed % CLUSTERS.length);
    const root = healthy(name);
    const damage = Array.from({ length: 1 + random(3) }, () => damageRaftFile(root, random));
    const diagnosis = await diagnose(root);
    const label = `${name}: ${damage.join('; ')}`;
    expect(diagnosis, label).not.toBeNull();
    const { summary, steps = [] } = diagnosis ?? {};
    const start = steps.find(({ kind }) => kind === 'start');
    const outcome = summary?.is_healthy ? 'healthy' : start ? 'staged start' : 'no start';
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    expect(steps.length === 0, label).toBe(outcome === 'healthy');
    const allowed = nodeDirectories(root).filter(
      (directory) => outcome === 'healthy' || start?.nodes.includes(basename(directory)),
    );
    if (allowed.length > 0) await expectAllCommands(name, allowed, label);
  });

  test.each(['raft-names-gone', 'raft-users-corrupt', 'raft-wal-corrupt'])(
    '%s: the damaged node fails, and the nodes of the first start step have all commands',
    async (name) => {
      const { root, diagnose: diagnoseVolumes } = realVolumes(name);
      const first = diagnoseVolumes().steps.find(({ kind }) => kind === 'start')?.nodes ?? [];
      const isFirst = (directory: string) => first.includes(basename(directory));
      const { alone } = await ra.boot(
        nodeDirectories(root).filter((one) => !isFirst(one)),
        false,
      );
      expect(Object.keys(alone)).toEqual(['malachi@n3']);
      expect(alone['malachi@n3']).not.toEqual((await baseline('short')).alone['malachi@n3']);
      await expectAllCommands('short', nodeDirectories(root).filter(isFirst));
    },
  );

  test.each<[string, (root: string) => void]>([
    ['an empty newest segment', (root) => writeFileSync(newestSegment(root), '')],
    [
      'a missing meta.dets',
      (root) => pathsBelow(root, /meta\.dets$/).forEach((path) => rmSync(path)),
    ],
  ])('recovers from %s, which is therefore healthy', async (_, damage) => {
    const root = healthy('boot/three');
    damage(root);
    expect(await diagnose(root)).toMatchObject({ summary: { is_healthy: true } });
    await expectAllCommands('boot/three', nodeDirectories(root));
  });
});

function newestSegment(root: string): string {
  return join(
    dirname(itemAt(pathsBelow(root, /MALACH\w+\/config$/), 0)),
    '0000000000000009.segment',
  );
}
