/*
 * The blocks that hosts lack are stored in one file beside the plan. Each has a header with its
 * SHA-256 and its 32-bit big-endian length. The file contains records, so only its owner can read it.
 */
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { FileSource } from '../../disk/file-source.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { isAllZero, readBytes } from '../../format/scan/byte-source.js';
import type { Block } from '../../policy/advice/plan/copy-files.js';

const DIGEST_BYTES = 32;
const HEADER_BYTES = DIGEST_BYTES + 4;

export function blockFileOf(planPath: string): string {
  return `${planPath}.blocks`;
}

export class BlockWriter {
  readonly path: string;
  readonly #disk: Disk;
  readonly #fd: number;
  readonly #stored = new Set<string>();
  #size = 0;

  constructor(disk: Disk, path: string) {
    this.path = path;
    this.#disk = disk;
    this.#fd = disk.open(path, 'create');
  }

  /** Stores a block once, however many copies need it. */
  add(sha256: string, read: () => Uint8Array): void {
    if (this.#stored.has(sha256)) return;
    const bytes = read();
    const header = Buffer.alloc(HEADER_BYTES);
    header.write(sha256, 'hex');
    header.writeUInt32BE(bytes.length, DIGEST_BYTES);
    writeFully(this.#disk, this.#fd, header, this.#size);
    writeFully(this.#disk, this.#fd, bytes, this.#size + HEADER_BYTES);
    this.#size += HEADER_BYTES + bytes.length;
    this.#stored.add(sha256);
  }

  /** Makes the file durable. Returns whether it has any block. */
  finish(): boolean {
    this.#disk.sync(this.#fd);
    return this.#size > 0;
  }

  close(): void {
    this.#disk.close(this.#fd);
  }
}

export class BlockReader {
  readonly #path: string;
  readonly #source: FileSource | null;
  readonly #positions = new Map<string, number>();

  /** A missing file has no blocks. A plan that only removes files needs none. */
  constructor(disk: Disk, path: string) {
    const source = unlessMissing(() => FileSource.open(disk, path));
    this.#path = path;
    this.#source = source;
    for (let position = 0; source && position + HEADER_BYTES <= source.size;) {
      const header = Buffer.from(readBytes(source, position, HEADER_BYTES));
      // No block follows a hole, and stepping through a large one would take days.
      if (isAllZero(header)) break;
      this.#positions.set(header.toString('hex', 0, DIGEST_BYTES), position + HEADER_BYTES);
      position += HEADER_BYTES + header.readUInt32BE(DIGEST_BYTES);
    }
  }

  /** @throws InvalidInputError if the block is missing or corrupt. */
  read({ sha256, bytes }: Block): Uint8Array {
    const [source, position] = [this.#source, this.#positions.get(sha256)];
    if (source && position !== undefined && position + bytes <= source.size) {
      const block = readBytes(source, position, bytes);
      if (digestOf(block) === sha256) return block;
    }
    throw new InvalidInputError(
      `${this.#path}: expected the data of the plan, found ${source ? 'a missing or corrupt block' : 'no such file'}. Keep this file beside the plan, or create a new plan`,
    );
  }

  close(): void {
    this.#source?.close();
  }
}
