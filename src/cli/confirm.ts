import { createInterface } from 'node:readline/promises';
import type { Disk } from '../disk/disk.js';
import { openForegroundTerminal } from '../disk/terminal.js';
import { wrap } from '../output/words.js';

/** Whether a login can be asked for. Those prompts are written to stderr and answered on stdin. */
export function canPrompt(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

let controllingTerminal: NodeJS.WriteStream | null = null;

/**
 * The terminal on which to confirm a change; `null` if nobody can answer. A run that is logged with
 * `2>&1 | tee` still has its operator on stdin, so the question bypasses the redirection. With
 * `--json` it does not: a program that captures both outputs may have inherited the terminal as stdin.
 */
export function confirmingTerminal(
  disk: Disk,
  { json }: { readonly json?: boolean },
): NodeJS.WriteStream | null {
  if (!process.stdin.isTTY) return null;
  if (process.stderr.isTTY) return process.stderr;
  return json ? null : (controllingTerminal ??= openForegroundTerminal(disk));
}

/** Asks a yes-or-no question; anything but yes is no. */
export async function ask(question: string, output: NodeJS.WriteStream): Promise<boolean> {
  // The terminal would break a long line inside a word. Leave room for the answer.
  const width = (output.columns || 80) - 5;
  const lines = `${question} [y/N]`.split('\n').flatMap((text) => wrap(text, width));
  const last = lines.pop();
  for (const line of lines) output.write(`${line}\n`);
  return /^y(es)?$/i.test(await askLine(`${last} `, output));
}

/** Prompts for a line and trims it. Returns an empty string if the terminal is closed. */
export async function askLine(
  question: string,
  output: NodeJS.WriteStream = process.stderr,
): Promise<string> {
  const lines = createInterface({ input: process.stdin, output });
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
