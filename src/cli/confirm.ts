import { createInterface } from 'node:readline/promises';

/** Whether there is a person to ask: questions go to stderr, answers come from stdin. */
export function canAsk(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** Asks a yes-or-no question; anything but yes is no. */
export async function ask(question: string): Promise<boolean> {
  return /^y(es)?$/i.test(await askLine(`${question} [y/N] `));
}

/** Asks for a line. @returns it without blanks around it; empty where the terminal is closed. */
export async function askLine(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  // A terminal that is read line by line hands Ctrl-C to the reader; it is meant for the process.
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  const closing = new Promise<string>((resolve) => {
    lines.once('close', () => resolve(''));
  });
  try {
    const answer = await Promise.race([lines.question(question), closing]);
    return answer.trim();
  } finally {
    lines.close();
  }
}
