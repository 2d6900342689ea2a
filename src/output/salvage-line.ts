import { basename, join, resolve } from 'node:path';
import { parseLogName } from '../format/layout/names.js';
import { renderCommand, type CommandCall } from '../policy/common/command-call.js';

/** Formats a suggested command, which may have to run on the host of its operand. */
export type RenderCall = (call: CommandCall) => string;

/**
 * Returns the `salvage` command for a corrupt file. The output name includes the source location to
 * avoid collisions. It is deliberately not a valid log file name: if a node read the file, missing
 * records would shift all later offsets.
 *
 * @param salvageDirectory returns the output directory.
 */
export function salvageLine(
  path: string,
  salvageDirectory: () => string,
  render: RenderCall = renderCommand,
): string {
  const name = basename(path);
  const place = parseLogName(name) === null ? [name] : resolve(path).split('/').slice(-3);
  const out = join(salvageDirectory(), place.filter((part) => part !== '').join('.'));
  return render({
    name: 'salvage',
    operands: [path],
    options: [{ flag: '--out', value: out }],
  });
}
