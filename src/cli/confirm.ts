import { createInterface } from 'node:readline/promises';

/** Whether prompting is possible. Prompts are written to stderr and answered on stdin. */
export function canPrompt(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** Asks a yes-or-no question; anything but yes is no. */
export async function ask(question: string): Promise<boolean> {
  return /^y(es)?$/i.test(await askLine(`${question} [y/N] `));
}

/** Prompts for a line and trims it. Returns an empty string if the terminal is closed. */
export async function askLine(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  // readline intercepts Ctrl-C, so forward it to the process.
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
