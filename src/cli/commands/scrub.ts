import { dirname, resolve } from 'node:path';
import { InvalidInputError, StorageError, type ExitCode } from '../../errors.js';
import type { ScrubAnswer } from '../../operations/scrub/scrub-answer.js';
import { LEAST_RATE } from '../../policy/scrub/pace.js';
import { renderJson } from '../../output/json.js';
import { tellProblems } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { noteUnknownNodes, noteEmptyRoots } from '../notes.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  defaultOption,
  listOption,
  parsedOption,
  requiredOption,
  textOption,
  type ValuesOf,
} from '../options/kinds.js';
import { METADATA, NODES, snapshotOf, requireNodes } from '../options/nodes.js';
import { parseBytes, parseSeconds } from '../options/parsers.js';
import { packageVersion } from '../version.js';

const OPTIONS = {
  nodes: NODES,
  metadata: METADATA,
  statePath: requiredOption(
    '--state <file>',
    'where to remember what was seen; made if it is not there',
  ),
  bytesPerSecond: defaultOption(
    '--max-rate <size>',
    'most bytes to read in any second',
    parseBytes(LEAST_RATE),
    '50MiB',
  ),
  maxTimeMs: parsedOption(
    '--max-time <time>',
    'end after this time (default: when all is checked)',
    (text) => parseSeconds(text) * 1000,
  ),
  goalSeconds: defaultOption(
    '--goal <time>',
    'tell if the rate cannot check all files in this time',
    parseSeconds,
    '30d',
  ),
  metrics: textOption(
    '--metrics <file.prom>',
    "write metrics for a node exporter's textfile collector",
  ),
  accept: listOption(
    '--accept <file>',
    'take this file, or all files of this directory, as they are now, though they changed',
    resolve,
  ),
  quarantine: textOption(
    '--quarantine <dir>',
    'where settle, repair and recover kept what they cut: what they changed is no finding',
  ),
  ignoreFormat: IGNORE_FORMAT,
  ...PROGRESS_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const scrubCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'look for damage in sealed files, also of a running node, at a bounded rate',
  description:
    'Reads the sealed files of a node, the longest unchecked first, and remembers what was seen. ' +
    'Nothing of the node is changed. Made to be run by a timer.',
  options: OPTIONS,
  notes: [
    'A file is sealed if it has a .sealed marker or a later file beside it, if its directory is fenced (SEALED), ' +
      'if the node has a later segment of its range, or if the metadata says so. Without --metadata the last ' +
      'segment of each range may be left out: the answer says how much was not checked. A file that grows, goes ' +
      'away or is replaced while it is read is no finding. A finding stays open until a check finds the file sound ' +
      'again or gone. A sealed copy that lacks records at its end is a finding too. Suspect files come first, then ' +
      'those that were never checked, then the longest unchecked.',
  ],
  examples: [
    '$ malachi scrub --node malachi@n1=/var/lib/malachi/data \\',
    '    --state /var/lib/malachi-scrub/n1.state',
    '$ malachi scrub --node malachi@n1=data --state n1.state --max-rate 20MiB \\',
    '    --max-time 30m --metadata topics.json --metrics n1.prom',
    "$ malachi scrub … --json | jq '.findings[] | {path, kind, position, offset}'",
  ],
  exitCodes: {
    0: 'no finding is open; the run may have ended at --max-time',
    1: 'a finding is open; or no sealed file was found; or the state was unusable',
    2: 'invalid input',
    3: 'a file could not be read, or the state not be written',
    4: 'another run has the state, a place in a log root, an unknown format',
    143: 'ended by SIGTERM, with the state written',
  },
  run: runScrub,
};

