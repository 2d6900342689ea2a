import * as fc from 'fast-check';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { damagedFile } from '../../helpers/records/arbitraries.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import { frameAt, framesOf, recordAt } from '../../helpers/clusters/log-files.js';
import { leftOut, salvage } from '../../helpers/operations/salvaging.js';

/** Returns a copy of the bytes with one bit flipped. */
function flip(bytes: Uint8Array, at: number, mask = 1): Buffer {
  const flipped = Buffer.from(bytes);
  flipped.writeUInt8(flipped.readUInt8(at) ^ mask, at);
  return flipped;
}

test.each(goldenCases)(
  '$name: salvages the valid records before and after the corruption',
  async (golden) => {
    const { logPath, expected } = golden;
    const { recover, beyond } = expected;
    const { log, findings } = await salvage(readFileSync(logPath), true);
    expect(findings.records).toBe(recover.records + beyond.frames);
    expect(log.length).toBe(recover.valid_bytes + beyond.bytes);
    if (beyond.frames > 0) expect(findings.lastOffset).toBe(beyond.last_offset);
    const { damaged, blankTailBytes } = findings;
    expect(damaged.bytes + blankTailBytes).toBe(recover.trailing_bytes - beyond.bytes);
    expect(damaged.count > 0).toBe(recover.integrity !== null);
  },
);

describe('several corrupt regions', () => {
  const frames = Array.from({ length: 9 }, (_, n) => frameAt(n));
  const whole = (at: number): Uint8Array => frames[at] ?? new Uint8Array();

  test('keeps the records between the regions', async () => {
    const file = Buffer.concat([
      ...frames.slice(0, 2),
      flip(whole(2), 40),
      whole(3),
      Buffer.alloc(whole(4).length),
      whole(5),
      flip(whole(6), 0),
      whole(7),
      whole(8).subarray(0, 20),
    ]);
    const { offsets, findings } = await salvage(file);
    expect(offsets).toEqual([0, 1, 3, 5, 7]);
    const { damaged, blankTailBytes } = findings;
    expect(damaged.count).toBe(4);
    expect(damaged.bytes + blankTailBytes).toBe(3 * whole(0).length + 20);
    expect(findings.missing).toEqual({
      offsets: 3n,
      list: [2n, 4n, 6n].map((offset) => ({ first: offset, last: offset })),
    });
  });

  test('detects missing leading records from the expected first offset', async () => {
    const file = Buffer.concat([flip(whole(0), 12), flip(whole(1), 12), whole(2)]);
    expect((await salvage(file, false, 0n)).findings.missing.list).toEqual([
      { first: 0n, last: 1n },
    ]);
    expect((await salvage(file)).findings.missing.list).toEqual([]);
    // The records are kept even if the file name has a higher offset.
    expect((await salvage(file, false, 9n)).offsets).toEqual([2]);
  });

  test('does not treat a blank tail as corruption', async () => {
    const file = Buffer.concat([flip(whole(0), 12), whole(1), Buffer.alloc(500)]);
    const { offsets, findings } = await salvage(file);
    expect(offsets).toEqual([1]);
    expect(findings).toMatchObject({ blankTailBytes: 500, damaged: { count: 1 } });
  });
});

