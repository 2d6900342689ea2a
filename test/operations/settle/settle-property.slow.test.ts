import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { sealAtSteps } from '../../../src/operations/settle/seal-at.js';
import {
  frames,
  makeCopy,
  rotAt,
  tornAt,
  type CopySpec,
  type MadeCopy,
} from '../../helpers/clusters/copies.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { restoreAll, settle } from '../../helpers/operations/settling.js';
import { naiveFrames } from '../../helpers/records/naive-resync.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const tails = fc.oneof(
  fc.constant(Buffer.alloc(0)),
  fc.integer({ min: 1, max: 90 }).map((length) => Buffer.alloc(length)),
  fc.constant(tornAt(50)),
  fc.constant(Buffer.concat([tornAt(50), Buffer.alloc(40)])),
  fc.constant(rotAt(50)),
  fc.constant(Buffer.concat([rotAt(50), frames(51, 54)])),
  fc.constant(Buffer.concat([tornAt(50), frames(51, 53)])),
  fc.uint8Array({ minLength: 1, maxLength: 60 }).map((bytes) => Buffer.from(bytes)),
);

const file = fc.record({
  records: fc.integer({ min: 0, max: 4 }),
  /** Number of missing offsets before the file. */
  gap: fc.constantFrom(0, 0, 0, 0, 1),
  tail: fc.oneof(
    { weight: 3, arbitrary: fc.constant(Buffer.alloc(0)) },
    { weight: 1, arbitrary: tails },
  ),
  sealed: fc.boolean(),
});

const spec: fc.Arbitrary<CopySpec> = fc
  .record({
    start: fc.integer({ min: 0, max: 3 }),
    length: fc.integer({ min: 0, max: 9 }),
    sizeError: fc.constantFrom(0, 0, 0, 0, 1),
    files: fc.array(file, { minLength: 1, maxLength: 4 }),
    lastTail: tails,
    fenced: fc.boolean(),
  })
  .map(({ start, length, sizeError, files, lastTail, fenced }) => {
    let base = start;
    const made = files.map(({ records, gap, tail, sealed }, at) => {
      base += at === 0 ? 0 : gap;
      const one = { base, records, sealed, tail: at === files.length - 1 ? lastTail : tail };
      base += records;
      return one;
    });
    // A file after an empty file could have the same name, so drop duplicates.
    const distinct = made.filter(
      ({ base: own }, at) => made.findLastIndex((other) => other.base === own) === at,
    );
    const end = start + length;
    const byteSize = frames(start, end).length + sizeError;
    const others = fenced ? { SEALED: '' } : {};
    return { start, end, byteSize, files: distinct, others };
  });

/** The contiguous intact records from the start of the copy. */
function intactPrefix(copy: MadeCopy): Buffer {
  const start = Number(copy.seal.startOffset);
  const end = Number(copy.seal.endOffset);
  let held = start;
  let bytes = Buffer.alloc(0);
  for (const name of readdirSync(copy.directory)
    .filter((entry) => entry.endsWith('.log'))
    .sort()) {
    if (Number(name.slice(0, 20)) !== held) break;
    const content = readFileSync(join(copy.directory, name));
    let at = 0;
    while (held < end) {
      const next = frames(held, held + 1);
      if (!content.subarray(at, at + next.length).equals(next)) break;
      at += next.length;
      held++;
    }
    bytes = Buffer.concat([bytes, content.subarray(0, at)]);
  }
  return bytes;
}

/** Counts the bytes of the log files, and the intact records anywhere in them. */
function contentsOf({ directory }: MadeCopy): { bytes: number; records: number } {
  const logs = readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .map((name) => readFileSync(join(directory, name)));
  return {
    bytes: Buffer.concat(logs).length,
    records: logs.flatMap((log) => naiveFrames(log, 0)).length,
  };
}

function filesOf({ directory }: MadeCopy): Map<string, string> {
  return new Map(
    readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), 'hex')]),
  );
}

test('the dry run, the real run and the files agree on every count and change', async () => {
  const root = tempDirectory();
  await fc.assert(
    fc.property(spec, fc.boolean(), (made, dropRot) => {
      rmSync(root, { recursive: true, force: true });
      const copy = makeCopy(root, made);
      const [before, oldFiles] = [contentsOf(copy), filesOf(copy)];
      const run = (apply: boolean) =>
        runToEnd(
          sealAtSteps(withoutProcesses(nodeDisk), copy, {
            apply,
            dropRot,
            quarantine: null,
            assumeStopped: true,
          }),
        );
      const [dry, result] = [run(false), run(true)];
      const [after, newFiles] = [contentsOf(copy), filesOf(copy)];
      const names = new Set([...oldFiles.keys(), ...newFiles.keys()]);
      const changed = [...names].filter((name) => oldFiles.get(name) !== newFiles.get(name));
      expect(result).toEqual(dry);
      expect(result).toMatchObject({
        droppedRecords: before.records - after.records,
        droppedBytes: before.bytes - after.bytes,
        changedFiles: changed.length,
        fenced: newFiles.has('SEALED'),
      });
      expect(result.cut !== null).toBe(changed.some((name) => name.endsWith('.log')));
    }),
    { numRuns: 500 },
  );
});

test('preserves records below the seal and is idempotent and reversible for any copy', async () => {
  const root = tempDirectory();
  await fc.assert(
    fc.property(spec, (made) => {
      rmSync(root, { recursive: true, force: true });
      const copy = makeCopy(root, made);
      const before = readTree(copy.logRoot);
      const held = intactPrefix(copy);
      const options = { apply: false, quarantine: join(root, 'quarantine'), dropRot: false };
      const dry = runToEnd(
        sealAtSteps(withoutProcesses(nodeDisk), copy, { ...options, assumeStopped: false }),
      );
      expect(readTree(copy.logRoot)).toEqual(before);
      const result = settle(nodeDisk, copy);
      expect({ ...result, quarantine: null }).toEqual(dry);
      expect(result.error).toBeNull();

      const left = intactPrefix(copy);
      expect(left.equals(held)).toBe(true);
      const files = readdirSync(copy.directory).filter((name) => name.endsWith('.log'));
      const leftBytes = files.reduce(
        (sum, name) => sum + readFileSync(join(copy.directory, name)).length,
        0,
      );
      if (result.outcome === 'trimmed' || result.outcome === 'fenced') {
        expect(leftBytes).toBe(Number(copy.seal.byteSize));
        expect(
          left.equals(frames(Number(copy.seal.startOffset), Number(copy.seal.endOffset))),
        ).toBe(true);
      }
      if (result.outcome === 'short') expect(leftBytes).toBe(held.length);
      if (result.outcome === 'damaged' || result.outcome === 'confirmed') {
        expect(result.droppedBytes).toBe(0);
      }
      if (result.fenced) expect(existsSync(join(copy.directory, 'SEALED'))).toBe(true);

      const settled = readTree(root);
      expect(settle(nodeDisk, copy).changedFiles).toBe(0);
      expect(readTree(root)).toEqual(settled);
      restoreAll(nodeDisk, copy);
      expect(readTree(copy.logRoot)).toEqual(before);
    }),
    { numRuns: 300 },
  );
});
