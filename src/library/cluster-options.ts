import { isNodeName } from '../control-plane/copy-key.js';
import { nodeDisk } from '../disk/node-disk.js';
import { InvalidInputError, RefusedError } from '../errors.js';
import { autoRunner } from '../engine/runtime/auto-runner.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import type { JobRunner } from '../engine/runtime/jobs.js';
import type { Progress } from '../engine/runtime/progress.js';
import { DEFAULT_QUARANTINE } from '../policy/commands/plan-defaults.js';
import { requireNoUrl } from '../operations/cluster/remote-target.js';

/** One path or name, or several. */
export type OneOrMore = string | readonly string[];

/** Options shared by `diagnose`, `compare` and `repair`. */
export interface ClusterOptions {
  /**
   * Log directories or local volumes, keyed by the node names used in the metadata. An entry for a volume of a
   * target overrides the name that would be guessed for it.
   */
  readonly nodes?: Readonly<Record<string, string>>;
  /** Metadata files or Raft directories. Required to determine whether a copy is complete. */
  readonly metadata?: OneOrMore;
  /** Only these segments; all by default. */
  readonly segments?: OneOrMore;
  /** Proceed even if `malachi.format` is not recognized. */
  readonly ignoreFormat?: boolean;
  /** Number of reader threads. Defaults to 1, the calling thread. */
  readonly jobs?: number;
  readonly progress?: Progress;
}

/** Options for read-only operations, which accept inventories in place of log directories. */
export interface ReadingOptions extends ClusterOptions {
  /** Files that `malachi inventory --records` wrote on other hosts. */
  readonly inventories?: OneOrMore;
}

/** How to run `malachi` on a node's host, as in a cluster file. */
export type RemoteHost = ({ readonly ssh: string } | { readonly exec: readonly string[] }) & {
  readonly program?: string;
  readonly ra_dir?: string;
};

/** Options for operations that accept local volumes only. */
export type TargetOptions = Pick<HostOptions, 'targets' | 'onNote'>;

/** Options for operations that can reach other hosts. */
export interface HostOptions {
  /** Volumes as on the command line, such as `n1:/var/lib/malachi`. Their Raft state supplies the metadata. */
  readonly targets?: OneOrMore;
  /** By node name. The paths in `nodes` are on these hosts. A node without an entry is local. */
  readonly hosts?: Readonly<Record<string, RemoteHost>>;
  /** Runs `malachi` through `sudo -n` on the hosts that have `ssh`. */
  readonly sudo?: boolean;
  /** The path of `malachi` on the hosts that have no `program`. */
  readonly remoteProgram?: string;
  /** The number of hosts to work on at once. */
  readonly parallel?: number;
  /** A host that is silent for this long has failed. */
  readonly timeoutSeconds?: number;
  /**
   * Receives the notes and warnings that the command would print. Without it, the warnings about a lost safeguard
   * go to `process.emitWarning`.
   */
  readonly onNote?: (text: string) => void;
}

/** The options that `compare` accepts. `diagnose` has more. */
export const READING_OPTIONS = [
  'nodes',
  'targets',
  'inventories',
  'metadata',
  'segments',
  'ignoreFormat',
  'jobs',
  'progress',
  'onNote',
] as const satisfies (keyof (ReadingOptions & TargetOptions))[];

interface ReadRequest {
  readonly nodes: readonly NodeRoot[];
  readonly inventories: readonly string[];
  readonly metadata: readonly string[];
  readonly segments?: readonly string[];
  readonly ignoreFormat: boolean;
  readonly warn: (text: string) => void;
}

/** @throws InvalidInputError */
export function parseClusterOptions(options: ReadingOptions & TargetOptions): ReadRequest {
  const nodes = nodeRoots(options.nodes ?? {});
  const inventories = listOf('inventories', options.inventories);
  if (nodes.length + inventories.length + listOf('targets', options.targets).length === 0) {
    throw new InvalidInputError('nodes: expected a log directory, found none');
  }
  const segments = listOf('segments', options.segments);
  // An empty filter must not be mistaken for "all segments".
  if (options.segments !== undefined && segments.length === 0) {
    throw new InvalidInputError(
      'segments: expected a name, found none: omit the option to select all segments',
    );
  }
  return {
    nodes,
    inventories,
    metadata: listOf('metadata', options.metadata),
    ...(segments.length > 0 && { segments }),
    ignoreFormat: options.ignoreFormat === true,
    warn: warnerOf(options),
  };
}

