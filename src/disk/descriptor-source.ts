import { StorageError } from '../errors.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import type { Disk } from './disk.js';

/** Reads the first `size` bytes of an open file, continuing after short reads. */
export class DescriptorSource implements ByteSource {
  readonly path: string;
  readonly size: number;
  protected readonly disk: Disk;
  protected readonly fd: number;

  constructor(disk: Disk, fd: number, path: string, size: number) {
    this.disk = disk;
    this.fd = fd;
    this.path = path;
    this.size = size;
  }

  readInto(target: Uint8Array, position: number): void {
    let doneBytes = 0;
    while (doneBytes < target.length) {
      const readBytes = this.disk.read(this.fd, target.subarray(doneBytes), position + doneBytes);
      if (readBytes === 0) {
        const message = `${this.path} became shorter than ${this.size} bytes while it was read`;
        throw new StorageError('ECHANGED', this.path, message);
      }
      doneBytes += readBytes;
    }
  }
}
