/* The clusters of whole nodes that `whole-nodes.test.ts` omits, and the same checks through agents. */
import { expect, test } from 'vitest';
import type { Access } from '../helpers/advice/unpacked-cluster.js';
import {
  checkMetadata,
  checkPlan,
  checkRepair,
  checkSettle,
} from '../helpers/advice/whole-checks.js';
import { WHOLE_CLUSTERS, WholeCluster } from '../helpers/advice/whole-nodes.js';
import { select } from '../helpers/selection.js';

const IN_QUICK_TIER = ['cut-serving', 'cut-empty'];
/** A majority exceeds an operator's seal, so `settle` needs a confirmation: see `settling-lost-offsets.test.ts` and `stray-overruns.test.ts`. */
const WITH_EXCEEDED_SEAL = ['blocked-sealed', 'blocked-returned'];

const CASES = [
  ...WHOLE_CLUSTERS.filter((name) => !IN_QUICK_TIER.includes(name)).map(
    (name): [string, Access] => [name, 'local'],
  ),
  ...select(WHOLE_CLUSTERS, (name) => name === 'cut-empty' || name === 'rot-after').map(
    (name): [string, Access] => [name, 'remote'],
  ),
];

test.each(CASES)("%s, %s, has the server's metadata", (name, access) => {
  checkMetadata(new WholeCluster(name, access));
});

test.each(CASES)("%s, %s, has the server's overrun plan", (name, access) => {
  checkPlan(new WholeCluster(name, access));
});

test.each(CASES.filter(([name]) => !WITH_EXCEEDED_SEAL.includes(name)))(
  '%s, %s, is settled without losing an acknowledged record, and can be undone',
  (name, access) => checkSettle(new WholeCluster(name, access)),
);

test.each<[string, Access]>([
  ['three-kill', 'local'],
  ['blocked-before', 'local'],
  ['rot-before', 'local'],
  ['cut-empty', 'remote'],
])('a plan repairs %s, %s, without losing an acknowledged record', (name, access) => {
  checkRepair(new WholeCluster(name, access));
});

test.each(['inspect', 'plan-overrun', 'diagnose'])(
  '%s raises no alarm through agents',
  (command) => {
    const cluster = new WholeCluster('three-clean', 'remote');
    expect(cluster.run(`${command} ${cluster.targets}`).status).toBe(0);
  },
);

test('the ledger is found in the log files', () => {
  const cluster = new WholeCluster('three-clean');
  const stored = new Set([...cluster.keys().values()].flat());
  expect(stored).toEqual(new Set(cluster.truth.ledger.acknowledged));
});
