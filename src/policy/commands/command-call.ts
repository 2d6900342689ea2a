/*
 * A recovery step holds typed commands. A plan runs the `repair` and `settle` calls of the steps itself, and reads
 * their options back from these values (`operations/plan/staged-repair.ts`). Shell lines are only printed, and never
 * parsed.
 */
import { normalize } from 'node:path';
import { shellWord } from '../../basics/safe-text.js';
import { moveArgv, type Move } from './move-command.js';
import { rootOfNodeValue } from './node-value.js';

/** `stale`: the Raft state is newer. `partial`: the snapshot is current, but omits topics. */
export type SnapshotFault = 'stale' | 'partial';

/** A command-line option: its long name and, if it takes one, its unparsed value. */
export interface GivenOption {
  readonly flag: string;
  readonly value?: string;
  /** The `--cluster` file that supplied the option, if it was not on the command line. */
  readonly cluster?: string;
  /** The operand that supplied this `--node` option, and the number of nodes that it names. */
  readonly target?: {
    readonly text: string;
    readonly nodes: number;
    /** The log directories whose node names the operator has overridden. */
    readonly namedRoots?: readonly string[];
  };
  /** The options that are needed to reach this node's host. A command that names the node repeats them. */
  readonly hostOptions?: readonly GivenOption[];
  /** The input was piped, and `value` is the name under which the operator is asked to save it. */
  readonly isPiped?: true;
  /** What the output has said about this snapshot. */
  readonly snapshotFault?: SnapshotFault;
  /** The flag to print instead; `null` for a default that the next command will find again. */
  readonly spelling?: string | null;
}

/** A parsed command invocation. */
export interface CommandCall {
  readonly name: string;
  readonly operands?: readonly string[];
  readonly options?: readonly GivenOption[];
}

/** Programs that each read the output of the previous one. */
export interface Pipeline {
  readonly stages: readonly Command[];
}

/** A command to suggest. An array is the argument vector of another program, and is only printed. */
export type Command = CommandCall | Move | Pipeline | readonly string[];

/** Whether a command is a `malachi` command with one of these names. */
export function isCall(command: Command, ...names: readonly string[]): command is CommandCall {
  return 'name' in command && names.includes(command.name);
}

/** Appends options to a call. */
export function withOptions(call: CommandCall, options: readonly GivenOption[]): CommandCall {
  return { ...call, options: [...(call.options ?? []), ...options] };
}

export function withoutOptions(call: CommandCall, flags: readonly string[]): CommandCall {
  return { ...call, options: call.options?.filter(({ flag }) => !flags.includes(flag)) ?? [] };
}

export function hasOption({ options = [] }: CommandCall, flag: string): boolean {
  return options.some((option) => option.flag === flag);
}

export function valuesOf({ options = [] }: CommandCall, flag: string): string[] {
  return options.flatMap((option) => (option.flag === flag ? (option.value ?? []) : []));
}

/** Builds the argument vector of a command. Nothing parses the result again. */
export function commandArgv(command: Command): string[] {
  if ('name' in command) return callArgv(command);
  if ('stages' in command) return ['sh', '-c', renderCommand(command)];
  return 'sources' in command ? moveArgv(command) : [...command];
}

function looksLikeOption(word: string): boolean {
  return word.startsWith('-');
}

const COMMANDS_WITH_TARGETS = [
  'apply',
  'compare',
  'diagnose',
  'dump',
  'inspect',
  'metadata',
  'plan-overrun',
  'repair',
  'report',
  'restore',
  'settle',
];

/** Replaces the `--node` options of a target with that target, if the call includes all of its nodes. Overrides stay. */
function withTargets(call: CommandCall): Required<CommandCall> {
  const { name, operands = [], options = [] } = call;
  const isWhole = ({ target }: GivenOption): boolean =>
    target !== undefined &&
    COMMANDS_WITH_TARGETS.includes(name) &&
    options.filter((other) => other.target === target).length === target.nodes;
  const isOverride = ({ target, value }: GivenOption): boolean =>
    value !== undefined &&
    (target?.namedRoots ?? []).some(
      (root) => normalize(root) === normalize(rootOfNodeValue(value)),
    );
  const targets = new Set(options.filter(isWhole).flatMap(({ target }) => target?.text ?? []));
  return {
    name,
    operands: [...operands, ...targets],
    options: options.filter((option) => !isWhole(option) || isOverride(option)),
  };
}

/** The options that say how to reach the hosts. */
export const HOST_FLAGS = ['--sudo', '--remote-program', '--timeout', '--parallel'];
const COMMANDS_WITH_HOSTS = [
  ...COMMANDS_WITH_TARGETS.filter((name) => name !== 'repair'),
  'quarantine',
];

