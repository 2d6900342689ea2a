import {
  appendFileSync,
  readFileSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { damagedFile } from '../../helpers/records/arbitraries.js';
import { goldenRoot } from '../../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';

const incident = fileURLToPath(new URL('../../../fixtures/incident', import.meta.url));
const LOG = '00000000000000000000.log';
const look = (disk: Disk, ...paths: string[]) => inspect(disk, paths, { preallocBytes: 0 });

/** A disk that calls `happens` once, before the nth read. */
function beforeRead(nth: number, happens: () => void): Disk {
  let reads = 0;
  return {
    ...nodeDisk,
    read: (fd, target, position) => {
      if (++reads === nth) happens();
      return nodeDisk.read(fd, target, position);
    },
  };
}

describe('a file that changes while it is read', () => {
  test('is inspected at its initial size if it grows cleanly', async () => {
    const path = join(tempCopy(join(goldenRoot, 'five-records')), LOG);
    const disk = beforeRead(1, () => appendFileSync(path, 'more'));
    const { files, errors } = await look(disk, path);
    expect(errors).toEqual([]);
    expect(files).toMatchObject([{ fileBytes: 205, classification: 'clean', records: 5 }]);
  });

  test('yields an error, not corruption, if it grows with a torn tail', async () => {
    const path = join(tempCopy(join(goldenRoot, 'torn-payload')), LOG);
    const disk = beforeRead(1, () => appendFileSync(path, 'more'));
    const { files, errors } = await look(disk, path);
    expect(files).toEqual([]);
    expect(errors).toMatchObject([{ path, code: 'ECHANGED', exitCode: 3 }]);
  });

  test('yields an error, not a bad index, if it is clean and grows with its index', async () => {
    const path = join(tempCopy(join(goldenRoot, 'five-records')), LOG);
    const entry = Buffer.alloc(16);
    entry.writeBigUInt64BE(5n);
    entry.writeBigUInt64BE(BigInt(statSync(path).size), 8);
    writeFileSync(path.replace(/log$/, 'idx'), Buffer.concat([Buffer.alloc(16), entry]));
    expect((await look(nodeDisk, path)).files).toMatchObject([
      { classification: 'clean', index: { status: 'bad' } },
    ]);
    const record = { offset: 5n, timestamp: 1n, key: null, value: Buffer.from('v'), headers: [] };
    const disk = beforeRead(1, () => appendFileSync(path, encodeFrame(record)));
    const { files, errors } = await look(disk, path);
    expect(files).toEqual([]);
    expect(errors).toMatchObject([{ path, code: 'ECHANGED', exitCode: 3 }]);
  });

  test('yields an error if it shrinks', async () => {
    const path = join(tempCopy(join(goldenRoot, 'five-records')), LOG);
    const disk = beforeRead(1, () => truncateSync(path, 50));
    const { files, errors } = await look(disk, path);
    expect(files).toEqual([]);
    expect(errors).toMatchObject([{ path, code: 'ECHANGED' }]);
  });

  test('yields an error if it is overwritten in place', async () => {
    const path = join(tempCopy(join(goldenRoot, 'rot-middle-frame')), LOG);
    const disk = beforeRead(2, () => {
      writeFileSync(path, readFileSync(path));
      utimesSync(path, 1, 1);
    });
    expect((await look(disk, path)).errors).toMatchObject([{ code: 'ECHANGED' }]);
  });
});

describe('I/O errors', () => {
  test.each([1, 2, 3, 4])(
    'reports EIO at read %i as an error with the path, never as corruption',
    async (nth) => {
      const copy = tempCopy(join(goldenRoot, 'rot-middle-frame'));
      const disk = beforeRead(nth, () => {
        throw new StorageError('EIO', 'file descriptor 7', 'EIO: i/o error, read');
      });
      const { files, errors } = await look(disk, copy);
      expect(files).toEqual([]);
      expect(errors).toMatchObject([{ path: join(copy, LOG), code: 'EIO', exitCode: 3 }]);
      expect(errors[0]?.message).toContain(LOG);
    },
  );

  test('inspects the other log directories if one cannot be listed', async () => {
    const disk: Disk = {
      ...nodeDisk,
      readDirectory: (path) => {
        if (path.endsWith('/n2')) throw new StorageError('EACCES', path, `EACCES: ${path}`);
        return nodeDisk.readDirectory(path);
      },
    };
    const { files, errors } = await look(disk, incident);
    const others = ['n1', 'n3'].map((node) => join(incident, node));
    expect(files).toEqual((await look(nodeDisk, ...others)).files);
    expect(errors).toMatchObject([{ path: join(incident, 'n2'), code: 'EACCES' }]);
  });

  test('still inspects the frames if the index is unreadable', async () => {
    const copy = tempCopy(join(goldenRoot, 'sealed-with-index'));
    const disk: Disk = {
      ...nodeDisk,
      open: (path, mode) => {
        if (path.endsWith('.idx')) throw new StorageError('EACCES', path, `EACCES: ${path}`);
        return nodeDisk.open(path, mode);
      },
    };
    const { files, errors } = await look(disk, copy);
    expect(files).toMatchObject([{ records: 40, index: { status: 'unchecked', entries: null } }]);
    expect(errors).toMatchObject([{ code: 'EACCES' }]);
  });

  test('completes short reads', async () => {
    const short: Disk = {
      ...nodeDisk,
      read: (fd, target, position) =>
        nodeDisk.read(fd, target.subarray(0, Math.ceil(target.length / 2)), position),
    };
    const whole = await look(nodeDisk, goldenRoot);
    expect(await look(short, goldenRoot)).toEqual(whole);
  });
});

test('never throws, opens for writing or changes a randomly corrupted file', async () => {
  const path = join(tempDirectory(), LOG);
  const readOnly: Disk = {
    ...nodeDisk,
    open: (opened, mode) => {
      expect(mode).toBe('read');
      return nodeDisk.open(opened, mode);
    },
  };
  await fc.assert(
    fc.property(damagedFile, async (bytes) => {
      writeFileSync(path, bytes);
      const before = statSync(path, { bigint: true });
      const { files, errors } = await inspect(readOnly, [path], {
        preallocBytes: 0,
        map: true,
        hex: true,
      });
      expect(errors).toEqual([]);
      const [file] = files;
      expect(file?.validBytes).toBeLessThanOrEqual(bytes.length);
      const map = file?.map;
      expect(map && map.goodBytes + map.damagedBytes + map.recoverableBytes + map.blankBytes).toBe(
        bytes.length,
      );
      expect(statSync(path, { bigint: true }).mtimeNs).toBe(before.mtimeNs);
      expect(readFileSync(path).equals(bytes)).toBe(true);
    }),
  );
});

test('keeps concurrent inspections independent', async () => {
  const alone = await look(nodeDisk, goldenRoot);
  const together = await Promise.all([look(nodeDisk, goldenRoot), look(nodeDisk, goldenRoot)]);
  expect(together).toEqual([alone, alone]);
});
