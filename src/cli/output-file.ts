import { InvalidInputError } from '../errors.js';
import type { OutputPlace } from '../engine/output-files/output-place.js';
import type { ResultSink } from '../output/result-writer.js';
import type { Context } from './context.js';

/** Writes the `--out` file atomically. An error or interrupt leaves no partial file. */
export async function withNewFile<Result>(
  context: Context,
  place: OutputPlace,
  write: (sink: ResultSink) => Promise<Result>,
  permissions?: number,
): Promise<Result> {
  const { NewFile, writeNewFile } = await import('../engine/output-files/new-file.js');
  const file = new NewFile(context.disk, place, permissions);
  return writeNewFile(file, context.onInterrupt, () =>
    write({
      readerGone: false,
      result: (part) =>
        Promise.resolve(file.write(typeof part === 'string' ? Buffer.from(part) : part)),
    }),
  );
}

/** @throws InvalidInputError if both `--out` and `--json` would write to stdout. */
export function requireOneOnStdout(out: string | null, json: boolean): void {
  if (out === '-' && json)
    throw new InvalidInputError('--json: expected a file for --out, found - (stdout)');
}
