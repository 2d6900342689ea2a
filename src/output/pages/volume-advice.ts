/* The next step of the commands that read files by path, and therefore know nothing about the other replicas. */
import { basename, dirname, join, relative, resolve } from 'node:path';
import { absolutePath } from '../../basics/paths.js';
import { safeText } from '../../basics/safe-text.js';
import { isSegmentName } from '../../format/layout/names.js';
import { renderCommand, type GivenOption } from '../../policy/common/command-call.js';
import { inputsOf } from '../../policy/common/next-calls.js';
import { PLAN_OUT } from '../command-line.js';
import { shortened } from '../long-lists.js';
import type { RunView } from '../page.js';
import { paragraph, paragraphs, suggestCommand, suggestCommands } from '../prose.js';
import type { Style } from '../style.js';
import { shortList } from '../words.js';

export interface PathsView extends RunView {
  /** The operands have no Raft state, so only the operator knows where the metadata is. */
  readonly lacksMetadata?: boolean;
}

export const SHOWN_SEGMENTS = 10;
const TARGET_FLAGS = ['--node', '--ignore-format', '--sudo', '--remote-program'];

/** Suggests `diagnose` and `plan-overrun`. Both need whole volumes, so it tracks whether the operands are volumes. */
export class VolumeAdvice {
  readonly #view: PathsView;
  readonly #operands: ReadonlySet<string>;
  readonly #roots = new Set<string>();
  #hasSegments = false;
  /** Whether an operand is a file or a copy. */
  #hasPartialOperand = false;

  constructor(view: PathsView) {
    this.#view = view;
    this.#operands = new Set(view.call.operands?.map((path) => resolve(path)));
  }

  add(file: { readonly path: string; readonly segment: string }): void {
    const path = absolutePath(file.path);
    const copy = dirname(path);

    this.#hasSegments ||= isSegmentName(file.segment);
    this.#hasPartialOperand ||= this.#operands.has(path) || this.#operands.has(copy);
    this.#roots.add(dirname(copy));
  }

  get hasVolumes(): boolean {
    return this.#hasSegments && !this.#hasPartialOperand;
  }

  /** Suggests `plan-overrun`. Empty without volumes. */
  checkSizes(): string {
    if (!this.hasVolumes) return '';

    const { lacksMetadata, style } = this.#view;
    const hint = lacksMetadata ? ' (FILE is a snapshot of the metadata)' : '';
    const purpose = `Sealed sizes were not checked. To find overrun and short copies${hint}`;
    return suggestCommand(purpose, this.#commandLine('plan-overrun'), style);
  }

  /**
   * Suggests `diagnose`, with a command line if there are volumes.
   *
   * @param purpose the start of the sentence, such as "To compare the replicas".
   */
  diagnose(purpose: string): string {
    const { lacksMetadata, style } = this.#view;
    if (!this.hasVolumes)
      return paragraph(`${purpose}, run malachi diagnose on the volumes of all nodes.`, style);

    const request = lacksMetadata
      ? 'Replace FILE with a snapshot, and add the volumes of any other nodes'
      : 'Add the volumes of any other nodes';
    const plan = { ...PLAN_OUT, value: join(this.#planDirectory(), PLAN_OUT.value) };
    const line = this.#commandLine('diagnose', [plan]);
    return suggestCommand(`${purpose}, diagnose the cluster. ${request}`, line, style);
  }

  /** Files that are intact by themselves can still be overrun or short. */
  beforeStart(): string {
    return this.diagnose('Before you start a stopped node');
  }

  /**
   * @param salvageLines offered only without volumes, where there may be no other copy.
   * @param isBeforeStart whether to say that the repair must precede a start.
   */
  repair(
    segments: readonly string[],
    salvageLines: readonly string[],
    { isBeforeStart = false } = {},
  ): string {
    const names = safeText(shortList(segments, SHOWN_SEGMENTS));
    const purpose = `To repair ${names}`;
    const when = isBeforeStart ? ' before you start a stopped node' : '';
    if (this.hasVolumes) return this.diagnose(`${purpose}${when}`);

    return (
      this.diagnose(`${purpose} from intact records on other replicas${when}`) +
      suggestEach(
        'Without another copy, extract the intact records',
        salvageLines,
        this.#view.style,
      )
    );
  }

  #commandLine(name: string, additions: readonly GivenOption[] = []): string {
    const { call, lacksMetadata } = this.#view;
    const snapshot = lacksMetadata ? [{ flag: '--metadata', value: 'FILE' }] : [];
    const options = [...inputsOf(call, TARGET_FLAGS), ...snapshot, ...additions];
    return renderCommand({ ...call, name, options });
  }

  /** A plan cannot be written into a log directory. */
  #planDirectory(): string {
    const enclosing = [...this.#roots].findLast((root) => `${resolve()}/`.startsWith(`${root}/`));
    return enclosing === undefined ? '.' : relative('.', dirname(enclosing));
  }
}

export function segmentsWithGaps(gaps: readonly { readonly before: string }[]): string[] {
  return gaps.map(({ before }) => basename(dirname(before)));
}

/** Like `suggestCommands`, for a step that takes one command for each path. Shortens a long list. */
export function suggestEach(purpose: string, lines: readonly string[], style: Style): string {
  const { shown, rest } = shortened(lines, 'paths');
  return suggestCommands(purpose, shown, style) + paragraphs(rest, style);
}
