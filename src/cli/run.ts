/*
 * CLI entry point. Installs signal handlers, loads only the requested command and runs it with a
 * Context. Each command in commands/ validates its options, calls an operation and prints the
 * result. Thrown errors become a message on stderr, and the highest exit code raised wins.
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
  const failure = await runAndReport(output, async () => {
    if (asksForVersion(argv)) return output.result(`${packageVersion(nodeDisk)}\n`);
    if (asksForBuildFacts(argv)) {
      const { buildFacts } = await import('./build-facts.js');
      return output.result(buildFacts(nodeDisk));
    }
    const { buildProgram } = await import('./program.js');
    const { expandFileOptions } = await import('./documents.js');
    const words = expandFileOptions(nodeDisk, argv);
    const program = await buildProgram(context, words);
    await program.parseAsync(words, { from: 'user' });
  });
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
  const outputFailure = await runAndReport(output, () => output.finish());
  const fatal = failure ?? outputFailure;
  if (fatal && argv.includes('check')) {
    const { failJunitReport } = await import('./commands/check.js');
    await failJunitReport(context, argv, fatal.message);
  }
  // Yield once so that a signal received during synchronous work is handled before returning.
  await nextEventLoopTurn();
  for (const error of [failure, outputFailure]) if (error) context.raise(error.exitCode);
  if (!failure?.isCrash && !outputFailure?.isCrash) reportCompletion?.(context.exitCode);
  return context.exitCode;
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

/** Runs `work`. If it throws, prints the error and returns it. */
async function runAndReport(output: Output, work: () => Promise<void>): Promise<Failure | null> {
  try {
    await work();
    return null;
  } catch (error) {
    if (isCommanderError(error)) {
      const { withoutPrefix } = await import('./program.js');
      // Commander has already printed the help, version or usage error.
      return error.exitCode === 0
        ? null
        : {
            code: 'EINVALID',
            message: withoutPrefix(error.message).replaceAll('\n', ' '),
            exitCode: 2,
          };
    }
    if (!(error instanceof MalachiError)) return reportUnexpected(output, error);
    for (const line of error instanceof MultipleErrors ? error.messages : [error.message])
      output.error(line);
    return error;
  }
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
