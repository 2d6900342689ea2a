import { join } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { withFile } from '../disk/file-source.js';
import { unlessMissing } from '../errors.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import { TolerantSource } from '../format/scan/tolerant-source.js';
import { readBlock } from '../engine/reading/read-block.js';
import { BLOCK_BYTES, type FileContents } from '../policy/advice/plan/plan.js';
import { FileHash } from './file-hash.js';
import { isCopyFileName } from './plan-schema.js';

/** Shared by all calls: a buffer for each of many small copies keeps the garbage collector busy. */
const buffer = Buffer.allocUnsafeSlow(BLOCK_BYTES);

/**
 * Hashes the files of a copy; `null` if the directory does not exist. Bad sectors are listed as
 * `holes` and hashed as filler, so a staged copy has corruption in their place.
 */
export function hashCopy(
  disk: Disk,
  directory: string,
  withBlocks: boolean,
): FileContents[] | null {
  const entries = unlessMissing(() => disk.readDirectory(directory));
  const hashFile = (name: string, file: ByteSource): FileContents => {
    const source = new TolerantSource(file);
    const hash = new FileHash(withBlocks);
    for (let position = 0; position < source.size; position += BLOCK_BYTES)
      hash.addBlock(readBlock(source, position, buffer));
    const { size: bytes, holes } = source;
    return {
      name,
      bytes,
      sha256: hash.digest(),
      ...(hash.blocks && { blocks: hash.blocks }),
      ...(holes.length > 0 && { holes }),
    };
  };
  return (
    entries &&
    entries
      .filter(({ name }) => isCopyFileName(name))
      .map(({ name }) => withFile(disk, join(directory, name), (file) => hashFile(name, file)))
  );
}
