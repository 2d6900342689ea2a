import { rangeOfRun } from '../model/outline.js';
import type { Run } from '../frame-runs/catalogue.js';
import { mergeRanges, type OffsetRange } from '../../../basics/offset-ranges.js';

/** The largest value that is assumed to contain embedded frames. */
const VALUE_BYTES = 1024 * 1024;

/**
 * Whether a run found after corruption may be embedded in a corrupt record's value. A value is
 * always followed by more bytes, so a run that ends at the end of the file is not embedded. Neither
 * is a run longer than `VALUE_BYTES`.
 *
 * @param fileBytes the size of the run's file.
 */
export function isPossiblyEmbedded({ chain, position, bytes }: Run, fileBytes: number): boolean {
  return !chain && bytes <= VALUE_BYTES && position + bytes !== fileBytes;
}

/** The offsets of possibly embedded frames. `sizeOf` maps a file index to the file's size. */
export function possiblyEmbeddedOffsets(
  runs: readonly Run[],
  sizeOf: (file: number) => number,
): OffsetRange[] {
  const doubtful = runs.filter((run) => isPossiblyEmbedded(run, sizeOf(run.file)));
  return mergeRanges(doubtful.map(rangeOfRun));
}
