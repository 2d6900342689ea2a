/* Places the commands that have a placeholder before the alternatives that give a worse result. */
import type { NextCommand } from '../../basics/next-command.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { renderCommand, type CommandCall } from '../../policy/commands/command-call.js';
import { suppliesMetadata } from '../../policy/advice/next/templates.js';
import { does, type Step } from '../../policy/advice/steps/step.js';

const WITH_METADATA = 'Plan again with the metadata. Replace FILE with its path';
const WITH_DONOR =
  'If you have a backup, plan again to restore the records from it. Replace BACKUP with its directory or tar archive';

/** The metadata comes before every next command, and a backup before the first one that loses data. */
export function nextWithTemplates({ next = [], templates = {} }: Diagnosis): NextCommand[] {
  const entry = (call: CommandCall | undefined, text: string): NextCommand[] =>
    call ? [{ command: renderCommand(call), dataLoss: false, reason: `${text}.` }] : [];
  return [
    ...entry(templates.metadata, WITH_METADATA),
    ...next.filter(({ dataLoss }) => !dataLoss),
    ...entry(templates.donor, WITH_DONOR),
    ...next.filter(({ dataLoss }) => dataLoss),
  ];
}

/** Each command becomes the first choice of the first step that it can resolve. */
export function stepsWithTemplates({ steps, templates = {} }: Diagnosis): Step[] {
  const hasPlaceholders = (step: Step): boolean =>
    does('plan_fill')(step) || (step.choices ?? []).some((one) => one.history?.needsPlaceholders);
  const offers = [
    { step: steps.find(suppliesMetadata), call: templates.metadata, when: WITH_METADATA },
    { step: steps.find(hasPlaceholders), call: templates.donor, when: WITH_DONOR },
  ];
  return steps.map((step) => {
    const { call, when = '' } = offers.find((offer) => offer.step === step) ?? {};
    if (!call) return step;
    return { ...step, choices: [{ when, host: null, commands: [call] }, ...(step.choices ?? [])] };
  });
}
