import { sumOf } from '../../basics/lists.js';
import { isMediaErrorCode } from '../../errors.js';
import type { Hole, TolerantSource } from '../../format/scan/tolerant-source.js';
import type { Problem } from './problem.js';

const LISTED_HOLES = 5;

/** Reports a file's skipped bad sectors. Like other corruption, they mean exit code 1. */
export function badSectorsIn(path: string, { firstError, holes }: TolerantSource): Problem | null {
  if (!firstError) return null;
  const { code } = firstError;
  const message = `${path}: cannot read ${holesText(holes)} (${code}); check the disk for bad sectors`;
  return { path, code, message, exitCode: 1 };
}

export function holesText(holes: readonly Hole[]): string {
  const ranges = holes
    .slice(0, LISTED_HOLES)
    .map(({ position, bytes }) => `${position}-${position + bytes - 1}`);
  if (holes.length > LISTED_HOLES)
    ranges.push(`and more, ${sumOf(holes, ({ bytes }) => bytes)} in total`);
  return `bytes ${ranges.join(', ')}`;
}

/** Whether a problem is a media error that was handled as corruption. */
export function isBadSector({ code, exitCode }: Problem): boolean {
  return exitCode === 1 && isMediaErrorCode(code);
}
