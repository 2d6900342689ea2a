import { describe, expect, test } from 'vitest';
import { withKernel } from '../../../src/format/kernel/kernel-pool.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { measureLoss } from '../../../src/format/scan/measure-loss.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { fileWithHoles } from '../../helpers/records/files-with-holes.js';

const BASE = 2n ** 60n;

/** Each loss as `first-last`, relative to the base offset. The rest of the file has no last offset. */
function lossOf(bytes: Buffer): string[] {
  const lost = runToEnd(withKernel((kernel) => measureLoss(memorySource(bytes), kernel, BASE)));
  return lost.map(({ first, last }) => `${first - BASE}-${last === null ? '' : last - BASE}`);
}

describe.each(['record', 'batch'] as const)('%s frames', (format) => {
  test.each([
    ['####', []],
    ['#x##', ['1-1']],
    ['x##x##', ['0-0', '3-3']],
    ['###x', ['3-']],
    ['#xx#', ['1-']],
  ])('%s loses %j', (layout, expected) => {
    expect(lossOf(fileWithHoles(layout, format, BASE).bytes)).toEqual(expected);
  });

  test('a zeroed header loses the rest, and a flipped length only its frame', () => {
    const { bytes } = fileWithHoles('####', format, BASE);
    const second = bytes.indexOf(bytes.subarray(0, 2), 2);
    const lengthAt = second + (format === 'record' ? 3 : 15);

    expect(lossOf(Buffer.from(bytes).fill(0, second, second + 62))).toEqual(['1-']);
    expect(lossOf(Buffer.from(bytes).fill(1, lengthAt, lengthAt + 1))).toEqual(['1-1']);
  });
});
