/* Derives the findings that settling cannot fix, for `plan-overrun` and `settle`. Writes nothing. */
import { copyName } from '../../control-plane/copy-key.js';
import { authorize, type Refusal, type SealEvidence } from '../../policy/metadata/authorize.js';
import {
  batchFindings,
  segmentsOf,
  unsealedSegments,
  type BatchFindings,
} from '../../policy/metadata/batch-findings.js';
import { expiryFindings, type ExpiryFindings } from '../../policy/metadata/expiry.js';
import {
  findHiddenOverruns,
  hiddenOverrunText,
  type HiddenOverrun,
} from '../../policy/metadata/hidden-overruns.js';
import { adviceToUpdate } from '../../policy/metadata/remedies.js';
import type { StalenessReason } from '../../policy/metadata/staleness.js';
import type { OverrunPlan } from '../../policy/overruns/overrun-plan.js';
import { advisedProblem, metadataProblem } from '../cluster/cluster-files.js';
import { runCooperatively } from '../runtime/event-loop.js';
import type { Problem } from '../runtime/problem.js';
import type { Measurement } from './measure-copies.js';
import { LOST_OFFSETS } from '../../policy/metadata/lost-offsets.js';

export interface BatchReview {
  readonly findings: BatchFindings;
  /** One for each segment that may have been sealed since the metadata was saved. */
  readonly staleMetadataErrors: readonly Problem[];
  /** The active segments whose only doubt is one that the command ignores. */
  readonly unreportedSegments: readonly string[];
}

interface ReviewOptions {
  /** The copies of `--failed`, as `SEGMENT/NODE`. Their overruns are not reported. */
  readonly failed: ReadonlySet<string>;
  /** The doubts about an active segment that this command does not report. */
  readonly ignores: readonly StalenessReason[];
}

type ReviewedBatch = OverrunPlan & ExpiryFindings;

/** `planUncheckedBatch` reports these, and only if they can hide a finding. */
const REPORTED_ELSEWHERE: readonly StalenessReason[] = ['uncertain', 'contradicted'];

/** Looks at the segments that the batch has skipped, and at the nodes that it has not read. */
export async function reviewBatch(
  evidence: SealEvidence,
  measurement: Measurement,
  batch: ReviewedBatch,
  { failed, ignores }: ReviewOptions,
): Promise<BatchReview> {
  const { selectedMetadata, supplied, skippedExpired } = measurement;
  const { skipped } = batch;

  // Old metadata lacks the latest seals, so a segment without a seal can still be overrun.
  const search = findHiddenOverruns(evidence, unsealedSegments(skipped), logicalSizes(measurement));
  const found = await runCooperatively(search);
  const hidden = found.filter((copy) => !failed.has(copyName(copy)));
  const hiddenOverruns = hidden.map(({ replica, segment }) => ({ replica, segment }));

  const findings = {
    ...batchFindings(evidence, { selectedMetadata, supplied, skipped }),
    ...(hiddenOverruns.length > 0 && { hiddenOverruns }),
    ...(skippedExpired.length > 0 && { skippedExpired }),
    ...findExpiries(evidence, measurement, batch),
  };

  // A hidden overrun has an error of its own. `authorize` says whether any other active segment looks sealed.
  const hiddenErrors = hidden.map((copy) => hiddenOverrunProblem(copy, evidence));
  const reported = new Set(segmentsOf(hidden));
  const active = segmentsOf(skipped.filter(({ reason }) => reason === 'active'));
  const unreported = active.filter((segment) => !reported.has(segment));
  const doubted = pathsOf(stalenessProblems(evidence, unreported, REPORTED_ELSEWHERE));
  const activeErrors = stalenessProblems(evidence, doubted, [...ignores, ...REPORTED_ELSEWHERE]);
  const unreportedSegments = [...new Set(doubted).difference(new Set(pathsOf(activeErrors)))];

  return { findings, staleMetadataErrors: [...hiddenErrors, ...activeErrors], unreportedSegments };
}

function pathsOf(problems: readonly Problem[]): string[] {
  return problems.map(({ path }) => path);
}

/** The sizes that need no second read, by node. */
function logicalSizes({ supplied }: Measurement) {
  const nodes = supplied.filter(({ hasLogicalSizes }) => hasLogicalSizes);
  return new Map(nodes.map(({ node, copies }) => [node, copies]));
}

/** Checks whether an expiry explains the segments whose copies are short or missing. */
function findExpiries(
  evidence: SealEvidence,
  { skippedExpired }: Measurement,
  { short, unreached, expiredSegments = [] }: ReviewedBatch,
): ExpiryFindings {
  const incomplete = [
    ...skippedExpired,
    ...expiredSegments,
    ...segmentsOf([...short, ...unreached]),
  ];
  return expiryFindings(incomplete.map((segment) => [segment, evidence.expiry.of(segment)]));
}

function hiddenOverrunProblem(copy: HiddenOverrun, evidence: SealEvidence): Problem {
  // The nodes with the next segment have outlived the failover, so they can supply newer metadata.
  const nodes = evidence.files.copiesOf(copy.next).map(({ node }) => node);
  // The next segment may be a leftover. Only a write quorum proves that the metadata is old.
  const isOutdated = evidence.check?.lacksAcknowledgedSegment() === true;

  const finding = hiddenOverrunText(copy);
  const advice = adviceToUpdate(copy.segment, finding, evidence, { isOutdated, nodes });
  return advisedProblem(advice, evidence.snapshot);
}

function stalenessProblems(
  evidence: SealEvidence,
  segments: readonly string[],
  ignores: readonly StalenessReason[],
): Problem[] {
  const problems: Problem[] = [];
  for (const segment of segments) {
    // These segments are not changed, and reading their manifests would slow down every run.
    const verdict = authorize(evidence, { segment, ignores: [...ignores, 'lost_offsets'] });
    if (verdict.kind === 'refused') problems.push(refusalProblem(segment, verdict));
  }
  return problems;
}

export function refusalProblem(segment: string, { reason, message, advice }: Refusal): Problem {
  const problem = metadataProblem(segment, message, advice);
  return reason === 'lost_offsets' ? { ...problem, code: LOST_OFFSETS } : problem;
}
