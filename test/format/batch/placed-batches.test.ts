import { cpSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packBatches } from '../../../src/format/batch/pack.js';
import { placedBatches } from '../../../src/format/batch/placed-batches.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { frames } from '../../helpers/clusters/copies.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { frameAt, logName } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

type Change = (batch: Buffer) => Buffer;

const packed = (records: Uint8Array): Buffer => Buffer.concat([...packBatches([records])]);
const flip =
  (byte: number, mask = 4): Change =>
  (batch) =>
    batch.fill(batch.readUInt8(byte) ^ mask, byte, byte + 1);
const [lowOffset, highOffset, count, payload] = [flip(9), flip(3), flip(25), flip(70)];
/** A batch at offset 16 whose only value embeds a batch that starts at offset 17. */
const nesting = (): Buffer => packed(frameAt(16, packed(frames(17, 21))));

test.each<[string, Record<number, Change>, number[]]>([
  ['a corrupt offset between consistent batches', { 8: lowOffset }, [0, 4, 8, 12, 16]],
  ['a misplaced batch', { 8: () => packed(frames(0, 4)) }, [0, 4, 12, 16]],
  ['a flipped high bit in the last offset', { 16: highOffset }, [0, 4, 8, 12, 16]],
  ['a last offset that a skipped batch would explain', { 16: lowOffset }, [0, 4, 8, 12]],
  [
    'an offset that contradicts the preceding corrupt batch',
    { 12: payload, 16: lowOffset },
    [0, 4, 8],
  ],
  ['a corrupt count in the preceding batch', { 12: flip(25, 1) }, [0, 4, 8, 16]],
  ['an offset gap too large for the corrupt region', { 12: count, 16: highOffset }, [0, 4, 8]],
  [
    'an offset confirmed two batches later',
    { 4: (batch) => batch.fill(0), 12: lowOffset },
    [0, 8, 12, 16],
  ],
  ['an embedded batch after a corrupt magic', { 16: () => flip(1)(nesting()) }, [0, 4, 8, 12]],
  ['an embedded batch after a corrupt length', { 16: () => flip(16)(nesting()) }, [0, 4, 8, 12]],
  ['an embedded batch in a torn write', { 16: () => nesting().subarray(0, -5) }, [0, 4, 8, 12]],
])('assigns no wrong offsets given %s', (_, changes, expectedOffsets) => {
  const file = [0, 4, 8, 12, 16].map((first) =>
    (changes[first] ?? ((batch) => batch))(packed(frames(first, first + 4))),
  );
  const batches = [...placedBatches(memorySource(Buffer.concat(file)), 0n)];
  expect(batches.map(({ offset }) => Number(offset))).toEqual(expectedOffsets);
});

test('preserves a manifest that is the only evidence of truncation', async () => {
  const copy = join(tempDirectory(), 'events-r0-s0');
  cpSync(join(fixtures, 'golden-batch/sealed-with-manifest'), copy, { recursive: true });
  truncateSync(join(copy, logName(0)), 234);
  truncateSync(join(copy, logName(0, '.idx')), 16);
  expect((await runInProcess(['reindex', copy, '--apply'])).exitCode).toBe(1);
  expect((await runInProcess(['inspect', copy])).stdout).toContain(
    'missing at the end of the file: offsets 3 to 7',
  );
});
