import { setTimeout as sleep } from 'node:timers/promises';
import { InvalidInputError, MalachiError } from '../../errors.js';
import type { Credentials } from '../../operations/metadata/access.js';
import type { MetadataAnswer } from '../../operations/metadata/save-metadata.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { accessOf, askForLogin, checkedUrl, wantsLogin, ACCESS_OPTIONS } from '../access/access.js';
import { printAnswer, tellProblems, wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import {
  defaultOption,
  parsedOption,
  requiredOption,
  textOption,
  listOption,
  type ValuesOf,
} from '../options/kinds.js';
import { parseSeconds } from '../options/parsers.js';

/** However large the cluster is, and slow the way to it. */
const LONGEST_ANSWER_MS = 600_000;

const OPTIONS = {
  url: requiredOption('--url <url>', "a node's dashboard, http://HOST:4041"),
  ...ACCESS_OPTIONS,
  topics: listOption('--topic <name>', 'take this topic alone', String),
  nodeName: textOption(
    '--node-name <name>',
    'how to name a node that runs alone and calls itself #PID<…>',
  ),
  out: requiredOption('--out <file>', 'the file to write, or to replace'),
  every: parsedOption('--every <time>', 'take it again and again, until ended', parseSeconds),
  timeout: defaultOption(
    '--timeout <time>',
    'how long the node may be silent',
    parseSeconds,
    '15s',
  ),
  ...PROGRESS_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const metadataCommand: CommandSpec<typeof OPTIONS> = {
  summary: "take the control plane's records from a running node, for --metadata",
  description:
    'Asks one running node what the control plane recorded of all topics, and writes it to a file that ' +
    'every other command takes as --metadata. The node is only read from.',
  options: OPTIONS,
  notes: [
    "Any node that runs will do: all know the same. The URL is that of its dashboard; a proxy's https:// and path " +
      'are fine. If it wants a login and none is given, you are asked for one on a terminal. A user with the role ' +
      'viewer is enough.',
    'The file is replaced whole, and only if every topic is in it. Nodes with several data shards ' +
      '(MALACHI_DATA_SHARDS) tell of the topics of the first shard alone.',
  ],
  examples: [
    '$ malachi metadata --url http://n1:4041 --out metadata.json',
    '$ malachi metadata --url http://n1:4041 --user kit \\',
    '    --password-file /etc/malachi/kit.password --out metadata.json',
    '$ malachi diagnose --node malachi@n1=/var/lib/malachi/data --metadata metadata.json',
    '$ malachi metadata … --every 5m    keeps it fresh, for a night when no node answers',
  ],
  exitCodes: {
    0: 'every topic is in the file',
    1: 'some topic could not be taken, or there is none: the file is as it was',
    2: "invalid input, a refused login (it is not repeated), no node's dashboard",
    3: 'the node does not answer or is not ready, or the file cannot be written',
    4: 'a place in a log root',
  },
  run: runMetadata,
};

async function runMetadata(context: Context, options: Options): Promise<void> {
  const url = checkedUrl(options.url);
  const access = await accessOf(context, options);
  if (options.every !== null) return keepFresh(context, options, url, access, options.every);
  try {
    await tell(context, options, await take(context, options, url, access));
  } catch (error) {
    const login = wantsLogin(error, access) ? await askForLogin(context) : null;
    if (login === null) throw error;
    await tell(context, options, await take(context, options, url, login));
  }
}

/** Takes the metadata, and puts it in place if all is there. */
async function take(
  context: Context,
  options: Options,
  url: string,
  access: Credentials,
): Promise<MetadataAnswer> {
  const { topics, nodeName, out, timeout } = options;
  const { saveMetadata } = await import('../../operations/metadata/save-metadata.js');
  const { nodeNetwork } = await import('../../network/node-network.js');
  const network = nodeNetwork({ silenceMs: timeout * 1000, answerMs: LONGEST_ANSWER_MS });
  const { onInterrupt } = context;
  const asking = { url, access, network, sleep, now: Date.now };
  const request = { ...asking, topics, nodeName, out, onInterrupt };
  return saveMetadata(context.disk, request, context.progress(options));
}

async function tell(context: Context, options: Options, answer: MetadataAnswer): Promise<void> {
  const { renderMetadata } = await import('../../output/metadata/metadata-page.js');
  await printAnswer(context, options, wholeAnswer(answer, renderMetadata));
  tellProblems(context, answer.errors);
}

/** What does not pass by itself. A refused login above all: after a few more, the node locks the user. */
const FINAL_CODES = ['ELOGIN', 'EROLE', 'EINSIDE', 'EEXIST'];

/**
 * Takes it again and again. What goes wrong is told each time, and the file stays as it is; that all is well is told once,
 * for the journal.
 */
async function keepFresh(
  context: Context,
  options: Options,
  url: string,
  access: Credentials,
  everySeconds: number,
): Promise<never> {
  if (options.json) {
    throw new InvalidInputError('--json: expected no --every beside it, found one');
  }
  for (let isWell = false; ;) {
    const began = monotonicMs();
    try {
      const answer = await take(context, options, url, access);
      const { written, keptAside } = answer;
      if (!isWell || !written || keptAside !== null) await tell(context, options, answer);
      isWell = written;
    } catch (error) {
      if (!(error instanceof MalachiError) || FINAL_CODES.includes(error.code)) throw error;
      context.output.error(error.message);
      isWell = false;
    }
    await sleep(Math.max(0, began + everySeconds * 1000 - monotonicMs()));
  }
}
