import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnose.js';
import type { DiagnoseRequest } from '../../../src/operations/diagnose/survey.js';
import { inProcessRunner } from '../../../src/operations/work/jobs.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/holdings/held-range.js';
import { Operator } from '../../helpers/cli/operator.js';
import { heldRecords } from '../../helpers/clusters/ailing-cluster.js';
import type { AilingCluster } from '../../helpers/clusters/ailing-cluster.js';
import { writeRecords } from '../../helpers/clusters/inventories.js';
import type { Place } from '../../helpers/cli/operator.js';
import { MISHAPS, MISHAP_SEGMENT, soundCluster } from '../../helpers/clusters/mishaps.js';
import type { MishapName } from '../../helpers/clusters/mishaps.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { expectSameBothWays } from '../../helpers/operations/both-ways.js';
import { randomFrom } from '../../helpers/records/random.js';

const CLUSTERS = Number(process.env['DIAGNOSE_CLUSTERS'] ?? 20);
const FIRST = Number(process.env['DIAGNOSE_FIRST'] ?? 1);

const NAMES = Object.keys(MISHAPS) as MishapName[];
const STATES = ['sealed', 'active'] as const;

/** The state of a segment, and what befalls it on which nodes. */
type Story = readonly [(typeof STATES)[number], ...(readonly [MishapName, string])[]];

function clusterAfter([state, ...events]: Story): AilingCluster {
  const cluster = soundCluster(tempDirectory(), state);
  for (const [mishap, nodes] of events)
    for (const node of nodes.split(' '))
      MISHAPS[mishap](join(cluster.directory, node, 'data', MISHAP_SEGMENT));
  return cluster;
}

async function diagnoseBothWays(
  { directory, roots }: AilingCluster,
  options: Partial<DiagnoseRequest> = {},
  rangeRecords = 4096,
): Promise<[Diagnosis, Diagnosis]> {
  const inventory = await writeRecords(join(directory, 'all.json'), roots, {
    ...DEFAULT_RANGE_RULE,
    rangeRecords,
  });
  const request = { metadata: [join(directory, 'metadata.json')], ignoreFormat: false, ...options };
  const ask = (sources: Pick<DiagnoseRequest, 'nodes' | 'inventories'>) =>
    diagnose(withoutProcesses(nodeDisk), { ...request, ...sources }, inProcessRunner(nodeDisk));
  return [
    await ask({ nodes: [...roots].map(([node, root]) => ({ node, root })) }),
    await ask({ nodes: [], inventories: [inventory] }),
  ];
}

/** Follows the steps until nothing is left to do. @returns the offsets that were given up, or `null` where a person chose. */
async function follow(story: Story, place: Place): Promise<unknown> {
  const cluster = clusterAfter(story);
  const segment = itemAt(cluster.segments, 0);
  const records = heldRecords(cluster, segment, 'roots');
  const home = process.cwd();
  process.chdir(cluster.directory);
  onTestFinished(() => process.chdir(home));
  const operator = new Operator(cluster, randomFrom(1));
  await operator.untilStart(await operator.begin(place));
  if (operator.decided.size > 0 && operator.isRefused) return null;
  const { segments, filled } = await operator.begin('here');
  const needs = segments.map(({ copies }) => copies[0]?.need).filter((need) => need !== 'seal');
  expect(needs, `${place}\n${operator.transcript}`).toEqual([]);
  if (operator.decided.size > 0) return null;
  expect(heldRecords(cluster, segment, 'roots'), operator.transcript).toEqual(
    expect.arrayContaining(records),
  );
  return filled;
}

async function expectOneEnd(story: Story): Promise<void> {
  const cluster = clusterAfter(story);
  expectSameBothWays(...(await diagnoseBothWays(cluster, {}, 1)), 'by single records');
  const [byRoots, byInventory] = await diagnoseBothWays(cluster);
  expectSameBothWays(byRoots, byInventory, 'by ranges');
  // No command mends a link, a name or the metadata.
  if (byRoots.steps.some(({ kind }) => kind === 'look' || kind === 'retake')) return;
  expect(await follow(story, 'apart')).toEqual(await follow(story, 'here'));
}

function randomStory(seed: number): Story {
  const random = randomFrom(seed);
  const anyOf = <T>(list: readonly T[]): T => itemAt(list, random(list.length));
  const event = () => [anyOf(NAMES), anyOf(['n1', 'n2', 'n3', 'n1 n2', 'n1 n2 n3'])] as const;
  return [anyOf(STATES), ...Array.from({ length: 2 + random(2) }, event)];
}

const STORIES: Story[] = [
  ...NAMES.flatMap((name) =>
    STATES.flatMap((state) => ['n1', 'n1 n2 n3'].map((nodes): Story => [state, [name, nodes]])),
  ),
  ...Array.from({ length: CLUSTERS }, (_, n) => randomStory(FIRST + n)),
];

test.each(STORIES.map((story) => [story.join('; '), story] as const))(
  'log roots and inventories lead to one end: %s',
  (_, story) => expectOneEnd(story),
);
