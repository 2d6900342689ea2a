import type { Diagnosis } from '../diagnose/diagnosis.js';
import { itemAt } from '../../basics/lists.js';
import { renderCommand, type CommandCall } from '../../policy/commands/command-call.js';
import { combineDecisions } from '../../policy/advice/next/decisions.js';
import { openDecisions } from '../../policy/advice/plan/plan-steps.js';
import type { KeepingChoice, PlanAdvice } from '../../policy/advice/plan/plan.js';
import { preferring, segmentOptions } from '../../policy/advice/plan/segment-options.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import type { StagedCluster } from './stage-segments.js';

/** @param trusted the segments whose doubts `--trust-metadata` removed before they were staged. */
export function planAdvice(
  request: PlanInvocation,
  { batches, effects }: StagedCluster,
  diagnosis: Pick<Diagnosis, 'exceededSeals'>,
  trusted: readonly string[],
  open: Parameters<typeof openDecisions>[0],
): PlanAdvice {
  const effective = [
    ...trusted.map((segment) => ({ flag: '--trust-metadata', segment })),
    ...batches.flatMap((batch) => batch.effective),
  ];
  const ineffectiveOptions = segmentOptions(request.choices).filter(({ flag, segment }) =>
    effective.every((option) => option.flag !== flag || option.segment !== segment),
  );
  const alternatives = batches
    .flatMap((batch) => batch.keeping)
    .map((choice) => ({ ...choice, command: renderCommand(keepingCall(request, choice)) }));
  const decisions = combineDecisions(openDecisions(open));
  const truncated = new Set(effects.overruns.map(({ segment }) => segment));
  const exceededSeals = diagnosis.exceededSeals?.filter((segment) => truncated.has(segment)) ?? [];
  return {
    ...(decisions.length > 0 && { decisions }),
    ...(alternatives.length > 0 && { alternatives }),
    ...(ineffectiveOptions.length > 0 && { ineffectiveOptions }),
    ...(effects.expired.length > 0 && { expiredRecords: effects.expiredRecords }),
    ...(exceededSeals.length > 0 && { exceededSeals }),
  };
}

/** The command that writes the plan with this choice. */
export function keepingCall(request: PlanInvocation, choice: KeepingChoice): CommandCall {
  const history = { segment: choice.segment, node: itemAt(choice.nodes, 0) };
  const choices = preferring(request.choices, history, choice);
  return planCommands({ ...request, choices }).diagnose([]);
}
