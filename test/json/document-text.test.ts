import { expect, test } from 'vitest';
import { documentText, textSource } from '../../src/json/document-text.js';
import { InvalidInputError } from '../../src/errors.js';
import { memorySource, readBytes } from '../../src/format/scan/byte-source.js';
import { encodings } from '../helpers/clusters/encodings.js';

const text = '{"topic":"käse","value":"𝄞"}';

test.each(Object.entries(encodings))('detects and decodes %s', (_, encode) => {
  expect(documentText('x.json', encode(text)).trimEnd()).toBe(text);
  const source = textSource('x.json', memorySource(encode(text)));
  const read = Buffer.from(readBytes(source, 0, source.size)).toString('utf8');
  expect(read.replace(/[\0\s]+$/, '')).toBe(text);
});

test.each(['', '\0\0\0\0', '1\0', '1\0\0\0', '{}\0\0'])(
  'does not take the padding of %j for UTF-16',
  (padded) => {
    expect(documentText('x.json', Buffer.from(padded))).toBe(padded.replaceAll('\0', ''));
  },
);

test.each([
  [
    Buffer.from('{"a":1,\n"b":"\xe9"}', 'latin1'),
    'expected text in UTF-8, found invalid bytes on line 2',
  ],
  [Buffer.from([0x1f, 0x8b, 8, 0]), 'expected text, found a compressed file: gunzip it first'],
  [
    Buffer.from([0xff, 0xfe, 0x7b, 0, 0x22]),
    'expected text in UTF-16 (detected from its first bytes)',
  ],
  [
    Buffer.from([0xff, 0xfe, 0, 0xd8, 0x7b, 0]),
    'expected text in UTF-16 (detected from its first bytes)',
  ],
  [Buffer.from(text, 'utf16le'), 'expected text in UTF-8, found UTF-16 without a byte-order mark'],
  [
    Buffer.from(text, 'utf16le').swap16(),
    'expected text in UTF-8, found UTF-16 without a byte-order mark',
  ],
])('rejects %j with an explanation', (bytes, message) => {
  expect(() => documentText('x.json', bytes)).toThrow(InvalidInputError);
  expect(() => documentText('x.json', bytes)).toThrow(`x.json: ${message}`);
});
