import { expect, test } from 'vitest';
import { UndoOrder } from '../../../src/policy/undo/undo-order.js';

/** An entry `ab` has changed a copy from state `a` to state `b`. Later characters only tell entries apart. */
function undoAll(entries: readonly string[], start: string) {
  const order = new UndoOrder(entries, (entry) => [
    `was ${entry.charAt(0)}`,
    `left ${entry.charAt(1)}`,
  ]);
  const matched: string[] = [];
  let state = start;
  let attempts = 0;
  const findMatch = (): string | null => {
    for (const entry of order.candidates(() => [`was ${state}`, `left ${state}`])) {
      attempts++;
      if (entry.slice(0, 2).includes(state) && !entry.endsWith('corrupt')) return entry;
    }
    return null;
  };

  for (let newest = order.newest; newest; newest = order.newest) {
    const match = findMatch();
    order.remove(match ?? newest);
    if (!match) continue;
    matched.push(match);
    state = match.charAt(0);
  }
  return { matched, attempts };
}

test.each([
  ['a chain, newest first', ['cd', 'bc', 'ab'], 'd', ['cd', 'bc', 'ab']],
  ['a chain whose clock was set back', ['ab', 'bc', 'cd'], 'd', ['cd', 'bc', 'ab']],
  ['a chain that is partly undone', ['cd', 'bc', 'ab'], 'b', ['bc', 'ab']],
  ['the newer of two entries that left the same state', ['xb', 'ab', 'bc'], 'c', ['bc', 'xb']],
  ['a newer entry that is already undone first', ['bx', 'ab', 'bc'], 'c', ['bc', 'bx', 'ab']],
  ['no entry that is older than the next step', ['ab', 'bx', 'bc'], 'c', ['bc', 'ab']],
  ['a change that was repeated', ['ab 2', 'ab 1', 'bc'], 'c', ['bc', 'ab 2', 'ab 1']],
  ['the entry after a corrupt one', ['ab corrupt', 'ab', 'bc'], 'c', ['bc', 'ab']],
  ['nothing if no entry matches', ['bc', 'ab'], 'x', []],
])('matches %s', (_, entries, start, expected) => {
  expect(undoAll(entries, start).matched).toEqual(expected);
});

const stateAt = (step: number): string => String.fromCharCode(0x100 + step);
const chain = Array.from({ length: 300 }, (_, step) => stateAt(step) + stateAt(step + 1));

test.each([
  ['in order', chain.toReversed(), 300, 300],
  ['in reverse order', chain, 300, 300],
  ['already undone', chain.toReversed(), 0, 1],
  ['for another copy', chain, 999, 0],
  ['corrupt', chain.map((entry) => `${entry} corrupt`), 300, 0],
])('tries an entry at most three times if all are %s', (_, entries, step, matches) => {
  const { matched, attempts } = undoAll(entries, stateAt(step));
  expect(matched).toHaveLength(matches);
  expect(attempts).toBeLessThanOrEqual(3 * entries.length);
});
