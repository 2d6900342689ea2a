/*
 * The advice is never worse than a plain restart. TEST_SEEDS and TEST_FIRST_SEED select the generated outages.
 * NEXT_OUT names a directory for a line about each failure, and for the files of its outage.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { OrdinaryLife } from '../../helpers/advice/ordinary-life.js';
import { VIEWS, checkOutage } from '../../helpers/advice/outage-checks.js';
import { realOutages, unpackOutage } from '../../helpers/advice/real-outages.js';
import { distinctSeeds } from '../../helpers/seeds.js';

const { NEXT_OUT } = process.env;
const SEEDS = distinctSeeds(28, [3, 9, 13, 17, 18, 19, 20, 24, 26, 28]);

const shell = new Console();
afterAll(() => shell.close());

async function expectSafeAdvice(name: string, outage: Pick<OrdinaryLife, 'history' | 'write'>) {
  for (const view of VIEWS) {
    // The commands block the event loop, which the test runner needs for its reports.
    await setImmediate();
    const { faults, transcript } = checkOutage(shell, view, (cwd) =>
      outage.write(cwd, view.hasRaft),
    );
    const story = { name, view: view.name, faults, history: outage.history, transcript };
    if (NEXT_OUT && faults.length > 0) {
      if (mkdirSync(join(NEXT_OUT, name), { recursive: true }))
        outage.write(join(NEXT_OUT, name), true);
      appendFileSync(join(NEXT_OUT, 'outages.jsonl'), `${JSON.stringify(story)}\n`);
    }
    expect.soft(faults, JSON.stringify(story, null, 2)).toEqual([]);
  }
}

test.each(realOutages())('the advice for real outage %s does no harm', (name) =>
  expectSafeAdvice(name, {
    history: [],
    write: (cwd, hasRaft) => unpackOutage(name, cwd, hasRaft),
  }),
);

test.each(SEEDS)('the advice for seed %i does no harm', (seed) =>
  expectSafeAdvice(`seed-${seed}`, new OrdinaryLife(seed)),
);

// Every fifth seed has a single node, which cannot miss an expiry.
const isReplicated = (seed: number): boolean => seed % 5 > 0;
const REUSE_SEEDS = distinctSeeds(12, [3, 6, 9]).filter(isReplicated);
const EXPIRY_SEEDS = distinctSeeds(12, [1, 6, 9, 12]).filter(isReplicated);

test.each(REUSE_SEEDS)('the advice for seed %i with a reused name does no harm', (seed) =>
  expectSafeAdvice(`reused-${seed}`, new OrdinaryLife(seed, 'reused name')),
);

test.each(EXPIRY_SEEDS)('the advice for seed %i with a missed expiry does no harm', (seed) =>
  expectSafeAdvice(`expiry-${seed}`, new OrdinaryLife(seed, 'missed expiry')),
);

// In these histories the old snapshot has other replicas for the name, and two of them another primary.
test.each([32, 64, 124, 137])(
  'the advice for seed %i keeps the records that are newer than the snapshot',
  (seed) => expectSafeAdvice(`reused-${seed}`, new OrdinaryLife(seed, 'reused name')),
);
