import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { isInvalidInput } from '../../src/errors.js';
import { countOffsets, intersectRanges } from '../../src/basics/offset-ranges.js';
import type { ClusterPlan, PlanChoices } from '../../src/policy/advice/plan/plan.js';
import { preferring } from '../../src/policy/advice/plan/segment-options.js';
import type { Diagnosis } from '../helpers/cli/diagnosing.js';
import { follow, parseLossless, runInProcess } from '../helpers/cli/in-process.js';
import {
  divergeReplicas,
  makeFaultyCluster,
  type FaultyCluster,
} from '../helpers/clusters/faulty-cluster.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { randomFrom } from '../helpers/records/random.js';
import { NO_CHOICES, hostsOf, type MemoryHosts } from '../helpers/remote/memory-hosts.js';
import { FIRST_SEED, seedCount } from '../helpers/seeds.js';

const CLUSTERS = seedCount(10);

function clusterOf(seed: number): FaultyCluster {
  const random = randomFrom(seed);
  const cluster = makeFaultyCluster(random, tempDirectory());
  divergeReplicas(random, cluster);
  return cluster;
}

/** Names every segment in at least one option. */
function randomChoices(seed: number, { segments, roots }: FaultyCluster): PlanChoices {
  const random = randomFrom(seed + 1_000_003);
  const picks = segments.map(({ name }) => ({ segment: name, bits: 1 + random(7) }));
  const having = (bit: number) => picks.flatMap(({ segment, bits }) => (bits & bit ? segment : []));
  return {
    ...NO_CHOICES,
    prefer: having(1).map((segment) => ({
      segment,
      node: itemAt([...roots.keys()], random(roots.size)),
    })),
    fillLost: having(2),
    discardUnproven: having(4),
    trustMetadata: picks.flatMap(({ segment }) => (random(4) === 0 ? segment : [])),
    healBits: random(2) === 0,
    splice: random(2) === 0,
  };
}

/** Drops each `--prefer` that the plan refuses because it cannot resolve the conflict. */
async function planWith(
  hosts: MemoryHosts,
  choices: PlanChoices,
): Promise<{ plan: ClusterPlan | null; choices: PlanChoices }> {
  try {
    return { plan: (await hosts.plan(choices)).plan, choices };
  } catch (error) {
    const refused = choices.prefer.find(
      ({ segment }) => isInvalidInput(error) && String(error).includes(`--prefer ${segment}=`),
    );
    if (!refused) throw error;
    const prefer = choices.prefer.filter((one) => one !== refused);
    return planWith(hosts, {
      ...choices,
      prefer,
      fillLost: [...choices.fillLost, refused.segment],
    });
  }
}

const clusterOptions = ({ directory }: FaultyCluster): string[] => [
  '--cluster',
  join(directory, 'cluster.json'),
  '--json',
];

/** The dry run that repairs one segment with the options. */
function repairCommand(cluster: FaultyCluster, name: string, choices: PlanChoices): string[] {
  return [
    ...['repair', ...clusterOptions(cluster), '--segment', name],
    ...choices.prefer.flatMap(({ segment, node }) => (segment === name ? ['--prefer', node] : [])),
    ...(choices.fillLost.includes(name) ? ['--fill-lost'] : []),
    ...(choices.discardUnproven?.includes(name) ? ['--discard-unproven', name] : []),
    ...(choices.trustMetadata.includes(name) ? ['--trust-metadata', name] : []),
    ...(choices.healBits ? ['--heal-bits'] : []),
    ...(choices.splice ? ['--splice'] : []),
  ];
}

/** Adds `--heal-bits --splice` if `repair` refuses to truncate a record that they would reconstruct. */
async function withRequiredMethods(
  cluster: FaultyCluster,
  choices: PlanChoices,
): Promise<PlanChoices> {
  for (const { name } of cluster.segments) {
    const { stdout } = await runInProcess(repairCommand(cluster, name, choices));
    if (stdout.includes('"ERECONSTRUCTIBLE"')) return { ...choices, healBits: true, splice: true };
  }
  return choices;
}

