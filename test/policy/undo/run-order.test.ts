import { expect, test } from 'vitest';
import {
  findOrderConflicts,
  segmentsToCompare,
  type Change,
  type CopyPlace,
} from '../../../src/policy/undo/run-order.js';

const at = (root: string): CopyPlace => ({ directory: `${root}/s0`, roots: [root] });
const on = (root: string) => ({ recorded: at(root), present: at(root) });
const moved = (from: string, to: string) => ({ recorded: at(from), present: at(to) });
const planOf = (parent: string, id = 'plan') => ({
  plan: { id, roots: [`${parent}/n1`, `${parent}/n2`] },
});

/** By default, an applied change to the copy of s0 on n1. Its run is named after its time. */
function change(startedMs: number, ...facts: Partial<Change>[]): Change {
  const defaults: Change = {
    entry: `entry ${startedMs}`,
    runId: `run ${startedMs}`,
    startedMs,
    segment: 's0',
    isSelected: false,
    hasUndoRecord: false,
    plan: null,
    machine: '',
    state: 'applied',
    ...on('v/n1'),
  };
  return Object.assign(defaults, ...facts) as Change;
}

const selected = (startedMs: number, ...facts: Partial<Change>[]): Change =>
  change(startedMs, { isSelected: true }, ...facts);

const NO_MATCH = { state: 'other' } as const;
const RECORDED = { hasUndoRecord: true };
const PEER = on('v/n2');
const PLAN = planOf('v');

test.each<[string, Change[], string[]]>([
  ['a newer change of the copy', [selected(1, NO_MATCH), change(2)], ['run 2 copy']],
  ['a newer change that left the same bytes', [selected(1), change(2)], ['run 2 copy']],
  ['a repetition of an undone change', [selected(1, RECORDED), change(2)], ['run 2 copy']],
  [
    'an interrupted newer undo',
    [selected(1, NO_MATCH), change(2, { state: 'restoring' })],
    ['run 2 copy'],
  ],
  [
    'two newer runs',
    [selected(1, NO_MATCH), change(2, NO_MATCH), change(3)],
    ['run 3 copy', 'run 2 copy'],
  ],
  [
    'a run between two selected ones',
    [selected(1), change(2, NO_MATCH), selected(3)],
    ['run 2 copy'],
  ],
  ['a newer run, above a plan', [selected(1, PLAN), change(2)], ['run 2 copy']],
  ['a newer plan on a peer', [selected(1), change(2, PEER, PLAN)], ['run 2 segment']],
  [
    'a newer plan on another host',
    [selected(1), change(2, { machine: 'n2:' }, PLAN)],
    ['run 2 segment'],
  ],
  [
    'a newer plan, above a plan',
    [selected(1, planOf('v', 'first')), change(2, PEER, PLAN)],
    ['run 2 segment'],
  ],
  [
    'a plan with two entries',
    [selected(1), change(2, PLAN), change(2, PEER, PLAN)],
    ['run 2 copy'],
  ],
  [
    'a newer run before a move',
    [selected(1, moved('v/n1', 'new/n1')), change(2, moved('v/n1', 'new/n1'))],
    ['run 2 copy'],
  ],
  [
    'a newer run after a move',
    [selected(1, moved('v/n1', 'new/n1')), change(2, on('new/n1'))],
    ['run 2 copy'],
  ],
  [
    'a newer plan that reached the volume by another of its paths',
    [
      selected(1, { present: { directory: 'v/n1/s0', roots: ['link', 'v/n1'] } }),
      change(2, PEER, PLAN),
    ],
    ['run 2 segment'],
  ],
  [
    'a newer run, if an older selected change is of another copy',
    [selected(0, PEER), selected(1), change(2)],
    ['run 2 copy'],
  ],
])('refuses an undo beneath %s', (_, changes, expected) => {
  for (const ordered of [changes, changes.toReversed()]) {
    const runs = findOrderConflicts(ordered).map(({ newer }) => newer.runId);
    expect(runs).toEqual(expected.map((text) => text.replace(/ \w+$/, '')));
  }
  const conflicts = findOrderConflicts(changes);
  expect(conflicts.map(({ newer, shared }) => `${newer.runId} ${shared}`)).toEqual(expected);
  expect(segmentsToCompare(changes)).toEqual(['s0']);
});

test.each<[string, Change[]]>([
  ['an older run', [selected(2), change(1)]],
  ['a run of the same instant', [selected(1), change(1)]],
  ['an older run whose clock was ahead', [selected(1), change(2, NO_MATCH)]],
  ['a newer run that the command undoes too', [selected(1, NO_MATCH), selected(2)]],
  ['a newer run that was undone', [selected(1), change(2, RECORDED)]],
  ['a newer run that can no longer be undone', [selected(1, NO_MATCH), change(2, NO_MATCH)]],
  ['a newer plan that no longer matches', [selected(1), change(2, PEER, PLAN, NO_MATCH)]],
  ['a newer run on a peer', [selected(1), change(2, PEER)]],
  ['a newer run on another host', [selected(1), change(2, { machine: 'n2:' })]],
  ['a newer plan for another segment', [selected(1), change(2, PEER, PLAN, { segment: 's1' })]],
  ['a later run of the same plan', [selected(1, PLAN), change(2, PEER, PLAN)]],
  ['a plan on a clone', [selected(1), change(2, on('clone/n2'), planOf('clone'))]],
  ['a run on a clone that fits the original', [selected(1), change(2, moved('clone/n1', 'v/n1'))]],
  [
    'a plan on a clone that fits the original',
    [selected(1), change(2, moved('clone/n2', 'v/n2'), planOf('clone'))],
  ],
  ['a newer run, if the undo has finished', [selected(1, NO_MATCH, RECORDED), change(2)]],
  ['a newer plan, if the copy is restored', [selected(1, NO_MATCH), change(2, PEER, PLAN)]],
  [
    'a newer plan, if the undo was interrupted',
    [selected(1, { state: 'restoring' }), change(2, PEER, PLAN)],
  ],
  ['two newer runs on a peer', [selected(1), change(2, PEER, NO_MATCH), change(3, PEER)]],
  ['two newer runs that no longer match', [selected(1), change(2, NO_MATCH), change(3, NO_MATCH)]],
  [
    'a newer run that does not match, at the instant of one that does',
    [selected(1), selected(2), change(2, NO_MATCH)],
  ],
])('allows an undo beside %s', (_, changes) => {
  expect(findOrderConflicts(changes)).toEqual([]);
});

test.each<[string, Change[]]>([
  ['older', [selected(2), change(1)]],
  ['older, like a third one', [selected(3), change(1), change(2)]],
  ['of the same instant', [selected(1), change(1)]],
  ['undone', [selected(1), change(2, RECORDED)]],
  ['selected', [selected(1), selected(2)]],
  ['in another segment', [selected(1), change(2, { segment: 's1' })]],
])('reads no copy if the other change is %s', (_, changes) => {
  expect(segmentsToCompare(changes)).toEqual([]);
});
