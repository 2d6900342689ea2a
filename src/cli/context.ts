import { defaultJobs } from '../basics/default-jobs.js';
import { isStdinPath, STDIN_PATHS } from '../basics/paths.js';
import type { Disk, FileStat } from '../disk/disk.js';
import { isStorageError, orNull } from '../errors.js';
import { autoRunner } from '../engine/runtime/auto-runner.js';
import type { JobRunner } from '../engine/runtime/jobs.js';
import type { Progress } from '../engine/runtime/progress.js';
import type { Output } from '../output/output.js';
import type { CommandCall } from '../policy/commands/command-call.js';
import { ProgressLine } from '../output/progress.js';
import type { Style } from '../output/style.js';
import type { ProgressOptions, RunnerOptions } from './options/common.js';
import type { AgentPool } from '../remote/transport/agent-pool.js';

const STDOUT = 1;

const MAX_PIPED_BYTES = 500_000_000;

/** Returns `null` if `stat` fails. The code that later reads the path reports the error. */
export function statOf(disk: Disk, path: string): FileStat | null {
  return orNull(() => disk.stat(path), isStorageError);
}

/** State of one invocation: disk, output, progress line and interrupt handlers. */
export class Context {
  disk: Disk;
  readonly output: Output;
  /** The command line, filled in during parsing. */
  call: CommandCall = { name: 'help' };
  /** The command line before its piped inputs were given file names. */
  originalCall: CommandCall | undefined;
  readonly #cleanUps: (() => void)[] = [];
  #progress: ProgressLine | undefined;
  readonly #bufferedPipes = new Map<string, string>();

  constructor(disk: Disk, output: Output) {
    this.disk = disk;
    this.output = output;
  }

  /** Buffers each path that is a pipe, so that it can be read like a regular file. */
  async bufferPipes(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      if (this.#bufferedPipes.has(path)) continue;
      const isStdin = isStdinPath(path);
      if (!isStdin && statOf(this.disk, path)?.kind !== 'other') continue;
      const { spoolPipe, withSpooledPipes } = await import('../disk/spooled-pipe.js');
      const copyPath = await spoolPipe(this.disk, path, MAX_PIPED_BYTES);
      if (copyPath === null) continue;
      // Standard input can be read only once, so all of its names share the copy.
      for (const name of isStdin ? STDIN_PATHS : [path]) this.#bufferedPipes.set(name, copyPath);
      this.disk = withSpooledPipes(this.disk, this.#bufferedPipes);
    }
  }

  /** Whether a document came through a pipe. */
  isPipe(path: string): boolean {
    return this.#bufferedPipes.has(path);
  }

  /** Registers a cleanup handler for interrupts. Returns a function that unregisters it. */
  readonly onInterrupt = (cleanUp: () => void): (() => void) => {
    this.#cleanUps.push(cleanUp);
    return () => {
      const at = this.#cleanUps.indexOf(cleanUp);
      if (at >= 0) this.#cleanUps.splice(at, 1);
    };
  };

  /** The agents on other hosts, once the command has needed one. */
  agents: AgentPool | undefined;

  /** Runs the cleanup handlers in reverse order of registration. */
  interrupt(): void {
    this.#progress?.clear();
    for (const cleanUp of this.#cleanUps.splice(0).reverse()) cleanUp();
  }

  /** Color and width settings for a stream. */
  async style(
    options: { readonly color: boolean },
    stream: NodeJS.WriteStream = process.stdout,
  ): Promise<Style> {
    const { createStyle } = await import('../output/style.js');
    const { env } = process;
    const choice = { noColorFlag: !options.color, environment: env, isTerminal: stream.isTTY };
    // A terminal of unknown width reports 0 columns.
    return createStyle(choice, stream.isTTY && stream.columns > 0 ? stream.columns : undefined);
  }

  /**
   * Returns a lazy lookup of the output directory for suggested `salvage` commands, as seen from
   * the working directory.
   */
  async salvageDirectory(): Promise<() => string> {
    const { suggestExportDirectory } = await import('../engine/output-files/output-place.js');
    let directory: string | undefined;
    return () => (directory ??= suggestExportDirectory(this.disk, process.cwd()));
  }

  /** The command's single progress line; `undefined` if disabled or if stderr is not a terminal. */
  progress(options: ProgressOptions): Progress | undefined {
    const { stderr } = process;
    if (!stderr.isTTY || options.quiet || !options.showsProgress) return undefined;
    if (!this.#progress) {
      const line = new ProgressLine(stderr);
      this.#progress = line;
      this.output.aroundMessage = (print) => line.printAbove(print);
    }
    return this.#progress;
  }

  /**
   * Like `progress`, for commands that stream their output. Progress is shown only if stdout is a
   * file, because a process at the other end of a pipe may write to the same terminal.
   */
  streamingProgress(options: ProgressOptions): Progress | undefined {
    try {
      return this.disk.fstat(STDOUT).kind === 'file' ? this.progress(options) : undefined;
    } catch {
      // stdout is closed.
      return undefined;
    }
  }

  /** Creates the job runner, using up to `--jobs` threads. */
  runner(options: RunnerOptions): JobRunner {
    return autoRunner(this.disk, this.threads(options.jobs), this.progress(options));
  }

  /** Worker threads cannot access buffered pipes. */
  threads(jobs: number | null): number {
    return this.#bufferedPipes.size > 0 ? 1 : (jobs ?? defaultJobs());
  }
}
