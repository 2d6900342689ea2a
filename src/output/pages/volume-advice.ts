/* The next step of the commands that read files by path, and therefore know nothing about the other replicas. */
import { basename, dirname, join, relative, resolve } from 'node:path';
import { absolutePath } from '../../basics/paths.js';
import { isSegmentName } from '../../format/layout/names.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { HOST_FLAGS, type Command } from '../../policy/commands/command-call.js';
import { diagnoseCall } from '../../policy/commands/diagnose-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { DEFAULT_PLAN } from '../../policy/commands/plan-defaults.js';
import { shortened } from '../long-lists.js';
import type { RunView } from '../page.js';
import { shortList } from '../words.js';

export interface PathsView extends RunView {
  /** The operands have no Raft state, so only the operator knows where the metadata is. */
  readonly lacksMetadata?: boolean;
}

export const SHOWN_SEGMENTS = 10;
const TARGET_FLAGS = ['--node', '--ignore-format', ...HOST_FLAGS];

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
  checkSizes(): Candidate[] {
    if (!this.hasVolumes) return [];

    const { targets, options } = this.#cluster();
    const hint = this.#view.lacksMetadata ? ' (FILE is a snapshot of the metadata)' : '';
    const reason = `Sealed sizes were not checked. To find overrun and short copies${hint}:`;
    return [offer(reason, { name: 'plan-overrun', operands: targets, options })];
  }

  /**
   * Suggests `diagnose`, with a command if there are volumes.
   *
   * @param purpose the start of the sentence, such as "To compare the replicas".
   */
  diagnose(purpose: string): Candidate {
    if (!this.hasVolumes)
      return offer(`${purpose}, run malachi diagnose on the volumes of all nodes.`);

    const request = this.#view.lacksMetadata
      ? 'Replace FILE with a snapshot, and add the volumes of any other nodes'
      : 'Add the volumes of any other nodes';
    const plan = { flag: '--plan-out', value: join(this.#planDirectory(), DEFAULT_PLAN) };
    const call = diagnoseCall(this.#cluster(), [plan]);
    return offer(`${purpose}, diagnose the cluster. ${request}:`, call);
  }

  /** Files that are intact by themselves can still be overrun or short. */
  beforeStart(): Candidate {
    return this.diagnose('Before you start a stopped node');
  }

  /**
   * @param salvages offered only without volumes, where there may be no other copy.
   * @param isBeforeStart whether to say that the repair must precede a start.
   */
  repair(
    segments: readonly string[],
    salvages: readonly Command[],
    { isBeforeStart = false } = {},
  ): Candidate[] {
    const purpose = `To repair ${shortList(segments, SHOWN_SEGMENTS)}`;
    const when = isBeforeStart ? ' before you start a stopped node' : '';
    if (this.hasVolumes) return [this.diagnose(`${purpose}${when}`)];

    return [
      this.diagnose(`${purpose} from intact records on other replicas${when}`),
      ...offerEach('Without another copy, extract the intact records:', salvages),
    ];
  }

  #cluster() {
    const { call, lacksMetadata } = this.#view;
    const { operands: targets = [] } = call;
    const snapshot = lacksMetadata ? [{ flag: '--metadata', value: 'FILE' }] : [];
    return { targets, options: [...inputsOf(call, TARGET_FLAGS), ...snapshot] };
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

/** For a step that takes one command for each path. Shortens a long list, and is empty without commands. */
export function offerEach(reason: string, commands: readonly Command[]): Candidate[] {
  if (commands.length === 0) return [];
  const { shown, rest } = shortened(commands, 'paths');
  return [offer(reason, ...shown), ...rest.map((sentence) => offer(sentence))];
}
