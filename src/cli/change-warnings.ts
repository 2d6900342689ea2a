import type { RepairListener } from '../operations/repair/repair.js';
import type { SettleListener } from '../operations/settle/settle.js';
import { sessionWarnings } from '../output/write-warnings.js';
import type { Context } from './context.js';
import type { RunnerOptions } from './options/common.js';
import { legalHoldText } from '../policy/metadata/staleness.js';

/** Returns a function that warns once for each topic, even with --quiet. */
export function legalHoldWarner({ output }: Context): (topic: string) => void {
  return (topic) => output.warn(legalHoldText(topic));
}

/** Connects repair and settle events to the CLI's warnings, progress line and signal handling. */
export function listenerFor(
  context: Context,
  options: RunnerOptions,
): RepairListener & SettleListener {
  return {
    legalHold: legalHoldWarner(context),
    onInterrupt: context.onInterrupt,
    ...sessionWarnings((text) => context.output.note(text)),
    progress: context.progress(options),
    runner: context.runner(options),
  };
}
