import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { isAllZero } from '../../../src/format/scan/byte-source.js';
import {
  goldenCases,
  type ExpectedRecovery,
  type GoldenCase,
} from '../../helpers/clusters/golden.js';
import { goldenCopy, recoverCopy, restoreAll } from '../../helpers/operations/recovering.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const variants = (['recover', 'recover_preallocated'] as const).map((key) => ({
  name: key,
  expectedOf: ({ expected }: GoldenCase): ExpectedRecovery => expected[key],
}));

/**
 * A preallocating node zeroes only one window of a torn tail and classifies the rest as rot on its
 * next start. `recover` zeroes the entire tail instead.
 */
function leavesRot({ action, prealloc_bytes: bytes }: ExpectedRecovery, golden: GoldenCase) {
  return bytes > 0 && action === 'discard_tail' && golden.name === 'window-ends-in-zero';
}

/** The cases whose last record is complete but corrupt, and which a restart discards as a torn write. */
const FULL_LENGTH = ['bad-payload-key-length', 'rot-last-frame'];

const mayHaveRecords = ({ name, expected }: GoldenCase): boolean =>
  expected.beyond.frames > 0 || FULL_LENGTH.includes(name);

describe.each(variants)('$name', ({ expectedOf }) => {
  test.each(goldenCases.map((golden) => [golden.name, golden] as const))(
    '%s: produces the same file as a node restart and can be rolled back',
    (_, golden) => {
      const expected = expectedOf(golden);
      const copy = goldenCopy(tempDirectory(), golden);
      const before = readTree(copy.logRoot);
      const options = { preallocBytes: expected.prealloc_bytes, discardRecoverable: true };

      const planned = recoverCopy(nodeDisk, copy, { ...options, apply: false });
      expect(readTree(copy.logRoot)).toEqual(before);
      const report = recoverCopy(nodeDisk, copy, options);
      expect({ ...report, quarantine: null }).toEqual(planned);
      const after = readFileSync(join(copy.directory, basename(golden.logPath)));
      expect(report).toMatchObject({
        classification: expected.classification,
        action: expected.action,
        records: expected.records,
        afterBytes: expected.after_bytes,
      });
      expect(after).toHaveLength(expected.after_bytes);
      if (leavesRot(expected, golden))
        expect(after.subarray(report.validBytes)).toSatisfy(isAllZero);
      else expect(createHash('sha256').update(after).digest('hex')).toBe(expected.after_sha256);

      const isChanged = !readFileSync(golden.logPath).equals(after);
      expect(existsSync(join(copy.root, 'quarantine'))).toBe(isChanged);
      if (!isChanged) return;
      restoreAll(nodeDisk, copy);
      expect(readTree(copy.logRoot)).toEqual(before);
    },
  );

  test.each(
    goldenCases
      .filter((golden) => !mayHaveRecords(golden))
      .map((golden) => [golden.name, golden] as const),
  )('%s: needs no confirmation if the tail has no complete record', (_, golden) => {
    const expected = expectedOf(golden);
    const copy = goldenCopy(tempDirectory(), golden);
    const report = recoverCopy(nodeDisk, copy, { preallocBytes: expected.prealloc_bytes });
    expect(report).toMatchObject({ afterBytes: expected.after_bytes, reason: null });
  });

  test.each(goldenCases.filter(mayHaveRecords).map((golden) => [golden.name, golden] as const))(
    '%s: does not discard a complete record',
    (_, golden) => {
      const { prealloc_bytes: preallocBytes, action } = expectedOf(golden);
      const copy = goldenCopy(tempDirectory(), golden);
      const before = readTree(copy.root);
      const report = recoverCopy(nodeDisk, copy, { preallocBytes });
      expect(report.outcome).toBe(action === 'discard_tail' ? 'refused' : 'preserved');
      expect(readTree(copy.root)).toEqual(before);
    },
  );
});

test('the golden cases include records after a tail that a restart discards', () => {
  const lost = goldenCases.filter(
    ({ expected }) => expected.beyond.frames > 0 && expected.recover.action === 'discard_tail',
  );
  expect(lost.map(({ name }) => name)).toEqual(
    expect.arrayContaining(['rot-length-up', 'window-ends-in-zero']),
  );
});
