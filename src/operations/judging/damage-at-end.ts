import { isDamage } from '../../format/scan/tail.js';
import type { Catalogue } from '../../policy/repair/catalogue.js';
import { endOf, holds, fileAt, ownerOf } from '../../policy/repair/catalogue.js';
import type { CopyRange } from '../../policy/repair/layout.js';
import type { FileBytes } from '../../policy/repair/run-cursor.js';
import { RunCursor } from '../../policy/repair/run-cursor.js';
import { writtenEnd } from '../../format/scan/written-end.js';

/**
 * Bytes of damage behind the last whole record of a copy whose end no metadata tells: of records that rotted, or of one
 * that was never written whole. 0 for none, and where the end is known.
 */
export function damageAtEnd(
  { files, runs }: Catalogue,
  { source, isSeal, leavesUnfinished }: CopyRange,
  bytesOf: FileBytes,
): number {
  if (isSeal || source === null) return 0;
  let last = -1;
  for (const [at, file] of files.entries()) {
    const isLater = (file.baseOffset ?? 0n) >= (files[last]?.baseOffset ?? 0n);
    if (file.source === source && isLater) last = at;
  }
  const file = files[last];
  if (!isDamage(file?.verdict)) return 0;
  if (leavesUnfinished && file?.unfinished !== null) return 0;
  let end = 0;
  for (const run of runs) if (run.file === last) end = Math.max(end, run.position + run.bytes);
  // What is preallocated behind it is none.
  return writtenEnd(bytesOf(last), end) - end;
}

/** A copy that has the record at an offset whole, read from its file's start. */
export function whoHas({ files, runs, sources }: Catalogue, offset: bigint): string | null {
  const run = runs.find((one) => one.chain && holds(one, offset));
  return run ? ownerOf({ files, sources }, run).node : null;
}

/**
 * Takes the records that the preferred source has whole for those that stood in the damage at a copy's end, as far as
 * their sizes fill it. @returns the offset behind them, and how much of the damage is left.
 */
export function fillDamage(
  { files, runs, sources }: Catalogue,
  end: bigint,
  damage: number,
  prefer: string | null,
  bytesOf: FileBytes,
): { readonly end: bigint; readonly damage: number } {
  const preferred = runs.filter(({ file }) => {
    return prefer !== null && sources[fileAt(files, file).source]?.name === prefer;
  });
  let left = damage;
  let offset = end;
  while (left > 0) {
    const run = preferred.find((one) => holds(one, offset));
    if (!run) break;
    const cursor = new RunCursor(run, bytesOf);
    cursor.seekOffset(offset);
    for (; left > 0 && offset < endOf(run); offset++) {
      left -= cursor.frameBytes();
      cursor.seek(cursor.record + 1);
    }
  }
  return { end: offset, damage: Math.max(0, left) };
}
