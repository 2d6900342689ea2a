import {
  appendFileSync,
  closeSync,
  openSync,
  readFileSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { readBytes } from '../../../src/format/scan/byte-source.js';
import type { DumpOptions } from '../../../src/operations/dump/dump-file.js';
import { dumpSteps, type DumpEnd } from '../../../src/operations/dump/dump.js';
import { resolveCopy } from '../../../src/engine/copies/resolve-copy.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import {
  encodeIndex,
  frameAt,
  framesOf,
  logName,
  writeLog,
} from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const ALL: DumpOptions = { fromOffset: 0n, limit: Infinity, reverse: false };

/** Dumps a path. Returns the frames in output order and the final summary. */
function dump(path: string, options: Partial<DumpOptions> = {}, disk: Disk = nodeDisk) {
  const { files } = resolveCopy(disk, path, {});
  const steps = dumpSteps(disk, files, { ...ALL, ...options });
  const frames: Buffer[] = [];
  const offsets: bigint[] = [];
  for (;;) {
    const step = steps.next();
    if (step.done === true) return { frames, offsets, end: step.value };
    if (typeof step.value === 'number') continue;
    const { source, records } = step.value;
    for (const { position, bytes, offset } of records) {
      frames.push(Buffer.from(readBytes(source, position, bytes)));
      offsets.push(offset);
    }
  }
}

describe.each(goldenCases)('$name', ({ logPath, directory, expected: { recover, beyond } }) => {
  test('yields the valid records and reports corruption', () => {
    const { frames, end } = dump(directory);
    expect(Buffer.concat(frames)).toEqual(readFileSync(logPath).subarray(0, recover.valid_bytes));
    expect(end.records).toBe(recover.records);
    const damages = end.damages.map(({ reason, position, unreadableBytes, sealed, beyond }) => {
      return {
        reason,
        position,
        unreadable_bytes: unreadableBytes,
        sealed,
        behind: beyond?.frames,
      };
    });
    expect(damages).toEqual(
      recover.integrity ? [{ ...recover.integrity, behind: beyond?.frames }] : [],
    );
  });

  test('yields the same records in reverse', () => {
    const forwards = dump(logPath);
    const backwards = dump(logPath, { reverse: true });
    expect(backwards.frames).toEqual(forwards.frames.toReversed());
    expect(backwards.end).toEqual(forwards.end);
  });

  test('starts at any offset regardless of the index contents', () => {
    const { offsets } = dump(logPath);
    for (const from of offsets) {
      const due = offsets.filter((offset) => offset >= from);
      expect(dump(directory, { fromOffset: from }).offsets).toEqual(due);
      const reverse = { fromOffset: from, reverse: true };
      expect(dump(directory, reverse).offsets).toEqual(due.toReversed());
      expect(dump(directory, { fromOffset: from, limit: 2 }).offsets).toEqual(due.slice(0, 2));
    }
  });
});

