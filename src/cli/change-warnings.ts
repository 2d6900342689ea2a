import { mayBeNode, type FileHolder, type NamedProcess } from '../disk/file-holders.js';
import { sharedVolumeWarner } from '../engine/commit/shared-volume.js';
import { volatileQuarantine } from '../engine/quarantine/quarantine-durability.js';
import type { RepairListener } from '../operations/repair/repair.js';
import type { SettleListener } from '../operations/settle/settle.js';
import { shortList } from '../output/words.js';
import type { Context } from './context.js';
import type { RunnerOptions } from './options/common.js';
import { legalHoldText } from '../policy/metadata/staleness.js';

/** Maximum number of unchecked processes to list by name. */
const MAX_LISTED_PROCESSES = 3;

/** Warns about processes whose open files could not be checked. */
export function warnOfUncheckedProcesses(
  { output }: Context,
  unseen: readonly NamedProcess[],
): void {
  // An operator cannot act on a report about any other program.
  const processes = unseen.filter(mayBeNode);
  if (processes.length === 0) return;
  const names = processes.map(({ pid, name }) => `${pid} (${name})`);
  const list = shortList(names, MAX_LISTED_PROCESSES);
  const noun = processes.length === 1 ? 'Process' : 'Processes';
  output.note(
    `${noun} ${list} could not be checked for open files. This matters only if a node is running.`,
  );
}

/** Warns about processes that are reading files about to change. Readers do not block changes. */
function warnOfReaders({ output }: Context, processes: readonly FileHolder[]): void {
  for (const { pid, name, path } of processes) {
    output.note(`Process ${pid} (${name}) is reading ${path} and may see files change.`);
  }
}

const VOLATILE_STORAGE = {
  memory: 'is in memory (tmpfs) and will be lost when the host or container stops',
  container: "is in a container's writable layer and will be lost with the container",
};

/** Warns if the quarantine is less durable than the logs that it backs up. */
export function warnOfVolatileQuarantine(
  { disk, output }: Context,
  quarantine: string,
  logPaths: readonly string[],
): void {
  const kind = volatileQuarantine(disk, quarantine, logPaths);
  if (kind === null) return;
  output.note(
    `Warning: the quarantine ${quarantine} ${VOLATILE_STORAGE[kind]}. ` +
      'Use --quarantine DIR on persistent storage, or copy the quarantine there after this run.',
  );
}

/** Returns a function that warns once for each topic, even with --quiet. */
export function legalHoldWarner({ output }: Context): (topic: string) => void {
  const warned = new Set<string>();
  return (topic) => {
    if (!warned.has(topic)) output.error(`warning: ${legalHoldText(topic)}`);
    warned.add(topic);
  };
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
    onLocked: sharedVolumeListener(context),
    unseen: (processes) => warnOfUncheckedProcesses(context, processes),
    reading: (processes) => warnOfReaders(context, processes),
    progress: context.progress(options),
    runner: context.runner(options),
  };
}
