import { InvalidInputError } from '../errors.js';
import type { OutputPlace } from '../engine/output-files/output-place.js';
import type { ResultSink } from '../output/result-writer.js';
import type { Context } from './context.js';

/** Writes the file of `--out`: whole, or after an error or an interrupt not at all. */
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

/** @throws InvalidInputError if both the output and the answer would go to stdout. */
export function requireOneOnStdout(out: string | null, json: boolean): void {
  if (out === '-' && json)
    throw new InvalidInputError('--json: expected a file for --out beside it, found - (stdout)');
}
