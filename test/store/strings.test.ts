import { expect, test } from 'vitest';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { SegmentStore, memorySource, segmentFiles } from '../../src/index.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const BYTES = Buffer.from('paid');
const TEXT = 'paid' as unknown as Uint8Array;
const RECORD = { timestamp: 1n, key: null, value: BYTES, headers: [] };

test.each([
  ['key', { key: TEXT }],
  ['value', { value: TEXT }],
  ['header key', { headers: [{ key: TEXT, value: BYTES }] }],
  ['header value', { headers: [{ key: BYTES, value: TEXT }] }],
])('append refuses a string as a %s, and stores nothing', (_, field) => {
  const store = SegmentStore.open(segmentFiles(tempDirectory(), 0n));
  expect(() => store.append({ ...RECORD, ...field })).toThrow(TypeError);
  expect(store.append(RECORD)).toEqual({ kind: 'appended', offset: 0n });
  store.close();
});

test('memorySource refuses a string', () => {
  expect(() => memorySource(TEXT)).toThrow('must be bytes');
});

test('encodes an empty string as an empty field', () => {
  const frameOf = (empty: Uint8Array) =>
    encodeFrame({
      ...RECORD,
      offset: 0n,
      key: empty,
      value: empty,
      headers: [{ key: empty, value: empty }],
    });
  expect(frameOf('' as unknown as Uint8Array)).toEqual(frameOf(Buffer.alloc(0)));
});
