import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { does } from '../../../src/policy/advice/steps/step.js';
import { expect } from 'vitest';
import type { Cause } from '../../../src/policy/nodes/rejoin/verdicts.js';
import type { Access, ServingCluster } from './serving-cluster.js';

/**
 * Summarizes the verdict, the stops, the needs of the copies and every other alarm. Empty for a healthy cluster.
 * Example: `stop n3; s1 n3 settle`.
 */
export function adviceOf({ rejoin, steps, segments, summary, errors }: Diagnosis): string {
  const parts = [
    ...(rejoin ? [rejoin.verdict] : []),
    ...steps.filter(does('stop')).map(({ nodes }) => `stop ${nodes.join()}`),
    ...segments.flatMap(({ segment, copies }) =>
      copies.flatMap(({ node, need }) => (need === 'nothing' ? [] : `${segment} ${node} ${need}`)),
    ),
    ...(summary.lostRecords > 0n ? [`${summary.lostRecords} lost`] : []),
    ...errors.map(({ message }) => message),
  ];
  const advice = parts.length > 0 ? parts : steps.map(({ action }) => action);
  return advice.join('; ').replaceAll(/malachi@|orders-r0-/g, '');
}

export function actionsOf({ steps }: Diagnosis): string {
  return steps.map(({ action }) => action).join(' ');
}

/** Checks the obstacle and the steps of n3, and that no step changes a peer. */
export async function expectVerdict(
  cluster: ServingCluster,
  access: Access,
  cause: Cause | null,
  actions: string,
): Promise<void> {
  const diagnosis = await cluster.diagnose(access);
  const { rejoin, steps, next, summary } = diagnosis;
  expect(rejoin && [...new Set(rejoin.obstacles.map((one) => one.cause))]).toEqual(
    cause ? [cause] : [],
  );
  expect(actionsOf(diagnosis)).toBe(actions);
  expect(summary).toMatchObject({ lostRecords: 0n, isHealthy: actions === '' });
  expect(next?.some(({ dataLoss }) => dataLoss)).toBe(cause === 'diverged');
  const changed = steps.flatMap(({ nodes, commands }) => (commands.length > 0 ? nodes : []));
  expect(changed.filter((node) => node !== 'malachi@n3')).toEqual([]);
}
