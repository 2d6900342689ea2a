import type { Catalogue } from './catalogue.js';
import { endOf, fileAt } from './catalogue.js';

/** The offset of the first of the copies' files by their names; `null` if there is none. */
export function firstBase({ files }: Catalogue, sources: readonly number[]): bigint | null {
  let first: bigint | null = null;
  for (const file of files) {
    if (!sources.includes(file.source) || file.baseOffset === null) continue;
    if (first === null || file.baseOffset < first) first = file.baseOffset;
  }
  return first;
}

/**
 * Up to where copies reach: past the last whole record that they have at all; and a file's name says that the
 * records before it were there. Where no other copy tells what stands there, so do the places of the records that a
 * node reads in it, whatever offsets they carry.
 */
export function reachOf(catalogue: Catalogue, sources: readonly number[]): bigint {
  const { files, runs } = catalogue;
  let reach = 0n;
  const reaches = (offset: bigint): void => {
    if (offset > reach) reach = offset;
  };
  for (const { source, baseOffset, records, namedEnd } of files) {
    if (!sources.includes(source) || baseOffset === null) continue;
    reaches(namedEnd ?? baseOffset);
    if (isOnlyCopy(catalogue, source)) reaches(baseOffset + BigInt(records));
  }
  for (const run of runs) {
    const file = files[run.file];
    if (file && sources.includes(file.source) && isPlausible(file, run)) reaches(endOf(run));
  }
  return reach;
}

/** How many records a node reads in a copy at other places than their offsets have. */
export function countMisplaced({ files, runs }: Catalogue, source: number | null): number {
  let misplaced = 0;
  for (const file of files) if (file.source === source) misplaced += file.records;
  for (const run of runs) {
    if (run.chain && files[run.file]?.source === source) misplaced -= run.records;
  }
  return misplaced;
}

function isOnlyCopy({ files, runs, sources }: Catalogue, source: number): boolean {
  return !runs.some(({ chain, file }) => {
    const other = fileAt(files, file).source;
    return chain && other !== source && sources[other]?.node !== null;
  });
}

/** The smallest frame. */
const FRAME_BYTES = 39n;

/**
 * Whether a file can have had so many records, also where half of its bytes are lost: an offset past that was found
 * inside some value.
 */
function isPlausible(
  { baseOffset, sizeBytes }: Catalogue['files'][number],
  run: Catalogue['runs'][number],
): boolean {
  if (run.chain || baseOffset === null) return true;
  return (endOf(run) - baseOffset) * FRAME_BYTES <= BigInt(sizeBytes) * 2n;
}
