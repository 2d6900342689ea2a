/*
 * CLI entry point. Installs signal handlers, loads only the requested command and runs it with a
 * Context. Each command in commands/ validates its options, calls an operation, prints the
 * result and returns its exit code. A thrown error becomes a message on stderr, and has an exit code of its own.
 */
import type { CommanderError } from 'commander';
import { nodeDisk } from '../disk/node-disk.js';
import { packageVersion } from '../disk/package-files.js';
import { SIGNAL_EXIT, takeCompletionReporter } from '../disk/run-completion.js';
import {
  MalachiError,
  MultipleErrors,
  isStorageError,
  orNull,
  type RefusedError,
} from '../errors.js';
import { nextEventLoopTurn } from '../engine/runtime/event-loop.js';
import { Output } from '../output/output.js';
import { Context } from './context.js';
import { asksForBuildFacts, asksForVersion } from './version-flags.js';
import { highest, type ExitCode } from '../basics/weights.js';

const STDIO_DESCRIPTORS = [0, 1, 2];

/**
 * Runs one command line.
 *
 * @param argv the arguments, without the interpreter and the script.
 * @returns the exit code, once all output is written.
 */
export async function run(argv: readonly string[]): Promise<number> {
  const reportCompletion = takeCompletionReporter();
  const output = new Output(process.stdout, process.stderr);
  const context = new Context(nodeDisk, output);
  handleSignals(context);
  const { exitCode: ofCommand, failure } = await runAndReport(output, () =>
    dispatch(context, argv),
  );
  await context.agents?.close();
  if (failure && argv.includes('--json') && output.isEmpty) {
    const { renderJson } = await import('../json/json-output.js');
    const { code, message } = failure;
    const next = failure.exitCode === 4 ? (failure.next ?? []) : undefined;
    await output.result(renderJson('error', { errors: [{ code, message }], next }));
  } else if (failure?.next?.length) {
    const { renderNextCommands } = await import('../output/next.js');
    const style = await context.style({ color: false }, process.stdout);
    await output.result(renderNextCommands(failure.next, style));
  }
  const { exitCode: ofOutput, failure: outputFailure } = await runAndReport(output, () =>
    output.finish().then(() => 0),
  );
  const fatal = failure ?? outputFailure;
  if (fatal && argv.includes('check')) {
    const { failJunitReport } = await import('./commands/check.js');
    await failJunitReport(context, argv, fatal.message);
  }
  // Yield once so that a signal received during synchronous work is handled before returning.
  await nextEventLoopTurn();
  const exitCode = highest(ofCommand, ofOutput);
  if (!failure?.isCrash && !outputFailure?.isCrash) reportCompletion?.(exitCode);
  return exitCode;
}

async function dispatch(context: Context, argv: readonly string[]): Promise<ExitCode> {
  if (asksForVersion(argv)) {
    await context.output.result(`${packageVersion(nodeDisk)}\n`);
    return 0;
  }
  if (asksForBuildFacts(argv)) {
    const { buildFacts } = await import('./build-facts.js');
    await context.output.result(buildFacts(nodeDisk));
    return 0;
  }
  const { runProgram } = await import('./program.js');
  const { expandFileOptions } = await import('./documents.js');
  return runProgram(context, expandFileOptions(nodeDisk, argv));
}

/**
 * Makes signals end the run cleanly. Handlers run on the event loop, so never during a change.
 *
 * Node.js discards the SIGHUP setting that `nohup` passes on. A run whose output is redirected,
 * as under `nohup`, therefore ignores SIGHUP itself.
 */
function handleSignals(context: Context): void {
  process.once('SIGHUP', () => process.once('exit', () => closeStdio(context)));
  for (const [signal, code] of Object.entries(SIGNAL_EXIT)) {
    // The shell and the kernel each send SIGHUP, so its handler must stay installed.
    const isHangUp = signal === 'SIGHUP';
    process[isHangUp ? 'on' : 'once'](signal, () => {
      if (isHangUp && !process.stdout.isTTY) return;
      context.interrupt();
      process.exit(code);
    });
  }
}

/**
 * On exit Node.js restores the settings of every open terminal, and aborts if that terminal is
 * gone.
 */
function closeStdio({ disk }: Context): void {
  for (const fd of STDIO_DESCRIPTORS) orNull(() => disk.close(fd), isStorageError);
}

type Failure = Pick<MalachiError, 'code' | 'message' | 'exitCode'> &
  Pick<RefusedError, 'next'> & { readonly isCrash?: true };

interface Outcome {
  readonly exitCode: ExitCode;
  readonly failure: Failure | null;
}

/** Runs `work`. If it throws, prints the error. */
async function runAndReport(output: Output, work: () => Promise<ExitCode>): Promise<Outcome> {
  try {
    return { exitCode: await work(), failure: null };
  } catch (error) {
    // Commander has already printed the help or the version.
    if (isCommanderError(error) && error.exitCode === 0) return { exitCode: 0, failure: null };

    const failure = await reportFailure(output, error);
    return { exitCode: failure.exitCode, failure };
  }
}

async function reportFailure(output: Output, error: unknown): Promise<Failure> {
  if (isCommanderError(error)) {
    // Commander has already printed the usage error.
    const { withoutPrefix } = await import('./program.js');
    const message = withoutPrefix(error.message).replaceAll('\n', ' ');
    return { code: 'EINVALID', message, exitCode: 2 };
  }
  if (!(error instanceof MalachiError)) return reportUnexpected(output, error);
  for (const line of error instanceof MultipleErrors ? error.messages : [error.message])
    output.error(line);
  return error;
}

/** Checks the code instead of the class, so that `--version` does not need to load commander. */
function isCommanderError(error: unknown): error is CommanderError {
  if (!(error instanceof Error) || !('code' in error)) return false;
  return typeof error.code === 'string' && error.code.startsWith('commander.');
}

function reportUnexpected(output: Output, error: unknown): Failure {
  // Node's own system calls can fail too, for example if the working directory was deleted or file
  // descriptors ran out.
  const isSystemError = error instanceof Error && 'syscall' in error;
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  const message = isSystemError
    ? `system error: ${error.message.split('\n')[0]}`
    : `internal error, please report it: ${text}`;
  output.error(message);
  return { code: 'EIO', message, exitCode: 3, isCrash: true };
}
