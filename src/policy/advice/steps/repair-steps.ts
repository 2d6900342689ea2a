import type { Command, GivenOption } from '../../commands/command-call.js';
import { truncatesCorruption } from '../../segment/findings/segments.js';
import {
  countOffsets,
  subtractFromRange,
  type OffsetRange,
  subtractRanges,
} from '../../../basics/offset-ranges.js';
import { addTransferSteps, needsFullCopies } from './transfer-steps.js';
import { hasLogFile } from '../../segment/assess/copy-state.js';
import { addConflictStep, moveStrayCopies } from './conflict-steps.js';
import { intactOffsetsIn, type SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import {
  repairCommands,
  PLACEHOLDER_OPTIONS,
  RECONSTRUCT_OPTIONS,
  type HostCommands,
} from './repair-commands.js';
import { APPLY, byHost, optionsOn, withExplicitNodes, type StepInputs } from './step-inputs.js';
import { count } from '../../../basics/counting.js';
import type { Choice } from './step.js';
import type { StepList } from './step-list.js';
import {
  copiesThatNeed,
  copiesWhere,
  fullyKnown,
  namedSegments,
  replicasOf,
  type TargetCopy,
} from './target-copies.js';
import { withinSeal } from '../../segment/assess/stray-copies.js';
import { canBePadded, isPastEnd } from '../../metadata/consumer-gaps.js';
import { isMetadataOutdated } from './outdated-metadata.js';
import { splitNodeValue } from '../../commands/node-value.js';
import { sealIn } from '../../segment/model/compare-verdict.js';
import { lostRecordsOf } from './lost-records.js';

/** Segments whose replicas converge only after resolving a conflict or inserting placeholders. */
export function convergingSegments(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): SegmentDiagnosis[] {
  return fullyKnown(segments).filter(
    (segment) =>
      segment.control !== null &&
      (segment.conflictRecords > 0n || mayHaveLostRecords(segment, inputs)),
  );
}

/** Exported ranges did not repair the segment. Only a repair with full copies can show why. */
function isUnexplained(segment: SegmentDiagnosis, inputs: StepInputs): boolean {
  return inputs.wholeCopies && needsFullCopies(segment, inputs);
}

function mayHaveLostRecords(segment: SegmentDiagnosis, inputs: StepInputs): boolean {
  return segment.lost.length + segment.unsure.length > 0 || isUnexplained(segment, inputs);
}

/** Adds the heal, repair, decide, settle and fill steps that bring the replicas in sync. */
export function addRepairSteps(
  steps: StepList,
  diagnoses: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  const knownSegments = new Set(fullyKnown(diagnoses));
  // Do not resync an active segment while a copy is unavailable: that copy may be the longest.
  const segments = diagnoses.filter(
    (segment) => segment.control?.state !== 'active' || knownSegments.has(segment),
  );
  if (inputs.isRemote) addTransferSteps(steps, segments, inputs);

  const decidesLosses = !isMetadataOutdated(inputs);
  // No backup has an offset that was never written. An expired copy would only seem to have it.
  const damagedSegments = [...knownSegments].filter(
    ({ control, lost, unwritten = [], copies }) =>
      (control !== null && subtractRanges(lost, unwritten).length > 0) ||
      copies.some(truncatesCorruption),
  );
  // One dry run is enough, because every host would report the same result.
  const samples = inputs.isRemote
    ? damagedSegments.flatMap((segment) => replicasOf([segment]).slice(0, 1))
    : replicasOf(damagedSegments);
  for (const { copies: group, ...step } of repairCommands(
    samples,
    damagedSegments,
    RECONSTRUCT_OPTIONS,
    inputs,
  ))
    if (decidesLosses) steps.addFor(group, { action: 'heal', ...step });

  const targets = segments.flatMap((segment) => {
    const copiesToRepair = copiesThatNeed([segment], 'repair');
    const isForAll =
      isUnexplained(segment, inputs) ||
      (copiesToRepair.length > 0 && needsFullCopies(segment, inputs));
    return isForAll ? replicasOf([segment]) : copiesToRepair;
  });
  // Try to reconstruct a corrupt tail before truncating it.
  const healableNames = new Set(damagedSegments.map(({ segment }) => segment));
  for (const heals of [true, false]) {
    const copies = targets.filter(({ segment }) => healableNames.has(segment) === heals);
    const how = heals ? [...RECONSTRUCT_OPTIONS, APPLY] : [APPLY];
    for (const { copies: group, ...step } of repairCommands(copies, segments, how, inputs)) {
      const lostRecords = countOffsets(
        segmentsOfCopies(segments, group).flatMap(({ truncated = [] }) => truncated),
      );
      steps.addFor(group, {
        action: 'repair',
        ...step,
        ...(group.some(({ copy }) => truncatesCorruption(copy)) && { removesData: true }),
        ...(lostRecords > 0n && { lostRecords }),
      });
    }
  }
  const unions = convergingSegments(segments, inputs);
  for (const segment of unions) {
    if (segment.conflictRecords > 0n || isUnexplained(segment, inputs))
      addConflictStep(steps, segment, mayHaveLostRecords(segment, inputs), inputs);
  }
  addSettleSteps(steps, segments, inputs);
  const undisputed = unions.filter(({ conflictRecords }) => conflictRecords === 0n);
  if (decidesLosses) addPlaceholderSteps(steps, undisputed, inputs);
  const unexplained = undisputed.filter((segment) => isUnexplained(segment, inputs));
  for (const { copies, ...step } of moveStrayCopies(unexplained, inputs))
    steps.addFor(copies, { action: 'move_strays', ...step });
}

/** Asks the operator to rewind the groups whose positions placeholders cannot reach. */
export function addRewindStep(steps: StepList, inputs: StepInputs): void {
  const { consumerGroups, snapshot, nodes, running } = inputs;
  const awaitsStart = running.length < nodes.size;
  const gaps = consumerGroups.filter(
    (gap) => isPastEnd(gap, snapshot, awaitsStart) && !canBePadded(gap, snapshot),
  );
  if (gaps.length === 0) return;
  const segments = [...new Set(gaps.map(({ segment }) => segment))];
  steps.add({ action: 'rewind_groups', segments, consumerGroups: gaps });
}

function segmentsOfCopies(
  segments: readonly SegmentDiagnosis[],
  copies: readonly TargetCopy[],
): SegmentDiagnosis[] {
  const names = new Set(copies.map(({ segment }) => segment));
  return segments.filter(({ segment }) => names.has(segment));
}

function lossyChoice(when: string, { host, commands }: HostCommands): Choice {
  return { when, loss: 'certain', host, commands };
}

function addPlaceholderSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  // A segment with no files may be on unmounted volumes, so the operator must confirm the loss.
  for (const [isGone, group] of Map.groupBy(segments, ({ copies }) => !copies.some(hasLogFile))) {
    for (const step of repairCommands(
      replicasOf(group),
      group,
      [...PLACEHOLDER_OPTIONS, APPLY],
      inputs,
    )) {
      const ownSegments = segmentsOfCopies(group, step.copies);
      const lostRecords = countOffsets(
        ownSegments.flatMap((one) => lostRecordsOf(one, inputs.snapshot)),
      );
      const unwrittenOffsets = countOffsets(ownSegments.flatMap(({ unwritten = [] }) => unwritten));
      const purgedRecords =
        countOffsets(ownSegments.flatMap(({ lost }) => lost)) - lostRecords - unwrittenOffsets;
      const unproven = ownSegments.flatMap((one) => one.unproven ?? []);
      const unprovenRecords = countOffsets(
        unproven.flatMap(({ kept, offsets }) => (kept ? offsets : [])),
      );
      const when = `Only if every copy is permanently lost, to accept the loss of ${count(lostRecords, 'record')}`;
      steps.addFor(step.copies, {
        action: 'fill',
        host: step.host,
        ...(isGone ? { choices: [lossyChoice(when, step)] } : { commands: step.commands }),
        lostRecords,
        ...(purgedRecords > 0n && { purgedRecords }),
        ...(unwrittenOffsets > 0n && { unwrittenOffsets }),
        ...(unprovenRecords > 0n && { unprovenRecords }),
        keptRecords: countOffsets(ownSegments.flatMap(recordsAfterLoss)),
        ...(ownSegments.some(({ lost, unsure }) => lost.length === 0 || unsure.length > 0) && {
          cause: 'not_known',
        }),
      });
    }
  }
}

