import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodePayload, encodeFrame } from '../../../src/format/frame/frame.js';
import {
  PLACEHOLDER_PREFIX_BYTES,
  PLACEHOLDER_HEADER,
  encodePlaceholder,
  isPlaceholderFrame,
} from '../../../src/format/healing/placeholder.js';
import { PlaceholderCollector } from '../../../src/format/healing/placeholder-collector.js';
import { isIntactRecord } from '../../../src/format/healing/intact-record.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { anyRecord } from '../../helpers/records/arbitraries.js';

function filled(offset: bigint, bytes: number, timestamp = 1_700_000_000_000n): Buffer {
  return Buffer.concat([...encodePlaceholder({ offset, timestamp, bytes })]);
}

describe('a placeholder', () => {
  test.each([39, 40, 46, 47, 48, 60, 61, 62, 88, 65_536 + 61, 200_000])(
    'fills exactly %i bytes without trailing padding',
    (bytes) => {
      const offset = 2n ** 63n + 5n;
      const frame = filled(offset, bytes);
      expect(frame.length).toBe(bytes);
      expect(isIntactRecord(frame, offset)).toBe(true);
      const record = decodePayload(frame.subarray(10));
      expect(record?.key).toBeNull();
      // A node re-encodes records during replication, which must preserve the bytes.
      if (record) expect(frame.equals(encodeFrame(record))).toBe(true);
      const text = Buffer.from(record?.value ?? []).toString();
      const names = record?.headers.map(({ key }) => Buffer.from(key).toString());
      expect(text).toBe(bytes < 47 ? ' '.repeat(bytes - 39) : '');
      expect(names).toEqual(bytes < 47 ? [] : [PLACEHOLDER_HEADER.slice(0, bytes - 47)]);
      expect(isPlaceholderFrame(frame.subarray(0, PLACEHOLDER_PREFIX_BYTES))).toBe(bytes > 39);
    },
  );

  test('requires at least 39 bytes', () => {
    expect(() => filled(0n, 38)).toThrow(RangeError);
  });

  test('is distinguishable from ordinary records', async () => {
    await fc.assert(
      fc.property(anyRecord, (record) => {
        const isBlank = record.key === null && Buffer.from(record.value).toString().trim() === '';
        fc.pre(!isBlank);
        expect(isPlaceholderFrame(encodeFrame(record))).toBe(false);
      }),
    );
    const plain = { offset: 1n, timestamp: 2n, key: null, value: Buffer.alloc(0) };
    const header = { key: Buffer.from('trace'), value: Buffer.from('a2f0') };
    expect(isPlaceholderFrame(encodeFrame({ ...plain, headers: [] }))).toBe(false);
    expect(isPlaceholderFrame(encodeFrame({ ...plain, headers: [header] }))).toBe(false);
    const named = { key: Buffer.from(PLACEHOLDER_HEADER), value: Buffer.from('  ') };
    expect(isPlaceholderFrame(encodeFrame({ ...plain, headers: [named] }))).toBe(true);
    expect(isPlaceholderFrame(encodeFrame({ ...plain, headers: [named, header] }))).toBe(false);
    expect(
      isPlaceholderFrame(encodeFrame({ ...plain, key: Buffer.alloc(0), headers: [named] })),
    ).toBe(false);
  });
});

test('a scan finds placeholders, including those larger than its window', () => {
  const golden = join(fixtures, 'golden', 'five-records');
  const other = readFileSync(join(golden, '00000000000000000000.log'));
  const large = filled(8n, 5000);
  const file = Buffer.concat([filled(0n, 70), other, filled(6n, 41), filled(7n, 90), large, other]);
  const source = memorySource(file);
  const found = new PlaceholderCollector();
  const options = { baseOffset: 0n, parse: true, filled: found };
  runToEnd(walkSteps(source, createKernel(1024), options));
  expect(found.ranges).toEqual([
    { first: 0n, last: 0n },
    { first: 6n, last: 8n },
  ]);
});
