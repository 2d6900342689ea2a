import { basename, join, resolve } from 'node:path';
import { parseLogName } from '../format/layout/names.js';
import { renderCall } from './command-line.js';

/**
 * The command that gets the whole records out of a damaged file, ready to paste. The new name tells where the file
 * stood, so that no two files ask for the same one; and it is none that a node reads, for records that are missing
 * would give those behind them wrong offsets.
 *
 * @param rescues gives the directory for it.
 */
export function salvageLine(path: string, rescues: () => string): string {
  const name = basename(path);
  const place = parseLogName(name) === null ? [name] : resolve(path).split('/').slice(-3);
  const out = join(rescues(), place.filter((part) => part !== '').join('.'));
  return renderCall({
    name: 'salvage',
    operands: [path],
    options: [{ flag: '--out', value: out }],
  });
}
