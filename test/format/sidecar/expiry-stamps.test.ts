import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { packBatches } from '../../../src/format/batch/pack.js';
import { FORMATS, type FormatName } from '../../../src/format/frame-format.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { FileContent } from '../../../src/format/sidecar/file-content.js';

const STAMP = 'malachi-expires-at-ms';
type Headers = (readonly [name: string, value: string])[];

function framesOf(records: readonly Headers[], value = 'x'.repeat(100)): Uint8Array[] {
  return records.map((headers, offset) =>
    encodeFrame({
      offset: BigInt(offset),
      timestamp: 1n,
      key: offset % 2 === 0 ? Buffer.from('key') : null,
      value: Buffer.from(value),
      headers: headers.map(([name, text]) => ({
        key: Buffer.from(name),
        value: Buffer.from(text),
      })),
    }),
  );
}

/** The window of 64 bytes is smaller than a frame, so the frames are streamed. */
const KERNELS = [createKernel(4096), createPlainKernel(4096), createKernel(64)];

const ENCODINGS: [string, FormatName, (frames: Uint8Array[]) => Iterable<Uint8Array>][] = [
  ['records', 'record', (frames) => frames],
  ['batches', 'batch', (frames) => packBatches(frames, { codec: 'none', batchRecords: 2 })],
  [
    'compressed batches',
    'batch',
    (frames) => packBatches(frames, { codec: 'zstd', batchRecords: 2 }),
  ],
];

describe.each(ENCODINGS)('a scan of %s', (_, format, encode) => {
  test.each<[string, Headers[], bigint, bigint]>([
    ['no header', [[]], 0n, 0n],
    ['one digit', [[[STAMP, '0']]], 1n, 0n],
    ['15 digits', [[[STAMP, '999999999999999']]], 1n, 999_999_999_999_999n],
    ['16 digits', [[[STAMP, '1000000000000000']]], 0n, 0n],
    ['an empty value', [[[STAMP, '']]], 0n, 0n],
    ['the character before 0', [[[STAMP, '1/']]], 0n, 0n],
    ['the character after 9', [[[STAMP, ':1']]], 0n, 0n],
    [
      'a repeated stamp',
      [
        [
          [STAMP, '5'],
          [STAMP, '5'],
        ],
      ],
      0n,
      0n,
    ],
    [
      'a valid stamp after an invalid one',
      [
        [
          [STAMP, 'x'],
          [STAMP, '5'],
        ],
      ],
      0n,
      0n,
    ],
    [
      'a stamp among other headers',
      [
        [
          ['', ''],
          ['malachi-ttl-ms', '9'],
          [STAMP, '5'],
          ['a', 'b'],
        ],
      ],
      1n,
      5n,
    ],
    [
      'another name of the same length',
      [[['malachi-expires-at-us', '5']], [['malachi-expires-at-mS', '5']]],
      0n,
      0n,
    ],
    ['a longer name', [[[`${STAMP}x`, '5']]], 0n, 0n],
    [
      'the name as a value',
      [
        [
          ['a', STAMP],
          ['5', '5'],
        ],
      ],
      0n,
      0n,
    ],
    ['several records', [[[STAMP, '007']], [], [[STAMP, '80']], [[STAMP, '9']], []], 3n, 80n],
  ])('counts the stamps with %s', (__, records, stamped, latest) => {
    const file = memorySource(Buffer.concat([...encode(framesOf(records))]));
    for (const kernel of KERNELS) {
      for (const parse of [true, false]) {
        const content = new FileContent();
        runToEnd(FORMATS[format].walk(file, kernel, { baseOffset: 0n, parse, content }));
        expect(content.records).toBe(records.length);
        expect(content.stamps.expiry).toEqual({ stamped, latest });
      }
    }
  });
});

test.each([
  ['key length', 27],
  ['value length', 34],
  ['header count', 38],
  ['name length', 42],
  ['stamp length', 67],
])('finds no stamp in a payload whose %s is too large, and counts the next record', (_, at) => {
  const frames = framesOf([[[STAMP, '9']], [[STAMP, '5']]], '');
  const bytes = Buffer.concat(frames);
  bytes.writeUInt32BE(0xffff_ffff, at);
  bytes.writeUInt32BE(crc32(bytes.subarray(10, 10 + bytes.readUInt32BE(2))), 6);

  for (const kernel of KERNELS) {
    const content = new FileContent();
    runToEnd(walkSteps(memorySource(bytes), kernel, { baseOffset: 0n, parse: false, content }));
    expect(content.stamps.expiry).toEqual({ stamped: 1n, latest: 5n });
  }
});
