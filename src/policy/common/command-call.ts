/** An option as it was given: by its long name, with the text of its value if it takes one. */
export interface GivenOption {
  readonly flag: string;
  readonly value?: string;
  /** The file that names it (`--cluster`), if it did not stand on the command line. */
  readonly cluster?: string;
}

/** A run of one command, as it was understood. */
export interface CommandCall {
  readonly name: string;
  readonly operands?: readonly string[];
  readonly options?: readonly GivenOption[];
}

/** The words of the command line that makes a call, whatever its options and operands hold. */
export function callWords({ name, operands = [], options = [] }: CommandCall): string[] {
  const files = new Set(options.flatMap(({ cluster }) => cluster ?? []));
  const ownOptions = options.filter(({ cluster }) => cluster === undefined);
  const clusterOptions = [...files].map((value) => ({ flag: '--cluster', value }));
  const words = [...clusterOptions, ...ownOptions].flatMap(({ flag, value }: GivenOption) => {
    if (value === undefined) return [flag];
    return value.startsWith('-') ? [`${flag}=${value}`] : [flag, value];
  });
  const looksLikeOption = operands.some((operand) => operand.startsWith('-'));
  const rest = looksLikeOption ? [...words, '--', ...operands] : [...operands, ...words];
  return ['malachi', name, ...rest];
}

/** Where a node's dashboard listens unless it was told another port. */
const DASHBOARD_PORT = 4041;

/** Where the control plane's records are written if no place for them is known. */
const METADATA_FILE = 'metadata.json';

/**
 * The call that takes the control plane's records from a running node. Whoever asks for metadata proposes it.
 *
 * @param nodes names as the control plane has them, `malachi@n1`: the first that has a host is asked.
 * @param files files that hold metadata so far: a single one is written anew.
 */
export function metadataCall(
  nodes: readonly string[] = [],
  files: readonly string[] = [],
): CommandCall {
  const [first = METADATA_FILE, ...others] = files;
  // What a pipe gave is no file that can be written anew.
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

/** What stands behind the `@` of a node's name, if that can be a host's. */
export function hostOf(node: string): string | null {
  return /^[^@]+@([A-Za-z0-9][A-Za-z0-9._-]*)$/.exec(node)?.[1] ?? null;
}

/** One option for each value. */
export function optionsOf(flag: string, values: Iterable<string>): GivenOption[] {
  return [...values].map((value) => ({ flag, value }));
}

/** Whether a path is one that shells give for a pipe. */
export function isPipePath(path: string): boolean {
  return /^\/(?:dev\/stdin$|dev\/fd\/|proc\/self\/fd\/)/.test(path);
}
