/*
 * Random sequences of damage, repairs, settles, lost sources, undos and put-backs. After each command, every
 * acknowledged record that was intact on a volume or in a quarantine still is, unless the command said `DATA LOSS`.
 * An undo whose backup fails changes no copy, and a put-back returns what its undo has removed.
 */
import { expect, test } from 'vitest';
import { EVENTS, playHistory, UNDO_KINDS, type Outcome } from '../helpers/gate/histories.js';
import { distinctSeeds, HAS_CHOSEN_SEEDS } from '../helpers/seeds.js';

const SEEDS = distinctSeeds(60, [4, 10, 23, 27, 56]);
const outcomes = new Map<number, Outcome>();

function outcomeOf(seed: number): Outcome {
  const outcome = outcomes.get(seed) ?? playHistory(seed);
  outcomes.set(seed, outcome);
  return outcome;
}

test.each(SEEDS)('no command loses an acknowledged record without a warning, seed %i', (seed) => {
  const { steps, loss } = outcomeOf(seed);

  expect(loss, [`TEST_FIRST_SEED=${seed} TEST_SEEDS=1`, ...steps, loss].join('\n')).toBeNull();
});

test.skipIf(HAS_CHOSEN_SEEDS)(
  'each kind of undo removes records whose source is gone, in some seed',
  () => {
    const kinds = SEEDS.flatMap((seed) => [...outcomeOf(seed).rescuingUndos]);

    expect(new Set(kinds)).toEqual(new Set(UNDO_KINDS));
  },
);

test.skipIf(HAS_CHOSEN_SEEDS)(
  'a backup fails, and each kind of put-back runs, in some seed',
  () => {
    const events = SEEDS.flatMap((seed) => [...outcomeOf(seed).events]);

    expect(new Set(events)).toEqual(new Set(EVENTS));
  },
);
