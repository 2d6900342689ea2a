/*
 * Reads a tar archive in one pass. tar-stream decodes the headers, including long names and PAX
 * records. The contents bypass it, so that unwanted members of a plain archive are never read.
 *
 * Sparse maps are decoded here, because bsdtar writes them by default, and none of `tar-stream`, `tar` 7 and
 * `modern-tar` 0.8 decodes them.
 */
import { extract, type Header } from 'tar-stream';
import { sumOf } from '../../basics/lists.js';
import { isError } from '../../basics/realms.js';
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { FileSource, requireUnchanged } from '../../disk/file-source.js';
import { forwardOnly, type Progress } from '../runtime/progress.js';
import { ArchiveError, truncatedArchive, type ArchiveKind } from './archive-kind.js';
import {
  chunkStream,
  fileStream,
  readExactly,
  type ByteStream,
  type FileStream,
} from './byte-stream.js';
import { gunzip, unzstd, type OnText } from './decompress.js';

/*
 * A sparse member stores only the parts of a file that are not holes. tar-stream does not decode the
 * map of these parts. The formats are described in the GNU tar manual, under "Sparse Formats".
 */

const TAR_BLOCK_BYTES = 512;
/** Bounds the memory for one map. */
const MAX_MAP_BLOCKS = 8192;

interface Extent {
  readonly position: number;
  readonly bytes: number;
}

/** Where the stored bytes of a member belong in the file. */
interface FileLayout {
  readonly size: number;
  readonly extents: readonly Extent[];
}

/** A file size, and alternating positions and lengths. */
interface SparseMap {
  readonly size: number;
  readonly numbers: readonly number[];
}

type NextBlock = () => Promise<Buffer>;
type PaxRecords = Readonly<Record<string, string | undefined>>;

const FIELD_BYTES = 12;
const GNU_HEADER = { map: 386, isExtended: 482, size: 483 };
const GNU_EXTENSION = { map: 0, isExtended: 504 };

