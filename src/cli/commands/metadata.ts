import { sleep } from '../../basics/timer.js';
import { InvalidInputError, MalachiError } from '../../errors.js';
import type { Credentials } from '../../operations/metadata/access.js';
import { LoginLimiter } from '../../operations/metadata/login-limiter.js';
import { NodeUrl } from '../../operations/metadata/node-url.js';
import type { MetadataResult, SaveRequest } from '../../operations/metadata/save-metadata.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import {
  readCredentials,
  promptForLogin,
  checkedUrl,
  isLoginRequired,
  ACCESS_OPTIONS,
} from '../access/access.js';
import { LoginRequiredError } from '../access/login-required.js';
import { printResult, printProblems, completeResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { parsedOption, requiredOption, textOption, listOption } from '../options/kinds.js';
import { parseSeconds } from '../options/parsers.js';
import { RA_DIRS } from '../options/nodes.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { resolverOf } from '../resolver.js';
import { DEFAULT_HOST_TIMEOUT_SECONDS } from '../../policy/commands/plan-defaults.js';
import {
  NODE_METADATA_WEIGHTS,
  RAFT_METADATA_WEIGHTS,
} from '../../operations/metadata/metadata-exit.js';
import type { ExitCode } from '../../basics/weights.js';

/** Time limit per response, generous enough for a large cluster on a slow link. A longer `--timeout` replaces it. */
const RESPONSE_TIMEOUT_MS = 600_000;

const DEFAULT_URL_TIMEOUT_SECONDS = 15;

const OPTIONS = {
  raDirs: RA_DIRS,
  url: textOption('--url <url>', "a node's dashboard, https://HOST:4041"),
  ...ACCESS_OPTIONS,
  topics: listOption('--topic <name>', 'save only this topic', String),
  nodeName: textOption(
    '--node-name <name>',
    'name for a standalone node that identifies itself as #PID<…>',
  ),
  out: requiredOption('--out <file>', 'file to create or replace'),
  every: parsedOption(
    '--every <time>',
    'refresh the metadata at this interval until stopped',
    parseSeconds,
  ),
  ...HOST_OPTIONS,
  timeoutSeconds: parsedOption(
    '--timeout <time>',
    `give up on a node that is silent for this long (default: ${DEFAULT_HOST_TIMEOUT_SECONDS}s, or ${DEFAULT_URL_TIMEOUT_SECONDS}s with --url)`,
    parseSeconds,
  ),
  ...PROGRESS_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const metadataCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'save cluster metadata from stopped or running nodes',
  description:
    'Saves a snapshot of the metadata of all topics, for --metadata. Reads it from the ' +
    "Raft state on the nodes' volumes, from Raft directories (--ra-dir), or from one running node (--url). " +
    'No node is changed.',
  takesTargets: true,
  reachesHosts: true,
  readsOnlyRaft: true,
  options: OPTIONS,
  notes: [
    'Give a target or --ra-dir for each node. The state of a minority never replaces a snapshot of ' +
      'a majority. Segments that depend on an entry that is not known to be ' +
      'committed are marked uncertain in the file, and no command truncates them.',
    'With --url, ask a node that can reach its peers: one that is cut off has old metadata. From ' +
      'Malachi 0.30.0 on, such a node is refused. An http:// URL switches to HTTPS if the node ' +
      'requires it, and https:// never falls back. For a private CA, set NODE_EXTRA_CA_CERTS.',
    'Use an API token (from 0.30.0 on), or a user with the viewer role. Without either, malachi ' +
      'prompts on a terminal.',
    'With --url, the file is replaced only if every topic was fetched. Nodes with several ' +
      'data shards (MALACHI_DATA_SHARDS) report only the topics of the first shard.',
    'With --every, a failed refresh is logged and retried. A rejected password ends the command ' +
      'only if it has never worked and was rejected for 10 minutes.',
  ],
  examples: [
    '$ malachi metadata n{1,2,3}:/var/lib/malachi --sudo --out metadata.json',
    '$ malachi metadata --ra-dir /mnt/n1/ra --ra-dir /mnt/n2/ra --out metadata.json',
    '$ malachi metadata --url https://n1:4041 --out metadata.json \\',
    '    --token-file /etc/malachi/kit.token',
    '$ malachi metadata --url https://n1:4041 --out metadata.json \\',
    '    --user kit --password-file /etc/malachi/kit.password',
    '$ malachi diagnose /var/lib/malachi --metadata metadata.json',
    '$ malachi metadata … --every 5m    # keep a recent snapshot for an outage',
  ],
  exitCodes: {
    0: 'every topic is in the file',
    1: 'a topic could not be fetched, or there are no topics; the file is unchanged. With Raft state: an entry is uncertain, a member is corrupt or was replaced, logs are unrelated, or no majority was read',
    2: 'invalid input, a rejected login, or the URL is not a Malachi dashboard',
    3: 'the node is unreachable, not ready or cut off from its peers, its certificate is rejected, or the file cannot be written. If a host cannot be reached, the state of the others is still saved',
    4: '--out is inside a log directory or a Raft directory',
  },
  run: runMetadata,
};

/** Never quotes a target: in `--user kit PASSWORD`, it is a secret. */
function requireOneSource(options: Options): void {
  const { url, raDirs, cluster, user, passwordFile, tokenFile } = options;
  const hasRaftSource = cluster.targets.length + cluster.nodes.length + raDirs.length > 0;
  if (url === null && !hasRaftSource)
    throw new InvalidInputError(
      'expected a target, --ra-dir DIR or --url URL, found none (see: malachi help metadata)',
    );
  if (url !== null && hasRaftSource)
    throw new InvalidInputError('--url: cannot be combined with a target or --ra-dir');
  if (cluster.targets.length > 0 && (user ?? passwordFile ?? tokenFile) !== null)
    throw new InvalidInputError(
      '--user, --password-file and --token-file require --url. To log in through SSH, write the target as USER@HOST:PATH',
    );
}

async function runMetadata(context: Context, options: Options): Promise<ExitCode> {
  requireOneSource(options);
  if (options.out === '-') throw new InvalidInputError('--out: expected a file, found - (stdout)');
  if (options.url === null) return readFromRaft(context, options);
  const url = new NodeUrl(checkedUrl(options.url));
  const access = await readCredentials(context, options);
  const request = await createRequest(context, options, url, access);
  try {
    if (options.every !== null)
      return await refreshPeriodically(context, options, request, options.every);
    return await printSummary(context, options, await fetchAndSave(context, options, request));
  } catch (error) {
    if (!isLoginRequired(error, access)) throw error;
    const login = options.every === null ? await promptForLogin(context) : null;
    if (login === null) throw new LoginRequiredError(error, context.call, url.base);
    const result = await fetchAndSave(context, options, { ...request, access: login });
    return printSummary(context, options, result);
  }
}

async function readFromRaft(context: Context, options: Options): Promise<ExitCode> {
  if (options.every !== null) throw new InvalidInputError('--every: requires --url');
  const { gatherRaft } = await import('../../operations/hosts/gather-raft.js');
  const { saveRaftMetadata } = await import('../../operations/metadata/save-raft-metadata.js');
  const { renderRaftMetadata } = await import('../../output/metadata/metadata-page.js');
  const timeoutSeconds = options.timeoutSeconds ?? DEFAULT_HOST_TIMEOUT_SECONDS;
  const resolver = resolverOf(context, { ...options, timeoutSeconds });
  const gathered = await gatherRaft(resolver, options.cluster, options.raDirs);
  const result = await saveRaftMetadata(context.disk, gathered, {
    ...options,
    onInterrupt: context.onInterrupt,
  });
  const printable = completeResult(result, RAFT_METADATA_WEIGHTS, renderRaftMetadata);
  const { exitCode } = await printResult(context, options, printable);
  printProblems(context, result.errors);
  return exitCode;
}

async function createRequest(
  { onInterrupt }: Context,
  { topics, nodeName, out, timeoutSeconds }: Options,
  url: NodeUrl,
  access: Credentials,
): Promise<SaveRequest> {
  const { nodeNetwork } = await import('../../network/node-network.js');
  const idleMs = (timeoutSeconds ?? DEFAULT_URL_TIMEOUT_SECONDS) * 1000;
  const network = nodeNetwork({ idleMs, totalMs: Math.max(idleMs, RESPONSE_TIMEOUT_MS) });
  const loginLimiter = new LoginLimiter({ monotonicMs, sleep });
  const connection = { url, access, network, loginLimiter, sleep, now: Date.now };
  return { ...connection, topics, nodeName, out, onInterrupt };
}

/** Fetches the metadata and replaces the output file if every topic was fetched. */
async function fetchAndSave(
  context: Context,
  options: Options,
  request: SaveRequest,
): Promise<MetadataResult> {
  const { saveMetadata } = await import('../../operations/metadata/save-metadata.js');
  return saveMetadata(context.disk, request, context.progress(options));
}

async function printSummary(
  context: Context,
  options: Options,
  result: MetadataResult,
): Promise<ExitCode> {
  const { renderMetadata } = await import('../../output/metadata/metadata-page.js');
  const printable = completeResult(result, NODE_METADATA_WEIGHTS, renderMetadata);
  const { exitCode } = await printResult(context, options, printable);
  printProblems(context, result.errors);
  return exitCode;
}

/** Logs every failure. To keep the log short, consecutive successes are logged only once. */
async function refreshPeriodically(
  context: Context,
  options: Options,
  request: SaveRequest,
  everySeconds: number,
): Promise<never> {
  if (options.json) {
    throw new InvalidInputError('--json: cannot be combined with --every');
  }
  const { refreshMetadata } = await import('../../operations/metadata/refresh-metadata.js');
  const schedule = { ...request, monotonicMs, everyMs: everySeconds * 1000 };
  let lastSucceeded = false;
  const refreshes = refreshMetadata(context.disk, schedule, context.progress(options));
  for (;;) {
    const { value: refresh } = await refreshes.next();
    if (refresh instanceof MalachiError) {
      context.output.error(refresh.message);
      lastSucceeded = false;
      continue;
    }
    const { written, keptAside } = refresh;
    if (!lastSucceeded || !written || keptAside !== null)
      await printSummary(context, options, refresh);
    lastSucceeded = written;
  }
}
