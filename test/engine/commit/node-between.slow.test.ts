import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { latestFirst, readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import {
  NODE_RUNS,
  expectNoneLost,
  nullIfRefused,
  runNode,
  readableRecords,
} from '../../helpers/clusters/node-run.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { goldenCopy, recoverCopy, type CopyInRoot } from '../../helpers/operations/recovering.js';
import { reindexCopy } from '../../helpers/operations/reindexing.js';
import { SCENARIOS, settle } from '../../helpers/operations/settling.js';
import { resettableFixture } from '../../helpers/disk/resettable-fixture.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { restoreLocked } from '../../helpers/operations/locking.js';

/*
 * Kills a change at every step, lets the node append records, then resumes the change. Every record
 * that the node left must survive.
 */

interface Work<T extends CopyInRoot> {
  readonly prepare: () => T;
  readonly run: (disk: Disk, copy: T) => unknown;
}

/** Restores every restorable entry, newest first. */
function undoAll(disk: Disk, { root }: CopyInRoot): void {
  const quarantine = join(root, 'quarantine');
  const entries = existsSync(quarantine) ? readdirSync(quarantine) : [];
  const whole = entries.map((name) => join(quarantine, name));
  const found = whole
    .filter((entry) => existsSync(join(entry, 'manifest.json')))
    .map((entry) => ({ entry, manifest: readManifest(nodeDisk, entry) }));
  for (const { entry, manifest } of found.sort(latestFirst)) {
    nullIfRefused(() => restoreLocked(withoutProcesses(disk), entry, manifest));
  }
}

/** Checks that no record is lost when the work is rerun after a crash and a node restart. */
function expectNoRecordLost<T extends CopyInRoot>({ prepare, run }: Work<T>): void {
  let appended = 0;
  forEachCrash<T>({
    prepare,
    root: ({ root }) => root,
    work: (disk, copy) => void run(disk, copy),
    looks: NODE_RUNS.length,
    check: (copy, where, look) => {
      const before = readableRecords(copy.directory).length;
      runNode(copy.directory, NODE_RUNS[look] ?? {});
      const records = readableRecords(copy.directory);
      if (records.length > before) appended++;
      for (const [step, goOn] of [run, undoAll, run].entries()) {
        nullIfRefused(() => goOn(nodeDisk, copy));
        expectNoneLost(records, copy, `${where}, then step ${step + 1}`);
      }
    },
  });
  expect(appended).toBeGreaterThan(10);
}

const golden = (name: string, change?: (copy: CopyInRoot) => void) => (): CopyInRoot => {
  const found = goldenCases.find((one) => one.name === name);
  if (!found) throw new Error(`no golden case ${name}`);
  const copy = goldenCopy(tempDirectory(), found);
  change?.(copy);
  return copy;
};

describe('recover', () => {
  test.each([
    ['torn-payload', 0],
    ['torn-payload', 4096],
    ['torn-prealloc-payload', 8192],
    ['rot-length-up', 0],
    ['rot-length-up', 4096],
  ])('loses no records in %s with preallocation of %i', (name, preallocBytes) => {
    const options = { preallocBytes, discardRecoverable: true };
    expectNoRecordLost({
      prepare: golden(name),
      run: (disk, copy) => recoverCopy(disk, copy, options),
    });
  });
});

const scenario = (name: string) => (): MadeCopy => {
  const { spec } = SCENARIOS[name] ?? { spec: { files: [], end: 0 } };
  return makeCopy(tempDirectory(), spec);
};

describe.each(['trimmed over three files', 'fenced, with a blank and a torn tail', 'short'])(
  'a copy that is %s',
  (name) => {
    test('loses no records during settle', () => {
      expectNoRecordLost({ prepare: scenario(name), run: settle });
    });

    test('loses no records during restore', () => {
      const prepare = resettableFixture(() => {
        const copy = scenario(name)();
        expect(settle(nodeDisk, copy).error).toBeNull();
        return copy;
      });
      expectNoRecordLost({ prepare, run: undoAll });
    });
  },
);

test('loses no records during reindex', () => {
  const corruptIndex = ({ directory }: CopyInRoot): void => {
    const log = readdirSync(directory).find((name) => name.endsWith('.log')) ?? '';
    writeFileSync(join(directory, log.replace('.log', '.idx')), 'no index at all!');
  };
  expectNoRecordLost({
    prepare: golden('five-records', corruptIndex),
    run: (disk, copy) => reindexCopy(disk, copy, null),
  });
});
