import { availableParallelism } from 'node:os';
import type { Disk, FileStat } from '../disk/disk.js';
import { isStorageError, orNull, type ExitCode } from '../errors.js';
import { autoRunner } from '../jobs/auto-runner.js';
import type { JobRunner } from '../engine/runtime/jobs.js';
import type { Progress } from '../engine/runtime/progress.js';
import type { Output } from '../output/output.js';
import type { CommandCall } from '../policy/common/command-call.js';
import { ProgressLine } from '../output/progress.js';
import type { Style } from '../output/style.js';
import type { ProgressOptions, RunnerOptions } from './options/common.js';

/** Number of its file descriptor. */
const STDOUT = 1;

const MOST_PIPED_BYTES = 500_000_000;

/** What a word names on the disk; `null` where that cannot be told: whoever reads it says what is wrong. */
export function statOf(disk: Disk, path: string): FileStat | null {
  return orNull(() => disk.stat(path), isStorageError);
}

/** What a command works with. */
export class Context {
  disk: Disk;
  readonly output: Output;
  /** What is run, once its words are read. */
  call: CommandCall = { name: 'help' };
  readonly #cleanUps: (() => void)[] = [];
  #exitCode: ExitCode = 0;
  #progress: ProgressLine | undefined;
  readonly #keptPipes = new Map<string, string>();

  constructor(disk: Disk, output: Output) {
    this.disk = disk;
    this.output = output;
  }

  /** Takes what comes out of a file's place that is a pipe, so that it can be read like a file. */
  async keepPipes(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      if (this.#keptPipes.has(path) || statOf(this.disk, path)?.kind !== 'other') continue;
      const { keepPipe, withKeptPipes } = await import('../disk/kept-pipe.js');
      const copyPath = await keepPipe(this.disk, path, MOST_PIPED_BYTES);
      if (copyPath === null) continue;
      this.#keptPipes.set(path, copyPath);
      this.disk = withKeptPipes(this.disk, this.#keptPipes);
    }
  }

  /** Whether a document came through a pipe. */
  isPipe(path: string): boolean {
    return this.#keptPipes.has(path);
  }

  /** The process exits with the largest code that applies. */
  raise(...codes: readonly ExitCode[]): void {
    for (const code of codes) if (code > this.#exitCode) this.#exitCode = code;
  }

  get exitCode(): ExitCode {
    return this.#exitCode;
  }

  /** Registers what must be put right before an interrupted process exits. @returns takes it back. */
  readonly onInterrupt = (cleanUp: () => void): (() => void) => {
    this.#cleanUps.push(cleanUp);
    return () => {
      this.#cleanUps.splice(this.#cleanUps.indexOf(cleanUp), 1);
    };
  };

  /** Cleans up after an interrupt, the latest first. */
  interrupt(): void {
    for (const cleanUp of this.#cleanUps.splice(0).reverse()) cleanUp();
  }

  /** How text is made up on stdout, or on another stream. */
  async style(
    options: { readonly color: boolean },
    stream: NodeJS.WriteStream = process.stdout,
  ): Promise<Style> {
    const { createStyle } = await import('../output/style.js');
    const { env } = process;
    const choice = { noColorFlag: !options.color, environment: env, isTerminal: stream.isTTY };
    // A terminal that does not know its width says 0.
    return createStyle(choice, stream.isTTY && stream.columns > 0 ? stream.columns : undefined);
  }

  /** Where a command that is proposed may write salvaged files, as seen from the working directory: looked up when asked. */
  async rescues(): Promise<() => string> {
    const { rescueDirectory } = await import('../engine/output-files/output-place.js');
    let directory: string | undefined;
    return () => (directory ??= rescueDirectory(this.disk, process.cwd()));
  }

  /** The progress line, where there is a terminal for it; one for all the work of the command. */
  progress(options: ProgressOptions): Progress | undefined {
    const { stderr } = process;
    if (!stderr.isTTY || options.quiet || !options.showsProgress) return undefined;
    if (!this.#progress) {
      const line = new ProgressLine(stderr);
      this.#progress = line;
      this.onInterrupt(() => line.clear());
    }
    return this.#progress;
  }

  /**
   * The same for a command that writes its result as it goes: only where that goes to a file, for what is
   * at the other end of a pipe may write to the same terminal.
   */
  progressBeside(options: ProgressOptions): Progress | undefined {
    try {
      return this.disk.fstat(STDOUT).kind === 'file' ? this.progress(options) : undefined;
    } catch {
      // It is closed.
      return undefined;
    }
  }

  /** Runs a command's work on many files. */
  runner(options: RunnerOptions): JobRunner {
    // Other threads know nothing of the pipes that were kept.
    const workers = this.#keptPipes.size > 0 ? 1 : (options.jobs ?? availableParallelism());
    return autoRunner(this.disk, workers, this.progress(options));
  }
}
