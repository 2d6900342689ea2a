/*
 * Reads a tar archive in one pass. tar-stream decodes the headers, including long names and PAX
 * records. The contents bypass it, so that unwanted members of a plain archive are never read.
 */
import { extract, type Header } from 'tar-stream';
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { FileSource, requireUnchanged } from '../../disk/file-source.js';
import type { Progress } from '../runtime/progress.js';
import { ArchiveError, truncatedArchive, type ArchiveKind } from './archive-kind.js';
import { chunkStream, fileStream, readExactly, type ByteStream } from './byte-stream.js';
import { gunzip, unzstd } from './decompress.js';
import {
  TAR_BLOCK_BYTES,
  isPaxSparse,
  layoutOf,
  readGnuMap,
  readPaxMap,
  type PaxRecords,
} from './sparse-map.js';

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
): AsyncGenerator<Member, void> {
  const file = FileSource.open(disk, path);
  const raw = fileStream(file, (bytes) => progress?.advance(bytes));
  const stream = kind === 'tar' ? raw : chunkStream(kind === 'gzip' ? gunzip(raw) : unzstd(raw));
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
    if (outcome instanceof Error)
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
