import { describe, expect, test } from 'vitest';
import { FORMATS } from '../../../src/format/frame-format.js';
import { crc32 } from '../../../src/format/frame/crc32.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { sumFrames } from '../../../src/format/scan/find-frames.js';
import { runToEnd } from '../../../src/format/scan/walk.js';

const MIB = 1024 * 1024;
const kernel = createKernel();

describe.each([FORMATS.record, FORMATS.batch])('a file of $name frames', (format) => {
  function fileOf(valueBytes: number) {
    const value = Buffer.alloc(valueBytes, 'value');
    const frames = Array.from({ length: Math.ceil((4 * MIB) / valueBytes) }, (_, n) =>
      encodeFrame({ offset: BigInt(n), timestamp: 1n, key: null, value, headers: [] }),
    );
    const bytes = Buffer.concat([...format.pack(frames)]);
    const source = {
      size: bytes.length,
      readBytes: 0,
      readInto(target: Uint8Array, position: number): void {
        source.readBytes += bytes.copy(target, 0, position, position + target.length);
      },
    };
    return { bytes, source, records: frames.length };
  }

  test.each([
    [4000, 1],
    [600_000, 1],
    [MIB, 1],
    [17 * MIB, 2],
  ])('with %i-byte values is verified and streamed in %i pass(es)', (valueBytes, readings) => {
    const { bytes, source, records } = fileOf(valueBytes);
    let shown = 0;
    const onValidBytes = (piece: Uint8Array) => (shown = crc32(piece, shown));
    const walk = runToEnd(
      format.walk(source, kernel, { baseOffset: 0n, parse: true, onValidBytes }),
    );
    expect([walk.state.records, shown]).toEqual([records, crc32(bytes)]);
    expect(source.readBytes / source.size).toBeCloseTo(readings, 2);
  });

  test.each([4000, 600_000, MIB])('with %i-byte values is searched in one pass', (valueBytes) => {
    const { source, records } = fileOf(valueBytes);
    expect(runToEnd(sumFrames(format.find(source, 0, kernel), 0n)).records).toBe(records);
    expect(source.readBytes / source.size).toBeLessThan(1.02);
  });
});
