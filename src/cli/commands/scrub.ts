import { dirname, resolve } from 'node:path';
import { InvalidInputError, StorageError } from '../../errors.js';
import type { ScrubResult } from '../../operations/scrub/scrub-result.js';
import { LEAST_RATE } from '../../policy/scrub/rate-limiter.js';
import { renderJson } from '../../json/json-output.js';
import { printProblems } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { warnOfUnknownNodes, warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  defaultOption,
  listOption,
  parsedOption,
  requiredOption,
  textOption,
} from '../options/kinds.js';
import { METADATA, NODES, requireNodes } from '../options/nodes.js';
import { parseBytes, parseSeconds } from '../options/parsers.js';
import { packageVersion } from '../../disk/package-files.js';
import { exitCodeOf, highest, type ExitCode } from '../../basics/weights.js';
import { SCRUB_WEIGHTS } from '../../operations/scrub/scrub-exit.js';

const OPTIONS = {
  nodes: NODES,
  metadata: METADATA,
  statePath: requiredOption(
    '--state <file>',
    'file that tracks progress and findings between runs; created if missing',
  ),
  bytesPerSecond: defaultOption(
    '--max-rate <size>',
    'maximum bytes to read per second',
    parseBytes(LEAST_RATE),
    '50MiB',
  ),
  maxTimeMs: parsedOption(
    '--max-time <time>',
    'stop after this long (default: when all files are checked)',
    (text) => parseSeconds(text) * 1000,
  ),
  goalSeconds: defaultOption(
    '--goal <time>',
    'warn if a full pass at --max-rate would take longer than this',
    parseSeconds,
    '30d',
  ),
  metrics: textOption(
    '--metrics <file.prom>',
    "write metrics for a node exporter's textfile collector",
  ),
  accept: listOption(
    '--accept <file>',
    'accept the current contents of this changed file, or of all files in this directory',
    resolve,
  ),
  quarantine: textOption(
    '--quarantine <dir>',
    'quarantine used by settle, repair and recover, so that their changes are not reported as ' +
      'findings',
  ),
  ignoreFormat: IGNORE_FORMAT,
  ...PROGRESS_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const scrubCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'scan sealed files for corruption, rate-limited',
  description:
    "Verifies a node's sealed files and saves the results in a state file. The node may be " +
    'running; its files are not changed. Intended to be run from a timer.',
  options: OPTIONS,
  notes: [
    'A file counts as sealed if it has a .sealed marker, its directory has a later log file ' +
      'or a fence (SEALED), the node has a later segment of the same range, or the metadata ' +
      'lists the segment as sealed. Without --metadata, the last segment of each range may be ' +
      'skipped; the output reports how much was not checked.',
    'Suspect files are checked first, then files that were never checked, then the least ' +
      'recently checked.',
    'A finding stays open until the file is intact again or deleted. A sealed copy with ' +
      'records missing from its end is also a finding. A file that grows, disappears or is ' +
      'replaced during the read is not.',
    'A sealed segment without any file on the node may have expired. It becomes a finding when ' +
      "a later run still finds it in the node's own Raft state, or in metadata that is newer than the first absence.",
  ],
  examples: [
    '$ malachi scrub --node malachi@n1=/var/lib/malachi/log \\',
    '    --state /var/lib/malachi-scrub/n1.state',
    '$ malachi scrub --node malachi@n1=data --state n1.state --max-rate 20MiB \\',
    '    --max-time 30m --metadata topics.json --metrics n1.prom',
    "$ malachi scrub … --json | jq '.findings[] | {path, kind, position, offset}'",
  ],
  exitCodes: {
    0: 'no finding is open; the run may have ended at --max-time',
    1: 'a finding is open; or no sealed file was found; or the state was unusable',
    2: 'invalid input',
    3: 'a file could not be read, or the state could not be written',
    4:
      'another run has locked the state file, an output path is inside a log directory, or the ' +
      'log directory format is unknown',
    143: 'terminated by SIGTERM; the state was saved',
  },
  run: runScrub,
};

