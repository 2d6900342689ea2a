import { expect } from 'vitest';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnose.js';
import type { StepKind } from '../../../src/policy/diagnosis/step.js';
import { losesDamage } from '../../../src/policy/findings/segments/damage-cut-off.js';
import { joined } from '../../../src/policy/holdings/stretches.js';
import type {
  CopyDiagnosis,
  SegmentDiagnosis,
} from '../../../src/policy/judge/diagnose-segment.js';

/** Steps that only bring files from host to host, or look again. */
const ERRANDS: readonly StepKind[] = ['salvage', 'copy', 'unpack', 'inventory', 'diagnose'];

const byNode = <T>({ copies }: SegmentDiagnosis, pick: (copy: CopyDiagnosis) => T) =>
  Object.fromEntries(copies.map((copy) => [copy.node, pick(copy)]));

const verdictOf = (segment: SegmentDiagnosis) => [
  segment.verdict,
  byNode(segment, ({ status }) => status),
];

function adviceOf(segment: SegmentDiagnosis, { steps }: Diagnosis) {
  const ownSteps = steps.filter(
    ({ kind, segments }) => !ERRANDS.includes(kind) && segments.includes(segment.segment),
  );
  const startLosses = steps.flatMap(({ loses = [] }) => loses);
  return {
    copies: byNode(segment, (copy) => [copy.state, copy.need, losesDamage(copy)]),
    lost: joined(segment.lost),
    atRisk: segment.atRisk,
    isInConflict: segment.conflictRecords > 0n,
    steps: [...new Set(ownSteps.map(({ kind }) => kind))],
    startLosses: startLosses.filter((loss) => loss.segment === segment.segment),
  };
}

export const isKnown = ({ notKnown, unsure, copies }: SegmentDiagnosis): boolean =>
  notKnown.length + unsure.length === 0 && copies.every(({ status }) => status !== 'unreadable');
export const kindsOf = ({ steps }: Diagnosis) =>
  [...new Set(steps.map(({ kind }) => kind))].filter((kind) => !ERRANDS.includes(kind));

/** Holds two diagnoses of the same bytes against each other. @returns of how many segments the inventories leave nothing open. */
export function expectSameBothWays(
  byRoots: Diagnosis,
  byInventory: Diagnosis,
  name: string,
): number {
  const openNames = new Set(byInventory.notKnown?.map(({ segment }) => segment));
  const namesIn = ({ segments }: Diagnosis) =>
    segments
      .map(({ segment }) => segment)
      .filter((one) => !openNames.has(one))
      .sort();
  expect(namesIn(byInventory), name).toEqual(namesIn(byRoots));
  for (const segment of byInventory.segments) {
    const truth = byRoots.segments.find(
      (one) => one.segment === segment.segment,
    ) as SegmentDiagnosis;
    const label = `${name}, ${segment.segment} ${segment.control?.state}`;
    expect.soft(verdictOf(segment), label).toEqual(verdictOf(truth));
    if (!isKnown(segment)) continue;
    expect.soft(adviceOf(segment, byInventory), label).toEqual(adviceOf(truth, byRoots));
  }
  if (openNames.size === 0 && byInventory.segments.every(isKnown))
    expect.soft(kindsOf(byInventory), name).toEqual(kindsOf(byRoots));
  return byInventory.segments.filter(isKnown).length;
}
