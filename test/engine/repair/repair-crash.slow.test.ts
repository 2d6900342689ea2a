import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { frames, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import {
  REPAIR_SCENARIOS,
  logsOf,
  makeBroken,
  repairScenarioCopy,
} from '../../helpers/operations/repair-scenarios.js';
import { expectReadable, restoreAll } from '../../helpers/operations/settling.js';
import { DiskStateCounter } from '../../helpers/disk/state-counter.js';
import {
  expectConsistentSidecars,
  captureBaseline,
} from '../../helpers/records/sidecar-consistency.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Restore keeps a directory created before the quarantine entry: it could belong to a node. */
function restorable({ root, logRoot, segment }: MadeCopy, files: Map<string, string>) {
  const hasEntry = [...readTree(root).keys()].some((name) => name.endsWith('manifest.json'));
  const directory = readTree(logRoot).get(segment);
  return hasEntry || directory === undefined ? files : new Map(files).set(segment, directory);
}

describe.each(Object.entries(REPAIR_SCENARIOS))('%s', (_, scenario) => {
  const prepare = (): MadeCopy => makeBroken(tempDirectory(), scenario);
  const filesOf = ({ logRoot }: MadeCopy): Map<string, string> => readTree(logRoot);
  /** Snapshots of all files and of the log files, before and after the repair. */
  const states = () => {
    const [broken, mended] = [prepare(), prepare()];
    const { entry } = repairScenarioCopy(nodeDisk, mended, scenario);
    return {
      mended,
      entry,
      before: filesOf(broken),
      after: filesOf(mended),
      old: logsOf(broken),
      fresh: logsOf(mended),
    };
  };

  test('leaves exactly the expected records in the repaired copy', () => {
    const { mended, entry, after, fresh } = states();
    expect(entry).toMatch(/quarantine/);
    expect(Buffer.concat([...fresh.values()]).equals(frames(0, scenario.end))).toBe(true);
    expectReadable(mended, scenario.end, 'mended');
    expect(existsSync(join(mended.directory, 'SEALED'))).toBe(scenario.active !== true);
    expect([...after.keys()].filter((name) => /malachi|REPAIRING|SETTLED/.test(name))).toEqual([]);
  });

  test('a second run changes nothing', () => {
    const { after } = states();
    const copy = prepare();
    repairScenarioCopy(nodeDisk, copy, scenario);
    const writes = new FaultyDisk();
    expect(repairScenarioCopy(writes, copy, scenario).entry).toBe(null);
    expect(filesOf(copy)).toEqual(after);
  });

  test('restores the original copy byte for byte', () => {
    const { before } = states();
    const copy = prepare();
    repairScenarioCopy(nodeDisk, copy, scenario);
    restoreAll(nodeDisk, copy);
    expect(filesOf(copy)).toEqual(before);
  });

  test('replaces each log file atomically and finishes on a rerun after any crash', () => {
    const { before, after, old, fresh } = states();
    const given = [captureBaseline(prepare().directory)];
    const looks = forEachCrash<MadeCopy>({
      prepare,
      root: ({ root }) => root,
      work: (disk, copy) => repairScenarioCopy(disk, copy, scenario),
      check: (copy, where) => {
        for (const [name, bytes] of logsOf(copy)) {
          const known = [old.get(name), fresh.get(name)].some((one) => one?.equals(bytes));
          expect(known, `${name}, ${where}`).toBe(true);
        }
        expectConsistentSidecars(copy.directory, given, where);
        const original = restorable(copy, before);
        repairScenarioCopy(nodeDisk, copy, scenario);
        expectConsistentSidecars(copy.directory, given, `after one more run: ${where}`);
        expect(filesOf(copy), where).toEqual(after);
        restoreAll(nodeDisk, copy);
        expect(filesOf(copy), where).toEqual(original);
      },
    });
    expect(looks).toBeGreaterThan(100);
  });

  test('can be rolled back immediately after a crash at any step', () => {
    const { before } = states();
    forEachCrash<MadeCopy>({
      prepare,
      losses: ['process killed', 'unsynced lost'],
      root: ({ root }) => root,
      work: (disk, copy) => repairScenarioCopy(disk, copy, scenario),
      check: (copy, where) => {
        restoreAll(nodeDisk, copy);
        const left = filesOf(copy);
        // Ignore temporary files from a run that was killed before the backup.
        for (const name of left.keys()) if (/\.malachi-(new|tmp)$/.test(name)) left.delete(name);
        if (scenario.spec === null) left.delete(copy.segment);
        const wanted = new Map(before);
        expect(left, where).toEqual(wanted);
      },
    });
  });

  test.each(['EIO', 'ENOSPC'])('finishes on a rerun after %s at any operation', (code) => {
    const { before, after } = states();
    const whole = new FaultyDisk();
    repairScenarioCopy(whole, prepare(), scenario);
    const seen = new DiskStateCounter();
    for (let nth = 1; nth <= whole.changes; nth++) {
      const copy = prepare();
      const disk = new FaultyDisk().injectAtChange({ kind: 'fail', code }, nth);
      try {
        repairScenarioCopy(disk, copy, scenario);
      } catch (error) {
        expect(error).toMatchObject({ code });
      }
      expect(disk.openDescriptors).toBe(0);
      if (seen.count(copy.root) > 0) continue;
      const original = restorable(copy, before);
      repairScenarioCopy(nodeDisk, copy, scenario);
      expect(filesOf(copy), `failed change ${nth}`).toEqual(after);
      restoreAll(nodeDisk, copy);
      expect(filesOf(copy), `failed change ${nth}`).toEqual(original);
    }
    expect(whole.changes).toBeGreaterThan(10);
  });

  test('changes nothing if the disk fills while writing new files or the quarantine', () => {
    const { before } = states();
    for (const place of ['.malachi-new', 'quarantine', 'REPAIRING']) {
      const copy = prepare();
      const disk = new FaultyDisk().inject(
        { kind: 'fail', code: 'ENOSPC' },
        (call) => call.name === 'write' && call.path.includes(place),
      );
      expect(() => repairScenarioCopy(disk, copy, scenario)).toThrow(
        expect.objectContaining({ code: 'ENOSPC' }) as Error,
      );
      expect(filesOf(copy), place).toEqual(before);
    }
  });
});

test('preserves a pre-existing empty directory wherever restore is killed', () => {
  const scenario = { spec: null, end: 5, bases: [0] };
  forEachCrash<MadeCopy>({
    prepare: () => {
      const copy = makeBroken(tempDirectory(), scenario);
      mkdirSync(copy.directory);
      repairScenarioCopy(nodeDisk, copy, scenario);
      return copy;
    },
    root: ({ root }) => root,
    work: restoreAll,
    check: (copy, where) => {
      restoreAll(nodeDisk, copy);
      expect(readdirSync(copy.directory), where).toEqual([]);
    },
  });
});