async function runScrub(context: Context, options: Options): Promise<void> {
  const { disk, output } = context;
  const { nodes, statePath, metrics } = options;
  requireNodes(nodes);
  const { ScrubRun } = await import('../../operations/scrub/scrub.js');
  const { systemClock } = await import('../../operations/scrub/clock.js');
  const { checkOutputFile, writeMetrics } = await import('../../operations/scrub/output-file.js');
  const { renderScrubMetrics } = await import('../../output/scrub/scrub-metrics.js');
  const snapshot = await snapshotOf(disk, options.metadata);
  if (metrics !== null) {
    if (!metrics.endsWith('.prom')) {
      const message = `--metrics: expected a name that ends in .prom, found ${JSON.stringify(metrics)}`;
      throw new InvalidInputError(message);
    }
    checkOutputFile(disk, metrics, nodes);
  }
  const render = await rendererFor(context, options);
  const run = new ScrubRun(disk, {
    ...options,
    snapshot,
    quarantine: options.quarantine ?? undefined,
    clock: systemClock,
    progress: context.progress(options),
  });
  /** The answer comes first: what is found is told even where nothing can be written. */
  const end = (exitCode: number): ScrubAnswer => {
    const answer = run.answer();
    void output.result(render(answer));
    let code = exitCode;
    const attempt = (work: () => void, isMetrics: boolean): void => {
      try {
        work();
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        output.error(isMetrics ? metricsText(error) : error.message);
        context.raise(error.exitCode);
        code = Math.max(code, error.exitCode);
      }
    };
    attempt(() => run.close(), false);
    if (metrics === null) return answer;
    attempt(() => {
      const view = { exitCode: code, version: packageVersion(disk), endedMs: Date.now() };
      const text = renderScrubMetrics(answer, (name) => run.counters(name), view);
      writeMetrics(disk, metrics, text);
    }, true);
    return answer;
  };
  const release = context.onInterrupt(() => end(TERMINATED));
  let hasFailed = true;
  try {
    await run.work();
    hasFailed = false;
  } finally {
    release();
    if (hasFailed) end(3);
  }
  for (const code of exitCodes(run.answer())) context.raise(code);
  const answer = end(context.exitCode);

  noteEmptyRoots(context, nodes);
  const names = nodes.map(({ node }) => node);
  if (snapshot) await noteUnknownNodes(context, snapshot, names);
  const { keptAside } = answer.state;
  if (keptAside) output.error(`${statePath}: ${keptText(keptAside)}`);
  for (const { node, root, filesKnown } of answer.nodes) {
    if (filesKnown === 0) output.note(`${node}: no sealed file was found below ${root}`);
  }
  tellProblems(context, answer.errors);
}

function metricsText({ message, path }: StorageError): string {
  return (
    `--metrics: ${message}. The answer and the state are complete, only the metrics are missing: ` +
    `let this user write to ${dirname(path)}, or name a place of its own from which root copies them, as the systemd unit does`
  );
}

function keptText({ path, reason, part }: NonNullable<ScrubAnswer['state']['keptAside']>): string {
  return part === 'state'
    ? `${reason}; it was kept as ${path}, and a new one was begun`
    : `${reason}, and what they said of their files is not known; the others hold. The journal was kept as ${path}`;
}

/** Loaded ahead of the work, so that an interrupted run can answer too. */
async function rendererFor(
  context: Context,
  options: Options,
): Promise<(answer: ScrubAnswer) => string> {
  if (options.json) return (answer) => renderJson('scrub', answer);
  const { renderScrub } = await import('../../output/scrub/scrub-page.js');
  const style = await context.style(options);
  return (answer) => renderScrub(answer, style);
}

/** Of a process that SIGTERM ended. */
const TERMINATED = 143;

function exitCodes({ errors, summary, nodes, state }: ScrubAnswer): ExitCode[] {
  const isSuspect =
    summary.open > 0 ||
    state.keptAside !== null ||
    nodes.some(({ filesKnown }) => filesKnown === 0);
  return [...errors.map(({ exitCode }) => exitCode), isSuspect ? 1 : 0];
}
