import { textSource } from '../../json/document-text.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import type { EntryLocation } from './entry-index.js';

/** Read-ahead per inventory: about twenty entries. */
const AHEAD_BYTES = 16 * 1024;

/**
 * Reads inventory entries with read-ahead, since access is mostly sequential. Files are closed
 * between reads because there may be hundreds.
 */
export class EntryTexts {
  readonly #sources = new Map<string, ByteSource>();

  /** Returns a copy's JSON. @throws StorageError if the entry is no longer readable. */
  read(disk: Disk, { inventory, position, bytes }: EntryLocation): Uint8Array {
    let source = this.#sources.get(inventory);
    if (!source) {
      const text = textSource(inventory, reopeningSource(disk, inventory));
      source = new BufferedSource(text, AHEAD_BYTES);
      this.#sources.set(inventory, source);
    }
    return readBytes(source, position, bytes);
  }
}

function reopeningSource(disk: Disk, path: string): ByteSource {
  return {
    size: disk.stat(path).size,
    readInto: (target, position) => {
      withFile(disk, path, (file) => {
        file.readInto(target, position);
      });
    },
  };
}
