import { Chalk } from 'chalk';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { compare } from '../../helpers/operations/comparing.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { ComparisonPage } from '../../../src/output/compare/compare-page.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Returns a disk that fails to list directories whose path ends in `name`. */
function diskFailingAt(name: string): Disk {
  return {
    ...nodeDisk,
    readDirectory: (path) => {
      if (path.endsWith(name)) throw new StorageError('EIO', path, `EIO: ${path}`);
      return nodeDisk.readDirectory(path);
    },
  };
}

/** Compares nodes a and b, whose copies are in different shards. */
async function compareTwo(disk: Disk) {
  const root = tempDirectory();
  for (const node of ['a', 'b']) {
    writeLog(join(root, node, `shard_${node === 'a' ? 0 : 1}`, 'events-r0-s0'), 0, framesOf(0, 2));
  }
  mkdirSync(join(root, 'a', 'lost+found'));
  const roots = ['a', 'b'].map((node) => ({ node, root: join(root, node) }));
  return compare(disk, roots, null, {}, inProcessRunner(disk));
}

test.each(['shard_1', '/b', 'shard_1/events-r0-s0'])(
  'reports a copy as unreadable, not missing, when %s cannot be listed',
  async (name) => {
    const { segments, errors } = await compareTwo(diskFailingAt(name));
    expect(segments).toMatchObject([{ verdict: 'damaged', nodes: ['b'] }]);
    expect(segments[0]?.copies.get('b')?.status).toBe('unreadable');
    expect(errors).toMatchObject([{ code: 'EIO', exitCode: 3 }]);
  },
);

test('ignores an unreadable directory that cannot contain a copy', async () => {
  const { segments, errors } = await compareTwo(diskFailingAt('lost+found'));
  expect(segments).toMatchObject([{ verdict: 'identical' }]);
  expect(errors).toEqual([]);
});

describe('copies that have the sealed record count but the same gap', () => {
  const name = 'events-r0-s0';
  const roots = () => {
    const root = tempDirectory();
    return ['a', 'b'].map((node) => {
      const copy = join(root, node, name);
      writeLog(copy, 0, framesOf(0, 5));
      writeLog(copy, 10, framesOf(10, 15));
      return { node, root: join(root, node) };
    });
  };
  const bytes = framesOf(0, 5).length + framesOf(10, 15).length;
  const snapshotOf = (state: object) =>
    readSnapshot([
      {
        name: 'topic.json',
        text: JSON.stringify({
          name: 'events',
          ranges: [
            {
              seq: 0,
              key_start: 0,
              key_end: 256,
              state: 'active',
              parents: 0,
              segments: [
                {
                  seq: 0,
                  start_offset: 0,
                  length: null,
                  byte_size: null,
                  sealed_at: null,
                  primary: 'a',
                  replica_set: ['a', 'b'],
                  ...state,
                },
              ],
            },
          ],
        }),
      },
    ]);
  const style = { chalk: new Chalk({ level: 0 }), columns: 80 };
  const shown = (result: Awaited<ReturnType<typeof compare>>): string => {
    const options = {
      copies: true,
      hasMetadata: result.summary.control !== 'unavailable',
      run: 'now',
    };
    const page = new ComparisonPage(options, { name: 'compare' }, style);
    const text = result.segments.map((segment) => page.item(segment)).join('') + page.end(result);
    return text.replaceAll(/\n */g, ' ');
  };

  test('do not match the seal', async () => {
    const sealed = { state: 'sealed', length: 10, byte_size: bytes, sealed_at: 1 };
    const result = await compare(
      nodeDisk,
      roots(),
      snapshotOf(sealed),
      {},
      inProcessRunner(nodeDisk),
    );
    expect(result.segments).toMatchObject([
      { verdict: 'length_mismatch', nodes: ['a', 'b'], offSeal: ['a', 'b'] },
    ]);
    expect(result.segments[0]?.copies.get('b')).toMatchObject({
      records: 10,
      firstOffset: 0n,
      nextOffset: 15n,
      gaps: [{ kind: 'missing', first: 5n, last: 9n }],
    });
    expect(result.summary).toMatchObject({ gaps: 2, control: 'mismatch', passed: false });
    expect(shown(result)).toMatch(/events-r0-s0 +a +5\/10 +corrupt +back up/);
    expect(result.unreached).toEqual([
      {
        segment: 'events-r0-s0',
        length: 10n,
        byteSize: BigInt(bytes),
        unknown: [],
        best: { replica: 'a', records: 5n, bytes: BigInt(bytes / 2) },
      },
    ]);
  });

  test.each([
    ['without metadata', null],
    ['of an active segment', { state: 'active' }],
  ])('%s are identical, and the output reports the gap', async (_, state) => {
    const snapshot = state && snapshotOf(state);
    const result = await compare(nodeDisk, roots(), snapshot, {}, inProcessRunner(nodeDisk));
    expect(result.segments).toMatchObject([{ verdict: 'identical' }]);
    expect(result.summary).toMatchObject({ gaps: 2, passed: false });
    expect(shown(result)).toContain('events-r0-s0: Offsets 5 to 9 are missing between');
    expect(shown(result)).toContain('In a, b.');
    expect(shown(result)).toContain('2 gaps between files');
  });
});
