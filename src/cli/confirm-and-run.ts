import { DATA_LOSS } from '../basics/next-command.js';
import type { Preview } from '../engine/commit/preview.js';
import type { CurrentRun } from '../engine/quarantine/current-run.js';
import { RefusedError, type ExitCode } from '../errors.js';
import { isRemote, type Cluster } from '../operations/cluster/cluster.js';
import { BufferedResult } from '../output/result-writer.js';
import { renderCommand } from '../policy/common/command-call.js';
import { warnOfVolatileQuarantine } from '../output/write-warnings.js';
import { ask, confirmingTerminal } from './confirm.js';
import type { Context } from './context.js';
import type { ApplyOptions, QuarantineOptions } from './options/changing.js';
import type { OutputOptions } from './options/common.js';
import type { ClusterOptions } from './options/nodes.js';
import {
  printResult,
  reportProblemsAndRefusals,
  viewOf,
  type Printable,
  type WithProblems,
} from './print-result.js';

type ConfirmOptions = OutputOptions &
  ApplyOptions & { readonly cluster: Cluster } & Partial<
    QuarantineOptions & Pick<ClusterOptions, 'nodes'>
  >;

const RESUME =
  'The work may be only partly done. Fix the errors, then run the same command\nagain to resume.\n';

/** A command that modifies files and can preview its changes. */
interface PreviewableRun<End> {
  /** Whether this run writes files. Defaults to the value of `--apply`. */
  readonly writes?: boolean;
  /** The logs to change, if the command does not take them from `--node`. */
  readonly logPaths?: readonly string[];
  /** Collects the backups of the run. Supplies the undo command if the run ends without a result. */
  readonly currentRun?: CurrentRun;
  /** The result itself says how to resume after a failure. */
  readonly printsResume?: true;
  /** With `preview`, a confirmed run must make only the changes that the dry run has recorded there. */
  readonly run: (apply: boolean, preview?: Preview) => Printable<End> | Promise<Printable<End>>;
  /** Counts the planned changes. */
  readonly changes: (preview: End) => number;
  readonly question: (changes: number, preview: End) => string;
  /** The errors that the text does not show. By default, all. */
  readonly errorsBesideText?: (result: End) => WithProblems['errors'];
  /** Whether the text has the command that fetches a snapshot. */
  readonly offersSnapshot?: (result: End) => boolean;
  /** Exit codes in addition to those for errors and for a dry run with pending changes. */
  readonly exitCodes?: (result: End) => readonly ExitCode[];
}

/**
 * Runs a command that modifies files and prints its result. With `--apply` on a terminal, first
 * shows a dry run and asks for confirmation, unless `--yes` is given.
 *
 * @returns the summary, or `null` if the reader closed the pipe during a dry run.
 * @throws RefusedError `EDECLINED` if the user declines; `EWANTSYES` if `--no-quarantine` is used
 *   with neither a terminal nor `--yes`.
 */
export async function confirmAndRun<End extends WithProblems>(
  context: Context,
  options: ConfirmOptions,
  command: PreviewableRun<End>,
): Promise<End | null> {
  const { quarantine, nodes = [] } = options;
  const { writes = options.apply, logPaths = nodes.map(({ root }) => root) } = command;
  // Hosts check their own quarantines.
  if (options.apply && typeof quarantine === 'string' && !isRemote(options.cluster))
    warnOfVolatileQuarantine(
      { disk: context.disk, note: (text) => context.output.note(text) },
      quarantine,
      logPaths,
    );
  const { preview, text } =
    options.apply && !options.yes ? await confirm(context, options, command) : {};
  const shown = { ...options, previewText: process.stdout.isTTY ? text : undefined };

  // Buffer the output so that a slow or closed pipe cannot stall the changes.
  const result = writes ? new BufferedResult() : undefined;
  const noteUndo = (): void => {
    const run = command.currentRun?.result().run;
    if (run) context.output.note('To undo the changes so far:', renderCommand(run.undo));
  };
  const release = writes ? warnOnInterrupt(context, options, noteUndo) : undefined;
  let end: End | null;
  try {
    end = await printResult(context, shown, await command.run(options.apply, preview), result);
  } catch (error) {
    noteUndo();
    throw error;
  }
  release?.();
  if (end && command.exitCodes) context.raise(...command.exitCodes(end));
  const hasFailed = context.exitCode === 3 || end?.errors.some(({ exitCode }) => exitCode === 3);
  const needsResume = hasFailed && options.apply && !options.json && !command.printsResume;
  if (needsResume && end && mayHaveWritten(end, options, command)) await result?.result(RESUME);
  await result?.writeTo(context.output);
  if (!end) return null;
  if (!writes && command.changes(end) > 0) context.raise(1);
  await reportProblemsAndRefusals(
    context,
    options,
    end.errors,
    options.json ? undefined : command.errorsBesideText?.(end),
    command.offersSnapshot?.(end),
  );
  return end;
}

/** A change starts with its backup. Without backups, only a failed lock rules out a partial change. */
function mayHaveWritten<End extends WithProblems>(
  end: End,
  { hasQuarantine }: ConfirmOptions,
  { currentRun, changes }: PreviewableRun<End>,
): boolean {
  if (changes(end) > 0) return true;
  if (currentRun && hasQuarantine !== false) return currentRun.ids.length > 0;
  return end.errors.length === 0 || end.errors.some(({ lockFailed }) => !lockFailed);
}

/** Shows the plan and the prompt on the terminal, keeping stdout clean. Skipped if nothing changes. */
async function confirm<End>(
  context: Context,
  options: ConfirmOptions,
  command: PreviewableRun<End>,
): Promise<{ readonly preview?: Preview; readonly text?: string }> {
  const terminal = confirmingTerminal(context.disk, options);
  if (!terminal) {
    if (options.hasQuarantine !== false) return {};
    throw new RefusedError(
      'EWANTSYES',
      `refused: --no-quarantine makes no backup. Omit it, and use --quarantine DIR if the backup needs another disk. ${DATA_LOSS}to discard the removed data permanently, add --yes`,
    );
  }
  const sink = new BufferedResult();
  const form = { ...(await viewOf(context, options, terminal)), willPrompt: true };
  const preview = new (await import('../engine/commit/preview.js')).Preview();
  const print = await command.run(false, preview);
  const end = await print({ sink, form, raise: () => undefined });
  if (end === null || command.changes(end) === 0) return { preview };
  let text = '';
  await sink.writeTo({
    result: (chunk) => Promise.resolve(void (text += Buffer.from(chunk).toString())),
  });
  terminal.write(text);
  if (!(await ask(command.question(command.changes(end), end), terminal)))
    throw new RefusedError('EDECLINED', 'nothing was changed');
  return { preview, text };
}

/** On interrupt, warns that files may have changed. Returns a function that cancels the warning. */
function warnOnInterrupt(
  context: Context,
  { quarantine }: ConfirmOptions,
  noteUndo: () => void,
): () => void {
  const remark =
    typeof quarantine === 'string' ? `. Replaced data is backed up in ${quarantine}` : '';
  return context.onInterrupt(() => {
    context.output.error(
      `interrupted; some changes may have been applied. Run the same command again to resume${remark}`,
    );
    noteUndo();
  });
}
