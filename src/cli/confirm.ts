import { createInterface } from 'node:readline/promises';
import { wrap } from '../output/words.js';

/** Whether prompting is possible. Prompts are written to stderr and answered on stdin. */
export function canPrompt(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** Asks a yes-or-no question; anything but yes is no. */
export async function ask(question: string): Promise<boolean> {
  // The terminal would break a long line inside a word. Leave room for the answer.
  const lines = wrap(`${question} [y/N]`, (process.stderr.columns || 80) - 5);
  const last = lines.pop();
  for (const line of lines) process.stderr.write(`${line}\n`);
  return /^y(es)?$/i.test(await askLine(`${last} `));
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
