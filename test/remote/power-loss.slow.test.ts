import { describe, expect, test } from 'vitest';
import { forEachCrashState } from '../helpers/disk/crash-states.js';
import { LOSSES } from '../helpers/disk/crashes.js';
import type { Fault, FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { SEEDS } from '../helpers/disk/reorderings.js';
import { readTree } from '../helpers/disk/tree.js';
import { damagedHost } from '../helpers/remote/damaged-host.js';

const CRASH: Fault = { kind: 'crash', when: 'before' };

describe.each(['unsynced lost', 'unsynced bytes lost'] as const)('power loss: %s', (name) => {
  const loss = LOSSES[name];
  // Both models would add the same reorderings.
  const crashes = { fault: CRASH, loss, seeds: name === 'unsynced lost' ? SEEDS : [] };

  test('keeps a finished install and a finished undo', async () => {
    const { fail, original, repaired, volume, root } = await damagedHost();
    const logsOf = (tree: Map<string, string>) =>
      [...tree].filter(([path]) => path.startsWith('data'));
    await fail('apply', CRASH, Infinity, loss);
    expect(readTree(root)).toEqual(repaired);
    await fail('undo', CRASH, Infinity, loss);
    expect(logsOf(readTree(volume))).toEqual(logsOf(original));
  });

  test('resumes an install from any point', async () => {
    const { run, runFaulty, volume, repaired, root } = await damagedHost();
    const before = readTree(root);
    const work = (disk: FaultyDisk) => runFaulty('apply', disk);
    const changes = await forEachCrashState({ ...crashes, volume, work }, async (nth) => {
      await run('apply');
      expect(readTree(root), `change ${nth}`).toEqual(repaired);
      await run('undo');
      expect(readTree(root), `change ${nth}`).toEqual(before);
    });
    expect(changes).toBeGreaterThan(50);
  });

  test('resumes an undo from any point', async () => {
    const { run, runFaulty, volume, root } = await damagedHost();
    const before = readTree(root);
    await run('apply');
    const work = (disk: FaultyDisk) => runFaulty('undo', disk);
    const changes = await forEachCrashState({ ...crashes, volume, work }, async (nth) => {
      await run('undo');
      expect(readTree(root), `change ${nth}`).toEqual(before);
      await run('apply');
    });
    expect(changes).toBeGreaterThan(30);
  });
});
