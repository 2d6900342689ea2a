import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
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
import { readTree } from '../../helpers/disk/tree.js';
import { resettableFixture } from '../../helpers/disk/resettable-fixture.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

describe.each(Object.entries(SCENARIOS))('%s', (_, { spec, outcome, kept }) => {
  const prepare = (): MadeCopy => makeCopy(tempDirectory(), spec);
  const untouched = (): Map<string, string> => readTree(prepare().logRoot);
  const settled = (): Map<string, string> => {
    const copy = prepare();
    expect(settle(nodeDisk, copy)).toMatchObject({ outcome, error: null });
    return readTree(copy.logRoot);
  };

  const made = () => [captureBaseline(prepare().directory)];

  test('leaves a readable log and finishes on a rerun after any crash during settle', () => {
    const [before, after] = [untouched(), settled()];
    const given = made();
    const crashes = forEachCrash<MadeCopy>({
      prepare,
      root: ({ root }) => root,
      work: (disk, copy) => settle(disk, copy),
      check: (copy, where) => {
        expectReadable(copy, kept, where);
        expectConsistentSidecars(copy.directory, given, where);
        expect(settle(nodeDisk, copy).error, where).toBeNull();
        expectConsistentSidecars(copy.directory, given, `after one more run: ${where}`);
        expect(readTree(copy.logRoot), where).toEqual(after);
        restoreAll(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(before);
      },
    });
    expect(crashes).toBeGreaterThan(200);
  });

  test('preserves the files needed to resume an interrupted repair', () => {
    const copy = prepare();
    writeFileSync(join(copy.directory, 'REPAIRING'), '/quarantine/entry');
    writeFileSync(join(copy.directory, '00000000000000000000.log.malachi-new'), 'ready');
    const before = readTree(copy.logRoot);
    expect(settle(nodeDisk, copy)).toMatchObject({
      outcome: 'refused',
      error: { code: 'EUNFINISHED' },
    });
    expect(readTree(copy.logRoot)).toEqual(before);
  });

  test('can roll back an interrupted settle', () => {
    const before = untouched();
    forEachCrash<MadeCopy>({
      prepare,
      root: ({ root }) => root,
      work: (disk, copy) => settle(disk, copy),
      check: (copy, where) => {
        restoreAll(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(before);
      },
    });
  });

  test('leaves a readable log and finishes on a rerun after any crash during restore', () => {
    const [before, after] = [untouched(), settled()];
    const given = made();
    const crashes = forEachCrash<MadeCopy>({
      prepare: resettableFixture(() => {
        const copy = prepare();
        settle(nodeDisk, copy);
        return copy;
      }),
      root: ({ root }) => root,
      work: restoreAll,
      check: (copy, where) => {
        expectReadable(copy, kept, where);
        expectConsistentSidecars(copy.directory, given, where);
        const isHalfway = existsSync(join(copy.directory, 'RESTORING'));
        if (isHalfway) expect(settle(nodeDisk, copy).error?.code, where).toBe('EUNFINISHED');
        restoreAll(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(before);
        settle(nodeDisk, copy);
        expect(readTree(copy.logRoot), where).toEqual(after);
        expectConsistentSidecars(copy.directory, given, `settled again: ${where}`);
      },
    });
    expect(crashes).toBeGreaterThan(20);
  });
});
