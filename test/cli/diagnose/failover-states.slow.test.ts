/* `diagnose`, `plan-overrun` and `settle` on the states of an active segment with 1 to 5 replicas. */
import { expect, test } from 'vitest';
import {
  isFenced,
  replicaSets,
  serverOutlook,
  type ReplicaState,
} from '../../helpers/clusters/replica-states.js';
import { frames, nodeOf, type Segment } from '../../helpers/gate/metadata.js';
import { copyPath, logPath, METADATA, Site } from '../../helpers/gate/site.js';
import { select } from '../../helpers/selection.js';

const OLDER: Segment = { seq: 0, start: 0, length: 10 };
const ACTIVE: Segment = { seq: 1, start: 10, length: null };

/** The order of the followers makes no difference. */
const STATES = [1, 2, 3, 4, 5]
  .flatMap(replicaSets)
  .filter(([, ...followers]) => followers.join() === followers.toSorted().join())
  .filter((states) => states.some((state) => state !== 'lost'));

interface Result {
  readonly errors: readonly { readonly code: string }[];
  readonly orphaned_fences: readonly unknown[] | number;
  readonly fenced_followers?: readonly unknown[];
  readonly segments: readonly {
    readonly fenced_followers?: readonly string[];
    readonly copies: readonly { readonly orphaned_fence: boolean }[];
  }[];
}

function siteWith(states: readonly ReplicaState[]): Site {
  const site = new Site(states.map((_, at) => `n${at + 1}`));
  site.writeMetadata([OLDER, ACTIVE]);
  for (const [at, state] of states.entries()) {
    const host = `n${at + 1}`;
    site.write(logPath(host, OLDER), frames(0, 10));
    if (!state.endsWith('empty')) site.write(logPath(host, ACTIVE), frames(10, 15));
    if (isFenced(state)) site.write(`${copyPath(host, ACTIVE)}/SEALED`, '');
    if (state === 'lost') site.remove(`v/${host}`);
  }
  return site;
}

/** More followers only change the quorum, which counts an empty copy like any other. */
const isDistinct = (states: readonly ReplicaState[]): boolean =>
  states.length <= 3 || !states.some((state) => state.endsWith('empty'));

test.each(select(STATES, isDistinct).map((states) => [states]))(
  'all follow the server for %j',
  (states) => {
    const site = siteWith(states);
    const run = (command: string) => {
      const { status, stdout } = site.run(`${command} ${METADATA} v --json`);
      const result = JSON.parse(stdout) as Result;
      const { segments = [], orphaned_fences: orphans = [] } = result;
      const isOrphaned =
        (typeof orphans === 'number' ? orphans : orphans.length) > 0 ||
        segments.some(({ copies }) => copies.some((copy) => copy.orphaned_fence));
      const isBlocked = [result, ...segments].some((one) => one.fenced_followers);
      // Records beyond the fences may be an overrun, so they put the snapshot in doubt.
      const isDoubted = result.errors.some(({ code }) => code === 'EMETADATA');
      if (command.startsWith('settle'))
        expect(status).toBe(isOrphaned || isBlocked || isDoubted ? 1 : 0);
      else if (isOrphaned || isBlocked) expect(status).toBe(1);
      return { isOrphaned, isBlocked };
    };
    const outlook = serverOutlook(states);
    const expected = { isOrphaned: outlook === 'finishes_seal', isBlocked: outlook === 'blocked' };
    const without = states.flatMap((state, at) =>
      state === 'lost' ? ` --without ${nodeOf(`n${at + 1}`)}` : [],
    );
    expect(run(`diagnose${without.join('')}`)).toEqual(expected);
    // Only diagnose can be told that a node is lost.
    expect(run('plan-overrun')).toEqual(without.length > 0 ? run('diagnose') : expected);
    expect(run('settle --partial')).toEqual(run('plan-overrun'));
  },
);
