import { expect, test } from 'vitest';
import { StorageError } from '../../../src/errors.js';
import { readBytes, type ByteSource } from '../../../src/format/scan/byte-source.js';
import { TolerantSource } from '../../../src/format/scan/tolerant-source.js';

/** 10,000 bytes of ones. Reads beyond the first block fail. */
function failing(code: string, failures = Infinity): ByteSource {
  return {
    size: 10_000,
    readInto: (target, position) => {
      if (position + target.length > 4096 && failures-- > 0)
        throw new StorageError(code, 'a.log', code);
      target.fill(1);
    },
  };
}

test('merges adjacent bad blocks into one hole that ends with the file', () => {
  const source = new TolerantSource(failing('EIO'));
  readBytes(source, 0, source.size);
  expect(source.holes).toEqual([{ position: 4096, bytes: 5904 }]);
});

test('retries a block after a transient error', () => {
  const source = new TolerantSource(failing('EIO', 1));
  expect([...readBytes(source, 5000, 2)]).toEqual([1, 1]);
  expect(source.firstError).toBeNull();
});

test('throws errors that are not media errors', () => {
  expect(() => readBytes(new TolerantSource(failing('ESTALE')), 5000, 1)).toThrow('ESTALE');
});

test('throws if a repeated read finds a new bad block', () => {
  const source = new TolerantSource(failing('EIO'), [{ position: 4096, bytes: 4096 }]);
  expect([...readBytes(source, 4095, 2)]).toEqual([1, 0xa5]);
  expect(() => readBytes(source, 9000, 1)).toThrow('EIO');
});
