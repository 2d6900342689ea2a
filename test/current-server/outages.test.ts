/* A few outages of `fixtures/golden-current`. `outages.slow.test.ts` has the others. */
import { describe, test } from 'vitest';
import {
  QUICK_OUTAGES,
  checkPlan,
  checkRepair,
  checkSettle,
} from '../helpers/advice/acceptance.js';
import { checkLabels } from '../helpers/advice/overrun-labels.js';
import { UnpackedCluster } from '../helpers/advice/unpacked-cluster.js';

describe.each(QUICK_OUTAGES)('%s', (name) => {
  test('plan-overrun lists the copies and bounds that the server lists', () => {
    checkPlan(new UnpackedCluster(name));
  });

  test('plan-overrun describes each copy as inspect, settle and diagnose do', () => {
    checkLabels(new UnpackedCluster(name));
  });

  test('settle removes the overruns, keeps every acknowledged record, and can be undone', () => {
    checkSettle(new UnpackedCluster(name), name);
  });

  test('a plan resyncs the copies, keeps every acknowledged record, and can be undone', () => {
    checkRepair(new UnpackedCluster(name), name);
  });
});