/** Intact records that are unreadable because an earlier record is lost. */
function recordsAfterLoss({ control, copies, lost }: SegmentDiagnosis): OffsetRange[] {
  const [hole] = lost;
  if (!hole) return [];
  const seal = sealIn(control);
  const offsets = seal ? withinSeal(intactOffsetsIn(copies), seal) : intactOffsetsIn(copies);
  return offsets.flatMap((range) =>
    subtractFromRange(range, [{ first: 0n, last: hole.last }, ...lost.slice(1)]),
  );
}

function addSettleSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  // Without --segment, settle could truncate records needed by a divergent or incomplete segment.
  const listAll =
    copiesWhere(segments, ({ need }) => ['keep', 'decide', 'retake', 'look'].includes(need))
      .length > 0;
  for (const [host, targets] of byHost(copiesThatNeed(segments, 'settle'), inputs)) {
    steps.addFor(targets, {
      action: 'settle',
      host,
      commands: settleCommands(host, targets, listAll, inputs),
    });
  }
  const overruns = copiesThatNeed(
    segments.filter((segment) => segment.unowned.length > 0),
    'retake',
  );
  for (const [host, targets] of byHost(overruns, inputs)) {
    const records = countOffsets(
      segmentsOfCopies(segments, targets).flatMap(({ unowned }) => unowned),
    );
    const choice: Choice = {
      when: `Only if the refreshed metadata is unchanged, to discard up to ${count(records, 'record')} that it assigns to no segment`,
      loss: 'certain',
      host,
      commands: settleCommands(host, targets, true, inputs),
    };
    steps.addFor(targets, { action: 'settle', host, cause: 'unowned', choices: [choice] });
  }
}

