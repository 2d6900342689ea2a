import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeAndClose } from '../../src/disk/durable.js';
import { readSmallFile, withFile } from '../../src/disk/file-source.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { SparseTails } from '../../src/disk/sparse-tails.js';
import { readBytes } from '../../src/format/scan/byte-source.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const CONTENTS = Buffer.from('abc\0\0\0');

function fileWithTail() {
  const path = join(tempDirectory(), 'file');
  writeFileSync(path, CONTENTS);
  const tails = new SparseTails(nodeDisk);
  tails.add(path, 3);
  return { path, disk: tails.disk };
}

test('reads every range as it is stored', () => {
  const { path, disk } = fileWithTail();
  withFile(disk, path, (source) => {
    for (let from = 0; from < source.size; from++) {
      for (let to = from; to <= source.size; to++) {
        const target = Buffer.alloc(to - from, 0xff);
        source.readInto(target, from);
        expect(target).toEqual(CONTENTS.subarray(from, to));
      }
    }
    expect(() => readBytes(source, 4, 3)).toThrow('became shorter');
  });
});

test('shows a write into the tail to a reader that is already open', () => {
  const { path, disk } = fileWithTail();
  withFile(disk, path, (source) => {
    writeAndClose(disk, disk.open(path, 'write'), (fd) => disk.write(fd, Uint8Array.of(7), 4));
    expect(readBytes(source, 3, 3)).toEqual(Uint8Array.of(0, 7, 0));
  });
});

test('does not apply a tail to a replacement of its file', () => {
  const { path, disk } = fileWithTail();
  writeFileSync(`${path}.new`, 'abcdef');
  renameSync(`${path}.new`, path);
  expect(readSmallFile(disk, path, 6).toString()).toBe('abcdef');
});
