/* A layout of volumes gives the same nodes, findings and advice as local and as remote targets. */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isExpected } from '../../src/errors.js';
import { autoRunner } from '../../src/engine/runtime/auto-runner.js';
import { isRemote, namedCluster } from '../../src/operations/cluster/cluster.js';
import { resolveCluster } from '../../src/operations/cluster/resolve-cluster.js';
import { diagnose } from '../../src/operations/diagnose/diagnose.js';
import { diagnoseHosts } from '../../src/operations/hosts/diagnose-hosts.js';
import { offeringPlan } from '../../src/operations/plan/advise.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { pathsBelow } from '../helpers/raft/real-volumes.js';
import { intactVolumes } from '../helpers/raft/rebuild.js';
import { MemoryHosts } from '../helpers/remote/memory-hosts.js';
import { flatStep } from '../../src/output/diagnosis/step-document.js';
import { FIRST_SEED, seedCount } from '../helpers/seeds.js';
import { withEitherPair } from '../helpers/disk/directory-pairs.js';

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

const CHANGES = {
  none: () => undefined,
  'no Raft state': (volume: string) => remove(join(volume, 'ra')),
  'empty ra/': (volume: string) =>
    readdirSync(join(volume, 'ra')).forEach((name) => remove(join(volume, 'ra', name))),
  'no log directory': (volume: string) => remove(join(volume, 'log')),
  'empty volume': (volume: string) => ['log', 'ra'].forEach((name) => remove(join(volume, name))),
  'empty log directory': (volume: string) => {
    ['log', 'ra'].forEach((name) => remove(join(volume, name)));
    mkdirSync(join(volume, 'log'));
  },
  'linked log directory': (volume: string) => {
    const real = join(tempDirectory(), 'log');
    cpSync(join(volume, 'log'), real, { recursive: true });
    remove(join(volume, 'log'));
    symlinkSync(real, join(volume, 'log'));
  },
  'before-restore': (volume: string) => {
    for (const name of ['log', 'ra'])
      cpSync(join(volume, name), join(volume, 'before-restore', name), { recursive: true });
  },
  'short copy': (volume: string) => {
    for (const path of pathsBelow(volume, /\.log$/).slice(0, 1)) truncateSync(path, 100);
  },
};

/** The nodes are `malachi@n1`, `n1@127.0.0.1` and `nonode@nohost`. */
const CLUSTERS = {
  hosts: () => intactVolumes('short'),
  addresses: () => intactVolumes('clean'),
  single: () => {
    const root = tempDirectory();
    renameSync(intactVolumes('boot/single'), join(root, 'nohost'));
    return root;
  },
};

async function outcomeOf(targets: readonly string[]) {
  const { controller } = new MemoryHosts(new Map());
  const { disk } = controller;
  try {
    const cluster = await resolveCluster(
      { ...controller, controller: () => Promise.resolve(controller) },
      {
        given: namedCluster({}),
        targets,
        search: { raDirs: [], usesVolumes: true, listsFaults: true },
      },
    );
    const request = { ...cluster, ignoreFormat: false };
    const { segments, start, steps } = isRemote(cluster)
      ? await diagnoseHosts(controller, request)
      : offeringPlan(
          { disk },
          await diagnose(disk, { ...request, hosts: undefined }, autoRunner(disk, 1)),
          request,
        );
    return {
      nodes: cluster.nodes,
      needs: segments.map(({ segment, copies }) => [
        segment,
        copies.map(({ node, need }) => [node, need]),
      ]),
      order: start?.order.kind,
      raft: start?.nodes.map(({ node, state }) => [node, state]),
      // A step that runs on the hosts is repeated for each of them.
      advice: [
        ...new Set(
          steps
            .map((step) => flatStep(step, String))
            .map((step) => step.layout ?? step.raftAction ?? step.viaPlan ?? step.kind),
        ),
      ],
      offersRebuild: steps.some(({ choices }) => choices?.some(({ rebuildsRaft }) => rebuildsRaft)),
    };
  } catch (error) {
    if (!isExpected(error)) throw error;
    return { exitCode: error.exitCode };
  }
}

const layouts = fc.record({
  cluster: fc.constantFrom(...(Object.keys(CLUSTERS) as (keyof typeof CLUSTERS)[])),
  form: fc.constantFrom('volumes', 'parent', 'one host'),
  changes: fc.array(
    fc.constantFrom('none', 'none', ...(Object.keys(CHANGES) as (keyof typeof CHANGES)[])),
    { minLength: 3, maxLength: 3 },
  ),
});
const numRuns = seedCount(80);

test.each(withEitherPair(await fc.sample(layouts, { seed: FIRST_SEED, numRuns })))(
  '%j with %s',
  async ({ cluster, form, changes }, _, pair) => {
    const root = CLUSTERS[cluster]();
    const volumes = readdirSync(root).flatMap((name) =>
      name.endsWith('.json') ? [] : join(root, name),
    );
    for (const [at, volume] of volumes.entries()) CHANGES[changes[at] ?? 'none'](volume);
    pair.renameIn(root);
    const paths = form === 'parent' ? [root] : volumes;
    const hostOf = (path: string): string =>
      form === 'one host' && paths.length > 1 ? 'box' : basename(path);
    const local = await outcomeOf(paths);
    expect(await outcomeOf(paths.map((path) => `${hostOf(path)}:${path}`))).toEqual(local);
    if (changes.every((change) => !/empty|no /.test(change)))
      expect(local).toMatchObject({ order: 'together' });
  },
);
