import { join } from 'node:path';
import { smaller } from '../../basics/bigints.js';
import { groupBy } from '../../basics/lists.js';
import { UNKNOWN_ROOT } from '../digests/export-commands.js';
import { rootOf, type StepInputs } from './step-inputs.js';
import type { StepList } from './step.js';

/** Adds the steps that move copies into their shards. Paths change, so a new diagnosis must follow. */
export function addMoves(steps: StepList, inputs: StepInputs): void {
  for (const [node, copies] of groupBy(inputs.misplaced, (copy) => copy.node)) {
    const root = rootOf(node, inputs) ?? UNKNOWN_ROOT;
    steps.add('look', {
      host: inputs.isRemote ? node : null,
      nodes: [node],
      segments: copies.map(({ segment }) => segment),
      layout: 'misplaced',
      commands: [...groupBy(copies, ({ shard }) => join(root, shard))].flatMap(([shard, group]) => [
        ['mkdir', '-p', shard],
        ...group.map(({ segment }) => ({ sources: [join(root, segment)], destination: shard })),
      ]),
    });
  }
}

/** More records than a segment holds. */
const REST_OF_SEGMENT = 1_000_000_000n;
const LAST_OFFSET = 2n ** 64n - 1n;

/**
 * Returns the plan with inventories that compare the unverified ends of active copies. The copies keep growing, so the exact
 * range extends to the end of the segment: a range that stopped at the current end would leave a new end unverified.
 */
export function withExactEnds(inputs: StepInputs): StepInputs {
  const ends = inputs.unverifiedEnds.map(({ segment, first }) => ({
    segment,
    first,
    last: smaller(first + REST_OF_SEGMENT, LAST_OFFSET),
  }));
  return { ...inputs, rule: { ...inputs.rule, exact: [...(inputs.rule.exact ?? []), ...ends] } };
}
