import { describe, expect, test } from 'vitest';
import type { Seal } from '../../../src/control-plane/seal.js';
import { locateHoles } from '../../../src/engine/reading/locate-holes.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { readLogFile } from '../../../src/format/scan/read-log-file.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { readPageAcrossHoles } from '../../../src/store/page-across-holes.js';
import { fileWithHoles, type FileWithHoles } from '../../helpers/records/files-with-holes.js';

const BASE = 2n ** 53n + 1n;
const kernel = createKernel();

function scan({ bytes, baseOffset, holes }: FileWithHoles, endOffset: bigint | null = null) {
  const options = { baseOffset, holes, endOffset, parse: false };
  return runToEnd(readLogFile(memorySource(bytes), kernel, options));
}

describe.each(['record', 'batch'] as const)('a file of %s frames', (format) => {
  test.each<[string, number, bigint, number, string]>([
    // Layout, records, offsets up to the halt, holes crossed, halt
    ['##x##', 4, 5n, 1, 'blank'],
    ['x#x#', 2, 4n, 2, 'blank'],
    ['##x>', 2, 2n + 2n ** 44n, 1, 'eof'],
    ['x>', 0, 2n ** 44n, 1, 'eof'],
    ['#!x##', 1, 1n, 0, 'bad_crc'],
    ['##x!#', 2, 3n, 1, 'bad_crc'],
    ['#x#!#x#', 2, 3n, 1, 'bad_crc'],
  ])(
    'is scanned up to the first undeclared corruption: %s',
    (layout, records, offsets, holes, halt) => {
      const file = fileWithHoles(layout, format, BASE);
      const reading = scan(file);

      expect(reading).toMatchObject({
        halt,
        holes: file.holes.slice(0, holes),
        state: { records },
      });
      expect(reading.state.nextOffset).toBe(BASE + offsets);
      expect(reading.logicalBytes).toBe(Buffer.concat(file.readable.slice(0, records)).length);
    },
  );

  test.each([
    [2n, 2],
    [3n, 2],
    [4n, 3],
    [9n, 4],
  ])('has the records below the offset %d counted without the hole', (end, records) => {
    const file = fileWithHoles('##x##', format, BASE);
    const logicalBytes = Buffer.concat(file.readable.slice(0, records)).length;
    expect(scan(file, BASE + end)).toMatchObject({
      state: { records: 4 },
      belowEnd: { records, logicalBytes },
    });
  });

  test.each<[string, bigint, number, bigint[], string]>([
    // Layout, first offset, limit, offsets, end
    ['#x#x#', 0n, 9, [0n, 2n, 4n], 'no_frame'],
    ['#x#x#', 0n, 1, [0n], 'limit'],
    ['#x#x#', 0n, 2, [0n, 2n], 'limit'],
    ['#x#x#', 3n, 9, [4n], 'no_frame'],
    ['x#x>', 0n, 9, [1n], 'end'],
    ['#!x#', 0n, 9, [0n], 'no_frame'],
    ['#!x#', 2n, 9, [3n], 'no_frame'],
  ])(
    'gives a page of %s from %d, with at most %d records',
    (layout, from, maxRecords, offsets, end) => {
      const file = fileWithHoles(layout, format, BASE);
      const page = readPageAcrossHoles(memorySource(file.bytes), file, BASE + from, { maxRecords });
      expect([page.records.map(({ offset }) => offset - BASE), page.end]).toEqual([offsets, end]);
    },
  );

  describe('without a manifest', () => {
    function locate(
      { bytes, holes }: FileWithHoles,
      endOffset: bigint,
      nextBaseOffset: bigint | null = null,
    ) {
      const seal: Seal = { startOffset: BASE, endOffset, byteSize: 0n, lost: holes };
      return runToEnd(locateHoles(memorySource(bytes), kernel, BASE, { seal, nextBaseOffset }));
    }

    test.each<[string, bigint, number]>([
      // Layout, the seal's end, holes found
      ['x#x#', 4n, 2],
      ['#x#x>', 3n, 2],
      ['#!x#', 4n, 0],
      ['#x!#', 4n, 1],
      ['#x#!x#', 6n, 1],
    ])('has the holes of its seal located: %s', (layout, end, holes) => {
      const file = fileWithHoles(layout, format, BASE);
      expect(locate(file, BASE + end)).toEqual(file.holes.slice(0, holes));
    });

    test('ends in a hole if the next file starts inside the lost stretch', () => {
      const file = fileWithHoles('#x>', format, BASE);
      expect(locate(file, BASE + 2n ** 45n, BASE + 4n)).toMatchObject([
        { from: BASE + 1n, count: 3n, resume: file.bytes.length },
      ]);
    });

    test("has no hole at an operator's seal", () => {
      const file = fileWithHoles('#x>', format, BASE);
      const holes = file.holes.map((hole) => ({ ...hole, count: 2n ** 40n }));
      expect(locate({ ...file, holes }, BASE + 1n)).toEqual([]);
    });
  });
});
