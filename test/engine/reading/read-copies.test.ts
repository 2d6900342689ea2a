import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import type { CopyReading } from '../../../src/engine/reading/copy-reading.js';
import { readCopiesSteps } from '../../../src/engine/reading/read-copies.js';
import { sumUpCopy } from '../../../src/engine/reading/sum-up-copy.js';
import type { CopyHolding } from '../../../src/policy/segment/model/copy-holding.js';
import { damagedFile } from '../../helpers/records/arbitraries.js';
import { makeDamagedCluster, SEGMENT } from '../../helpers/clusters/damaged-cluster.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import { md5, readPlainCopy, recordDigest } from '../../helpers/records/reference-reader.js';
import { frameAt, framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { randomFrom } from '../../helpers/records/random.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const read = (directory: string, disk: Disk = nodeDisk): CopyReading =>
  readTogether([directory], disk)[0] as CopyReading;

const readTogether = (paths: readonly string[], disk: Disk = nodeDisk): readonly CopyReading[] =>
  runToEnd(readCopiesSteps(disk, { paths, endOffset: null })).copies.map((copy) =>
    sumUpCopy(disk, copy),
  );

const facts = (directory: string): CopyHolding => read(directory).holding;

/** Checks the result against an independent reading of the copy's files. */
function expectMatchesReference(directory: string): void {
  const files = readPlainCopy(directory) ?? [];
  expect(facts(directory)).toMatchObject({
    records: files.reduce((sum, { records }) => sum + records, 0),
    bytes: files.reduce((sum, { valid }) => sum + valid, 0),
    digest: recordDigest(files),
    files: files.map(({ base, bytes, records, valid }) => {
      return { baseOffset: BigInt(base), size: bytes.length, md5: md5(bytes), records, valid };
    }),
  });
}

describe.each(goldenCases)('$name', ({ directory, expected: { recover, verify } }) => {
  test('matches the verification result of the server', () => {
    const isDamaged = recover.classification === 'torn' || recover.classification === 'rot';
    const { status } = facts(directory);
    if (verify.ok) {
      // Verification does not parse payloads, so it passes even those that recovery rejects.
      expect(status).toBe('ok');
    } else if (verify.reason === 'bad_index') {
      // The node reads only part of a large indexed frame, whereas this reader reads all of it.
      expect(status).toBe(directory.endsWith('index-large-frame') ? 'ok' : 'bad_index');
    } else {
      expect(isDamaged).toBe(true);
      expect(status).toBe(recover.classification);
    }
    expectMatchesReference(directory);
  });
});

test('computes the same digest regardless of file boundaries', () => {
  const directory = tempDirectory();
  const records = [...framesOf(0, 5), ...frameAt(5, 'v'.repeat(6 << 20)), ...framesOf(6, 8)];
  const whole = join(directory, 'whole');
  writeLog(whole, 0, Buffer.concat([Buffer.from(records), Buffer.alloc(300_000)]));
  const cut = join(directory, 'cut');
  writeLog(cut, 0, framesOf(0, 3));
  writeLog(cut, 3, Buffer.concat([framesOf(3, 5), Buffer.alloc(40)]));
  writeLog(cut, 5, Buffer.from(records).subarray(framesOf(0, 5).length));
  expect(facts(cut).digest).toBe(md5(Buffer.from(records)));
  expect(facts(whole).digest).toBe(facts(cut).digest);
  expect(facts(whole)).toMatchObject({ status: 'ok', records: 8, trailing: 0 });
  expectMatchesReference(cut);
});

test('marks a copy corrupt if any file is corrupt, and counts its bytes', () => {
  const directory = tempDirectory();
  writeLog(directory, 0, Buffer.concat([framesOf(0, 2), Buffer.from([0, 7, 0, 8])]));
  writeLog(directory, 2, framesOf(2, 4));
  expect(facts(directory)).toMatchObject({ status: 'torn', records: 4, trailing: 2 });
});

test('ranks corruption in a later file above a bad index', () => {
  const directory = tempDirectory();
  writeLog(directory, 0, framesOf(0, 2));
  writeFileSync(join(directory, logName(0).replace('.log', '.idx')), 'no entry');
  expect(facts(directory).status).toBe('bad_index');
  writeLog(directory, 2, Buffer.concat([framesOf(2, 4), Buffer.from([0, 7, 0, 8])]));
  expect(facts(directory).status).toBe('torn');
});

test('matches an independent reading for random files', async () => {
  const root = tempDirectory();
  let copies = 0;
  await fc.assert(
    fc.property(fc.array(damagedFile, { maxLength: 3 }), (files) => {
      const directory = join(root, String(copies++));
      files.forEach((bytes, n) => writeLog(directory, n, bytes));
      if (files.length > 0) expectMatchesReference(directory);
    }),
    { numRuns: 60 },
  );
});

test('returns the same results for copies read in lockstep and separately', () => {
  for (let seed = 1; seed <= 150; seed++) {
    const cluster = makeDamagedCluster(randomFrom(seed), tempDirectory());
    const directories = [...cluster.roots.values()].map((root) => join(root, SEGMENT));
    // List each copy twice so that some are always identical.
    const paths = [...directories, ...directories].filter((path) => existsSync(path));
    const alone = paths.map((path) => read(path));
    expect(readTogether(paths)).toEqual(alone);
  }
});

describe('a copy that cannot be read completely', () => {
  const copy = (): string => {
    const directory = tempDirectory();
    writeLog(directory, 0, framesOf(0, 2));
    return directory;
  };
  const unreadable = (code: string) => ({
    holding: { status: 'unreadable', records: null, digest: null, files: [] },
    problems: [{ code, exitCode: 3 }],
  });

  test('is unreadable if a read fails', () => {
    const disk: Disk = {
      ...nodeDisk,
      read: () => {
        throw new StorageError('EIO', 'a.log', 'EIO: i/o error');
      },
    };
    expect(read(copy(), disk)).toMatchObject(unreadable('EIO'));
  });

  test('is unreadable if a file is written to during the read', () => {
    const directory = copy();
    const disk: Disk = {
      ...nodeDisk,
      read: (fd, target, position) => {
        appendFileSync(join(directory, logName(0)), 'more');
        return nodeDisk.read(fd, target, position);
      },
    };
    expect(read(directory, disk)).toMatchObject(unreadable('ECHANGED'));
  });

  test('is unreadable if a log file has an unrecognized name', () => {
    const directory = copy();
    writeFileSync(join(directory, 'events.log'), framesOf(2, 3));
    expect(read(directory)).toMatchObject(unreadable('EBADNAME'));
  });
});
