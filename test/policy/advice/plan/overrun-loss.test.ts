import { expect, test } from 'vitest';
import { whyOverrunIsLoss } from '../../../../src/policy/advice/plan/overrun-loss.js';

test.each([
  [1, 1, 'salvaged', true],
  [0, 1, 'salvaged', false],
  [1, 2, 'salvaged', false],
  [2, 3, 'salvaged', true],
  [1, 1, 'recorded', false],
  [1, 3, 'overruled', true],
  [1, 3, "an operator's", true],
  [0, 3, "an operator's", false],
])(
  'truncating %i of %i copies at a seal that is %s is a loss: %s',
  (truncated, copies, seal, isLoss) => {
    const origin = {
      copies,
      isSalvage: seal === 'salvaged',
      isOverruled: seal === 'overruled',
      isByOperator: seal === "an operator's",
    };
    expect(whyOverrunIsLoss(origin, truncated) !== null).toBe(isLoss);
  },
);
