import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { readLogFile } from '../../../src/format/scan/read-log-file.js';
import { classifyTail, isDamage, readTailShape } from '../../../src/format/scan/tail.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { SidecarBuilder } from '../../../src/format/sidecar/sidecar.js';
import { damagedFile } from '../../helpers/records/arbitraries.js';

const KERNELS = [64, 4096].map((bytes) => createKernel(bytes));

test('one pass matches separate scans to the sealed end and to the last valid frame', async () => {
  const anyEnd = fc.option(fc.bigInt({ min: -2n, max: 12n }));
  await fc.assert(
    fc.property(damagedFile, anyEnd, fc.constantFrom(...KERNELS), (file, end, kernel) => {
      const source = memorySource(file);
      const baseOffset = 5n;
      const walk = (recordLimit: number) => {
        const sidecar = new SidecarBuilder(1);
        const options = { baseOffset, parse: true, recordLimit, sidecar };
        return { ...runToEnd(walkSteps(source, kernel, options)), index: sidecar.bytes() };
      };
      const whole = walk(Infinity);
      const below = walk(end === null ? Infinity : Math.max(0, Number(end)));

      const sidecar = new SidecarBuilder(1);
      const endOffset = end === null ? null : baseOffset + end;
      const options = { baseOffset, endOffset, parse: true, sidecar };
      const reading = runToEnd(readLogFile(source, kernel, options));

      const { halt, validBytes, state } = whole;
      const tail = readTailShape(source, validBytes);
      expect(reading).toMatchObject({ halt, validBytes, state });
      expect(reading.isDamaged).toBe(isDamage(classifyTail(halt as 'eof', tail)));
      expect(sidecar.hasBytes(whole.index)).toBe(true);
      const { records, bytes, index: indexBelowEnd } = reading.belowEnd;
      expect({ records, bytes }).toEqual({
        records: below.state.records,
        bytes: below.validBytes,
      });
      expect(indexBelowEnd).toEqual(Buffer.from(below.index));
    }),
    { numRuns: 400 },
  );
});
