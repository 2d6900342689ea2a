/* The lossless commands that need a path which only the operator knows. */
import { withOptions, withoutOptions, type CommandCall } from '../../commands/command-call.js';
import type { Remedy } from '../../commands/remedy.js';
import type { PlanCommands } from '../plan/plan-steps.js';
import type { Step } from '../steps/step.js';

/** Each command has a placeholder. Only the text shows them, because programs run `next` and the steps as they are. */
export interface Templates {
  /** Plans again with `--metadata FILE`. */
  readonly metadata?: CommandCall;
  /** Plans again with `--donor BACKUP`. */
  readonly donor?: CommandCall;
}

/** Whether the step asks for the metadata because the diagnosis had none. */
export function suppliesMetadata({ action, segments, commands }: Step): boolean {
  return action === 'fetch_metadata' && segments.length === 0 && commands.length > 0;
}

export function metadataTemplate({ diagnose }: PlanCommands): CommandCall {
  const call = withoutOptions(diagnose([]), ['--metadata']);
  return withOptions(call, [{ flag: '--metadata', value: 'FILE' }]);
}

/** Whether a backup could make the decision unnecessary. */
export function acceptsLoss({ dataLoss, options }: Remedy): boolean {
  return dataLoss && options.some(({ flag }) => flag === '--fill-lost');
}

export function donorTemplate({ diagnose }: PlanCommands): CommandCall {
  return diagnose([{ flag: '--donor', value: 'BACKUP' }]);
}
