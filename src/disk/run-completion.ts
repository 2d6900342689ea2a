/*
 * An exit code does not prove that a command ran: Node.js exits with 1 after a crash, as `malachi`
 * does after a finding. A command that `check` started therefore also writes its exit code to a pipe.
 */
import { writeSync } from 'node:fs';

/** Set if the parent process reads `COMPLETION_FD`. */
export const COMPLETION_VARIABLE = 'MALACHI_CHECK_COMPLETION';
export const COMPLETION_FD = 3;

/** Returns the function that reports a finished run; `null` unless `check` started this process. */
export function takeCompletionReporter(): ((exitCode: number) => void) | null {
  if (process.env[COMPLETION_VARIABLE] === undefined) return null;
  // A child process, such as a local agent, does not inherit the pipe. Its descriptor 3 is another file.
  delete process.env[COMPLETION_VARIABLE];
  return (exitCode) => {
    try {
      writeSync(COMPLETION_FD, String(exitCode));
    } catch {
      // Either `check` has exited, or it treats the missing report as an error.
    }
  };
}

/** The exit code after each handled signal: 128 plus the signal number, as in shells. */
export const SIGNAL_EXIT = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;
