/* The work of an undo grows linearly with its copies and entries. `bench/undo.mjs` measures the times. */
import { appendFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isLockName } from '../../../src/disk/lock.js';
import { readHistory } from '../../../src/engine/quarantine/quarantine-history.js';
import { newRunRecord, runDocument } from '../../../src/engine/quarantine/run-record.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { frames, makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { progressRecorder } from '../../helpers/operations/progress.js';
import { settle } from '../../helpers/operations/settling.js';

const LOG = '00000000000000000000.log';
const applied = { apply: true, assumeStopped: false };

function settleAt(copy: MadeCopy, end: number): string {
  const seal = { ...copy.seal, endOffset: BigInt(end), byteSize: BigInt(frames(0, end).length) };
  return String(settle(new FaultyDisk(), { ...copy, seal, plannedBytes: null }).quarantine);
}

function editManifest(entry: string, fields: object): void {
  const path = join(entry, 'manifest.json');
  const manifest = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...manifest, ...fields }));
}

function settledCopies(count: number) {
  const first = makeCopy(tempDirectory(), { end: 1, files: [{ base: 0, records: 2 }] });
  const entries = Array.from({ length: count }, (_, seq) => {
    const segment = `orders-r0-s${seq}`;
    const directory = join(first.logRoot, segment);
    mkdirSync(directory);
    writeFileSync(join(directory, LOG), frames(0, 2));
    return settleAt({ ...first, segment, directory }, 1);
  });
  return { logRoot: first.logRoot, quarantine: join(first.root, 'quarantine'), entries };
}

describe('many copies', () => {
  test('are restored under one lock, which is then released', async () => {
    const { logRoot, quarantine } = settledCopies(5);
    const disk = new FaultyDisk();

    const { results, errors } = await restoreEntries(withoutProcesses(disk), [quarantine], applied);

    expect([results.length, errors]).toEqual([5, []]);
    expect(disk.calls.filter(({ name }) => name === 'symbolicLink')).toHaveLength(1);
    expect(readdirSync(logRoot).filter(isLockName)).toEqual([]);
  });

  test('leave no lock if a signal arrives between two of them', async () => {
    const { logRoot, quarantine } = settledCopies(1);
    const countLocks = (): number => readdirSync(logRoot).filter(isLockName).length;
    const cleanUps: (() => void)[] = [];
    const locks: number[] = [];
    const signal = (): void => {
      locks.push(countLocks());
      for (const cleanUp of cleanUps) cleanUp();
      locks.push(countLocks());
    };

    await restoreEntries(withoutProcesses(new FaultyDisk()), [quarantine], {
      ...applied,
      onInterrupt: (cleanUp) => {
        cleanUps.push(cleanUp);
        return () => undefined;
      },
      progress: { ...progressRecorder().progress, advance: signal },
    });

    expect(locks).toEqual([1, 0]);
  });

  test('share the record of their run in memory, unless it differs', async () => {
    const { quarantine, entries } = settledCopies(3);
    const record = newRunRecord('malachi repair', { donors: ['/a', '/b'] });
    const records = [record, record, { ...record, user: 'someone else' }];
    entries.forEach((entry, at) =>
      editManifest(entry, { run: runDocument(records[at] ?? record) }),
    );

    const history = await readHistory(new FaultyDisk(), [quarantine]);

    const creators = history.entries.map(({ creator }) => creator);
    expect(creators).toEqual(records);
    expect(creators[1]).toBe(creators[0]);
  });
});

describe('many entries of one copy', () => {
  /** Truncates a copy by one record at a time. */
  function chainOf(count: number, clockStep: number) {
    const files = [{ base: 0, records: count + 1, tail: Buffer.alloc(100) }];
    const copy = makeCopy(tempDirectory(), { end: 1, files });
    const original = readTree(copy.logRoot);
    const entries = Array.from({ length: count }, (_, step) => {
      const entry = settleAt(copy, count - step);
      editManifest(entry, { created_at: new Date(1e12 + step * clockStep).toISOString() });
      return entry;
    });
    return { ...copy, original, entries };
  }

  async function restore(entries: readonly string[], apply: boolean) {
    const disk = new FaultyDisk();
    const result = await restoreEntries(withoutProcesses(disk), entries, { ...applied, apply });
    expect(disk.openDescriptors).toBe(0);
    return { result, calls: disk.calls.length };
  }

  /** Checks each outcome, and returns its disk calls for each entry. */
  async function callsPerEntry(count: number, clockStep: number): Promise<number[]> {
    const { entries, logRoot, directory, original } = chainOf(count, clockStep);

    const dry = await restore(entries, false);
    const real = await restore(entries, true);
    expect(real.result.results.map(({ entry }) => entry)).toEqual(entries.toReversed());
    expect(dry.result).toEqual({ ...real.result, applied: false, errors: [] });
    expect(readTree(logRoot)).toEqual(original);

    appendFileSync(join(directory, LOG), 'a later write');
    const refused = await restore(entries, false);
    expect(refused.result.errors.map(({ code }) => code)).toEqual(entries.map(() => 'EOUTDATED'));
    return [dry, real, refused].map(({ calls }) => calls / count);
  }

  test.each([
    ['advances', 1000],
    ['was set back each time', -1000],
  ])('need a constant number of disk calls each if the clock %s', async (_, clockStep) => {
    const few = await callsPerEntry(20, clockStep);
    const many = await callsPerEntry(60, clockStep);

    const growth = many.map((calls, at) => calls / (few[at] ?? NaN));
    expect(Math.max(...growth)).toBeLessThan(1.2);
  });
});
