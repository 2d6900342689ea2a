/* Compares a selected batch with the volumes, and asks `authorize` about the seal of each copy. Writes nothing. */
import type { Disk } from '../../disk/disk.js';
import { withEvidence } from '../../engine/overruns/observe-cluster.js';
import { failedCopiesOf, type OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { reviewBatch, type BatchReview } from '../../engine/overruns/review-batch.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import {
  authorize,
  type Refusal,
  type SealEvidence,
  type Verdict,
} from '../../policy/metadata/authorize.js';
import { newerSegments, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { BatchMajorities } from '../../policy/metadata/batch-majorities.js';
import { unownedAfter } from '../../policy/metadata/check-seal.js';
import { recordSizesOf } from '../../policy/metadata/cluster-files.js';
import { refuseTruncation } from '../../policy/metadata/protected-overruns.js';
import type { BatchReading } from '../../policy/overruns/batch-alarms.js';
import type { BatchSource, SelectedBatch, SelectedCopy } from './selected-batch.js';

export interface CheckedCopy extends SelectedCopy {
  /** The result of `authorize`: a permit to change the copy, or a refusal. */
  readonly verdict: Verdict;
  /** Set beside a permit if the copy belongs to a majority that exceeds the seal. It may then only be fenced. */
  readonly truncationRefusal: Refusal | null;
}

/**
 * Offsets after a segment's sealed end that the metadata assigns to no other segment. Example: s0 is sealed at
 * offset 15 and s1 starts at 20, so offsets 15 to 19 are unowned. A gap that an expiry explains does not count.
 */
export type UnownedOffsets = OffsetRange & { readonly segment: string };

export interface CheckedBatch extends Pick<
  SelectedBatch,
  'source' | 'state' | 'counts' | 'sizeFindings'
> {
  readonly copies: readonly CheckedCopy[];
  readonly unowned: readonly UnownedOffsets[];
  /** The findings that the comparison with the volumes adds to `sizeFindings`. */
  readonly volumeFindings: BatchFindings;
  readonly errors: readonly Problem[];
  /** The summary that `readSteadily` compares with that of the previous reading. */
  readonly reading: BatchReading;
}

export async function checkBatch(
  disk: Disk,
  inputs: OverrunInputs,
  batch: SelectedBatch,
  dropRot: boolean,
): Promise<CheckedBatch> {
  const { source, state, counts, sizeFindings } = batch;
  const hasRunningNodes = batch.reading.running.length > 0;

  const compareWithVolumes = async (evidence: SealEvidence) => {
    const blankSpace = dropRot ? 'verified' : 'beside_overrun';
    const majorities = new BatchMajorities(evidence, batch.supplied, blankSpace);
    const copies = batch.copies.map((selected) => authorizeCopy(evidence, majorities, selected));
    const unowned = unownedOffsets(evidence);
    const newer = hasRunningNodes ? newerSegments(evidence) : [];
    const review = await reviewOf(evidence, source, inputs);
    return { copies, sealFindings: majorities.findings(), unowned, newer, review };
  };
  const checked = await withEvidence(disk, inputs, batch, compareWithVolumes);
  const { copies, sealFindings, unowned, newer, review } = checked;
  const errors = [...batch.errors, ...review.staleMetadataErrors];

  // A host that has failed is no reason to read again.
  const hostErrors = inputs.remoteMeasurement?.errors ?? [];

  // A copy that its node deletes during the reading looks unreadable, and so can seem to complete a majority.
  const refused = copies.filter(
    ({ verdict, truncationRefusal }) => verdict.kind === 'refused' || truncationRefusal !== null,
  );
  const reading = {
    ...batch.reading,
    newer,
    selected: copies.map(({ copy }) => copy),
    refused: refused.map(({ copy }) => copy),
    unresolved: sizeFindings.unresolvedCopies ?? [],
    errors: errors.filter((error) => !hostErrors.includes(error)),
  };

  const volumeFindings = { ...sealFindings, ...review.findings };
  return { source, state, counts, sizeFindings, copies, unowned, volumeFindings, errors, reading };
}

function authorizeCopy(
  evidence: SealEvidence,
  majorities: BatchMajorities,
  selected: SelectedCopy,
): CheckedCopy {
  const { copy, saved, unreadNodes } = selected;
  const claim = { segment: copy.segment, saved, unreadNodes };
  const verdict = authorize(evidence, claim);
  const exceeded = majorities.examine(claim);
  if (verdict.kind === 'refused') return { ...selected, verdict, truncationRefusal: null };

  const truncationRefusal = refuseTruncation(evidence, claim, exceeded, [copy.replica]);
  return { ...selected, verdict, truncationRefusal };
}

async function reviewOf(
  evidence: SealEvidence,
  source: BatchSource,
  inputs: OverrunInputs,
): Promise<Pick<BatchReview, 'findings' | 'staleMetadataErrors'>> {
  if (source.kind === 'saved') return { findings: source.findings, staleMetadataErrors: [] };

  const options = { failed: failedCopiesOf(inputs), ignores: [] };
  return reviewBatch(evidence, source.measurement, source.plan, options);
}

function unownedOffsets({ snapshot, files }: SealEvidence): UnownedOffsets[] {
  if (!snapshot?.unowned) return [];

  const gaps: UnownedOffsets[] = [];
  for (const segment of snapshot.unowned.keys()) {
    const gap = unownedAfter(segment, snapshot, () => recordSizesOf(files.copiesOf(segment)));
    if (gap) gaps.push({ segment, ...gap });
  }
  return gaps;
}
