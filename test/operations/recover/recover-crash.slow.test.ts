import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { forEachCrash, storageCode } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import {
  goldenCopy,
  recoverCopy,
  restoreAll,
  type CopyInRoot,
} from '../../helpers/operations/recovering.js';
import { plainRecords } from '../../helpers/records/plain-records.js';
import {
  expectConsistentSidecars,
  captureBaseline,
  manifestOf,
} from '../../helpers/records/sidecar-consistency.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const SCENARIOS = [
  { name: 'torn-payload', preallocBytes: 0 },
  { name: 'torn-payload', preallocBytes: 4096 },
  { name: 'torn-prealloc-payload', preallocBytes: 8192 },
  { name: 'five-records', preallocBytes: 4096 },
  { name: 'rot-length-up', preallocBytes: 0 },
];

describe.each(SCENARIOS)(
  '$name with preallocation of $preallocBytes',
  ({ name, preallocBytes }) => {
    const golden = goldenCases.find((one) => one.name === name);
    if (!golden) throw new Error(`no golden case ${name}`);
    const options = { preallocBytes, discardRecoverable: true };
    // Current nodes can leave a stale manifest next to an unsealed file.
    const prepare = (): CopyInRoot => {
      const copy = goldenCopy(tempDirectory(), golden);
      const log = readFileSync(golden.logPath);
      const held = plainRecords(golden.logPath).map(({ bytes }) => bytes);
      const stem = join(copy.directory, basename(golden.logPath, '.log'));
      writeFileSync(`${stem}.manifest`, manifestOf([...held, log.subarray(0, 50)], log.length));
      writeFileSync(`${stem}.idx`, Buffer.alloc(16, log.length % 100));
      return copy;
    };
    const records = readFileSync(golden.logPath).subarray(0, golden.expected.recover.valid_bytes);

    /** The files of the copy, which exclude the lock file. */
    const filesOf = ({ directory }: CopyInRoot): Map<string, string> => readTree(directory);
    const expectRecords = ({ directory }: CopyInRoot, where: string): void => {
      const log = readdirSync(directory).find((file) => file.endsWith('.log')) ?? '';
      const found = readFileSync(join(directory, log)).subarray(0, records.length);
      expect(found.equals(records), where).toBe(true);
    };

    test('preserves every record and finishes on a rerun after a crash at any step', () => {
      const recovered = prepare();
      recoverCopy(nodeDisk, recovered, options);
      const after = filesOf(recovered);
      const before = filesOf(prepare());
      const given = [captureBaseline(prepare().directory)];
      const crashes = forEachCrash<CopyInRoot>({
        prepare,
        root: ({ root }) => root,
        work: (disk, copy) => recoverCopy(disk, copy, options),
        check: (copy, where) => {
          expectRecords(copy, where);
          expectConsistentSidecars(copy.directory, given, where);
          recoverCopy(nodeDisk, copy, options);
          expectConsistentSidecars(copy.directory, given, `after one more run: ${where}`);
          expect(filesOf(copy), where).toEqual(after);
          restoreAll(nodeDisk, copy);
          expect(filesOf(copy), where).toEqual(before);
        },
      });
      expect(crashes).toBeGreaterThan(50);
    });

    test('can be rolled back immediately after a crash at any step', () => {
      const before = filesOf(prepare());
      forEachCrash<CopyInRoot>({
        prepare,
        root: ({ root }) => root,
        work: (disk, copy) => recoverCopy(disk, copy, options),
        check: (copy, where) => {
          if (existsSync(join(copy.root, 'quarantine'))) restoreAll(nodeDisk, copy);
          const left = filesOf(copy);
          left.delete('RECOVERING');
          for (const name of left.keys()) if (name.endsWith('.malachi-tmp')) left.delete(name);
          expect(left, where).toEqual(before);
        },
      });
    });

    test('preserves every record and finishes on a rerun after any failed operation', () => {
      const recovered = prepare();
      const whole = new FaultyDisk();
      recoverCopy(whole, recovered, options);
      for (let nth = 1; nth <= whole.changes; nth++) {
        const copy = prepare();
        const disk = new FaultyDisk().injectAtChange({ kind: 'fail', code: 'EIO' }, nth);
        expect(storageCode(() => recoverCopy(disk, copy, options))).toBe('EIO');
        expect(disk.openDescriptors).toBe(0);
        expectRecords(copy, `failed change ${nth}`);
        recoverCopy(nodeDisk, copy, options);
        expect(filesOf(copy), `failed change ${nth}`).toEqual(filesOf(recovered));
      }
      expect(whole.changes).toBeGreaterThan(5);
    });

    test('leaves the copy unchanged if the disk fills while writing the quarantine', () => {
      const untouched = prepare();
      const before = filesOf(untouched);
      const disk = new FaultyDisk().inject(
        { kind: 'fail', code: 'ENOSPC' },
        (call) => call.name === 'write' && call.path.includes('quarantine'),
      );
      expect(() => recoverCopy(disk, untouched, options)).toThrow(
        expect.objectContaining({ code: 'ENOSPC' }) as Error,
      );
      expect(filesOf(untouched)).toEqual(before);
    });
  },
);
