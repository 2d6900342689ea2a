import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { readStoredRecord } from '../../../src/format/frame/stored-record.js';
import { DumpRenderer } from '../../../src/output/pages/dump.js';
import { frameAt } from '../../helpers/clusters/log-files.js';

const file = { path: 'events-r0-s0/0.log', segment: 'events-r0-s0' };

function shown(records: readonly (readonly [key: string, value: string])[]): string[] {
  const style = { chalk: new Chalk({ level: 0 }), columns: 80 };
  const renderer = new DumpRenderer('table', 'auto', style);
  return records.flatMap(([key, value], at) => {
    const bytes = encodeFrame({
      offset: BigInt(128 + at),
      timestamp: 1_700_000_000_000n,
      headers: [],
      key: Buffer.from(key),
      value: Buffer.from(value),
    });
    const source = memorySource(bytes);
    const record = readStoredRecord(source, 0, bytes.length);
    if (!record) throw new Error('no record');
    return [...renderer.records({ file, source, records: [record] })].map((line) => line.trimEnd());
  });
}

test('gives unused key columns to the value', () => {
  expect(shown([['order-128', '{"order":128,"state":"paid"}']])).toEqual([
    '    OFFSET  TIMESTAMP                 KEY        VALUE',
    '       128  2023-11-14T22:13:20.000Z  order-128  {"order":128,"state":"paid"}',
  ]);
});

test('shifts the value after a long key without exceeding the terminal width', () => {
  const value = 'v'.repeat(100);
  const lines = shown([
    ['k', value],
    ['a-key-of-14-ch', value],
    ['a key that is longer than its column', value],
  ]);
  expect(lines.slice(1).map((line) => line.length)).toEqual([80, 80, 80]);
  expect(lines[2]).toContain('  a-key-of-14-ch  vvv');
  expect(lines[3]).toContain('… (36 bytes)  ');
});

test('prints one heading per segment on a terminal instead of a column', () => {
  const style = { chalk: new Chalk({ level: 0 }), columns: 80 };
  const labels = new Map([[file.segment, file.segment]]);
  const renderer = new DumpRenderer('table', 'auto', style, { labels, isSearch: true });
  const source = memorySource(frameAt(0));
  const record = readStoredRecord(source, 0, source.size);
  if (!record) throw new Error('no record');
  expect([...renderer.records({ file, source, records: [record, record] })]).toEqual([
    '    OFFSET  TIMESTAMP                 KEY  VALUE\n',
    'events-r0-s0\n',
    '         0  2023-11-14T22:13:20.000Z  -    value\n',
    '         0  2023-11-14T22:13:20.000Z  -    value\n',
  ]);
});
