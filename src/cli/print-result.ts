import { JsonPage, renderJson } from '../json/json-output.js';
import { withoutAdvice, type Advised } from '../engine/runtime/problem.js';
import type { AnswerStream } from '../engine/runtime/stream.js';
import type { ExitCode } from '../errors.js';
import type { Page, RunView } from '../output/page.js';
import { ResultWriter, type ResultSink } from '../output/result-writer.js';
import type { GuessedTargets } from '../policy/advice/next/missing-nodes.js';
import type { Context } from './context.js';
import type { QuarantineOptions } from './options/changing.js';
import type { OutputOptions } from './options/common.js';

/** An error that affects one item of a result. */
interface ItemProblem extends Advised {
  readonly message: string;
  readonly exitCode?: ExitCode;
  readonly lockFailed?: true;
}

export interface WithProblems {
  readonly errors: readonly ItemProblem[];
}

/** Where and in which format a result is printed. */
interface PrintTarget {
  readonly sink: ResultSink;
  /** The text view or, for `--json`, the command name that identifies the schema. */
  readonly form: RunView | string;
  readonly raise: (codes: readonly ExitCode[]) => void;
}

/** Prints a result. Resolves to its summary, or to `null` if the reader closed the pipe early. */
export type Printable<End> = (audience: PrintTarget) => Promise<End | null>;

/**
 * Wraps a result that is complete before printing starts.
 *
 * @param documentOf converts the result to its JSON document.
 */
export function completeResult<Result extends object>(
  result: Result,
  render: (result: Result, view: RunView) => string,
  documentOf: (result: Result) => object = () => result,
): Printable<Result> {
  return async ({ sink, form }) => {
    await sink.result(
      typeof form === 'string'
        ? renderJson(form, withoutAdvice(documentOf(result)))
        : render(result, form),
    );
    return result;
  };
}

interface StreamLayout<Item, End> {
  /** JSON properties that precede the items. `list` is the key of the item array. */
  readonly head?: object;
  readonly list: string;
  readonly page: (view: RunView) => Promise<Page<Item, End>>;
  readonly isShown?: (item: Item) => boolean;
  /** Raised at once, so that a finding counts even if the reader closes the pipe before the summary. */
  readonly exitCodes?: (item: Item) => readonly ExitCode[];
}

/** Prints items as they are produced, with backpressure. Stops if the reader closes the pipe. */
export function streamedResult<Item extends object, End extends object>(
  stream: AnswerStream<Item, End>,
  { head = {}, list, page: textPage, isShown = () => true, exitCodes }: StreamLayout<Item, End>,
): Printable<End> {
  return async ({ sink, form, raise }) => {
    const page: Page<Item, End> =
      typeof form === 'string' ? new JsonPage(form, head, list) : await textPage(form);
    const writer = new ResultWriter(sink);
    try {
      while (!sink.readerGone) {
        const { done, value } = await stream.next();
        if (done === true) {
          await writer.write(page.end(typeof form === 'string' ? withoutAdvice(value) : value));
          await writer.flush();
          return value;
        }
        if (exitCodes) raise(exitCodes(value));
        if (isShown(value)) await writer.write(page.item(value));
        else page.omit?.(value);
      }
      return null;
    } finally {
      await stream.return(undefined as never);
    }
  };
}

type ViewOptions = OutputOptions & Partial<QuarantineOptions> & Pick<RunView, 'previewText'>;

/** Prints a result as JSON (`--json`) or as text. */
export async function printResult<End>(
  context: Context,
  options: ViewOptions,
  result: Printable<End>,
  sink: ResultSink = context.output,
): Promise<End | null> {
  const form = options.json ? context.call.name : await viewOf(context, options, process.stdout);
  const end = await result({ sink, form, raise: (codes) => context.raise(...codes) });
  if (end === null) context.markUnfinished();
  return end;
}

export async function viewOf(
  context: Context,
  options: ViewOptions,
  stream: NodeJS.WriteStream,
): Promise<RunView> {
  const style = await context.style(options, stream);
  const { hasQuarantine, previewText } = options;
  return { call: context.call, style, previewText, quarantineDisabled: hasQuarantine === false };
}

/**
 * Raises the exit code for every error, and prints each distinct one to stderr.
 *
 * @param errorsToPrint the errors to print, if the result already lists the others.
 */
export function reportProblems(
  context: Context,
  problems: readonly ItemProblem[],
  errorsToPrint = problems,
): void {
  for (const { exitCode = 0 } of problems) context.raise(exitCode);
  const messages = new Set(errorsToPrint.map(({ message }) => message));
  for (const message of messages) context.output.error(message);
}

/** Like `reportProblems`, for a command that the write gate can refuse. With `--json`, each error stays one message. */
export async function reportProblemsAndRefusals(
  context: Context,
  options: OutputOptions,
  problems: readonly ItemProblem[],
  errorsToPrint = problems,
  peers?: GuessedTargets,
): Promise<void> {
  const refusals = options.json ? [] : errorsToPrint.flatMap((problem) => problem.advice ?? []);
  if (refusals.length === 0) return reportProblems(context, problems, errorsToPrint);
  reportProblems(
    context,
    problems,
    errorsToPrint.filter((problem) => !problem.advice),
  );
  const { renderRefusals } = await import('../output/refusal-text.js');
  context.output.errorPage(
    renderRefusals(refusals, await viewOf(context, options, process.stderr), peers),
  );
}