async function runScrub(context: Context, options: Options): Promise<ExitCode> {
  const { disk, output } = context;
  const { nodes, statePath, metrics } = options;
  requireNodes(nodes);
  const { ScrubRun } = await import('../../operations/scrub/scrub.js');
  const { systemClock } = await import('../../operations/scrub/clock.js');
  const { checkOutputFile, writeMetrics } = await import('../../operations/scrub/output-file.js');
  const { renderScrubMetrics } = await import('../../output/scrub/scrub-metrics.js');
  const { readScrubMetadata } = await import('../../operations/scrub/scrub-metadata.js');
  const metadata = readScrubMetadata(disk, options);
  if (metrics !== null) {
    requireMetricsName(metrics);
    checkOutputFile(disk, metrics, nodes);
  }
  const render = await rendererFor(context, options);
  const run = new ScrubRun(disk, {
    ...options,
    ...metadata,
    quarantine: options.quarantine ?? undefined,
    clock: systemClock,
    progress: context.progress(options),
  });
  /**
   * Prints the result first, so that findings are reported even if no file can be written.
   *
   * @param codeIfAborted replaces the exit code of the result in the metrics.
   */
  const end = (codeIfAborted?: number) => {
    const result = run.result();
    void output.result(render(result));
    let exitCode = exitCodeOf(result, SCRUB_WEIGHTS);
    const attempt = (work: () => void, isMetrics: boolean): void => {
      try {
        work();
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        output.error(isMetrics ? metricsText(error) : error.message);
        exitCode = highest(exitCode, error.exitCode);
      }
    };
    attempt(() => run.close(), false);
    if (metrics === null) return { result, exitCode };
    attempt(() => {
      const view = {
        exitCode: codeIfAborted ?? exitCode,
        version: packageVersion(disk),
        endedMs: Date.now(),
      };
      const text = renderScrubMetrics(result, (name) => run.counters(name), view);
      writeMetrics(disk, metrics, text);
    }, true);
    return { result, exitCode };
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
  const { result, exitCode } = end();

  warnOfEmptyLogDirs(context, options.cluster);
  const names = nodes.map(({ node }) => node);
  if (metadata.snapshot) await warnOfUnknownNodes(context, metadata.snapshot, names);
  const { keptAside } = result.state;
  if (keptAside) output.error(`${statePath}: ${stateBackupText(keptAside)}`);
  for (const { node, root, filesKnown } of result.nodes) {
    if (filesKnown === 0) output.note(`${node}: no sealed file was found below ${root}`);
  }
  printProblems(context, result.errors);
  return exitCode;
}

function requireMetricsName(path: string): void {
  if (path.endsWith('.prom')) return;
  const message = `--metrics: expected a name that ends in .prom, found ${JSON.stringify(path)}`;
  throw new InvalidInputError(message);
}

function metricsText({ message, path }: StorageError): string {
  return (
    `--metrics: ${message}. Only the metrics are missing; the results and the state are complete. ` +
    `Give this user write access to ${dirname(path)}, or write the metrics elsewhere ` +
    'and copy them as root, as the systemd unit does'
  );
}

function stateBackupText({
  path,
  reason,
  part,
}: NonNullable<ScrubResult['state']['keptAside']>): string {
  return part === 'state'
    ? `${reason}; the state file was backed up as ${path} and a new one was started`
    : `${reason}; only the intact entries were used. The journal was backed up as ${path}`;
}

/** Loads the renderer up front, so that a signal handler can print the result synchronously. */
async function rendererFor(
  context: Context,
  options: Options,
): Promise<(result: ScrubResult) => string> {
  if (options.json) return (result) => renderJson('scrub', result);
  const { renderScrub } = await import('../../output/scrub/scrub-page.js');
  const style = await context.style(options);
  return (result) => renderScrub(result, style);
}

/** Exit code of a process terminated by SIGTERM. */
const TERMINATED = 143;
