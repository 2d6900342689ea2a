import { lutimesSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { PowerLoss } from './durable-image.js';
import { FaultyDisk, type Fault } from './faulty-disk.js';
import { failedAt, reorderings } from './reorderings.js';
import { resettableFixture } from './resettable-fixture.js';
import { DiskStateCounter } from './state-counter.js';

/** A simulated power loss rewrites every file, but a plan depends on their modification times. */
export function resetTimes(directory: string): void {
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    lutimesSync(join(directory, name), 1e9, 1e9);
}

/** The lock of a dead process would be taken over. This process is still alive. */
export function removeLocks(directory: string): void {
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    if (name.includes('.lock.')) rmSync(join(directory, name));
}

interface Crashes {
  readonly volume: string;
  /** The work to crash. It must not reject because of the crash. */
  readonly work: (disk: FaultyDisk) => Promise<unknown>;
  /** Defaults to a crash before the change. */
  readonly fault?: Fault;
  /** `null` if only the process is killed. */
  readonly loss: PowerLoss | null;
  /** The seeds of the `reorderings`, which only a power loss has. Defaults to `SEEDS`. */
  readonly seeds?: readonly number[];
  /** The distance between crash points. */
  readonly step?: number;
}

/**
 * Like `forEachCrash`, for asynchronous work such as a plan. Each crash starts from the volume's current files.
 * Afterwards, the work is complete.
 *
 * @param check called once for each distinct state.
 * @returns the first crash point beyond the work.
 */
export async function forEachCrashState(
  crashes: Crashes,
  check: (nth: number) => Promise<void>,
): Promise<number> {
  const { volume, work, loss, seeds, step = 1 } = crashes;
  const { fault = { kind: 'crash', when: 'before' } } = crashes;
  const reset = resettableFixture(() => ({ root: volume }));
  const seen = new DiskStateCounter();
  const restart = (disk: FaultyDisk, after: PowerLoss | null): void => {
    if (after) {
      disk.losePower(after);
      resetTimes(volume);
    }
    removeLocks(volume);
  };
  for (let nth = 1; ; nth += step) {
    reset();
    resetTimes(volume);
    const disk = new FaultyDisk(loss ? volume : undefined).injectAtChange(fault, nth);
    await work(disk);
    const isComplete = disk.changes < nth;
    if (!isComplete) {
      restart(disk, loss);
      if (seen.count(volume) === 0) await check(nth);
    }
    for (const reordering of loss ? reorderings(disk, seeds) : []) {
      restart(disk, reordering.loss);
      if (seen.count(volume) > 0) continue;
      await check(nth).catch((error: unknown) => {
        throw failedAt(error, `crash at change ${nth}, ${reordering.description}`);
      });
    }
    if (!isComplete) continue;
    restart(disk, loss);
    return nth;
  }
}
