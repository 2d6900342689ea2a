import { sharedVolumeWarner } from '../engine/commit/shared-volume.js';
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

/** Returns an `onLocked` listener that warns of log directories on a shared file system. */
export function sharedVolumeListener({ disk, output }: Context): (root: string) => void {
  return sharedVolumeWarner(disk, (text) => output.note(text));
}

/** Connects repair and settle events to the CLI's warnings, progress line and signal handling. */
export function listenerFor(
  context: Context,
  options: RunnerOptions,
): RepairListener & SettleListener {
  return {
    legalHold: legalHoldWarner(context),
    onInterrupt: context.onInterrupt,
    ...sessionWarnings({ disk: context.disk, note: (text) => context.output.note(text) }),
    progress: context.progress(options),
    runner: context.runner(options),
  };
}