/** Attaches the host options to the nodes of targets and cluster files. */
export function bindHostOptions(call: CommandCall): CommandCall {
  const { options = [] } = call;
  const hostOptions = options.filter(({ flag }) => HOST_FLAGS.includes(flag));
  if (hostOptions.length === 0) return call;
  const bind = (option: GivenOption): GivenOption =>
    (option.target ?? option.cluster) ? { ...option, hostOptions } : option;
  return { ...call, options: options.map(bind) };
}

/** Adds the options that the call's nodes need, unless the call has them or reaches no host. */
function withHostOptions(call: CommandCall): CommandCall {
  if (!COMMANDS_WITH_HOSTS.includes(call.name)) return withoutOptions(call, HOST_FLAGS);
  const { options = [] } = call;
  const needed = options.find(({ hostOptions }) => hostOptions)?.hostOptions ?? [];
  const missing = needed.filter(({ flag }) => !hasOption(call, flag));
  // They follow the nodes, so that the command still ends with --apply.
  const at = options.findLastIndex(({ hostOptions }) => hostOptions) + 1;
  return { ...call, options: options.toSpliced(at, 0, ...missing) };
}

function callArgv(call: CommandCall): string[] {
  const { name, operands, options } = withTargets(withHostOptions(call));
  const files = new Set(options.flatMap(({ cluster }) => cluster ?? []));
  const ownOptions = options.filter(({ cluster }) => cluster === undefined);
  const clusterOptions = [...files].map((value) => ({ flag: '--cluster', value }));
  const words = [...clusterOptions, ...ownOptions].flatMap((option: GivenOption) => {
    const { spelling: flag = option.flag, value } = option;
    if (flag === null) return [];
    if (value === undefined) return [flag];
    return looksLikeOption(value) ? [`${flag}=${value}`] : [flag, value];
  });
  const rest = operands.some(looksLikeOption)
    ? [...words, '--', ...operands]
    : [...operands, ...words];
  return ['malachi', name, ...rest];
}

/** The default port of a node's dashboard. */
const DASHBOARD_PORT = 4041;

const UNKNOWN_HOST = 'NODE';

/** The default output file for metadata. */
const METADATA_FILE = 'metadata.json';

/**
 * Builds the suggested command for fetching metadata from a running node.
 *
 * @param nodes node names such as `malachi@n1`. The first name with a host provides the URL.
 * @param files the current metadata files. If there is exactly one, the command overwrites it.
 */
export function metadataCall(
  nodes: readonly string[] = [],
  files: readonly string[] = [],
): CommandCall {
  const [first = METADATA_FILE, ...others] = files;
  // A pipe cannot be overwritten.
  const out = others.length > 0 || isPipePath(first) ? METADATA_FILE : first;
  const host = nodes.map(hostOf).find((name) => name !== null) ?? UNKNOWN_HOST;
  const url = `http://${host}:${DASHBOARD_PORT}`;
  return {
    name: 'metadata',
    options: [
      { flag: '--url', value: url },
      { flag: '--out', value: out },
    ],
  };
}

/** Whether the operator must fill in the host of a `metadataCall`. */
export function isPlaceholder(call: CommandCall): boolean {
  return valuesOf(call, '--url').some((url) => url.includes(`//${UNKNOWN_HOST}:`));
}

/** The part of a node name after `@`, if it is a valid host name. */
export function hostOf(node: string): string | null {
  return /^[^@]+@([A-Za-z0-9][A-Za-z0-9._-]*)$/.exec(node)?.[1] ?? null;
}

/** One option for each value. */
export function optionsOf(flag: string, values: Iterable<string>): GivenOption[] {
  return [...values].map((value) => ({ flag, value }));
}

/** Whether a path refers to standard input or a shell process substitution. */
export function isPipePath(path: string): boolean {
  return /^\/(?:dev\/stdin$|dev\/fd\/|proc\/self\/fd\/)/.test(path);
}

/** Formats a command as a single shell command line. */
export function renderCommand(command: Command): string {
  if ('stages' in command) return command.stages.map(renderCommand).join(' | ');
  return commandArgv(command).map(shellWord).join(' ');
}

/** The generic command for fetching metadata, quoted for use in a sentence. */
export const FETCH_COMMAND = `"${renderCommand(metadataCall())}"`;

export function hasNodesFromClusterFile({ options = [] }: CommandCall): boolean {
  return options.some(({ flag, cluster }) => flag === '--node' && cluster);
}

/** Whether the operator gave `--metadata`. The option also stands for the Raft directories in use. */
export function hasSnapshotFile({ options = [] }: CommandCall): boolean {
  return options.some(({ flag, spelling }) => flag === '--metadata' && spelling === undefined);
}
