import * as fc from 'fast-check';
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { compare } from '../../helpers/operations/comparing.js';
import { dumpSteps } from '../../../src/operations/dump/dump.js';
import { resolveCopy } from '../../../src/engine/copies/resolve-copy.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { planCheckedBatch } from '../../../src/engine/overruns/plan-overrun.js';
import { forwardOnly, withProgress, type Progress } from '../../../src/engine/runtime/progress.js';
import { reindex } from '../../../src/operations/reindex/reindex.js';
import { rawFrames } from '../../../src/operations/salvage/frame-span.js';
import { resolveSalvageInput } from '../../../src/operations/salvage/salvage-input.js';
import { salvage } from '../../../src/operations/salvage/salvage.js';
import { takeInventory } from '../../../src/engine/inventory/take-inventory.js';
import { clusterInputs, clusterRoot } from '../../helpers/clusters/cluster.js';
import { goldenRoot } from '../../helpers/clusters/golden.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { progressRecorder } from '../../helpers/operations/progress.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const damagedLog = join(goldenRoot, 'rot-middle-frame', '00000000000000000000.log');
const inputs = clusterInputs(clusterRoot);
const { nodes } = inputs;
const MIB = 1024 * 1024;

function logFiles(root: string): string[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.log'))
    .map((path) => join(root, path));
}

type Work = (path: string, progress: Progress) => unknown;

const dumping =
  (reverse: boolean): Work =>
  (path, progress) => {
    const { files } = resolveCopy(nodeDisk, path, {});
    const options = { fromOffset: 0n, limit: Infinity, reverse, progress };
    for (const step of dumpSteps(nodeDisk, files, options)) void step;
  };
const inspecting: Work = (path, progress) =>
  inspect(nodeDisk, [path], {}, inProcessRunner(nodeDisk, progress));
const salvaging: Work = (path, progress) =>
  salvage(
    nodeDisk,
    resolveSalvageInput(nodeDisk, path, {}),
    { includeOutOfSequence: false, healBits: false, range: { from: null, to: null }, progress },
    rawFrames,
    { write: () => undefined, isGone: false },
  );
const reindexing: Work = (path, progress) =>
  reindex(nodeDisk, [path], {
    apply: false,
    indexInterval: null,
    assumeStopped: false,
    progress,
    onInterrupt: () => () => undefined,
  });

