import { expect, it } from 'vitest';
import { keyPosition } from '../../../src/format/digest/key-position.js';

it.each([
  [null, 29948],
  ['', 147926629],
  ['a', 1589197455],
  ['hello world', 2583687111],
  ['hello world!', 965223795],
  ['0123456789abcdefghijklmnop', 577163315],
])('places the key %j where the server does', (text, hash) => {
  const key = text === null ? null : Buffer.from(text);
  expect([keyPosition(key, 32), keyPosition(key, 8)]).toEqual([hash, hash % 256]);
});