/** Runs `repair` with the options, and then the `settle` steps of a diagnosis, as a plan does. */
async function repairLocally(cluster: FaultyCluster, choices: PlanChoices): Promise<void> {
  for (const { name } of cluster.segments) {
    const command = repairCommand(cluster, name, choices);
    const { exitCode, stderr } = await runInProcess([...command, '--apply', '--yes']);
    expect([0, 1], stderr).toContain(exitCode);
  }
  const { stdout } = await runInProcess(['diagnose', ...clusterOptions(cluster)]);
  const { steps, exceeded_seals: exceeded = [] } = parseLossless<
    Diagnosis & { exceeded_seals?: string[] }
  >(stdout);

  // A diagnosis has no step for a seal that needs confirmation.
  for (const name of exceeded.filter((segment) => choices.trustMetadata.includes(segment))) {
    const options = ['--segment', name, '--trust-metadata', name, '--all', '--apply'];
    await runInProcess(['settle', ...clusterOptions(cluster), ...options]);
  }

  for (const command of steps.flatMap(({ kind, commands }) => (kind === 'settle' ? commands : [])))
    await follow(command, cluster.directory);
}

const logFilesOf = (hosts: MemoryHosts) =>
  hosts.logDirectories().map((tree) => [...tree].filter(([path]) => path.endsWith('.log')));

/** The discarded records at some offsets of a segment. */
function discardedAt(
  hosts: MemoryHosts,
  plan: ClusterPlan | null,
  wanted: Parameters<typeof countOffsets>[0],
  segment: string,
): string[] {
  const lines = plan?.discardedRecords
    ? readFileSync(`${hosts.planPath}.discarded`, 'utf8').split('\n')
    : [];
  return lines.filter((line) => {
    const offset = BigInt(/"offset":(\d+)/.exec(line)?.[1] ?? -1);
    return (
      line.includes(`"segment":"${segment}"`) &&
      intersectRanges([...wanted], { first: offset, last: offset }).length > 0
    );
  });
}

const SEEDS = Array.from({ length: CLUSTERS }, (_, index) => FIRST_SEED + index);
/** In this cluster, the preferred copy also has a foreign frame, which no choice keeps. */
const FOREIGN_FRAME = 148;

test.each([...new Set([FOREIGN_FRAME, ...SEEDS])])(
  'a plan and repair agree under random options: cluster %i',
  async (seed) => {
    const [local, hosts] = [clusterOf(seed), hostsOf(clusterOf(seed))];
    const requested = await withRequiredMethods(local, randomChoices(seed, local));
    const { plan, choices } = await planWith(hosts, requested);

    const offers = (plan?.alternatives ?? []).map((offer) => ({
      ...offer,
      dropped: discardedAt(hosts, plan, offer.offsets, offer.segment),
    }));
    for (const { segment, nodes, offsets, dropped, ...cost } of offers) {
      const other = await hosts.plan(
        preferring(choices, { segment, node: itemAt(nodes, 0) }, cost),
      );
      const still = discardedAt(hosts, other.plan, offsets, segment);
      expect(dropped.filter((line) => !still.includes(line)).length).toBeGreaterThanOrEqual(
        countOffsets(offsets),
      );
    }

    // Some options that were reported as having no effect are left out of the plan, but not of the repair.
    const counts = (flag: string) => (segment: string) =>
      !plan?.ineffectiveOptions?.some((one) => one.flag === flag && one.segment === segment);
    const reduced = {
      ...choices,
      trustMetadata: choices.trustMetadata.filter(counts('--trust-metadata')),
      prefer: choices.prefer.filter(
        ({ segment }) => counts('--prefer')(segment) || !choices.fillLost.includes(segment),
      ),
    };
    await hosts.plan(reduced);
    const run = await hosts.run('apply', { confirmedVolumes: [...hosts.roots.keys()] });
    expect(run.applied, JSON.stringify(run.errors)).toBe(true);
    await repairLocally(local, choices);
    expect(logFilesOf(hosts)).toEqual(logFilesOf(hostsOf(local)));
  },
);