export function settleCommands(
  host: string | null,
  copies: readonly TargetCopy[],
  listAll: boolean,
  inputs: StepInputs,
): Command[] {
  const isPartial = host !== null || inputs.absent.length + inputs.without.length > 0;
  const rottenNames = new Set(
    copies.flatMap(({ segment, copy }) => (copy.keepsRot ? segment : [])),
  );
  const idleNodes = inputs.nonReplicaNodes.filter((node) =>
    copies.every(({ copy }) => copy.node !== node),
  );
  return [...Map.groupBy(copies, ({ segment }) => rottenNames.has(segment))].map(
    ([dropsRot, targets]) => {
      const options = [
        ...withoutNodes(optionsOn(host, inputs), idleNodes),
        ...namedSegments(targets, listAll || dropsRot),
        { flag: '--all' },
        ...(isPartial ? [{ flag: '--partial' }] : []),
        ...(dropsRot ? [{ flag: '--drop-rot' }] : []),
        APPLY,
      ];
      return { name: 'settle', options };
    },
  );
}

/** Removes --node options. Settle rejects a node that is in no replica set as a likely typo. */
function withoutNodes(
  options: readonly GivenOption[],
  nodes: readonly string[],
): readonly GivenOption[] {
  if (nodes.length === 0) return options;
  return withExplicitNodes(options).filter(
    ({ flag, value = '' }) =>
      flag !== '--node' || !nodes.some((node) => splitNodeValue(value)?.node === node),
  );
}
