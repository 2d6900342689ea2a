/* Parses a command line with the program's own definitions, without running it. */
import { CommanderError, type Command } from 'commander';
import { MalachiCommand } from '../../../src/cli/command.js';
import { Context } from '../../../src/cli/context.js';
import { expandFileOptions } from '../../../src/cli/documents.js';
import { buildFullProgram } from '../../../src/cli/program.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { MalachiError } from '../../../src/errors.js';
import { Output } from '../../../src/output/output.js';
import type { GivenOption } from '../../../src/policy/commands/command-call.js';

export interface ParsedCall {
  readonly name: string;
  readonly operands: readonly string[];
  readonly options: readonly GivenOption[];
  /** The long options that the command has. */
  readonly flags: readonly string[];
  readonly reachesHosts: boolean;
}

const context = new Context(nodeDisk, new Output(process.stdout, process.stderr));
const program = await buildFullProgram(context);
const ignore = (): void => undefined;
let selected: Command | undefined;
for (const command of [program, ...program.commands])
  command.configureOutput({ writeOut: ignore, writeErr: ignore, outputError: ignore });
for (const command of program.commands) command.action(() => void (selected = command));

/** @returns the usage error, if there is one; `null` for a command that only prints help or the version. */
export function parseCall(words: readonly string[]): ParsedCall | { error: string } | null {
  context.call = { name: 'help' };
  try {
    program.parse(expandFileOptions(nodeDisk, words), { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError || error instanceof MalachiError)) throw error;
    return error.exitCode === 0 ? null : { error: error.message };
  }
  if (!(selected instanceof MalachiCommand)) return null;
  return {
    name: selected.name(),
    operands: selected.args,
    options: context.call.options ?? [],
    flags: selected.options.flatMap(({ long }) => long ?? []),
    reachesHosts: selected.reachesHosts,
  };
}
