import type { Disk } from '../../../src/disk/disk.js';
import { StorageError } from '../../../src/errors.js';
import type { PowerLoss, Tree } from './durable-image.js';
import { CrashError, FaultyDisk, type CrashMoment, type DiskCall } from './faulty-disk.js';
import { failedAt, reorderings } from './reorderings.js';
import { DiskStateCounter } from './state-counter.js';

/** Loss models: which unsynced changes survive a crash. */
export const LOSSES = {
  'process killed': null,
  'unsynced lost': { names: 'synced', keep: () => false },
  'unsynced bytes lost': { names: 'all', keep: () => false },
  'unsynced writes lost': { names: 'synced', keep: ({ kind }) => kind === 'truncate' },
  'unsynced truncations lost': { names: 'all', keep: ({ kind }) => kind === 'write' },
} as const satisfies Record<string, PowerLoss | null>;

type Loss = keyof typeof LOSSES;

const MOMENTS: readonly CrashMoment[] = ['before'];
const WRITE_MOMENTS: readonly CrashMoment[] = ['before', 'halfway'];

export interface CrashScenario<T> {
  /** Creates the initial state. Called once per crash. */
  readonly prepare: () => T;
  /** The directory to track for durability. Its own directory entry is assumed durable. */
  readonly root: (state: T) => string;
  /** The operation to crash. Must not catch `CrashError`. */
  readonly work: (disk: Disk, state: T) => void;
  /**
   * Checks the files after a crash. Must depend only on the files and `state`. `where` describes
   * the crash for assertion messages. `look` counts earlier identical outcomes.
   */
  readonly check: (state: T, where: string, look: number) => void;
  /** Maximum number of checks per distinct outcome. Defaults to 1. */
  readonly looks?: number;
  /** Loss models to apply. Defaults to all. Any power loss among them adds the `reorderings`. */
  readonly losses?: readonly Loss[];
  /** The seeds of the `reorderings`. Defaults to `SEEDS`. */
  readonly seeds?: readonly number[];
}

/** A scenario whose `check` already skips duplicate outcomes. */
type DeduplicatedScenario<T> = Omit<CrashScenario<T>, 'check'> & {
  readonly check: (state: T, where: string) => void;
};

/**
 * Runs `work` to completion, then crashes it before each mutating operation and halfway through
 * each write. Calls `check` on each distinct outcome of each loss model and of the `reorderings`.
 * A crash after an operation needs no separate run: crashing before the next one leaves the same
 * files, with at least as much acknowledged.
 *
 * @returns the number of crash points covered, multiplied by the number of loss models.
 */
export function forEachCrash<T>(asked: CrashScenario<T>): number {
  const seen = new DiskStateCounter();
  const check = (state: T, where: string): void => {
    const look = seen.count(asked.root(state), state);
    if (look < (asked.looks ?? 1)) asked.check(state, where, look);
  };
  const scenario: DeduplicatedScenario<T> = { ...asked, check };
  const state = scenario.prepare();
  const disk = new FaultyDisk(scenario.root(state));
  scenario.work(disk, state);
  const changes = disk.calls.filter((call) => call.changes);
  const losses = checkLossModels(scenario, state, disk, 'after the work');

  const writes = changes.filter(({ name }) => name === 'write').length;
  for (const [index, call] of changes.entries()) {
    for (const when of call.name === 'write' ? WRITE_MOMENTS : MOMENTS) {
      crash(scenario, when, index + 1, call);
    }
  }
  return losses * (1 + 2 * changes.length + writes);
}

function crash<T>(
  scenario: DeduplicatedScenario<T>,
  when: CrashMoment,
  nth: number,
  call: DiskCall,
): void {
  const state = scenario.prepare();
  const disk = new FaultyDisk(scenario.root(state));
  disk.injectAtChange({ kind: 'crash', when }, nth);
  expectCrash(() => {
    scenario.work(disk, state);
  });
  checkLossModels(scenario, state, disk, `crash ${when} change ${nth} (${call.name} ${call.path})`);
}

/** @returns the number of loss models. */
function checkLossModels<T>(
  { check, seeds, looks = 1, losses = Object.keys(LOSSES) as Loss[] }: DeduplicatedScenario<T>,
  state: T,
  disk: FaultyDisk,
  where: string,
): number {
  // Clone the state because a check may mutate it.
  const crashed = structuredClone(state);
  const seen: Tree[] = [];
  for (const name of losses) {
    const loss = LOSSES[name];
    const left = loss && disk.losePower(loss, seen);
    if (left) seen.push(left);
    if (left || !loss) check(structuredClone(crashed), `${name}, ${where}`);
  }
  if (seen.length === 0) return losses.length;
  // The look of an outcome depends on the outcomes of the other seeds.
  for (const { loss, description } of reorderings(disk, seeds, { needsAllSeeds: looks > 1 })) {
    const left = disk.losePower(loss, seen);
    if (!left) continue;
    seen.push(left);
    try {
      check(structuredClone(crashed), where);
    } catch (error) {
      throw failedAt(error, `${where}, ${description}`);
    }
  }
  return losses.length;
}

function expectCrash(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof CrashError) return;
    throw error;
  }
  throw new Error('the work swallowed its crash');
}

/** Returns the code of the `StorageError` thrown by `work`, if any. Rethrows other errors. */
export function storageCode(work: () => unknown): string | null {
  try {
    work();
  } catch (error) {
    if (error instanceof StorageError) return error.code;
    throw error;
  }
  return null;
}
