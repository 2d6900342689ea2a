import { join } from 'node:path';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import type { DiagnoseRequest } from '../../../src/operations/diagnose/survey.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import {
  DEFAULT_RANGE_RULE,
  type RangeRule,
} from '../../../src/policy/segment/model/digested-range.js';
import type { FaultyCluster, FaultySegment } from '../clusters/faulty-cluster.js';
import { writeRecordInventory } from '../clusters/inventories.js';
import { expect } from 'vitest';
import { does, type StepKind } from '../../../src/policy/advice/steps/step.js';
import { truncatesCorruption } from '../../../src/policy/segment/findings/segments.js';
import { mergeRanges } from '../../../src/basics/offset-ranges.js';
import type {
  CopyDiagnosis,
  SegmentDiagnosis,
} from '../../../src/policy/segment/assess/diagnose-segment.js';
import { MISHAPS, MISHAP_SEGMENT, healthyCluster, type MishapName } from '../clusters/mishaps.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { tempDirectory } from '../disk/temp.js';

/** Steps that only transfer files between hosts or repeat a check. */
const AUXILIARY_STEPS: readonly StepKind[] = ['salvage', 'copy', 'unpack', 'inventory', 'diagnose'];

const byNode = <T>({ copies }: SegmentDiagnosis, pick: (copy: CopyDiagnosis) => T) =>
  Object.fromEntries(copies.map((copy) => [copy.node, pick(copy)]));

const verdictOf = (segment: SegmentDiagnosis) => [
  segment.verdict,
  byNode(segment, ({ status }) => status),
];

function adviceOf(segment: SegmentDiagnosis, { steps }: Diagnosis) {
  const ownSteps = steps.filter(
    ({ kind, segments }) => !AUXILIARY_STEPS.includes(kind) && segments.includes(segment.segment),
  );
  const startLosses = steps.filter(does('start', 'rejoin')).flatMap(({ loses = [] }) => loses);
  return {
    copies: byNode(segment, (copy) => [copy.state, copy.need, truncatesCorruption(copy)]),
    lost: mergeRanges(segment.lost),
    atRisk: segment.atRisk,
    isInConflict: segment.conflictRecords > 0n,
    steps: [...new Set(ownSteps.map(({ kind }) => kind))],
    startLosses: startLosses.filter((loss) => loss.segment === segment.segment),
  };
}

export const isKnown = ({ notKnown, unsure, copies }: SegmentDiagnosis): boolean =>
  notKnown.length + unsure.length === 0 && copies.every(({ status }) => status !== 'unreadable');
export const kindsOf = ({ steps }: Diagnosis) =>
  [...new Set(steps.map(({ kind }) => kind))].filter((kind) => !AUXILIARY_STEPS.includes(kind));

/**
 * Compares two diagnoses of the same data. Returns the number of segments for which the inventories
 * are conclusive.
 */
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
    if (!isKnown(segment)) {
      // Incomplete evidence supports neither a healthy verdict nor additional losses.
      expect.soft(byInventory.summary.isHealthy, label).toBe(false);
      expect
        .soft(mergeRanges([...truth.lost, ...segment.lost]), label)
        .toEqual(mergeRanges(truth.lost));
      continue;
    }
    expect.soft(adviceOf(segment, byInventory), label).toEqual(adviceOf(truth, byRoots));
  }
  if (openNames.size === 0 && byInventory.segments.every(isKnown))
    expect.soft(kindsOf(byInventory), name).toEqual(kindsOf(byRoots));
  return byInventory.segments.filter(isKnown).length;
}

/** A segment state, followed by the faults to inject and the nodes that they affect. */
export type FaultScenario = readonly [FaultySegment['state'], ...(readonly [MishapName, string])[]];

export function clusterAfter([state, ...events]: FaultScenario): FaultyCluster {
  const cluster = healthyCluster(tempDirectory(), state);
  for (const [mishap, nodes] of events)
    for (const node of nodes.split(' '))
      MISHAPS[mishap](join(cluster.directory, node, 'data', MISHAP_SEGMENT));
  return cluster;
}

export async function diagnoseBothWays(
  { directory, roots }: FaultyCluster,
  options: Partial<DiagnoseRequest> = {},
  rule: Partial<RangeRule> = {},
): Promise<[Diagnosis, Diagnosis]> {
  const inventory = await writeRecordInventory(join(directory, 'all.json'), roots, {
    ...DEFAULT_RANGE_RULE,
    ...rule,
  });
  const request = { metadata: [join(directory, 'metadata.json')], ignoreFormat: false, ...options };
  const ask = (sources: Pick<DiagnoseRequest, 'nodes' | 'inventories'>) =>
    diagnose(withoutProcesses(nodeDisk), { ...request, ...sources }, inProcessRunner(nodeDisk));
  return [
    await ask({ nodes: [...roots].map(([node, root]) => ({ node, root })) }),
    await ask({ nodes: [], inventories: [inventory] }),
  ];
}
