/** A command-line option: its long name and, if it takes one, its unparsed value. */
export interface GivenOption {
  readonly flag: string;
  readonly value?: string;
  /** The `--cluster` file that supplied the option, if it was not on the command line. */
  readonly cluster?: string;
  /** The flag to print instead; `null` for a default that the next command will find again. */
  readonly spelling?: string | null;
}

/** A parsed command invocation. */
export interface CommandCall {
  readonly name: string;
  readonly operands?: readonly string[];
  readonly options?: readonly GivenOption[];
}

/** Builds the argument vector for a call. Handles values and operands that start with a dash. */
export function commandArgv({ name, operands = [], options = [] }: CommandCall): string[] {
  const files = new Set(options.flatMap(({ cluster }) => cluster ?? []));
  const ownOptions = options.filter(({ cluster }) => cluster === undefined);
  const clusterOptions = [...files].map((value) => ({ flag: '--cluster', value }));
  const words = [...clusterOptions, ...ownOptions].flatMap((option: GivenOption) => {
    const { spelling: flag = option.flag, value } = option;
    if (flag === null) return [];
    if (value === undefined) return [flag];
    return value.startsWith('-') ? [`${flag}=${value}`] : [flag, value];
  });
  const looksLikeOption = operands.some((operand) => operand.startsWith('-'));
  const rest = looksLikeOption ? [...words, '--', ...operands] : [...operands, ...words];
  return ['malachi', name, ...rest];
}

/** The default port of a node's dashboard. */
const DASHBOARD_PORT = 4041;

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
  const host = nodes.map(hostOf).find((name) => name !== null) ?? 'NODE';
  const url = `http://${host}:${DASHBOARD_PORT}`;
  return {
    name: 'metadata',
    options: [
      { flag: '--url', value: url },
      { flag: '--out', value: out },
    ],
  };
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
