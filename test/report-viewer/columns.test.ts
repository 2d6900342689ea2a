import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ColumnBlock, Group } from '../../src/report-viewer/data/columns.js';
import type { SegmentRow } from '../../src/report-viewer/data/model.js';
import { namesOf, readColumns } from '../../src/report-viewer/data/read-columns.js';
import { ColumnWriter } from '../../src/report-viewer/data/write-columns.js';

const integer = fc.oneof(fc.bigInt(0n, 3n), fc.bigInt(0n, 2n ** 64n - 1n));
const measured = fc.option(integer, { nil: null });

const name = fc.oneof(
  fc.tuple(fc.constantFrom('a-r0-s', 'a-r1-s', 'b'), fc.nat(3)).map((parts) => parts.join('')),
  fc.constantFrom('', '7', '007', 'x00', 'g2gEdwR0', 'a\n12', '18446744073709551615'),
  fc.string(),
);

const row: fc.Arbitrary<SegmentRow> = fc.record({
  name,
  topic: fc.constantFrom('a', 'b'),
  state: fc.nat(4),
  rank: fc.option(fc.nat(99), { nil: null }),
  control: fc.constantFrom(null, 'active', 'sealed'),
  start: measured,
  length: measured,
  bytes: measured,
  details: fc.option(fc.nat(9), { nil: null }),
  copies: fc.array(
    fc.record({ node: fc.nat(9), state: fc.nat(4), records: measured, bytes: measured }),
    { maxLength: 3 },
  ),
});

test('round-trips arbitrary rows at any block size', async () => {
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 30 }), fc.integer({ min: 1, max: 30 }), (rows, size) => {
      const writer = new ColumnWriter();
      const blocks: ColumnBlock[] = [];
      for (const one of rows) {
        writer.add(one);
        if (writer.rows === size) blocks.push(writer.take());
      }
      if (writer.rows > 0) blocks.push(writer.take());

      const groups: Group[] = [];
      const read = blocks.flatMap((written) => {
        const block = JSON.parse(JSON.stringify(written)) as ColumnBlock;
        groups.push(...block.groups);
        expect([...namesOf(block, groups)]).toEqual(readColumns(block, groups).map((r) => r.name));
        return readColumns(block, groups);
      });
      expect(read).toEqual(rows);
    }),
  );
});

test('encodes predictable values as 0', () => {
  const writer = new ColumnWriter();
  const copy = { state: 0, records: 5n, bytes: 500n };
  const sealed = { topic: 'a', state: 0, control: 'sealed', length: 5n, bytes: 500n } as const;
  const copies = [0, 1, 2].map((node) => ({ node, ...copy }));
  writer.add({ ...sealed, name: 'a-r0-s0', start: 0n, copies, rank: null, details: null });
  writer.add({ ...sealed, name: 'a-r0-s1', start: 5n, copies, rank: null, details: null });
  const block = writer.take();
  expect(block.number).toEqual([0, 0]);
  expect(block.start).toEqual([0, 0]);
  expect(block.copies.map(({ records }) => records)).toEqual([
    [0, 0],
    [0, 0],
    [0, 0],
  ]);
});
