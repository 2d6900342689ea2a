import type { Disk } from '../../../src/disk/disk.js';
import { StorageError } from '../../../src/errors.js';
import type { PowerLoss, Tree } from './durable-image.js';
import { CrashError, FaultyDisk, type CrashMoment, type DiskCall } from './faulty-disk.js';
import { SeenBefore } from './seen-before.js';

/** What is left of changes that no fsync followed. */
const LOSSES = {
  'process killed': null,
  'unsynced lost': { names: 'synced', keep: () => false },
  'unsynced bytes lost': { names: 'all', keep: () => false },
  'unsynced writes lost': { names: 'synced', keep: ({ kind }) => kind === 'truncate' },
  'unsynced truncations lost': { names: 'all', keep: ({ kind }) => kind === 'write' },
} as const satisfies Record<string, PowerLoss | null>;

export type Loss = keyof typeof LOSSES;

const MOMENTS: readonly CrashMoment[] = ['before'];
const WRITE_MOMENTS: readonly CrashMoment[] = ['before', 'halfway'];

export interface CrashScenario<T> {
  /** Makes a fresh starting point; called once a crash. */
  readonly prepare: () => T;
  /** The directory whose changes an fsync makes durable; its own name counts as durable. */
  readonly root: (state: T) => string;
  /** The work that crashes somewhere; must not catch `CrashError`. */
  readonly work: (disk: Disk, state: T) => void;
  /**
   * Looks at what the crash left, which must depend on nothing but that and the state. `where` describes the crash,
   * for messages; `look` counts from 0 how often the same was left before.
   */
  readonly check: (state: T, where: string, look: number) => void;
  /** How often to look at what several crashes leave alike; default: once. */
  readonly looks?: number;
  /** Kinds of loss to try; all by default. */
  readonly losses?: readonly Loss[];
}

/** The same, with a check that knows by itself what it has looked at often enough. */
type Looking<T> = Omit<CrashScenario<T>, 'check'> & {
  readonly check: (state: T, where: string) => void;
};

/**
 * Runs `work` whole, then with a crash before each operation that can change the disk and halfway through each write,
 * and lets `check` look at what each kind of loss leaves: once, where several leave the same. A crash after an
 * operation leaves what one before the next does, when `work` may have promised more.
 *
 * @returns how many crashes that stands for: before, halfway and after each operation, with each kind of loss.
 */
export function forEachCrash<T>(asked: CrashScenario<T>): number {
  const seen = new SeenBefore();
  const check = (state: T, where: string): void => {
    const look = seen.count(asked.root(state), state);
    if (look < (asked.looks ?? 1)) asked.check(state, where, look);
  };
  const scenario: Looking<T> = { ...asked, check };
  const state = scenario.prepare();
  const disk = new FaultyDisk(scenario.root(state));
  scenario.work(disk, state);
  const changes = disk.calls.filter((call) => call.changes);
  const losses = lookAtLosses(scenario, state, disk, 'after the work');

  const writes = changes.filter(({ name }) => name === 'write').length;
  for (const [index, call] of changes.entries()) {
    for (const when of call.name === 'write' ? WRITE_MOMENTS : MOMENTS) {
      crash(scenario, when, index + 1, call);
    }
  }
  return losses * (1 + 2 * changes.length + writes);
}

function crash<T>(scenario: Looking<T>, when: CrashMoment, nth: number, call: DiskCall): void {
  const state = scenario.prepare();
  const disk = new FaultyDisk(scenario.root(state));
  disk.injectAtChange({ kind: 'crash', when }, nth);
  expectCrash(() => {
    scenario.work(disk, state);
  });
  lookAtLosses(scenario, state, disk, `crash ${when} change ${nth} (${call.name} ${call.path})`);
}

/** @returns how many kinds of loss there are. */
function lookAtLosses<T>(
  { check, losses = Object.keys(LOSSES) as Loss[] }: Looking<T>,
  state: T,
  disk: FaultyDisk,
  where: string,
): number {
  // What a check notes in it is of no concern to the next one.
  const states = losses.map(() => structuredClone(state));
  const seen: Tree[] = [];
  for (const [index, name] of losses.entries()) {
    const loss = LOSSES[name];
    const left = loss && disk.losePower(loss, seen);
    if (left) seen.push(left);
    if (left || !loss) check(states[index] ?? state, `${name}, ${where}`);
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

/** The code of the `StorageError` that `work` throws; anything else is thrown on. */
export function storageCode(work: () => unknown): string | null {
  try {
    work();
  } catch (error) {
    if (error instanceof StorageError) return error.code;
    throw error;
  }
  return null;
}
