import { join } from 'node:path';
import { expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { LOSSES } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { resettableFixture } from '../../helpers/disk/resettable-fixture.js';
import { readTree } from '../../helpers/disk/tree.js';
import { forEachCrashState, removeLocks, resetTimes } from '../../helpers/disk/crash-states.js';
import { N1, pathsBelow, remove } from '../../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../../helpers/raft/rebuild.js';
import { HAS_CHOSEN_SEEDS, seeds } from '../../helpers/seeds.js';
import { IS_FULL } from '../../helpers/selection.js';

const SINGLE = 'single-hostname-changed';
/** The volumes, the first path on n1 to remove, and the choices of the plan. */
const STATES = {
  damaged: ['intact', /names\.dets$/, {}],
  missing: ['intact', /^ra$/, {}],
  salvaged: [SINGLE, /^ra$/, { salvageRaft: true }],
  renamed: [SINGLE, null, { renameNodes: [{ from: N1, to: 'malachi@3f9c2a7b1d04' }] }],
} as const;

/** Only n1 needs a new directory. */
async function oneNode(state: keyof typeof STATES, isCrossDevice: boolean) {
  const [name, lost, choices] = STATES[state];
  const { root, hosts } = remoteVolumes(name);
  const volume = join(root, 'n1');
  if (lost) remove(String(pathsBelow(volume, lost)[0]));
  resetTimes(volume);
  await hosts.plan({ rebuildRaft: true, ...choices });
  const diskOf = (disk: FaultyDisk) =>
    overlay(withoutProcesses(disk), {
      copyAccessList: () => undefined,
      rename: (from, to) => {
        if (isCrossDevice && from.includes('quarantine') !== to.includes('quarantine'))
          throw new StorageError('EXDEV', from, 'another file system');
        disk.rename(from, to);
      },
    });
  const runOn = (goal: 'apply' | 'undo', disk: FaultyDisk) => {
    hosts.disks.set(N1, diskOf(disk));
    return hosts.run(goal);
  };
  /** Completes a run, and then loses power. */
  const run = async (goal: 'apply' | 'undo'): Promise<void> => {
    const disk = new FaultyDisk(volume);
    const { errors } = await runOn(goal, disk);
    disk.losePower(LOSSES['unsynced lost']);
    resetTimes(volume);
    removeLocks(volume);
    expect(errors).toEqual([]);
  };
  const raft = () => [...readTree(volume)].filter(([path]) => path.startsWith('ra'));
  return { run, runOn, raft, volume };
}

/** Most changes create files in a directory that is not in use yet, so CI samples them. */
const STEP = Number(process.env['CRASH_STEP'] ?? 7);
/** Each check runs three whole plans. The default run reorders the swap in `swap-raft.test.ts` instead. */
const REORDERING_SEEDS = IS_FULL || HAS_CHOSEN_SEEDS ? seeds(1) : [];

test.each([
  ['damaged', false],
  ['missing', false],
  ['damaged', true],
  ['salvaged', false],
  ['renamed', false],
] as const)(
  'survives a power loss for %s state (other file system: %s)',
  async (state, isCrossDevice) => {
    const { run, runOn, raft, volume } = await oneNode(state, isCrossDevice);
    const before = raft();
    await run('apply');
    const after = raft();
    expect(after).not.toEqual(before);
    const crashesOf = (goal: 'apply' | 'undo') => ({
      volume,
      step: STEP,
      seeds: REORDERING_SEEDS,
      loss: LOSSES['unsynced lost'],
      work: (disk: FaultyDisk) => runOn(goal, disk),
    });
    await forEachCrashState(crashesOf('undo'), async (nth) => {
      await run('undo');
      expect(raft(), `undo, change ${nth}`).toEqual(before);
      await run('apply');
    });
    const changes = await forEachCrashState(crashesOf('apply'), async (nth) => {
      // An interrupted run can be resumed or undone.
      const interrupt = resettableFixture(() => ({ root: volume }));
      await run('undo');
      expect(raft(), `undo of change ${nth}`).toEqual(before);
      interrupt();
      resetTimes(volume);
      await run('apply');
      expect(raft(), `apply, change ${nth}`).toEqual(after);
      await run('undo');
      expect(raft(), `apply and undo, change ${nth}`).toEqual(before);
    });
    expect(changes).toBeGreaterThan(50);
  },
);
