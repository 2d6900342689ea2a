import type { Command } from 'commander';
import { nodeDisk } from '../../disk/node-disk.js';
import { Output } from '../../output/output.js';
import { Context } from '../context.js';
import { buildWholeProgram } from '../program.js';

/** The program with every command, to be described and not to be run. */
export function manualProgram(): Promise<Command> {
  return buildWholeProgram(new Context(nodeDisk, new Output(process.stdout, process.stderr)));
}
