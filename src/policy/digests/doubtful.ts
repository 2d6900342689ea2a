import { stretchOf } from '../model/outline.js';
import type { Run } from '../runs/catalogue.js';
import { joined, type Stretch } from '../common/offset-ranges.js';

/** Frames inside of a value that is larger are not looked for when copies are mended, either. */
const VALUE_BYTES = 1024 * 1024;

/**
 * Whether frames that were found between damages may be part of a damaged record's value: behind a value there always are
 * other bytes, so what reaches the file's end, or is longer than such a value, is the log's.
 *
 * @param fileBytes size of their file.
 */
export function isDoubtful({ chain, position, bytes }: Run, fileBytes: number): boolean {
  return !chain && bytes <= VALUE_BYTES && position + bytes !== fileBytes;
}

/** Offsets of such frames. @param sizeOf bytes of a file, by its number. */
export function doubtfulOffsets(runs: readonly Run[], sizeOf: (file: number) => number): Stretch[] {
  const doubtful = runs.filter((run) => isDoubtful(run, sizeOf(run.file)));
  return joined(doubtful.map(stretchOf));
}
