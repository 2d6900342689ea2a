import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Diagnosis } from '../../src/operations/diagnose/diagnosis.js';
import type { HistoryChoice } from '../../src/policy/advice/plan/plan.js';
import type { Diagnosis as DiagnosisJson } from '../helpers/cli/diagnosing.js';
import { follow, parseLossless } from '../helpers/cli/in-process.js';
import {
  divergeReplicas,
  makeFaultyCluster,
  unassignReplicas,
  type FaultyCluster,
} from '../helpers/clusters/faulty-cluster.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { clusterAfter } from '../helpers/operations/both-ways.js';
import { SINGLE_FAULTS } from '../helpers/operations/single-faults.js';
import { randomFrom } from '../helpers/records/random.js';
import { hostsOf } from '../helpers/remote/memory-hosts.js';
import { commandArgv } from '../../src/policy/commands/command-call.js';
import { usesPlan } from '../../src/output/diagnosis/plan-steps.js';
import { distinctSeeds, seeds } from '../helpers/seeds.js';
import { makeClusterWithLoss } from '../helpers/clusters/lost-offsets-cluster.js';
import { readTree } from '../helpers/disk/tree.js';

const CLUSTERS = 10;
const MAX_ROUNDS = 4;
const BEYOND_OPERATOR_SEAL = { kind: 'discarded', segment: 'orders-r0-s0', nodes: ['malachi@n2'] };

/** Runs the printed commands that change copies. Accepts the first choice of each step. */
async function repairLocally({ directory }: FaultyCluster): Promise<void> {
  const line = `malachi diagnose --cluster ${join(directory, 'cluster.json')} --json`;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const { steps } = parseLossless<DiagnosisJson>((await follow(line, directory)).stdout);
    const lines = steps.flatMap(({ kind, commands, choices = [] }) => {
      const first = choices.filter(({ when }) => when === choices[0]?.when);
      const offered = first.flatMap((choice) => choice.commands);
      if (kind === 'decide') return offered;
      return ['repair', 'settle', 'fill'].includes(kind) ? [...commands, ...offered] : [];
    });
    if (lines.length === 0) return;
    for (const command of lines) await follow(command, directory);
  }
}

/** The words of the first choice of each step. */
function offeredWords({ steps }: Diagnosis): string[] {
  return steps.flatMap((step) =>
    usesPlan([step]) ? (step.choices?.[0]?.commands.map(commandArgv)[0] ?? []) : [],
  );
}

/** The values of a flag in those choices. */
function offered(diagnosis: Diagnosis, flag: string): string[] {
  return offeredWords(diagnosis).filter((_, at, words) => words[at - 1] === flag);
}

function offeredChoices(diagnosis: Diagnosis) {
  const valuesOf = (flag: string): string[] => [...new Set(offered(diagnosis, flag))];
  const prefer = valuesOf('--prefer').map((text): HistoryChoice => {
    const [segment = '', node = ''] = text.split('=');
    return { segment, node };
  });
  return { prefer, fillLost: valuesOf('--fill-lost'), trustMetadata: valuesOf('--trust-metadata') };
}

/** @param discards the losses that the first plan must announce, although no option has accepted any. */
async function expectSameAsLocal(
  make: () => FaultyCluster,
  stagingBytes = 2 ** 30,
  discards: readonly object[] = [],
): Promise<void> {
  const [local, hosts] = [make(), hostsOf(make())];
  const original = hosts.volumes();
  const methods = { healBits: true, splice: true };
  let { diagnosis, plan } = await hosts.plan(methods, { stagingBytes });
  expect(plan?.losses.filter(({ kind }) => kind !== 'removed')).toMatchObject(discards);
  for (let round = 0; round < MAX_ROUNDS && offered(diagnosis, '--plan-out').length > 0; round++) {
    const choices = { ...offeredChoices(diagnosis), ...methods };
    ({ diagnosis, plan } = await hosts.plan(choices, { stagingBytes }));
  }
  expect(hosts.volumes()).toEqual(original);

  const run = await hosts.run('apply', { confirmedVolumes: [...hosts.roots.keys()] });
  expect(run.applied, JSON.stringify(run.errors)).toBe(true);
  await repairLocally(local);
  const withoutLinkTargets = (trees: Map<string, string>[]) =>
    trees.map((tree) =>
      [...tree].map(([path, text]) => [path, text.replace(/^link to .*/, 'link')]),
    );
  expect(withoutLinkTargets(hosts.logDirectories())).toEqual(
    withoutLinkTargets(hostsOf(local).logDirectories()),
  );
  if (run.diagnosis?.summary.isHealthy) expect(plan?.unresolved).toEqual([]);
  else {
    const line = `malachi diagnose --cluster ${join(local.directory, 'cluster.json')}`;
    expect((await follow(line, local.directory)).exitCode).not.toBe(0);
  }

  expect((await hosts.run('undo')).errors).toEqual([]);
  expect(hosts.volumes()).toEqual(original);
}

