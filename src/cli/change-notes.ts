import type { FileHolder, NamedProcess } from '../disk/file-holders.js';
import type { LinkedFile } from '../operations/changes/linked-files.js';
import type { RepairListener } from '../operations/repair/repair.js';
import type { SettleListener } from '../operations/settle/settle.js';
import { count, sentenceList } from '../basics/counting.js';
import { firstOf } from '../report/words.js';
import type { Context } from './context.js';
import type { RunnerOptions } from './options/common.js';

/** Processes that are named where very many could not be seen. */
const NAMED_PROCESSES = 3;

/** Notes, in one line, what may have a file open without it being seen. */
export function noteUnseen({ output }: Context, processes: readonly NamedProcess[]): void {
  if (processes.length === 0) return;
  const names = processes.map(({ pid, name }) => `${pid} (${name})`);
  const list = sentenceList(firstOf(names, NAMED_PROCESSES, (rest) => `${rest} more`));
  const noun = processes.length === 1 ? 'Process' : 'Processes';
  output.note(`${noun} ${list} could not be checked for open files.`);
}

/** Notes who reads files that are to be changed; that keeps nobody from the work. */
function noteReading({ output }: Context, processes: readonly FileHolder[]): void {
  for (const { pid, name, path } of processes) {
    output.note(`Process ${pid} (${name}) reads ${path}: it may find files changed.`);
  }
}

/** A backup of hard links is none of a file that is cut in place. */
export function noteLinked({ output }: Context, { path, linkCount }: LinkedFile): void {
  output.note(
    `${path} has ${count(linkCount - 1, 'other name')} (hard links): they share its bytes, so the cut changes them too. ` +
      'Where such a link is a backup, copy the file first.',
  );
}

/** Hears what the work on whole nodes has to tell. */
export function listenerFor(
  context: Context,
  options: RunnerOptions,
): RepairListener & SettleListener {
  return {
    onInterrupt: context.onInterrupt,
    locked: context.onInterrupt,
    unseen: (processes) => noteUnseen(context, processes),
    reading: (processes) => noteReading(context, processes),
    linked: (file) => noteLinked(context, file),
    progress: context.progress(options),
    runner: context.runner(options),
  };
}