export function runnerOf({ jobs = 1, progress }: ClusterOptions): JobRunner {
  return autoRunner(nodeDisk, requireInteger('jobs', jobs, 1), progress);
}

/**
 * Returns `null` if backups are disabled.
 *
 * @throws RefusedError if the call would then discard data without `yes`.
 */
export function quarantineOf(options: {
  readonly quarantine?: string | false;
  readonly apply?: boolean;
  readonly yes?: boolean;
}): string | null {
  const { quarantine = DEFAULT_QUARANTINE, apply, yes } = options;
  if (quarantine !== false) return textOf('quarantine', quarantine);
  if (apply !== true || yes === true) return null;
  throw new RefusedError(
    'EWANTSYES',
    'refused: without a quarantine, removed data is lost permanently; set yes: true to confirm',
  );
}

/** Passes each text to `onNote` once, as a command prints it once. */
export function distinctNotes({ onNote }: TargetOptions): (text: string) => void {
  const reported = new Set<string>();
  return (text) => {
    if (!reported.has(text)) onNote?.(text);
    reported.add(text);
  };
}

/** Reports each lost safeguard once. Unlike a note, it also reaches a program that has no `onNote`. */
export function warnerOf({ onNote }: TargetOptions): (text: string) => void {
  return distinctNotes({
    onNote: (text) =>
      onNote ? onNote(`Warning: ${text}.`) : process.emitWarning(`${text}.`, 'MalachiWarning'),
  });
}

export function listOf(option: string, value: OneOrMore = []): string[] {
  return [value].flat().map((element) => textOf(option, element));
}

/**
 * Rejects empty strings, which usually come from an unset variable and would resolve to the working
 * directory. Also rejects URLs.
 */
export function textOf(option: string, value: unknown): string {
  if (typeof value === 'string' && value !== '') {
    requireNoUrl(option, value);
    return value;
  }
  const finding = value === '' ? 'an empty one' : typeof value;
  throw new InvalidInputError(`${option}: expected a path or a name, found ${finding}`);
}

export function requireInteger(option: string, value: number, min: number): number {
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw new InvalidInputError(`${option}: expected an integer of at least ${min}, found ${value}`);
}

export function nodeRoots(roots: Readonly<Record<string, string>>): NodeRoot[] {
  if (
    typeof roots !== 'object' ||
    Symbol.iterator in roots ||
    !Object.keys(roots).every(isNodeName)
  ) {
    throw new InvalidInputError(
      "nodes: expected log directories keyed by node name, such as { 'malachi@n1': '/mnt/n1' }",
    );
  }
  return Object.entries(roots).map(([node, root]) => ({
    node,
    root: textOf(`nodes: ${node}`, root),
  }));
}

/** Rejects unknown keys: a misspelled `segments` would otherwise repair every segment. */
export function requireKnownOptions(options: object, keys: readonly string[]): void {
  const unknownKey = Object.keys(options).find((key) => !keys.includes(key));
  if (unknownKey !== undefined)
    throw new InvalidInputError(`${unknownKey}: expected one of the options ${keys.join(', ')}`);
}

const exitHandlers = new Set<() => void>();

function runExitHandlers(): void {
  for (const cleanUp of [...exitHandlers].reverse()) cleanUp();
}

/** Releases locks on process exit. Signal handling is left to the calling program. */
export function atExit(cleanUp: () => void): () => void {
  // One listener serves all hosts, because Node warns about more than ten.
  if (exitHandlers.size === 0) process.prependOnceListener('exit', runExitHandlers);
  exitHandlers.add(cleanUp);
  return () => {
    exitHandlers.delete(cleanUp);
    if (exitHandlers.size === 0) process.off('exit', runExitHandlers);
  };
}
