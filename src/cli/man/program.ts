import type { Command } from 'commander';
import { nodeDisk } from '../../disk/node-disk.js';
import { Output } from '../../output/output.js';
import { Context } from '../context.js';
import { buildFullProgram } from '../program.js';

/** Builds the program with all commands, for generating documentation only. */
export function manualProgram(): Promise<Command> {
  return buildFullProgram(new Context(nodeDisk, new Output(process.stdout, process.stderr)));
}
