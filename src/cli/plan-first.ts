import { RefusedError, type ExitCode } from '../errors.js';
import { HeldResult } from '../output/result-writer.js';
import { printAnswer, tellProblems, viewOf, type Printable, type WithProblems } from './answer.js';
import { warnOfVolatileQuarantine } from './change-notes.js';
import { ask, canAsk } from './confirm.js';
import type { Context } from './context.js';
import type { ApplyOptions, QuarantineOptions } from './options/changing.js';
import type { AnswerOptions } from './options/common.js';
import type { ClusterOptions } from './options/nodes.js';

type PlanFirstOptions = AnswerOptions &
  ApplyOptions &
  Partial<QuarantineOptions & Pick<ClusterOptions, 'nodes'>>;

/** How a command changes files, and how it tells beforehand what it will change. */
interface PlannedRun<End> {
  /** Whether this run writes anything, if not only `--apply` makes it. */
  readonly writes?: boolean;
  /** The logs to change, if the command does not take them from `--node`. */
  readonly logPaths?: readonly string[];
  readonly run: (apply: boolean) => Printable<End> | Promise<Printable<End>>;
  /** How many things would be changed. */
  readonly changes: (plan: End) => number;
  readonly question: (changes: number, plan: End) => string;
  /** What the answer asks for, beside its problems and the changes that a dry run leaves. */
  readonly exitCodes?: (answer: End) => readonly ExitCode[];
}

/**
 * Runs a command that changes files, and prints its answer.
 *
 * @returns what is known at its end; `null` if nobody read a dry run that far.
 * @throws RefusedError `EDECLINED` if a person says no; `EWANTSYES` if nothing would be kept, and nobody can be asked.
 */
export async function planFirst<End extends WithProblems>(
  context: Context,
  options: PlanFirstOptions,
  command: PlannedRun<End>,
): Promise<End | null> {
  const { quarantine, nodes = [] } = options;
  const { writes = options.apply, logPaths = nodes.map(({ root }) => root) } = command;
  if (options.apply && typeof quarantine === 'string')
    warnOfVolatileQuarantine(context, quarantine, logPaths);
  if (options.apply && !options.yes) await confirm(context, options, command);

  // Files are changed at their own pace, whoever reads the answer.
  const result = writes ? new HeldResult() : undefined;
  const release = writes ? tellInterrupt(context, options) : undefined;
  const end = await printAnswer(context, options, await command.run(options.apply), result);
  release?.();
  await result?.tell(context.output);
  if (!end) return null;
  if (!writes && command.changes(end) > 0) context.raise(1);
  if (command.exitCodes) for (const code of command.exitCodes(end)) context.raise(code);
  tellProblems(context, end.errors);
  return end;
}

/** Shows the plan on stderr with the question, so that stdout has the result alone. No change needs no question. */
async function confirm<End>(
  context: Context,
  options: PlanFirstOptions,
  command: PlannedRun<End>,
): Promise<void> {
  if (!canAsk()) {
    if (options.hasQuarantine !== false) return;
    throw new RefusedError(
      'EWANTSYES',
      'refused: with --no-quarantine what is cut is gone for good; add --yes if that is meant',
    );
  }
  const sink = new HeldResult();
  const form = { ...(await viewOf(context, options, process.stderr)), asks: true };
  const print = await command.run(false);
  const plan = await print({ sink, form, raise: () => undefined });
  if (plan === null || command.changes(plan) === 0) return;
  await sink.tell({ result: (text) => Promise.resolve(void process.stderr.write(text)) });
  process.stderr.write('\n');
  if (!(await ask(command.question(command.changes(plan), plan))))
    throw new RefusedError('EDECLINED', 'nothing was changed');
}

/** Whoever ends a run that writes has to know that it may have changed something. @returns takes it back. */
function tellInterrupt(context: Context, { quarantine }: PlanFirstOptions): () => void {
  const remark =
    typeof quarantine === 'string' ? `; whatever was replaced is kept in ${quarantine}` : '';
  return context.onInterrupt(() => {
    context.output.error(
      `interrupted, perhaps with some of it done: run the same command again to go on${remark}`,
    );
  });
}
