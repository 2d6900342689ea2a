import { basename, join, resolve } from 'node:path';
import { parseLogName } from '../format/layout/names.js';
import type { CommandCall, Command } from '../policy/commands/command-call.js';

/** Makes a suggested command run on the host of its operands. */
export type OnHost = (call: CommandCall) => Command;

/**
 * Returns the `salvage` command for a corrupt file. The output name includes the source location to
 * avoid collisions. It is deliberately not a valid log file name: if a node read the file, missing
 * records would shift all later offsets.
 *
 * @param salvageDirectory returns the output directory.
 */
export function salvageCall(path: string, salvageDirectory: () => string): CommandCall {
  const name = basename(path);
  const place = parseLogName(name) === null ? [name] : resolve(path).split('/').slice(-3);
  const out = join(salvageDirectory(), place.filter((part) => part !== '').join('.'));
  return { name: 'salvage', operands: [path], options: [{ flag: '--out', value: out }] };
}
