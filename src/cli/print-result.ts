import { JsonPage, renderJson } from '../json/json-output.js';
import { withoutAdvice, type Advised } from '../engine/runtime/problem.js';
import type { AnswerStream } from '../engine/runtime/stream.js';
import type { Page, RunView } from '../output/page.js';
import { ResultWriter, type ResultSink } from '../output/result-writer.js';
import type { GuessedTargets } from '../policy/advice/next/missing-nodes.js';
import type { Context } from './context.js';
import type { QuarantineOptions } from './options/changing.js';
import type { OutputOptions } from './options/common.js';
import { exitCodeOf, highest, type Weights, type ExitCode } from '../basics/weights.js';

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
}

export interface Printed<End> {
  /** The result, or the summary of a stream. `null` if the reader closed the pipe before the stream ended. */
  readonly end: End | null;
  readonly exitCode: ExitCode;
}

/** Prints a result, and weighs it. */
export type Printable<End> = (audience: PrintTarget) => Promise<Printed<End>>;

/**
 * Wraps a result that is complete before printing starts.
 *
 * @param documentOf converts the result to its JSON document.
 */
export function completeResult<Result extends object>(
  result: Result,
  weights: Weights<NoInfer<Result>>,
  render: (result: Result, view: RunView) => string,
  documentOf: (result: Result) => object = () => result,
): Printable<Result> {
  return async ({ sink, form }) => {
    await sink.result(
      typeof form === 'string'
        ? renderJson(form, withoutAdvice(documentOf(result)))
        : render(result, form),
    );
    return { end: result, exitCode: exitCodeOf(result, weights) };
  };
}

/**
 * The exit code of a scan whose reader has closed the pipe. The rest was not examined, so 0 would be a false
 * all-clear. A finding keeps its exit code.
 */
export function exitCodeIfUnfinished(codeSoFar: ExitCode): ExitCode {
  return codeSoFar === 0 ? 3 : codeSoFar;
}

interface StreamLayout<Item, End> {
  /** JSON properties that precede the items. `list` is the key of the item array. */
  readonly head?: object;
  readonly list: string;
  readonly page: (view: RunView) => Promise<Page<Item, End>>;
  readonly isShown?: (item: Item) => boolean;
  readonly weights: { readonly item: Weights<NoInfer<Item>>; readonly end: Weights<NoInfer<End>> };
}

/** Prints items as they are produced, with backpressure. Stops if the reader closes the pipe. */
export function streamedResult<Item extends object, End extends object>(
  stream: AnswerStream<Item, End>,
  { head = {}, list, page: textPage, isShown = () => true, weights }: StreamLayout<Item, End>,
): Printable<End> {
  return async ({ sink, form }) => {
    const page: Page<Item, End> =
      typeof form === 'string' ? new JsonPage(form, head, list) : await textPage(form);
    const writer = new ResultWriter(sink);
    let ofItems: ExitCode = 0;
    try {
      while (!sink.readerGone) {
        const { done, value } = await stream.next();
        if (done === true) {
          await writer.write(page.end(typeof form === 'string' ? withoutAdvice(value) : value));
          await writer.flush();
          return { end: value, exitCode: highest(ofItems, exitCodeOf(value, weights.end)) };
        }
        ofItems = highest(ofItems, exitCodeOf(value, weights.item));
        if (isShown(value)) await writer.write(page.item(value));
        else page.omit?.(value);
      }
      return { end: null, exitCode: exitCodeIfUnfinished(ofItems) };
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
): Promise<Printed<End>> {
  const form = options.json ? context.call.name : await viewOf(context, options, process.stdout);
  return result({ sink, form });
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

/** Prints each distinct error to stderr. */
export function printProblems(context: Context, problems: readonly ItemProblem[]): void {
  const messages = new Set(problems.map(({ message }) => message));
  for (const message of messages) context.output.error(message);
}

/** Like `printProblems`, for a command that the write gate can refuse. With `--json`, each error stays one message. */
export async function printProblemsAndRefusals(
  context: Context,
  options: OutputOptions,
  problems: readonly ItemProblem[],
  peers?: GuessedTargets,
): Promise<void> {
  const refusals = options.json ? [] : problems.flatMap((problem) => problem.advice ?? []);
  if (refusals.length === 0) return printProblems(context, problems);
  printProblems(
    context,
    problems.filter((problem) => !problem.advice),
  );
  const { renderRefusals } = await import('../output/refusal-text.js');
  context.output.errorPage(
    renderRefusals(refusals, await viewOf(context, options, process.stderr), peers),
  );
}