test.each(SINGLE_FAULTS.map((scenario) => [scenario.join('; '), scenario] as const))(
  'apply equals a local repair, and undo equals the original: %s',
  (_, scenario) => expectSameAsLocal(() => clusterAfter(scenario)),
);

test.each(seeds(CLUSTERS))(
  'apply equals a local repair, and undo equals the original: random cluster %i',
  (seed) =>
    expectSameAsLocal(
      () => {
        const random = randomFrom(seed);
        const cluster = makeFaultyCluster(random, tempDirectory());
        if (seed % 3 === 0) unassignReplicas(random, cluster);
        divergeReplicas(random, cluster);
        return cluster;
      },
      // Odd seeds stage one segment at a time.
      seed % 2 === 0 ? 2 ** 30 : 1,
    ),
);

test.each(distinctSeeds(CLUSTERS, [1, 2, 3]))(
  'apply equals a local repair, and undo equals the original: random seals with lost offsets %i',
  (seed) =>
    expectSameAsLocal(() => makeClusterWithLoss(randomFrom(seed), tempDirectory()), 2 ** 30, [
      BEYOND_OPERATOR_SEAL,
    ]),
);

test.each(distinctSeeds(CLUSTERS, [4, 5, 6, 14]))(
  'a plan restores exactly the offsets outside the lost ones, and leaves intact copies alone: seed %i',
  async (seed) => {
    const cluster = makeClusterWithLoss(randomFrom(seed), tempDirectory());
    const hosts = hostsOf(cluster);
    const copyOf = (node: string, segment: string) => join(cluster.roots.get(node) ?? '', segment);
    const intactCopies = () =>
      cluster.sealed.flatMap(({ name, intact }) =>
        intact.map((node) => readTree(copyOf(node, name))),
      );
    const original = intactCopies();

    const { plan } = await hosts.plan({ healBits: true, splice: true });
    const run = await hosts.run('apply', { confirmedVolumes: [...hosts.roots.keys()] });

    expect(plan?.losses).toMatchObject([BEYOND_OPERATOR_SEAL]);
    expect(run.diagnosis?.summary).toMatchObject({ isHealthy: true, lostRecords: 0n });
    expect(intactCopies()).toEqual(original);
    for (const { name, replicaSet, offsets, intact } of cluster.sealed) {
      for (const node of replicaSet.filter((one) => !intact.includes(one))) {
        const { stdout } = await follow(
          `malachi dump ${copyOf(node, name)} --format ndjson`,
          cluster.directory,
        );
        const values = [...stdout.matchAll(/value-(\d+)/g)].map(([, offset = '']) =>
          BigInt(offset),
        );
        expect(values, `${name} on ${node}`).toEqual(offsets);
      }
    }
  },
);

test.each(distinctSeeds(CLUSTERS, [1, 3, 8]))(
  'undoes successive plans newest first: random cluster %i',
  async (seed) => {
    const random = randomFrom(seed);
    const cluster = makeFaultyCluster(random, tempDirectory());
    divergeReplicas(random, cluster);
    const hosts = hostsOf(cluster);
    const applied: { path: string; before: Map<string, string>[] }[] = [];
    let choices = {};
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const path = join(hosts.workplace, `plan-${round}.json`);
      applied.unshift({ path, before: hosts.volumes() });
      const { diagnosis } = await hosts.plan(choices, { out: path });
      const run = await hosts.run('apply', { path, confirmedVolumes: [...hosts.roots.keys()] });
      expect(run.applied, JSON.stringify(run.errors)).toBe(true);
      choices = offeredChoices(diagnosis);
    }
    for (const { path, before } of applied) {
      expect((await hosts.run('undo', { path })).errors).toEqual([]);
      expect(hosts.volumes()).toEqual(before);
    }
  },
);
