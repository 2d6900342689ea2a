import { copyFileSync, linkSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { assessCluster } from '../../helpers/operations/repairing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const SEGMENT = 'orders-r0-s4';
const BLOCK = 4096;
const frames = Array.from({ length: 60 }, (_, n) =>
  Buffer.from(
    encodeFrame({
      offset: BigInt(n),
      timestamp: BigInt(n),
      key: null,
      value: Buffer.alloc(200 + n * 13, n + 1),
      headers: [],
    }),
  ),
);
const whole = Buffer.concat(frames);
const seal = { startOffset: 0n, endOffset: 60n, byteSize: BigInt(whole.length), lost: [] };

function cluster(nodes: number, bytes = whole) {
  const directory = tempDirectory();
  const roots = new Map<string, string>();
  for (let n = 1; n <= nodes; n++) {
    const root = join(directory, `n${n}`);
    roots.set(`n${n}`, root);
    mkdirSync(join(root, SEGMENT), { recursive: true });
    writeFileSync(join(root, SEGMENT, `${fileStem(0n)}.log`), bytes);
  }
  return { directory, segment: SEGMENT, start: 0n, truth: frames, roots, donors: [] as string[] };
}

/** The numbers of the records that overlap a block. */
function recordsIn(block: number): number[] {
  let end = 0;
  return frames.flatMap((frame, n) => {
    const from = end;
    end += frame.length;
    return from < (block + 1) * BLOCK && end > block * BLOCK ? n : [];
  });
}

describe('an unreadable block', () => {
  it('loses only the records that it contains, at any position', () => {
    const made = cluster(1);
    for (let block = 0; block * BLOCK < whole.length; block++) {
      const disk = new FaultyDisk().inject(
        { kind: 'fail', code: 'EIO' },
        ({ name, path, position, bytes }) =>
          name === 'read' &&
          path.endsWith('.log') &&
          position < (block + 1) * BLOCK &&
          position + bytes > block * BLOCK,
      );
      const { missing, copies, problems } = assessCluster(made, seal, null, disk);
      const lost = recordsIn(block);
      expect(missing.map(({ first, last }) => [first, last])).toEqual([
        [BigInt(lost[0] ?? -1), BigInt(lost.at(-1) ?? -1)],
      ]);
      expect(copies[0]?.assessment?.outcome).toBe('incomplete');
      expect(problems.map(({ code }) => code)).toEqual(['EIO']);
    }
  });

  it('is repaired from another copy', () => {
    const made = cluster(2);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path, position, bytes }) =>
        name === 'read' && path.includes('/n1/') && position <= BLOCK && position + bytes > BLOCK,
    );
    const { copies, missing } = assessCluster(made, seal, null, disk);
    expect(missing).toEqual([]);
    expect(copies.map(({ assessment }) => assessment?.outcome)).toEqual(['mended', 'whole']);
    const lost = recordsIn(1);
    expect(copies[0]?.assessment?.taken).toEqual([
      {
        from: 'n2',
        first: BigInt(lost[0] ?? -1),
        last: BigInt(lost.at(-1) ?? -1),
        records: BigInt(lost.length),
      },
    ]);
  });
});

describe('a donor', () => {
  it('counts once if it is also one of the copies, under any path', () => {
    const made = cluster(2);
    const logOf = (node: string) => join(made.directory, node, SEGMENT, `${fileStem(0n)}.log`);
    // A conflict lists the sources of each version.
    const other = { offset: 0n, timestamp: 0n, key: null, value: Buffer.alloc(200), headers: [] };
    writeFileSync(logOf('n2'), Buffer.concat([encodeFrame(other), ...frames.slice(1)]));
    const donors = Object.entries({ linkSync, symlinkSync, copyFileSync }).map(([name, create]) => {
      const path = join(made.directory, `${name}.log`);
      create(logOf('n1'), path);
      return path;
    });
    const { conflicts } = assessCluster({ ...made, donors }, seal);
    expect(conflicts.flatMap(({ versions }) => versions.map((version) => version.in))).toEqual([
      ['n1', join(made.directory, 'copyFileSync.log')],
      ['n2'],
    ]);
  });

  it('from a quarantine entry is identified by the offsets in its records', () => {
    const damaged = Buffer.from(whole);
    damaged.fill(0xee, 0, 300);
    const made = cluster(1, damaged);
    const entry = join(made.directory, 'entry');
    mkdirSync(entry);
    // The manifest is deliberately wrong: only the data matters.
    writeFileSync(join(entry, 'manifest.json'), '{"schema":"malachi.quarantine/1","segment":"x"}');
    writeFileSync(join(entry, `${fileStem(7n)}.log.123-456`), Buffer.concat(frames.slice(0, 2)));
    const { copies } = assessCluster({ ...made, donors: [entry] }, seal, null, nodeDisk);
    expect(copies[0]?.assessment?.outcome).toBe('mended');
    expect(copies[0]?.assessment?.taken).toEqual([
      { from: entry, first: 0n, last: 1n, records: 2n },
    ]);
  });
});