describe('progress reaches the announced total', () => {
  test.each<[string, string, Work]>([
    ['inspect', goldenRoot, inspecting],
    ['dump', damagedLog, dumping(false)],
    ['dump --reverse', damagedLog, dumping(true)],
    ['salvage', damagedLog, salvaging],
  ])('%s counts bytes', async (_, path, work) => {
    const files = path.endsWith('.log') ? [path] : logFiles(path);
    const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
    const { progress, heard } = progressRecorder();
    await work(path, progress);
    expect(bytes).toBeGreaterThan(0);
    expect(heard).toMatchObject([{ total: bytes, unit: 'bytes', done: bytes, ended: true }]);
  });

  /** A file with corruption halfway, followed by bytes to search for the next record. */
  function largeFile(): string {
    const directory = join(tempDirectory(), 'events-r0-s0');
    mkdirSync(directory);
    const records = framesOf(0, 4 * 64, Buffer.alloc(16 * 1024, 'value'));
    const noise = Buffer.alloc(records.length, 'no record');
    writeFileSync(join(directory, '00000000000000000000.sealed'), '');
    return writeLog(directory, 0, Buffer.concat([records, noise]));
  }

  test.each<[string, Work]>([
    ['inspect', inspecting],
    ['dump', dumping(false)],
    ['dump --reverse', dumping(true)],
    ['salvage', salvaging],
  ])('%s advances within a file, including during a search', async (_, work) => {
    const { progress, heard } = progressRecorder();
    await work(largeFile(), progress);
    const [one] = heard;
    expect(one?.total).toBeGreaterThan(8 * MIB);
    expect(one?.done).toBe(one?.total);
    expect(one?.largest).toBeLessThanOrEqual(2 * MIB);
  });

  test('reindex advances within a file', async () => {
    const { progress, heard } = progressRecorder();
    await reindexing(largeFile(), progress);
    // Reindex stops at the corruption.
    const [one] = heard;
    expect(one?.steps).toBeGreaterThan(4);
    expect(one?.done).toBe(one?.total);
  });

  test.each([
    ['with a limit', { limit: 2 }],
    ['from an offset', { fromOffset: 100n }],
  ])('a dump %s reports an unknown total', (_, some) => {
    const { progress, heard } = progressRecorder();
    const { files } = resolveCopy(nodeDisk, largeFile(), {});
    const options = { fromOffset: 0n, limit: Infinity, reverse: false, progress, ...some };
    for (const step of dumpSteps(nodeDisk, files, options)) void step;
    expect(heard).toMatchObject([{ total: null, ended: true }]);
  });

  test.each([
    ['a dump', false],
    ['a dump in reverse', true],
  ])('%s skips unwanted data in interruptible steps', (_, reverse) => {
    const { files } = resolveCopy(nodeDisk, largeFile(), {});
    const reads = [0];
    const disk: Disk = {
      ...nodeDisk,
      read: (fd, target, position) => {
        const bytes = nodeDisk.read(fd, target, position);
        reads.push((reads.pop() ?? 0) + bytes);
        return bytes;
      },
    };
    const options = { fromOffset: 250n, limit: Infinity, reverse };
    const steps = dumpSteps(disk, files, options);
    while (steps.next().done !== true) reads.push(0);
    expect(reads.length).toBeGreaterThan(8);
    expect(Math.max(...reads)).toBeLessThanOrEqual(2 * MIB);
  });

  test('dump ends its progress if the reader stops or a file cannot be opened', () => {
    const { progress, heard } = progressRecorder();
    const { files } = resolveCopy(nodeDisk, damagedLog, {});
    const options = { fromOffset: 0n, limit: Infinity, reverse: false, progress };
    const steps = dumpSteps(nodeDisk, files, options);
    steps.next();
    steps.return({ records: 0, damages: [], gaps: [], lost: [], errors: [] });
    const gone = files.map((file) => ({ ...file, path: join(tempDirectory(), 'gone.log') }));
    expect(runToEnd(dumpSteps(nodeDisk, gone, options)).errors).toHaveLength(1);
    expect(heard.map(({ ended }) => ended)).toEqual([true, true]);
  });

  test('reindex counts the bytes of files that need an index', async () => {
    const isDue = (path: string): boolean =>
      ['.sealed', '.idx'].some((suffix) => existsSync(path.replace(/\.log$/, suffix)));
    const due = logFiles(goldenRoot).filter(isDue);
    const bytes = due.reduce((sum, path) => sum + statSync(path).size, 0);
    const { progress, heard } = progressRecorder();
    await reindexing(goldenRoot, progress);
    expect(due.length).toBeLessThan(logFiles(goldenRoot).length);
    expect(heard).toMatchObject([{ total: bytes, unit: 'bytes', done: bytes, ended: true }]);
  });

  test.each<[string, (progress: Progress) => Promise<unknown>]>([
    ['inventory', (progress) => takeInventory(nodeDisk, nodes, {}, progress)],
    ['plan-overrun', (progress) => planCheckedBatch(nodeDisk, inputs, progress)],
  ])('%s counts copies as they are listed', async (_, work) => {
    const { progress, heard } = progressRecorder();
    await work(progress);
    const inventories = await takeInventory(nodeDisk, nodes, {});
    expect(heard).toMatchObject(
      inventories.map(({ copies: { length } }) => {
        return { total: null, unit: 'copies', done: length, ended: true };
      }),
    );
  });

  test('compare uses the same progress line for listing', async () => {
    const { progress, heard } = progressRecorder();
    await compare(nodeDisk, nodes, null, { progress }, inProcessRunner(nodeDisk, progress));
    expect(heard.map(({ unit, ended }) => [unit, ended])).toEqual([
      ...nodes.map(() => ['copies', true]),
      ['bytes', true],
    ]);
    const [read] = heard.slice(-1);
    expect(read?.done).toBe(read?.total);
  });
});

test('ignores positions that move backwards or past the end', async () => {
  await fc.assert(
    fc.property(fc.nat(1000), fc.array(fc.nat(2000)), (size, positions) => {
      const steps: number[] = [];
      const reach = forwardOnly(size, (bytes) => steps.push(bytes));
      positions.forEach(reach);
      expect(steps.every((bytes) => bytes > 0)).toBe(true);
      const farthest = Math.min(size, Math.max(0, ...positions));
      expect(steps.reduce((sum, bytes) => sum + bytes, 0)).toBe(farthest);
    }),
  );
});

test('ends progress when the operation fails', async () => {
  const { progress, heard } = progressRecorder();
  const failing = (): never => {
    throw new Error('failed');
  };
  await expect(withProgress(progress, 3, 'cases', failing)).rejects.toThrow('failed');
  expect(heard).toMatchObject([{ total: 3, unit: 'cases', done: 0, ended: true }]);
});
