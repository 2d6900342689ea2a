import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { RepairResult } from '../../../src/operations/repair/repair-result.js';
import { repair } from '../../../src/operations/repair/repair.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { NO_RECONSTRUCTION } from '../../../src/policy/segment/model/reconstructed-record.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { frames } from '../../helpers/clusters/copies.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import {
  SEGMENT,
  rotIn,
  writeActive,
  writeCopy,
  writeSealed,
} from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import {
  expectConsistentSidecars,
  captureBaseline,
} from '../../helpers/records/sidecar-consistency.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { select } from '../../helpers/selection.js';

function run(
  disk: Disk,
  place: string,
  apply = true,
  quarantine: string | null = 'kept',
): Promise<RepairResult> {
  const request = {
    nodes: ['n1', 'n2'].map((node) => ({ node: `malachi@${node}`, root: join(place, node) })),
    metadata: [join(place, 'topics.json')],
    segments: [],
    donors: [],
    prefer: null,
    without: [],
    reconstruction: NO_RECONSTRUCTION,
    maxMend: null,
    apply,
    quarantine: quarantine === null ? null : join(place, quarantine),
    out: null,
    yes: true,
    assumeStopped: true,
    ignoreFormat: false,
  };
  return repair(withoutProcesses(disk), request, {
    onInterrupt: () => () => undefined,
    unseen: () => undefined,
    runner: inProcessRunner(disk),
  });
}

/** Two copies that need each other's records. */
function corruptPair(): string {
  const place = tempDirectory();
  writeCopy(join(place, 'n1'), [
    { from: 0, to: 4, damage: rotIn(0, 2) },
    { from: 4, to: 9 },
  ]);
  writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 5) }]);
  writeSealed(place, 0, 9);
  return place;
}

/** Out-of-sync copies of an active segment: one ends at a sealed file, the other mid-write. */
function outOfSyncPair(): string {
  const place = tempDirectory();
  const first = writeCopy(join(place, 'n1'), [{ from: 0, to: 4 }], { fenced: true });
  writeFileSync(join(first, `${'0'.repeat(20)}.sealed`), '');
  const torn = (bytes: Buffer): Buffer => Buffer.concat([bytes, frames(9, 10).subarray(0, 30)]);
  const second = writeCopy(join(place, 'n2'), [{ from: 2, to: 9, damage: torn }]);
  writeFileSync(join(second, 'SETTLED'), '');
  writeActive(place, ['malachi@n1', 'malachi@n2']);
  return place;
}

it.each([
  { what: 'repaired', make: corruptPair },
  { what: 'in sync', make: outOfSyncPair },
])('leaves both copies $what after a crash at any operation and a rerun', async ({ make }) => {
  const original = make();
  const place = tempDirectory();
  const reset = (): void => {
    rmSync(place, { recursive: true, force: true });
    cpSync(original, place, { recursive: true });
  };
  reset();
  const counting = new FaultyDisk();
  expect((await run(counting, place)).summary.mended).toBe(2);
  const { changes } = counting;
  expect(changes).toBeGreaterThan(20);
  for (let nth = 1; nth <= changes; nth++) {
    reset();
    const disk = new FaultyDisk();
    disk.injectAtChange({ kind: 'crash', when: nth % 2 ? 'after' : 'before' }, nth);
    await expect(run(disk, place)).rejects.toThrow(CrashError);
    // The locks belong to this process, which is still alive.
    for (const root of ['n1', 'n2'].map((node) => join(place, node))) {
      for (const name of readdirSync(root)) if (name.includes('lock')) rmSync(join(root, name));
    }
    const hasStarted = ['n1', 'n2'].some((node) =>
      existsSync(join(place, node, SEGMENT, 'REPAIRING')),
    );
    const announced = hasStarted ? await run(nodeDisk, place, false) : null;
    const { summary } = await run(nodeDisk, place);
    if (announced) expect([summary, nth]).toEqual([announced.summary, nth]);
    expect([summary.mended + summary.whole, nth]).toEqual([2, nth]);
    for (const node of ['n1', 'n2']) {
      expect(storedBytes(join(place, node, SEGMENT)).equals(frames(0, 9))).toBe(true);
    }
  }
});

/** Two overlapping files. One record is intact only in the file that must end before it. */
function overlappingFiles(): string {
  const place = tempDirectory();
  writeCopy(join(place, 'n1'), [
    { from: 0, to: 6 },
    { from: 4, to: 9, damage: rotIn(4, 5) },
  ]);
  writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 5) }]);
  writeSealed(place, 0, 9);
  return place;
}

it.each<[string, string | null]>([
  ['with the same quarantine', 'kept'],
  ['with another quarantine', 'other'],
  ['without a quarantine', null],
  ['after restoring', 'restore'],
])('loses no record of overlapping files after any crash and a rerun %s', async (_, next) => {
  const original = overlappingFiles();
  const given = ['n1', 'n2'].map((node) => captureBaseline(join(original, node, SEGMENT)));
  const place = tempDirectory();
  const reset = (): void => {
    rmSync(place, { recursive: true, force: true });
    cpSync(original, place, { recursive: true });
  };
  // A first run without a quarantine leaves no backup for the rerun to find or miss.
  for (const first of select(['kept', null], (one) => one === 'kept' || next === null)) {
    reset();
    const counting = new FaultyDisk();
    expect((await run(counting, place, true, first)).summary.mended).toBe(2);
    const changes = counting.calls.filter((call) => call.changes);
    for (let nth = 1; nth <= changes.length; nth++) {
      // A kill after a sync leaves the same files as a kill after the change before it.
      if (changes[nth - 1]?.name.startsWith('sync')) continue;
      reset();
      const where = `killed at ${nth}, which kept ${first ?? 'nothing'}`;
      const disk = new FaultyDisk().injectAtChange({ kind: 'crash', when: 'after' }, nth);
      await expect(run(disk, place, true, first)).rejects.toThrow(CrashError);
      for (const root of ['n1', 'n2'].map((node) => join(place, node))) {
        for (const name of readdirSync(root)) if (name.includes('lock')) rmSync(join(root, name));
        expectConsistentSidecars(join(root, SEGMENT), given, where);
      }
      if (next === 'restore') {
        const entries = existsSync(join(place, 'kept')) ? [join(place, 'kept')] : [];
        const options = { apply: true, assumeStopped: true };
        await restoreEntries(withoutProcesses(nodeDisk), entries, options);
      }
      const { segments } = await run(nodeDisk, place, true, next);
      expect([segments[0]?.missing, where]).toEqual([[], where]);
      for (const node of ['n1', 'n2']) {
        const stored = storedBytes(join(place, node, SEGMENT));
        expect(stored.equals(frames(0, 9)), `${node}, ${where}`).toBe(true);
        expectConsistentSidecars(join(place, node, SEGMENT), [], `mended, ${where}`);
        const names = readdirSync(join(place, node, SEGMENT));
        expect(names.filter((name) => /malachi-|ING$/.test(name))).toEqual([]);
      }
    }
  }
});
