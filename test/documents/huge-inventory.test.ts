import { expect, test } from 'vitest';
import { readInventoryHead } from '../../src/documents/inventory-head.js';
import { InvalidInputError } from '../../src/errors.js';

test.each([
  ['zeros', '', '\0'],
  ['zeros after a brace', '{"', '\0'],
  ['text', '', 'a log line\n'],
  ['JSON lines', '', '{"offset":1}\n'],
  ['UTF-16', '\xff\xfe', 'a\0'],
])('refuses 20 GiB of %s after the first read', (_, front, pattern) => {
  const readInto = (target: Uint8Array, position: number): void => {
    expect(position).toBe(0);
    target.set(Buffer.alloc(target.length, pattern));
    target.set(Buffer.from(front, 'latin1'));
  };
  const source = { size: 20 * 2 ** 30, readInto };
  expect(() => readInventoryHead('image', source, () => undefined)).toThrow(InvalidInputError);
});
