import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Context } from '../../src/cli/context.js';
import { buildProgram } from '../../src/cli/program.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { Output } from '../../src/output/output.js';
import { fixtures } from '../helpers/clusters/golden.js';

const { flags, examples } = JSON.parse(
  readFileSync(join(fixtures, 'released/latest/commands.json'), 'utf8'),
) as { flags: Record<string, string[]>; examples: string[] };

const output = new Output(process.stdout, process.stderr);
const programFor = (words: readonly string[]) => buildProgram(new Context(nodeDisk, output), words);

/** Splits at the spaces outside quotes. Braces and globs stay as they are, which makes no difference to the parser. */
function wordsOf(line: string): string[] {
  const words = line.match(/('[^']*'|"[^"]*"|\S)+/g) ?? [];
  return words.map((word) => word.replaceAll(/['"]/g, ''));
}

/** The name of a flag's value is free to change, but not whether the flag takes one. */
const withoutValueName = (flag: string): string => flag.replace(/<.*>/, '<>');

test.each(Object.entries(flags))(
  '%s has every flag of the last release',
  async (name, released) => {
    const { commands } = await programFor([name]);
    const command = commands.find((one) => one.name() === name);
    const options = command?.createHelp().visibleOptions(command) ?? [];
    const current = new Set(options.map((option) => withoutValueName(option.flags)));
    expect(released.filter((flag) => !current.has(withoutValueName(flag)))).toEqual([]);
  },
);

test("parses every example in the last release's manual", async () => {
  const rejected: string[] = [];
  for (const line of examples) {
    const words = wordsOf(line).slice(1);
    const program = await programFor(words);
    for (const command of [program, ...program.commands])
      command.configureOutput({ writeOut: () => {}, outputError: () => {} });
    // The examples name hosts and volumes, so no command may run.
    for (const command of program.commands) command.action(() => {});
    try {
      await program.parseAsync(words, { from: 'user' });
    } catch (error) {
      // --version and --help end the parsing with exit code 0.
      if ((error as { exitCode?: number }).exitCode !== 0)
        rejected.push(`${line}: ${String(error)}`);
    }
  }
  expect(examples.length).toBeGreaterThan(100);
  expect(rejected).toEqual([]);
});
