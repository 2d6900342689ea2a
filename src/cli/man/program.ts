import type { Command } from 'commander';
import { nodeDisk } from '../../disk/node-disk.js';
import { Output } from '../../output/output.js';
import { Context } from '../context.js';
import { buildWholeProgram } from '../program.js';

/** Builds the program with all commands, for generating documentation only. */
export function manualProgram(): Promise<Command> {
  return buildWholeProgram(new Context(nodeDisk, new Output(process.stdout, process.stderr)));
}