describe('stale frames', () => {
  test('drops a frame whose offset is not above the last salvaged offset', async () => {
    const file = Buffer.concat([framesOf(0, 3), framesOf(1, 4)]);
    const salvaged = await salvage(file);
    expect(salvaged.offsets).toEqual([0, 1, 2, 3]);
    expect(leftOut(salvaged)).toEqual([
      [1, 'not_above_last'],
      [2, 'not_above_last'],
    ]);
    expect((await salvage(file, true)).offsets).toEqual([0, 1, 2, 1, 2, 3]);
  });

  const inner = framesOf(7, 9);
  const host = frameAt(1, Buffer.concat([Buffer.from('front'), inner, Buffer.from('back')]));
  const following = framesOf(2, 5);
  const withHost = (damaged: Uint8Array): Buffer =>
    Buffer.concat([framesOf(0, 1), damaged, following]);

  test.each([
    ['its payload', flip(host, host.length - 6)],
    ['its checksum', flip(host, 7)],
    ['its magic', flip(host, 0)],
    ['its length, upwards', flip(host, 2, 0x40)],
    ['its length, a little', flip(host, 5, 0x40)],
    ['its length, downwards', flip(host, 5, 0x10)],
    ['the length of its value', flip(host, 10 + 17 + 4 + 3, 0x20)],
    ['the length of its key', flip(host, 10 + 17, 0x20)],
  ])('drops a frame embedded in a record with corruption in %s', async (_, damaged) => {
    const salvaged = await salvage(withHost(damaged));
    expect(salvaged.offsets).toEqual([0, 2, 3, 4]);
    expect(leftOut(salvaged)).toEqual([
      [7, 'inside_damaged_record'],
      [8, 'inside_damaged_record'],
    ]);
    expect((await salvage(withHost(damaged), true)).offsets).toEqual([0, 7, 8, 2, 3, 4]);
  });

  test('drops a frame embedded in a record with consistent lengths before a corrupt magic', async () => {
    const file = Buffer.concat([
      framesOf(0, 1),
      flip(host, host.length - 6),
      flip(frameAt(2), 0),
      framesOf(3, 5),
    ]);
    expect((await salvage(file)).offsets).toEqual([0, 3, 4]);
    expect(leftOut(await salvage(file)).map(([offset]) => offset)).toEqual([7, 8]);
  });

  test('drops a frame embedded in a record with a corrupt length and value', async () => {
    const salvaged = await salvage(withHost(flip(flip(host, 5, 0x40), host.length - 6)));
    expect(salvaged.offsets).toEqual([0, 2, 3, 4]);
    expect(leftOut(salvaged).map(([offset]) => offset)).toEqual([7, 8]);
  });

  test('drops a frame embedded in a record with a corrupt length before a corrupt magic', async () => {
    const file = Buffer.concat([
      framesOf(0, 1),
      flip(host, 5, 0x40),
      flip(frameAt(2), 0),
      framesOf(3, 5),
    ]);
    expect((await salvage(file)).offsets).toEqual([0, 3, 4]);
    expect(leftOut(await salvage(file)).map(([offset]) => offset)).toEqual([7, 8]);
  });

  test('ignores a frame embedded in an intact record', async () => {
    const salvaged = await salvage(withHost(host));
    expect(salvaged.offsets).toEqual([0, 1, 2, 3, 4]);
    expect(leftOut(salvaged)).toEqual([]);
  });

  test('drops a frame embedded in a torn record', async () => {
    const file = Buffer.concat([framesOf(0, 1), host.subarray(0, host.length - 6)]);
    const salvaged = await salvage(file);
    expect(salvaged.offsets).toEqual([0]);
    expect(leftOut(salvaged).map(([offset]) => offset)).toEqual([7, 8]);
  });

  test('drops a frame embedded in the second of two corrupt records', async () => {
    const file = Buffer.concat([
      framesOf(0, 1),
      flip(frameAt(1), 20),
      flip(host, 7),
      framesOf(3, 4),
    ]);
    const salvaged = await salvage(file);
    expect(salvaged.offsets).toEqual([0, 3]);
    expect(leftOut(salvaged).map(([offset]) => offset)).toEqual([7, 8]);
  });

  test('keeps a record that is overlapped by a frame embedded in a corrupt value', async () => {
    const next = framesOf(2, 3);
    const tail = Buffer.from('tail');
    const reaching = frameAt(9, Buffer.concat([tail, Buffer.alloc(4), next]));
    const start = reaching.subarray(0, reaching.length - 4 - next.length - 4);
    // An apparent frame starts in the value and extends past the end of the record.
    const record = encodeFrame(recordAt(1, start));
    const file = Buffer.concat([
      framesOf(0, 1),
      flip(record, 7),
      next,
      Buffer.alloc(4),
      framesOf(3, 4),
    ]);
    const salvaged = await salvage(file);
    expect(leftOut(salvaged)).toEqual([[9, 'inside_damaged_record']]);
    expect(salvaged.offsets).toEqual([0, 2, 3]);
  });

  test('keeps a record that is overlapped by a shortened predecessor', async () => {
    const cut = Buffer.concat([host.subarray(0, 40), host.subarray(56)]);
    expect((await salvage(withHost(cut))).offsets).toEqual([0, 2, 3, 4]);
  });

  test('keeps equal-sized records that a corrupt length spans exactly', async () => {
    // 64 bytes each: a flipped bit makes the length reach exactly to the end of the next frame.
    const frame = (offset: number): Uint8Array => frameAt(offset, 'v'.repeat(25));
    expect(frame(0)).toHaveLength(64);
    const file = Buffer.concat([frame(0), flip(frame(1), 5, 0x40), frame(2), frame(3), frame(4)]);
    expect((await salvage(file)).offsets).toEqual([0, 2, 3, 4]);
  });
});

