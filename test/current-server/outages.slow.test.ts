/* The outages of `fixtures/golden-current` that `outages.test.ts` omits, and the same checks through agents. */
import { describe, expect, test } from 'vitest';
import {
  OUTAGES,
  QUICK_OUTAGES,
  acknowledgedRecords,
  checkPlan,
  checkRepair,
  checkSettle,
  recordsBeyond,
  serverPlan,
} from '../helpers/advice/acceptance.js';
import { checkLabels } from '../helpers/advice/overrun-labels.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { select } from '../helpers/selection.js';

/** Each of these kinds of outage has another case here, or among the clusters of whole nodes. */
const REPEATED = /013-cut|020-cut|011-load|022-second|026-second|024-blackout/;

const LOCAL = select(
  OUTAGES.filter((name) => !QUICK_OUTAGES.includes(name)),
  (name) => !REPEATED.test(name),
);
const REMOTE = select(OUTAGES, (name) => name.includes('failover-unpreallocated'));

describe.each([
  ...LOCAL.map((name): [string, Access] => [name, 'local']),
  ...REMOTE.map((name): [string, Access] => [name, 'remote']),
])('%s, %s', (name, access) => {
  test('plan-overrun lists the copies and bounds that the server lists', () => {
    checkPlan(new UnpackedCluster(name, access));
  });

  test('plan-overrun describes each copy as inspect, settle and diagnose do', () => {
    checkLabels(new UnpackedCluster(name, access));
  });

  test('settle removes the overruns, keeps every acknowledged record, and can be undone', () => {
    checkSettle(new UnpackedCluster(name, access), name);
  });

  test('a plan resyncs the copies, keeps every acknowledged record, and can be undone', () => {
    checkRepair(new UnpackedCluster(name, access), name);
  });
});

test('the outages have overruns to remove and acknowledged records to keep', () => {
  const totals = { outages: 0, actions: 0, recordsBeyondSeals: 0, acknowledged: 0 };
  for (const name of OUTAGES) {
    const cluster = new UnpackedCluster(name);
    const plan = serverPlan(cluster);
    totals.outages++;
    totals.actions += plan.length;
    totals.recordsBeyondSeals += recordsBeyond(plan, cluster.records()).length;
    totals.acknowledged += acknowledgedRecords(cluster).size;
  }
  expect(totals).toEqual({ outages: 17, actions: 72, recordsBeyondSeals: 541, acknowledged: 3262 });
});