/** Reads the map of GNU tar's own format, from the header and the blocks that extend it. */
async function readGnuMap(name: string, header: Buffer, next: NextBlock): Promise<SparseMap> {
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

function isPaxSparse(pax: PaxRecords): boolean {
  return Object.keys(pax).some((key) => key.startsWith('GNU.sparse.') || key === 'SUN.holesdata');
}

/** Reads a PAX map. Version 0.1 stores it in the header, and version 1.0 before the data. */
async function readPaxMap(name: string, pax: PaxRecords, next: NextBlock): Promise<SparseMap> {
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

/** Twice the largest size at which Malachi rolls a log file by default. Nodes roll at 64 MiB. */
const MAX_FILE_BYTES = 2 * 1024 ** 3;

function oversized(name: string, size: number): ArchiveError {
  return new ArchiveError(
    `${name}: expected a log file of at most 2 GiB, found ${size} bytes. If that size is correct, extract the archive and pass the directory`,
  );
}

const ZERO_BLOCK = Buffer.alloc(TAR_BLOCK_BYTES);
const TYPE_POSITION = 156;
/** GNU tar's types for a sparse file and a volume label. A label has no magic number. */
const GNU_SPARSE = 'S'.charCodeAt(0);
const GNU_LABEL = 'V'.charCodeAt(0);

export type Member = { readonly name: string } & (
  | {
      readonly kind: 'file';
      /** Excludes holes. */
      readonly storedBytes: number;
      /** Writes the contents to an empty file. Only valid until the next member is requested. */
      readonly copyTo: (fd: number) => Promise<void>;
    }
  | { readonly kind: 'hard link'; readonly target: string }
  | { readonly kind: 'directory' | 'symbolic link' | 'special file' }
);

/**
 * Yields the members in order. Names come from the archive and are not safe to use as paths.
 *
 * @throws ArchiveError if the archive is truncated, corrupt or unsupported; StorageError.
 */
export async function* tarMembers(
  disk: Disk,
  path: string,
  kind: ArchiveKind,
  progress?: Progress,
  onText: OnText = () => undefined,
): AsyncGenerator<Member, void> {
  const file = FileSource.open(disk, path);
  const reach = forwardOnly(file.size, (bytes) => progress?.advance(bytes));
  const open = (position: number): FileStream => fileStream(file, position, reach);
  const stream =
    kind === 'tar'
      ? open(0)
      : chunkStream(kind === 'gzip' ? gunzip(open, onText) : unzstd(open(0), onText));
  progress?.begin(file.size, 'bytes');
  try {
    yield* membersOf(disk, stream);
    requireUnchanged(file, 'wait until the backup is complete');
  } finally {
    progress?.end();
    await stream.close();
    file.close();
  }
}

/** Continues after an end marker, because a zeroed header looks the same and archives can be joined. */
async function* membersOf(disk: Disk, stream: ByteStream): AsyncGenerator<Member, void> {
  let previous: string | null = null;
  let isAtEndMarker = false;
  for (let block; (block = await readExactly(stream, TAR_BLOCK_BYTES));) {
    isAtEndMarker = block.equals(ZERO_BLOCK);
    if (isAtEndMarker || isLabel(block)) continue;
    const body: MemberBody = await readMember(disk, stream, block, previous);
    yield body.member;
    await body.skipRest();
    previous = body.member.name;
  }
  if (!isAtEndMarker) throw truncatedArchive(placeAfter(previous));
}

function isLabel(block: Buffer): boolean {
  return block[TYPE_POSITION] === GNU_LABEL && block.subarray(257).every((byte) => byte === 0);
}

function placeAfter(previous: string | null): string {
  return previous === null ? 'before its first member' : `after ${previous}`;
}

/** Feeds blocks to a new parser until it has a member's header. Also returns the last block. */
async function readHeader(
  stream: ByteStream,
  first: Buffer,
  previous: string | null,
): Promise<[Header, Buffer]> {
  // With this limit, every block that does not complete the header is followed by `drain`.
  const parser = extract({ highWaterMark: 1 });
  let settle: (outcome: Header | Error | null) => void;
  parser.on('entry', (header) => settle(header));
  parser.on('error', (error) => settle(error));
  parser.on('drain', () => settle(null));
  for (let block: Buffer | null = first; block; block = await readExactly(stream, block.length)) {
    const outcome = await new Promise<Header | Error | null>((resolve) => {
      settle = resolve;
      parser.write(block);
    });
    if (isError(outcome))
      throw new ArchiveError(
        previous === null
          ? 'expected a tar archive in GNU, ustar or PAX format, found no valid tar header'
          : `the tar header after ${previous} is corrupt. Use another backup`,
      );
    if (outcome) return [outcome, block];
  }
  throw truncatedArchive(placeAfter(previous));
}

interface MemberBody {
  readonly member: Member;
  /** Advances to the next header. */
  readonly skipRest: () => Promise<void>;
}

async function readMember(
  disk: Disk,
  stream: ByteStream,
  first: Buffer,
  previous: string | null,
): Promise<MemberBody> {
  const [header, block] = await readHeader(stream, first, previous);
  const pax = (header.pax ?? {}) as PaxRecords;
  const name = pax['GNU.sparse.name'] ?? header.name;
  const storedBytes = header.type === 'directory' ? 0 : header.size;
  let leftBytes = storedBytes;
  const truncated = (): ArchiveError => truncatedArchive(`in ${name}`);
  const nextBlock = async (): Promise<Buffer> => {
    const next = await readExactly(stream, TAR_BLOCK_BYTES);
    if (!next) throw truncated();
    return next;
  };
  // The blocks of a GNU map do not count towards the member's size, unlike those of a PAX map.
  const gnuMap = block[TYPE_POSITION] === GNU_SPARSE && (await readGnuMap(name, block, nextBlock));
  const nextDataBlock = (): Promise<Buffer> => {
    leftBytes -= TAR_BLOCK_BYTES;
    return nextBlock();
  };
  const copyTo = async (fd: number): Promise<void> => {
    const map =
      gnuMap ||
      (isPaxSparse(pax)
        ? await readPaxMap(name, pax, nextDataBlock)
        : { size: storedBytes, numbers: [0, storedBytes] });
    const { size, extents } = layoutOf(name, map, leftBytes);
    if (size > MAX_FILE_BYTES) throw oversized(name, size);
    for (const { position, bytes } of extents) {
      for (let done = 0; done < bytes;) {
        const piece = await stream.read(bytes - done);
        if (piece.length === 0) throw truncated();
        writeFully(disk, fd, piece, position + done);
        done += piece.length;
      }
    }
    leftBytes = 0;
    disk.truncate(fd, size);
  };
  const isFile = gnuMap !== false || header.type === 'file' || header.type === 'contiguous-file';
  const padding = (TAR_BLOCK_BYTES - (storedBytes % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES;
  return {
    member: isFile ? { name, kind: 'file', storedBytes, copyTo } : withoutContents(header),
    async skipRest() {
      if (!(await stream.skip(leftBytes + padding))) throw truncated();
    },
  };
}

function withoutContents({ name, type, linkname }: Header): Member {
  if (type === 'link') return { name, kind: 'hard link', target: linkname };
  if (type === 'symlink') return { name, kind: 'symbolic link' };
  return { name, kind: type === 'directory' ? 'directory' : 'special file' };
}