test('outputs a clean log of input frames with ascending offsets', async () => {
  const kernel = createPlainKernel(4096);
  await fc.assert(
    fc.property(damagedFile, async (file) => {
      const { log, frames, findings } = await salvage(file);
      const walk = runToEnd(walkSteps(memorySource(log), kernel, { baseOffset: 0n, parse: true }));
      expect(walk).toMatchObject({ halt: 'eof', validBytes: log.length });
      expect(walk.state.records).toBe(findings.records);
      frames.forEach(({ offset, position }, n) => {
        const before = frames[n - 1];
        expect(before === undefined || offset > before.offset).toBe(true);
        expect(before === undefined || position >= before.position + before.bytes).toBe(true);
      });
    }),
  );
});

test('keeps or reports every valid frame before the first corruption', async () => {
  const kernel = createPlainKernel(4096);
  await fc.assert(
    fc.property(damagedFile, async (file) => {
      const walk = runToEnd(walkSteps(memorySource(file), kernel, { baseOffset: 0n, parse: true }));
      const all = await salvage(file, true);
      expect(all.log.subarray(0, walk.validBytes)).toEqual(file.subarray(0, walk.validBytes));
      const { records, outOfSequence } = (await salvage(file)).findings;
      expect(records + outOfSequence.count).toBe(all.findings.records);
    }),
  );
});

describe('a file large enough for bulk scanning', () => {
  const value = 'v'.repeat(1000 - frameAt(0, '').length);
  const all = Array.from({ length: 1200 }, (_, n) => n);
  const file = (offsets: readonly number[]): Buffer =>
    Buffer.concat(offsets.map((offset) => frameAt(offset, value)));

  test('reports corruption, old versions and stray offsets as for a small file', async () => {
    const stray = [...all.slice(0, 700), 90_000, ...all.slice(701)];
    const { offsets, findings } = await salvage(file(stray), false, 0n);
    expect(offsets).toEqual(all.filter((offset) => offset !== 700));
    expect(findings.outOfSequence.list).toMatchObject([{ offset: 90_000n, position: 700_000 }]);

    const damaged = file([...all, ...all.slice(0, 600)]);
    damaged.fill(1, 500_100, 500_200);
    damaged.fill(1, 1_200_000, 1_200_010);
    const rest = await salvage(damaged, false, 0n);
    expect(rest.offsets).toEqual(all.filter((offset) => offset !== 500));
    expect(rest.findings).toMatchObject({
      damaged: { count: 2, bytes: 2000 },
      outOfSequence: { count: 599 },
    });
  });

  test('exports a range at record boundaries', async () => {
    const range = { from: 300n, to: 1150n };
    const { offsets, log } = await salvage(file(all), false, 0n, range);
    expect(offsets).toEqual(all.slice(300, 1151));
    expect(log.equals(file(all.slice(300, 1151)))).toBe(true);
  });
});
