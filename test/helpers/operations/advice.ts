import type { Diagnosis } from '../../../src/operations/diagnose/diagnose.js';
import { does } from '../../../src/policy/runbook/step.js';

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
