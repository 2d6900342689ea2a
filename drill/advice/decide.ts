/* Turns the JSON output of `malachi` into an operator's actions. It knows nothing about the incident. */
import type { Settings } from '../server/settings.ts';

export interface GroupPosition {
  readonly group: string;
  readonly topic: string;
  /** The offset to commit. */
  readonly end: number;
}

interface Step {
  readonly kind: string;
  readonly what: string;
  readonly commands: readonly string[];
  readonly nodes: readonly string[];
  readonly wait_for?: readonly string[];
  readonly adopting?: readonly string[];
  readonly consumer_groups?: readonly GroupPosition[];
  readonly loses?: readonly unknown[];
}

interface NextCommand {
  readonly command: string;
  readonly data_loss: boolean;
  readonly reason: string;
}

export interface Output {
  readonly next?: readonly NextCommand[];
  readonly steps?: readonly Step[];
  readonly summary?: { readonly is_healthy?: boolean };
  /** The result of `apply` includes a new diagnosis. */
  readonly diagnosis?: Output | null;
  readonly start_settings?: readonly string[];
  readonly errors?: readonly { readonly message: string }[];
}

export type Action =
  | { readonly kind: 'stop'; readonly nodes: readonly string[] }
  | { readonly kind: 'run'; readonly command: string }
  /** Runs the command, and continues with the advice in its output. */
  | { readonly kind: 'consult'; readonly command: string }
  | { readonly kind: 'accept_loss'; readonly warning: string }
  | { readonly kind: 'rewind'; readonly position: GroupPosition }
  | { readonly kind: 'give_up'; readonly reason: string }
  | {
      readonly kind: 'start';
      readonly nodes: readonly string[];
      readonly waitFor: readonly string[];
      readonly settings: Settings;
    };

export const DIAGNOSE = 'malachi diagnose v';

/**
 * The advice has ended unless the last action is `consult`.
 *
 * @param answer the option to choose, if the advice offers it.
 */
export function decide(output: Output, members: readonly string[], answer?: string): Action[] {
  const { steps, summary } = output.diagnosis ?? output;
  // A command with --url needs a host and a login, which only a person can supply.
  const offers = output.next?.filter(({ command }) => !command.includes(' --url ')) ?? [];
  const next = offers.find(({ command }) => answer && command.includes(` ${answer} `)) ?? offers[0];
  // After a `settle`, the next command is the check that follows the start.
  const isStartCleared = steps?.some(({ kind }) => kind === 'start') && isCheck(next);

  if (next && !isStartCleared) {
    const stops = (steps ?? []).filter(({ kind }) => kind === 'stop');
    return [
      ...stops.flatMap(actionsOf),
      ...(next.data_loss ? [{ kind: 'accept_loss', warning: next.reason } as const] : []),
      { kind: 'consult', command: next.command },
    ];
  }
  if (steps === undefined) {
    const [error] = output.errors ?? [];
    return [
      error ? { kind: 'give_up', reason: error.message } : { kind: 'consult', command: DIAGNOSE },
    ];
  }
  if (steps.length === 0 && summary?.is_healthy)
    return [{ kind: 'start', nodes: members, waitFor: [], settings: {} }];
  return followSteps(steps);
}

const isCheck = (next: NextCommand | undefined): boolean =>
  next?.command.includes(' --running') === true;

/** A new diagnosis replaces the steps after it. */
function followSteps(steps: readonly Step[]): Action[] {
  const diagnosis = steps.findIndex(({ kind }) => kind === 'diagnose');
  if (diagnosis >= 0) return steps.slice(0, diagnosis + 1).flatMap(actionsOf);

  const manual = steps.find(needsPerson);
  if (manual) return [{ kind: 'give_up', reason: `a step has no command: ${manual.what}` }];
  if (!steps.some(({ kind }) => kind === 'start' || kind === 'check'))
    return [{ kind: 'give_up', reason: 'the advice ends without a start' }];
  // The step that stops a group's consumers precedes the start, but its commit needs running nodes.
  const rewinds = steps
    .flatMap((step) => step.consumer_groups ?? [])
    .map((position) => ({ kind: 'rewind', position }) as const);
  return [...steps.flatMap(actionsOf), ...rewinds];
}

/** The server itself carries out a `seal` step. */
const needsPerson = ({ kind, commands, consumer_groups }: Step): boolean =>
  commands.length === 0 && !['start', 'stop', 'seal'].includes(kind) && !consumer_groups;

function actionsOf(step: Step): Action[] {
  const { kind, what, nodes, commands } = step;
  const isLossy = what.startsWith('DATA LOSS') || (step.loses ?? []).length > 0;
  const consent: Action[] = isLossy ? [{ kind: 'accept_loss', warning: what }] : [];
  switch (kind) {
    case 'stop':
      return [{ kind, nodes }];
    case 'start':
      return [...consent, ...startsOf(step)];
    case 'diagnose':
      return commands.map((command) => ({ kind: 'consult', command }));
    case 'check':
      // The drill ends every recovery with this check, after its own writes.
      return [];
    default:
      return [...consent, ...commands.map((command) => ({ kind: 'run', command }) as const)];
  }
}

/** A step names its settings in its text. They apply to all its nodes, except for the adoption. */
function startsOf({ nodes, what, wait_for: waitFor = [], adopting = nodes }: Step): Action[] {
  const all = settingsIn(what);
  const { MALACHI_ADOPT_ORPHANED_LOG_DIR: _, ...shared } = all;
  const groups = [
    { nodes: nodes.filter((node) => !adopting.includes(node)), settings: shared },
    { nodes: adopting, settings: all },
  ];
  return groups
    .filter((group) => group.nodes.length > 0)
    .map((group) => ({ kind: 'start', waitFor, ...group }));
}

/** The server's settings that a text spells out as `NAME=VALUE`. */
export function settingsIn(text: string): Settings {
  const matches = text.matchAll(/\b(MALACHI_\w+)=(\w+)/g);
  return Object.fromEntries(matches.map(([, name, value]) => [String(name), String(value)]));
}
