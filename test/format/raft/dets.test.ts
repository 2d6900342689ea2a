import { expect, test, vi } from 'vitest';
import { parseDets } from '../../../src/format/raft/dets.js';

test('decodes each row of a DETS table at most once, even if rows look like blocks', () => {
  const row = Buffer.from('00000014' + '8368016d00000008' + '7f7f7f7f12345678', 'hex');
  const table = Buffer.concat(Array<Buffer>(300).fill(row));
  const slices = vi.spyOn(table, 'subarray');
  const { rows, fault } = parseDets(table);
  expect([rows, fault]).toEqual([[], 'the header is corrupt']);
  expect(slices.mock.calls.length).toBeLessThanOrEqual(300);
});
