/*
 * Creations, removals and renames can reach the disk in any order until their directory is fsynced.
 * At each crash point, each seed selects one subset of them that survives the power loss. The tests also keep
 * none of them, and all of them. A rename stays atomic, and changes to the same name stay in order.
 */
import { randomFrom, type Random } from '../records/random.js';
import { FIRST_SEED, seeds } from '../seeds.js';
import { IS_FULL } from '../selection.js';
import type { NameChange, PowerLoss } from './durable-image.js';
import type { FaultyDisk } from './faulty-disk.js';

export const SEEDS = seeds(IS_FULL ? 6 : 1);
/** For a small scenario. Enough to draw every subset of three changes. */
export const MANY_SEEDS = seeds(64);
/** A seed gives up after this many draws. If every change needs the previous one, no draw can succeed. */
const MAX_DRAWS = 20;

export interface Reordering {
  readonly loss: PowerLoss;
  /** Lists the changes that survived and those that did not, and says how to reproduce the outcome. */
  readonly description: string;
}

/**
 * Returns distinct power losses in which a change survives although an earlier change does not.
 * Unsynced file contents are lost with an odd seed, and survive with an even seed.
 *
 * @param options.needsAllSeeds whether a failure may not recur with its seed alone.
 */
export function reorderings(
  disk: FaultyDisk,
  chosenSeeds: readonly number[] = SEEDS,
  { needsAllSeeds = false } = {},
): Reordering[] {
  const changes = disk.unsyncedNames;
  const found = new Map<string, Reordering>();
  for (const seed of changes.length > 1 ? chosenSeeds : []) {
    const names = drawSurvivors(changes, randomFrom(seed * 100_003 + disk.changes));
    if (!names) continue;
    const keepsBytes = seed % 2 === 0;
    const outcome = [
      `unsynced bytes ${keepsBytes ? 'kept' : 'lost'}`,
      ...changes.map((change) => `${names.has(change) ? 'kept' : 'lost'}: ${change.description}`),
    ].join('\n  ');
    if (found.has(outcome)) continue;
    const [first, count] = needsAllSeeds ? [FIRST_SEED, chosenSeeds.length] : [seed, 1];
    found.set(outcome, {
      loss: { names, keep: () => keepsBytes },
      description: `reproduce with TEST_FIRST_SEED=${first} TEST_SEEDS=${count}\n  ${outcome}`,
    });
  }
  return [...found.values()];
}

function drawSurvivors(changes: readonly NameChange[], random: Random): Set<NameChange> | null {
  for (let draw = 0; draw < MAX_DRAWS; draw++) {
    // The share varies, so that a long list also gets outcomes with few survivors or few losses.
    const share = 1 + random(changes.length - 1);
    const drawn = changes.filter(() => random(changes.length) < share);
    const survivors = new Set(drawn.flatMap((change) => [change, ...change.needs]));
    const firstLost = changes.findIndex((change) => !survivors.has(change));
    // The other loss models leave the prefixes, at this crash point or an earlier one.
    if (firstLost >= 0 && changes.slice(firstLost).some((change) => survivors.has(change)))
      return survivors;
  }
  return null;
}

/** Adds the circumstances to the error of a check, which may come from any code that the check calls. */
export function failedAt(error: unknown, circumstances: string): Error {
  const message = error instanceof Error ? error.message : String(error);
  return new Error(`${circumstances}\n${message}`, { cause: error });
}
