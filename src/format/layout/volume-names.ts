/** The names of a node's log directory and Raft directory on its volume. */
export interface DirectoryPair {
  readonly log: string;
  readonly raft: string;
}

/** The names in the server's deployment templates. */
export const TEMPLATE_PAIR: DirectoryPair = { log: 'log', raft: 'ra' };
/** The names without `MALACHI_LOG_DATA_DIR` and `MALACHI_RA_DATA_DIR`. */
const DEFAULT_PAIR: DirectoryPair = { log: 'malachi_log', raft: 'malachi_ra' };

/** In order of precedence. Comments elsewhere write `log/` and `ra/` for either pair. */
export const DIRECTORY_PAIRS = [TEMPLATE_PAIR, DEFAULT_PAIR];
const LOG_DIRECTORY_NAMES = DIRECTORY_PAIRS.map(({ log }) => log);
export const RAFT_DIRECTORY_NAMES = DIRECTORY_PAIRS.map(({ raft }) => raft);
export const VOLUME_DIRECTORY_NAMES = [...LOG_DIRECTORY_NAMES, ...RAFT_DIRECTORY_NAMES];

export function isLogDirectoryName(name: string): boolean {
  return LOG_DIRECTORY_NAMES.includes(name);
}

/** The Raft directory that belongs to a log directory; `undefined` if that has a custom name. */
export function pairedRaftName(logName: string): string | undefined {
  return DIRECTORY_PAIRS.find(({ log }) => log === logName)?.raft;
}

/** Starts the name in `ra/` to which an operator moves the Raft state of a failed first boot. */
export const FIRST_BOOT_PREFIX = 'first-boot-';
