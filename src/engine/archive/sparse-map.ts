/*
 * A sparse member stores only the parts of a file that are not holes. tar-stream does not decode the
 * map of these parts. The formats are described in the GNU tar manual, under "Sparse Formats".
 */
import { sumOf } from '../../basics/lists.js';
import { ArchiveError } from './archive-kind.js';

export const TAR_BLOCK_BYTES = 512;
/** Bounds the memory for one map. */
const MAX_MAP_BLOCKS = 8192;

export interface Extent {
  readonly position: number;
  readonly bytes: number;
}

/** Where the stored bytes of a member belong in the file. */
export interface FileLayout {
  readonly size: number;
  readonly extents: readonly Extent[];
}

/** A file size, and alternating positions and lengths. */
export interface SparseMap {
  readonly size: number;
  readonly numbers: readonly number[];
}

type NextBlock = () => Promise<Buffer>;
export type PaxRecords = Readonly<Record<string, string | undefined>>;

const FIELD_BYTES = 12;
const GNU_HEADER = { map: 386, isExtended: 482, size: 483 };
const GNU_EXTENSION = { map: 0, isExtended: 504 };

/** Reads the map of GNU tar's own format, from the header and the blocks that extend it. */
export async function readGnuMap(
  name: string,
  header: Buffer,
  next: NextBlock,
): Promise<SparseMap> {
  const numbers: number[] = [];
  for (let block = header, count = 0; count < MAX_MAP_BLOCKS; block = await next(), count++) {
    const { map, isExtended } = count === 0 ? GNU_HEADER : GNU_EXTENSION;
    for (let at = map; at < isExtended && block[at] !== 0; at += FIELD_BYTES)
      numbers.push(numberAt(block, at));
    if (block[isExtended] === 0) return { size: numberAt(header, GNU_HEADER.size), numbers };
  }
  throw invalidMap(name);
}

/** Decodes octal digits, or a big-endian integer if the first bit is set. */
function numberAt(block: Buffer, at: number): number {
  const field = block.subarray(at, at + FIELD_BYTES);
  if (field[0] === 0x80) return field.subarray(1).reduce((sum, byte) => sum * 256 + byte, 0);
  return parseInt(field.toString('latin1'), 8);
}

export function isPaxSparse(pax: PaxRecords): boolean {
  return Object.keys(pax).some((key) => key.startsWith('GNU.sparse.') || key === 'SUN.holesdata');
}

/** Reads a PAX map. Version 0.1 stores it in the header, and version 1.0 before the data. */
export async function readPaxMap(
  name: string,
  pax: PaxRecords,
  next: NextBlock,
): Promise<SparseMap> {
  const list = pax['GNU.sparse.map'];
  if (list !== undefined)
    return { size: Number(pax['GNU.sparse.size']), numbers: list.split(',').map(Number) };
  if (pax['GNU.sparse.major'] !== '1' || pax['GNU.sparse.minor'] !== '0')
    throw new ArchiveError(
      `${name} is a sparse file in an unsupported format (expected GNU, PAX 0.1 or PAX 1.0). Extract the archive and pass the directory`,
    );
  const numbers: number[] = [];
  for (let partial = '', count = 0; count < MAX_MAP_BLOCKS; count++) {
    const lines = (partial + (await next()).toString('latin1')).split('\n');
    for (const line of lines.slice(0, -1)) numbers.push(Number(line));
    partial = lines.slice(-1).join();
    // The first number is the count of extents.
    const [extents = Infinity] = numbers;
    if (numbers.length > 2 * extents)
      return {
        size: Number(pax['GNU.sparse.realsize']),
        numbers: numbers.slice(1, 1 + 2 * extents),
      };
  }
  throw invalidMap(name);
}

/** @throws ArchiveError unless the extents ascend, fit the file and add up to `storedBytes`. */
export function layoutOf(
  name: string,
  { size, numbers }: SparseMap,
  storedBytes: number,
): FileLayout {
  const extents: Extent[] = [];
  let end = 0;
  for (let at = 0; at < numbers.length; at += 2) {
    const [position = NaN, bytes = NaN] = numbers.slice(at, at + 2);
    if (![position, bytes].every(Number.isSafeInteger) || position < end || bytes < 0)
      throw invalidMap(name);
    extents.push({ position, bytes });
    end = position + bytes;
  }
  const total = sumOf(extents, ({ bytes }) => bytes);
  if (!Number.isSafeInteger(size) || end > size || total !== storedBytes) throw invalidMap(name);
  return { size, extents };
}

function invalidMap(name: string): ArchiveError {
  return new ArchiveError(
    `the sparse map of ${name} is corrupt or too large. Extract the archive and pass the directory`,
  );
}
