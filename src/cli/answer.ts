import type { ExitCode } from '../errors.js';
import type { AnswerStream } from '../engine/runtime/stream.js';
import { JsonPage, renderJson } from '../output/json.js';
import type { Page, RunView } from '../output/page.js';
import { ResultWriter, type ResultSink } from '../output/result-writer.js';
import type { Context } from './context.js';
import type { QuarantineOptions } from './options/changing.js';
import type { AnswerOptions } from './options/common.js';

/** What is wrong with one item of an answer. */
interface ItemProblem {
  readonly message: string;
  readonly exitCode?: ExitCode;
}

export interface WithProblems {
  readonly errors: readonly ItemProblem[];
}

/** Whom an answer is written for. */
interface Audience {
  readonly sink: ResultSink;
  /** The view of a person, or for `--json` the command that names the schema. */
  readonly form: RunView | string;
  readonly raise: (codes: readonly ExitCode[]) => void;
}

/** Writes an answer. @returns what is known at its end; `null` if nobody read that far. */
export type Printable<End> = (audience: Audience) => Promise<End | null>;

/** An answer that is known before it is written. @param documentOf what stands in the JSON. */
export function wholeAnswer<Answer extends object>(
  answer: Answer,
  render: (answer: Answer, view: RunView) => string,
  documentOf: (answer: Answer) => object = () => answer,
): Printable<Answer> {
  return async ({ sink, form }) => {
    await sink.result(
      typeof form === 'string' ? renderJson(form, documentOf(answer)) : render(answer, form),
    );
    return answer;
  };
}

interface StreamLayout<Item, End> {
  /** What stands in the JSON in front of the items, and their key. */
  readonly head?: object;
  readonly list: string;
  readonly page: (view: RunView) => Promise<Page<Item, End>>;
  readonly isShown?: (item: Item) => boolean;
  readonly exitCodes?: (item: Item) => readonly ExitCode[];
}

/** An answer that is written while it comes, at the pace of its reader. The work stops where nobody reads any more. */
export function streamedAnswer<Item extends object, End extends object>(
  stream: AnswerStream<Item, End>,
  { head = {}, list, page: textPage, isShown = () => true, exitCodes }: StreamLayout<Item, End>,
): Printable<End> {
  return async ({ sink, form, raise }) => {
    const page = typeof form === 'string' ? new JsonPage(form, head, list) : await textPage(form);
    const writer = new ResultWriter(sink);
    try {
      while (!sink.readerGone) {
        const { done, value } = await stream.next();
        if (done === true) {
          await writer.write(page.end(value));
          await writer.flush();
          return value;
        }
        if (exitCodes) raise(exitCodes(value));
        if (isShown(value)) await writer.write(page.item(value));
      }
      return null;
    } finally {
      await stream.return(undefined as never);
    }
  };
}

/** Prints an answer: as the document of `--json`, or as a page for a person. */
export async function printAnswer<End>(
  context: Context,
  options: AnswerOptions & Partial<QuarantineOptions>,
  answer: Printable<End>,
  sink: ResultSink = context.output,
): Promise<End | null> {
  const form = options.json ? context.call.name : await viewOf(context, options, process.stdout);
  return answer({ sink, form, raise: (codes) => context.raise(...codes) });
}

export async function viewOf(
  context: Context,
  options: AnswerOptions & Partial<QuarantineOptions>,
  stream: NodeJS.WriteStream,
): Promise<RunView> {
  const style = await context.style(options, stream);
  return { call: context.call, style, keepsNothing: options.hasQuarantine === false };
}

/** What could not be answered goes to stderr, each once, and counts for the exit code. */
export function tellProblems(context: Context, problems: readonly ItemProblem[]): void {
  for (const { exitCode = 0 } of problems) context.raise(exitCode);
  for (const message of new Set(problems.map((problem) => problem.message))) {
    context.output.error(message);
  }
}
