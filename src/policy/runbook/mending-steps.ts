import { callWords, type GivenOption } from '../common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { losesDamage } from '../findings/segments/damage-cut-off.js';
import { countOffsets, without, type Stretch } from '../common/offset-ranges.js';
import { addCarrying, goesWhole } from './carrying.js';
import { hasLogFile } from '../assess/copy-state.js';
import { addDecision } from './deciding.js';
import { wholeIn, type SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { repairCommands, FILLING, REMAKING, type HostCommands } from './repair-commands.js';
import { APPLY, byHost, optionsOn, withNodesWritten, type StepInputs } from './step-inputs.js';
import { count } from '../../basics/counting.js';
import {
  DATA_LOSS,
  copiesThatNeed,
  copiesWhere,
  fullyKnown,
  namedSegments,
  replicasOf,
  type Choice,
  type DueCopy,
  type StepList,
} from './step.js';
import { withinSeal } from '../assess/stray-copies.js';

/** Segments whose replicas converge only after resolving a conflict or inserting placeholders. */
export function unitedSegments(
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): SegmentDiagnosis[] {
  return fullyKnown(segments).filter(
    (segment) =>
      segment.control !== null && (segment.conflictRecords > 0n || mayLack(segment, plan)),
  );
}

/** Exported ranges did not repair the segment. Only a repair with full copies can show why. */
function isUnexplained(segment: SegmentDiagnosis, plan: StepInputs): boolean {
  return plan.wholeCopies && goesWhole(segment, plan);
}

function mayLack(segment: SegmentDiagnosis, plan: StepInputs): boolean {
  return segment.lost.length + segment.unsure.length > 0 || isUnexplained(segment, plan);
}

/** Adds the heal, repair, decide, settle and fill steps that bring the replicas in sync. */
export function addMending(
  steps: StepList,
  diagnoses: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const knownSegments = new Set(fullyKnown(diagnoses));
  // Do not resync an active segment while a copy is unavailable: that copy may be the longest.
  const segments = diagnoses.filter(
    (segment) => segment.control?.state !== 'active' || knownSegments.has(segment),
  );
  if (plan.isApart) addCarrying(steps, segments, plan);

  const damagedSegments = [...knownSegments].filter(
    ({ control, lost, copies }) =>
      (control !== null && lost.length > 0) || copies.some(losesDamage),
  );
  // One dry run is enough, because every host would report the same result.
  const samples = plan.isApart
    ? damagedSegments.flatMap((segment) => replicasOf([segment]).slice(0, 1))
    : replicasOf(damagedSegments);
  for (const { copies: group, ...step } of repairCommands(samples, damagedSegments, REMAKING, plan))
    steps.addFor('heal', group, step);

  const targets = segments.flatMap((segment) => {
    const needyCopies = copiesThatNeed([segment], 'repair');
    const isForAll =
      isUnexplained(segment, plan) || (needyCopies.length > 0 && goesWhole(segment, plan));
    return isForAll ? replicasOf([segment]) : needyCopies;
  });
  // Try to reconstruct a corrupt tail before truncating it.
  const healableNames = new Set(damagedSegments.map(({ segment }) => segment));
  for (const heals of [true, false]) {
    const copies = targets.filter(({ segment }) => healableNames.has(segment) === heals);
    const how = heals ? [...REMAKING, APPLY] : [APPLY];
    for (const { copies: group, ...step } of repairCommands(copies, segments, how, plan))
      steps.addFor('repair', group, step);
  }
  const unions = unitedSegments(segments, plan);
  for (const segment of unions) {
    if (segment.conflictRecords > 0n || isUnexplained(segment, plan))
      addDecision(steps, segment, mayLack(segment, plan), plan);
  }
  addSettling(steps, segments, plan);
  addFilling(
    steps,
    unions.filter(({ conflictRecords }) => conflictRecords === 0n),
    plan,
  );
}

function choiceOf(when: string, { host, commands }: HostCommands): Choice {
  return { when, host, commands };
}

function addFilling(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  // A segment with no files may be on unmounted volumes, so the operator must confirm the loss.
  for (const [isGone, group] of groupBy(segments, ({ copies }) => !copies.some(hasLogFile))) {
    for (const step of repairCommands(replicasOf(group), group, [...FILLING, APPLY], plan)) {
      const names = new Set(step.copies.map(({ segment }) => segment));
      const ownSegments = group.filter(({ segment }) => names.has(segment));
      const lostRecords = countOffsets(ownSegments.flatMap(({ lost }) => lost));
      const when = `${DATA_LOSS}only if every copy is permanently lost, to accept the loss of ${count(lostRecords, 'record')}`;
      steps.addFor('fill', step.copies, {
        host: step.host,
        ...(isGone ? { choices: [choiceOf(when, step)] } : { commands: step.commands }),
        lostRecords,
        keptRecords: countOffsets(ownSegments.flatMap(behindLoss)),
        ...(ownSegments.some(({ lost, unsure }) => lost.length === 0 || unsure.length > 0) && {
          cause: 'not_known',
        }),
      });
    }
  }
}

/** Intact records that are unreadable because an earlier record is lost. */
function behindLoss({ control, copies, lost }: SegmentDiagnosis): Stretch[] {
  const [hole] = lost;
  if (!hole) return [];
  const offsets =
    control?.state === 'sealed' ? withinSeal(wholeIn(copies), control) : wholeIn(copies);
  return offsets.flatMap((stretch) =>
    without(stretch, [{ first: 0n, last: hole.last }, ...lost.slice(1)]),
  );
}

function addSettling(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  // Without --segment, settle could truncate records needed by a divergent or incomplete segment.
  const namesEach =
    copiesWhere(segments, ({ need }) => ['keep', 'decide', 'retake', 'look'].includes(need))
      .length > 0;
  for (const [host, targets] of byHost(copiesThatNeed(segments, 'settle'), plan)) {
    steps.addFor('settle', targets, {
      host,
      commands: settleCommands(host, targets, namesEach, plan),
    });
  }
  const overruns = copiesThatNeed(
    segments.filter((segment) => segment.unowned.length > 0),
    'retake',
  );
  for (const [host, targets] of byHost(overruns, plan)) {
    const names = new Set(targets.map(({ segment }) => segment));
    const records = countOffsets(
      segments.flatMap(({ segment, unowned }) => (names.has(segment) ? unowned : [])),
    );
    const choice = {
      when: `${DATA_LOSS}only if the refreshed metadata is unchanged, to discard up to ${count(records, 'record')} that it assigns to no segment`,
      host,
      commands: settleCommands(host, targets, true, plan),
    };
    steps.addFor('settle', targets, { host, cause: 'unowned', choices: [choice] });
  }
}

function settleCommands(
  host: string | null,
  copies: readonly DueCopy[],
  namesEach: boolean,
  plan: StepInputs,
): string[][] {
  const isPartial = host !== null || plan.absent.length + plan.without.length > 0;
  const rottenNames = new Set(
    copies.flatMap(({ segment, copy }) => (copy.keepsRot ? segment : [])),
  );
  return [...groupBy(copies, ({ segment }) => rottenNames.has(segment))].map(
    ([dropsRot, targets]) => {
      const options = [
        ...withoutNodes(optionsOn(host, plan), plan.strangers),
        ...namedSegments(targets, namesEach || dropsRot),
        { flag: '--all' },
        ...(isPartial ? [{ flag: '--partial' }] : []),
        ...(dropsRot ? [{ flag: '--drop-rot' }] : []),
        APPLY,
      ];
      return callWords({ name: 'settle', options });
    },
  );
}

/** Removes --node options. Settle rejects a node that is in no replica set as a likely typo. */
function withoutNodes(
  options: readonly GivenOption[],
  nodes: readonly string[],
): readonly GivenOption[] {
  if (nodes.length === 0) return options;
  return withNodesWritten(options).filter(
    ({ flag, value = '' }) =>
      flag !== '--node' || !nodes.some((node) => value.startsWith(`${node}=`)),
  );
}
