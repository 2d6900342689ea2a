/* The steps of every command that modifies files: confirm, run and report. */
import { DATA_LOSS } from '../basics/next-command.js';
import type { Prediction } from '../engine/commit/forecast.js';
import type { Preview } from '../engine/commit/preview.js';
import type { CurrentRun } from '../engine/quarantine/current-run.js';
import { RefusedError } from '../errors.js';
import { isRemote, type Cluster } from '../operations/cluster/cluster.js';
import { BufferedResult } from '../output/result-writer.js';
import { renderCommand } from '../policy/commands/command-call.js';
import type { GuessedTargets } from '../policy/advice/next/missing-nodes.js';
import { warnOfVolatileQuarantine } from '../output/write-warnings.js';
import { ask, confirmingTerminal } from './confirm.js';
import type { Context } from './context.js';
import type { ConfirmOptions, QuarantineOptions } from './options/changing.js';
import type { OutputOptions } from './options/common.js';
import type { ClusterOptions } from './options/nodes.js';
import {
  printResult,
  printProblemsAndRefusals,
  viewOf,
  type Printable,
  type Printed,
  type WithProblems,
} from './print-result.js';

type RunOptions = OutputOptions &
  ConfirmOptions & { readonly cluster: Cluster } & Partial<
    QuarantineOptions & Pick<ClusterOptions, 'nodes'>
  >;

const RESUME =
  '\nThe work may be only partly done. Fix the errors, then run the same command\nagain to resume.\n';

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
  /** The likely targets of the replicas that were not read, for a refusal that they can clear. */
  readonly peers?: () => GuessedTargets | undefined;
}

/** Empty if no dry run preceded the changes. */
interface Confirmation {
  /** The changes that the dry run has recorded. */
  readonly preview?: Preview;
  /** The dry run as the operator saw it. Absent if there was no prompt. */
  readonly text?: string;
}

/**
 * Runs a command that modifies files and prints its result. With `--apply` on a terminal, first
 * shows a dry run and asks for confirmation, unless `--yes` is given.
 *
 * @throws RefusedError `EDECLINED` if the user declines; `EWANTSYES` if `--no-quarantine` is used
 *   with neither a terminal nor `--yes`.
 */
export async function confirmAndRun<End extends WithProblems & Prediction>(
  context: Context,
  options: RunOptions,
  command: PreviewableRun<End>,
): Promise<Printed<End>> {
  warnOfQuarantine(context, options, command);

  const needsConfirmation = options.apply && !options.yes;
  const confirmation = needsConfirmation ? await confirm(context, options, command) : {};

  // Buffer the output so that a slow or closed pipe cannot stall the changes.
  const { writes = options.apply } = command;
  const buffer = writes ? new BufferedResult() : undefined;
  const printed = await runCommand(context, options, command, { ...confirmation, buffer });
  if (needsResumeAdvice(options, command, printed)) await buffer?.result(RESUME);
  await buffer?.writeTo(context.output);

  const { end } = printed;
  if (!end) return printed;

  if (end.predictedRefusal)
    context.output.note(`--apply would fail with this error: ${end.predictedRefusal.message}.`);

  const errorsToPrint = options.json ? undefined : command.errorsBesideText?.(end);
  await printProblemsAndRefusals(context, options, errorsToPrint ?? end.errors, command.peers?.());
  return printed;
}

/** Warns if the backups would be less durable than the logs. */
function warnOfQuarantine<End>(
  context: Context,
  { apply, quarantine, cluster, nodes = [] }: RunOptions,
  command: PreviewableRun<End>,
): void {
  if (!apply || typeof quarantine !== 'string') return;
  // Hosts check their own quarantines.
  if (isRemote(cluster)) return;

  const logPaths = command.logPaths ?? nodes.map(({ root }) => root);
  const note = (text: string) => context.output.note(text);
  warnOfVolatileQuarantine({ disk: context.disk, note }, quarantine, logPaths);
}

/**
 * Runs the command and prints its result. If the run ends without a result, prints the undo of its changes so far.
 *
 * @param buffer receives the result of a run that writes files.
 */
async function runCommand<End>(
  context: Context,
  options: RunOptions,
  command: PreviewableRun<End>,
  { preview, text, buffer }: Confirmation & { readonly buffer: BufferedResult | undefined },
): Promise<Printed<End>> {
  const noteUndo = (): void => {
    const run = command.currentRun?.result().run;
    if (run) context.output.note('To undo the changes so far:', renderCommand(run.undo));
  };
  const cancelWarning = buffer ? warnOnInterrupt(context, options, noteUndo) : undefined;

  // A result in a file or a pipe must be complete, because the preview went to the terminal.
  const previewText = process.stdout.isTTY ? text : undefined;
  try {
    const printable = await command.run(options.apply, preview);
    const printed = await printResult(context, { ...options, previewText }, printable, buffer);
    cancelWarning?.();
    return printed;
  } catch (error) {
    noteUndo();
    throw error;
  }
}

/** Whether a system error may have left the changes incomplete, and the result does not say so itself. */
function needsResumeAdvice<End extends WithProblems>(
  options: RunOptions,
  command: PreviewableRun<End>,
  { end, exitCode }: Printed<End>,
): boolean {
  if (!end || !options.apply || options.json || command.printsResume) return false;

  const hasFailed = exitCode === 3 || end.errors.some((error) => error.exitCode === 3);
  return hasFailed && mayHaveWritten(end, options, command);
}

/** A change starts with its backup. Without backups, only a failed lock rules out a partial change. */
function mayHaveWritten<End extends WithProblems>(
  end: End,
  { hasQuarantine }: RunOptions,
  { currentRun, changes }: PreviewableRun<End>,
): boolean {
  if (changes(end) > 0) return true;

  const makesBackups = currentRun !== undefined && hasQuarantine !== false;
  if (makesBackups) return currentRun.ids.length > 0;

  return end.errors.length === 0 || end.errors.some(({ lockFailed }) => !lockFailed);
}

/** Shows the plan and the prompt on the terminal, keeping stdout clean. Skipped if nothing changes. */
async function confirm<End>(
  context: Context,
  options: RunOptions,
  command: PreviewableRun<End>,
): Promise<Confirmation> {
  const terminal = confirmingTerminal(context.disk, options);
  if (!terminal) {
    if (options.hasQuarantine !== false) return {};
    throw new RefusedError(
      'EWANTSYES',
      `refused: --no-quarantine makes no backup. Omit it, and use --quarantine DIR if the backup needs another disk. ${DATA_LOSS}to discard the removed data permanently, add --yes`,
    );
  }

  const { Preview } = await import('../engine/commit/preview.js');
  const preview = new Preview();
  const sink = new BufferedResult();
  const form = { ...(await viewOf(context, options, terminal)), willPrompt: true };
  const print = await command.run(false, preview);
  const { end } = await print({ sink, form });
  if (end === null || command.changes(end) === 0) return { preview };

  const text = await textOf(sink);
  terminal.write(text);

  const isConfirmed = await ask(command.question(command.changes(end), end), terminal);
  if (!isConfirmed) throw new RefusedError('EDECLINED', 'nothing was changed');
  return { preview, text };
}

async function textOf(buffer: BufferedResult): Promise<string> {
  let text = '';
  await buffer.writeTo({
    result: (chunk) => {
      text += Buffer.from(chunk).toString();
      return Promise.resolve();
    },
  });
  return text;
}

/** On interrupt, warns that files may have changed. Returns a function that cancels the warning. */
function warnOnInterrupt(
  context: Context,
  { quarantine }: RunOptions,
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
