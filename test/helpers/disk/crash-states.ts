import { lutimesSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { resettableFixture } from './resettable-fixture.js';
import { DiskStateCounter } from './state-counter.js';

/** A simulated power loss rewrites every file, but a plan depends on their modification times. */
export function resetTimes(directory: string): void {
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    lutimesSync(join(directory, name), 1e9, 1e9);
}

interface Crashes {
  readonly volume: string;
  /** Crashes the work at its `nth` change. Returns `false` if the work completed first. */
  readonly crashAt: (nth: number) => Promise<boolean>;
  /** The distance between crash points. */
  readonly step?: number;
}

/**
 * Like `forEachCrash`, for the asynchronous work of a plan. Each crash starts from the volume's current files.
 * Afterwards, the work is complete.
 *
 * @param check called once for each distinct state.
 * @returns the first crash point beyond the work.
 */
export async function forEachCrashState(
  { volume, crashAt, step = 1 }: Crashes,
  check: (nth: number) => Promise<void>,
): Promise<number> {
  const reset = resettableFixture(() => ({ root: volume }));
  const seen = new DiskStateCounter();
  for (let nth = 1; ; nth += step) {
    reset();
    resetTimes(volume);
    if (!(await crashAt(nth))) return nth;
    if (seen.count(volume) === 0) await check(nth);
  }
}
