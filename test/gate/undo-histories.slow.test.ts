/*
 * Random sequences of damage, repairs, settles, lost sources and undos. After each command, every acknowledged
 * record that was intact on a volume or in a quarantine still is, unless the command said `DATA LOSS`.
 */
import { expect, test } from 'vitest';
import { playHistory, UNDO_KINDS, type Outcome } from '../helpers/gate/histories.js';
import { distinctSeeds, HAS_CHOSEN_SEEDS } from '../helpers/seeds.js';

const SEEDS = distinctSeeds(60, [6, 10, 12, 23, 47]);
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