describe('a copy of several files', () => {
  const copyOf = (first: Buffer): string => {
    const directory = join(tempDirectory(), 'events-r0-s0');
    writeLog(directory, 0, first);
    writeLog(directory, 3, framesOf(3, 6));
    writeLog(directory, 6, Buffer.concat([framesOf(6, 8), Buffer.alloc(50)]));
    return directory;
  };
  const numbers = (offsets: readonly bigint[]) => offsets.map(Number);

  test('is dumped as one log', () => {
    const directory = copyOf(framesOf(0, 3));
    expect(numbers(dump(directory).offsets)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
    expect(numbers(dump(directory, { fromOffset: 2n, limit: 3 }).offsets)).toEqual([2, 3, 4]);
    expect(numbers(dump(directory, { reverse: true, limit: 4 }).offsets)).toEqual([7, 6, 5, 4]);
    expect(numbers(dump(directory, { fromOffset: 9n }).offsets)).toEqual([]);
  });

  test('continues with the next file after corruption', () => {
    const damaged = framesOf(0, 3);
    damaged.fill(1, 44, 60);
    const { offsets, end } = dump(copyOf(damaged));
    expect(numbers(offsets)).toEqual([0, 3, 4, 5, 6, 7]);
    expect(end.damages).toMatchObject([
      { reason: 'bad_magic', position: 44, beyond: { frames: 1 } },
    ]);
  });

  test('continues with the next file after a read error', () => {
    const directory = copyOf(framesOf(0, 3));
    const broken: Disk = {
      ...nodeDisk,
      open: (path, mode) => nodeDisk.open(path.replace(logName(3), 'none'), mode),
    };
    const { offsets, end } = dump(directory, {}, broken);
    expect(numbers(offsets)).toEqual([0, 1, 2, 6, 7]);
    expect(end.errors).toMatchObject([{ path: join(directory, logName(3)), code: 'ENOENT' }]);
  });
});

test('accepts a single file with any name', () => {
  const path = join(tempDirectory(), 'rescued.bin');
  writeFileSync(path, framesOf(7, 9));
  expect(dump(path).offsets).toEqual([7n, 8n]);
  expect(dump(path, { fromOffset: 8n }).offsets).toEqual([8n]);
});

describe('partial reads of a sealed 64 MiB file', () => {
  const RECORDS = 65_536;
  const value = Buffer.alloc(1024 - frameAt(0, '').length, 'v');
  /** The common prefix of these files, cached because it takes a second to build. */
  let front: Buffer | undefined;
  /** Writes the file, indexing every eighth frame and skipping `jump` offsets at 60,000. */
  function largeFile(jump = 0): string {
    const directory = join(tempDirectory(), 'events-r0-s0');
    const path = writeLog(directory, 0, new Uint8Array());
    writeFileSync(path, (front ??= framesOf(0, 60_000, value)));
    appendFileSync(path, framesOf(60_000 + jump, RECORDS, value));
    const offsets = Array.from({ length: RECORDS - jump }, (_, n) => (n < 60_000 ? n : n + jump));
    const entries = offsets.flatMap((offset, n) =>
      n % 8 === 0 ? [{ offset: BigInt(offset), position: BigInt(n * 1024) }] : [],
    );
    writeFileSync(join(directory, logName(0, '.idx')), encodeIndex(entries));
    return directory;
  }

  function counting(): Disk & { bytes: number } {
    const disk = {
      ...nodeDisk,
      bytes: 0,
      read(fd: number, target: Uint8Array, position: number): number {
        const read = nodeDisk.read(fd, target, position);
        disk.bytes += read;
        return read;
      },
    };
    return disk;
  }

  test('reads little when dumping from an offset, the start or the end', () => {
    const directory = largeFile();
    const cases: [Partial<DumpOptions>, number, number][] = [
      [{ fromOffset: 60_001n, limit: 10 }, 60_001, 1 << 20],
      [{ fromOffset: 9_001n, limit: 10 }, 9_001, 1 << 20],
      [{ limit: 10 }, 0, 64 << 10],
      [{ reverse: true, limit: 10 }, RECORDS - 1, 1 << 20],
    ];
    for (const [options, first, most] of cases) {
      const disk = counting();
      const { offsets } = dump(directory, options, disk);
      expect(offsets[0]).toBe(BigInt(first));
      expect(offsets).toHaveLength(10);
      expect(disk.bytes).toBeLessThanOrEqual(most);
    }
    const reversed: DumpEnd = dump(directory, { fromOffset: 1n, reverse: true }).end;
    expect(reversed).toMatchObject({ records: RECORDS - 1, damages: [] });
  });

  test('bounds reads when records are larger than the read buffer', () => {
    const directory = join(tempDirectory(), 'events-r0-s0');
    const path = writeLog(directory, 0, new Uint8Array());
    const recordBytes = 100_000;
    writeFileSync(path, framesOf(0, 40, 'x'.repeat(recordBytes)));
    const disk = counting();
    expect(dump(directory, { limit: 2 }, disk).offsets).toEqual([0n, 1n]);
    // Each record is read three times: to locate, verify and print it.
    expect(disk.bytes).toBeLessThanOrEqual(2 * 3 * recordBytes);
    expect(dump(directory).offsets).toHaveLength(40);
  });

  /** Corrupts the payload of the record at the given position. */
  function damage(directory: string, place: number): void {
    const fd = openSync(join(directory, logName(0)), 'r+');
    writeSync(fd, Buffer.alloc(4), 0, 4, place * 1024 + 600);
    closeSync(fd);
  }

  test('reports corruption after the last records, but not corruption it never reached', () => {
    const directory = largeFile();
    damage(directory, 65_500);
    const { offsets, end } = dump(directory, { reverse: true, limit: 36 });
    expect(offsets.slice(0, 2)).toEqual([65_499n, 65_498n]);
    expect(end.damages).toMatchObject([
      { reason: 'bad_crc', position: 65_500 * 1024, shownFrom: null, beyond: { frames: 35 } },
    ]);
    expect(dump(directory, { reverse: true, limit: 20 })).toMatchObject({
      offsets: { 0: BigInt(RECORDS - 1), length: 20 },
      end: { damages: [] },
    });
  });

  test('reports corruption between the printed records and its extent', () => {
    const directory = largeFile(5000);
    damage(directory, 59_980);
    const { offsets, end } = dump(directory, { reverse: true, limit: 1000 });
    const shown = [
      ...Array.from({ length: 8 }, (_, n) => BigInt(59_999 - n)),
      ...Array.from({ length: 456 }, (_, n) => BigInt(59_979 - n)),
    ];
    expect(offsets.slice(RECORDS - 65_000)).toEqual(shown);
    expect(end.damages).toMatchObject([
      {
        reason: 'bad_crc',
        position: 59_980 * 1024,
        shownFrom: 59_992 * 1024,
        unreadableBytes: 12 * 1024,
        beyond: { frames: 11, lastOffset: 59_991n },
      },
    ]);
    // The limit ends the dump before it reaches the corruption.
    expect(dump(directory, { reverse: true, limit: 200 }).end.damages).toEqual([]);
  });

  test('reads no more after corruption than the limit requires', () => {
    const directory = largeFile();
    damage(directory, 2);
    writeLog(directory, RECORDS, framesOf(RECORDS, RECORDS + 9));
    const disk = counting();
    const { offsets, end } = dump(directory, { limit: 10 }, disk);
    expect(offsets.map(Number)).toEqual([
      0,
      1,
      ...Array.from({ length: 8 }, (_, n) => RECORDS + n),
    ]);
    expect(end.damages).toMatchObject([{ reason: 'bad_crc', position: 2048, beyond: null }]);
    expect(disk.bytes).toBeLessThanOrEqual(1 << 20);
    expect(dump(directory).end.damages).toMatchObject([{ beyond: { frames: RECORDS - 3 } }]);
  });
});
