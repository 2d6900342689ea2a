import { readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { FaultyDisk, type DiskCall } from '../../helpers/disk/faulty-disk.js';
import {
  SCENARIOS,
  expectReadable,
  restoreAll,
  settle,
} from '../../helpers/operations/settling.js';
import {
  expectConsistentSidecars,
  captureBaseline,
} from '../../helpers/records/sidecar-consistency.js';
import { DiskStateCounter } from '../../helpers/disk/state-counter.js';
import { readTree } from '../../helpers/disk/tree.js';
import { resettableFixture } from '../../helpers/disk/resettable-fixture.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/**
 * Fails each disk operation once, in a separate run. `check` verifies the reported failure.
 * `checkRecovery` verifies the files and the next steps, once per distinct on-disk state.
 */
function forEachFailure(
  code: string,
  isMeant: (call: DiskCall) => boolean,
  prepare: () => MadeCopy,
  work: (disk: Disk, copy: MadeCopy) => void,
  check: (where: string, failed: DiskCall, copy: MadeCopy) => void,
  checkRecovery: (copy: MadeCopy, where: string, isInQuarantine: boolean) => void,
): number {
  const met = new DiskStateCounter();
  for (let nth = 1; ; nth++) {
    const copy = prepare();
    let seen = 0;
    let failed: DiskCall | undefined;
    const disk = new FaultyDisk().inject({ kind: 'fail', code }, (call) => {
      if (!isMeant(call) || ++seen !== nth) return false;
      failed = call;
      return true;
    });
    work(disk, copy);
    if (!failed) return nth - 1;
    const unclosed = failed.name === 'close' ? 1 : 0;
    const where = `${code} at ${failed.name} ${failed.path}`;
    expect(disk.openDescriptors, where).toBe(unclosed);
    check(where, failed, copy);
    const isInQuarantine = failed.path.startsWith(join(copy.root, 'quarantine'));
    if (met.count(copy.root, isInQuarantine) === 0) checkRecovery(copy, where, isInQuarantine);
  }
}

const FAULTS: [string, (call: DiskCall) => boolean][] = [
  ['EIO', () => true],
  ['ENOSPC', ({ changes }) => changes],
  ['EACCES', ({ name, changes }) => changes || name === 'open'],
];

describe.each(Object.entries(SCENARIOS))('%s', (_, { spec, kept }) => {
  const prepare = (): MadeCopy => makeCopy(tempDirectory(), spec);
  const untouched = (): Map<string, string> => readTree(prepare().logRoot);
  const settledCopy = (): MadeCopy => {
    const copy = prepare();
    settle(nodeDisk, copy);
    return copy;
  };

  test.each(FAULTS)('loses nothing after %s at any operation of settle', (code, isMeant) => {
    const [before, after] = [untouched(), readTree(settledCopy().logRoot)];
    const given = [captureBaseline(prepare().directory)];
    let result: ReturnType<typeof settle> | null = null;
    const failures = forEachFailure(
      code,
      isMeant,
      prepare,
      (disk, copy) => (result = settle(disk, copy)),
      (where, failed, copy) => {
        // A read, or an open for reading, that succeeds on retry must give the undisturbed result.
        if (['read', 'open'].includes(failed.name) && !failed.changes && result?.error === null)
          expect(readTree(copy.logRoot), where).toEqual(after);
        else expect(result, where).toMatchObject({ outcome: 'failed', error: { code } });
      },
      (copy, where, isInQuarantine) => {
        expectReadable(copy, kept, where);
        if (isInQuarantine) expect(readTree(copy.logRoot), where).toEqual(before);
        expect(settle(nodeDisk, copy).error, where).toBeNull();
        // A manifest is removed before its file changes. A missing manifest is not corruption.
        expect(readTree(copy.logRoot), where).toEqual(after);
        expectConsistentSidecars(copy.directory, given, where);
        restoreAll(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(before);
      },
    );
    expect(failures).toBeGreaterThan(20);
  });

  test.each(FAULTS)('loses nothing after %s at any operation of restore', (code, isMeant) => {
    const before = untouched();
    let error: unknown = null;
    const failures = forEachFailure(
      code,
      isMeant,
      resettableFixture(settledCopy),
      (disk, copy) => {
        error = null;
        try {
          restoreAll(disk, copy);
        } catch (thrown) {
          error = thrown;
        }
      },
      (where, failed, copy) => {
        // An open for reading that succeeds on retry must give the undisturbed result.
        if (failed.name === 'open' && !failed.changes && code === 'EIO' && error === null)
          return expect(readTree(copy.logRoot), where).toEqual(before);
        expect(error, where).toBeInstanceOf(StorageError);
        expect(error, where).toMatchObject({ code, exitCode: 3 });
      },
      (copy, where) => {
        expectReadable(copy, kept, where);
        restoreAll(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(before);
      },
    );
    expect(failures).toBeGreaterThan(2);
  });

  test('produces the same result with short reads and writes', () => {
    const copy = prepare();
    const before = readTree(copy.logRoot);
    const disk = new FaultyDisk()
      .inject({ kind: 'short', bytes: 7 }, ({ name }) => name === 'write')
      .inject({ kind: 'short', bytes: 11 }, ({ name }) => name === 'read');
    expect(settle(disk, copy).error).toBeNull();
    expect(readTree(copy.logRoot)).toEqual(readTree(settledCopy().logRoot));
    restoreAll(disk, copy);
    expect(readTree(copy.logRoot)).toEqual(before);
  });
});

test('detects insufficient quarantine space before changing anything', () => {
  const copy = makeCopy(tempDirectory(), { end: 1, files: [{ base: 0, records: 3 }] });
  const before = readTree(copy.logRoot);
  const disk = new FaultyDisk();
  const full = new Proxy(disk, {
    get: (target, key: keyof Disk & keyof FaultyDisk) =>
      key === 'freeBytes' ? () => 1000 : (Reflect.get(target, key)?.bind(target) as unknown),
  });
  expect(settle(full, copy)).toMatchObject({ outcome: 'failed', error: { code: 'ENOSPC' } });
  expect(readTree(copy.logRoot)).toEqual(before);
  expect(disk.calls.some(({ name }) => name === 'write')).toBe(false);
});

test.each([
  ['is garbage', 200_000, 'trimmed'],
  ['is too large to read', 5 * 2 ** 40, 'failed'],
] as const)('handles an index that %s', (_, bytes, outcome) => {
  const { spec } = SCENARIOS['trimmed over three files'] ?? { spec: { files: [], end: 0 } };
  const copy = makeCopy(tempDirectory(), spec);
  const before = readdirSync(copy.directory);
  const sidecar = join(copy.directory, '00000000000000000000.idx');
  writeFileSync(sidecar, 'no index');
  truncateSync(sidecar, bytes);
  const result = settle(nodeDisk, copy);
  expect(result.outcome).toBe(outcome);
  if (outcome === 'trimmed') {
    expect(statSync(sidecar).size % 16).toBe(0);
    return;
  }
  expect(result.error).toMatchObject({
    code: 'EFBIG',
    message: expect.stringContaining(`${sidecar} has ${bytes} bytes`) as string,
  });
  expect(new Set(readdirSync(copy.directory))).toEqual(
    new Set([...before, '00000000000000000000.idx']),
  );
});
