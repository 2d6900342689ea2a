/* Follows the advice for a corrupt copy of an active segment, under its own name and as a saved copy. */
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import {
  ACTIVE,
  FORMATS,
  LIVE,
  flipped,
  follow,
  garbled,
  padded,
  run,
  savedOn,
  sh,
  siteWith,
} from '../../helpers/advice/active-segment.js';
import { Outage } from '../../helpers/advice/unpacked-outage.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { flipBit } from '../../helpers/clusters/order-batches.js';
import { readTree } from '../../helpers/disk/tree.js';
import { FRAME_BYTES, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, METADATA, type Site, copyPath, logPath } from '../../helpers/gate/site.js';
import { ServingCluster } from '../../helpers/operations/serving-cluster.js';
import { TIME } from '../../helpers/raft/encoder.js';
import { select } from '../../helpers/selection.js';

/** A repair can reconstruct the second record. */
const corrupt = (log: Buffer): Buffer => flipBit(log, 2 * FRAME_BYTES - 8);
/** The index of the damaged frame, and its new bytes. */
const DAMAGES: Record<string, readonly [number, (frame: Buffer) => Buffer]> = {
  'a flipped bit in the first frame': [0, flipped],
  'a flipped bit in an early frame': [2, flipped],
  'a flipped bit in the last frame': [5, flipped],
  'a flipped bit before blank space': [5, (frame) => padded(flipped(frame))],
  'a flipped bit in a header': [2, (frame) => flipBit(frame, 3)],
  'a destroyed early frame': [2, garbled],
  'a destroyed last frame': [5, garbled],
  'a hole of zeros': [2, (frame) => Buffer.alloc(frame.length)],
  'a missing frame': [2, () => Buffer.alloc(0)],
  'a repeated frame': [2, (frame) => Buffer.concat([frame, frame])],
  'a torn write': [5, (frame) => frame.subarray(0, -20)],
};

/** What remains under the segment's name. A cut exactly at a corrupt last record is a documented limit. */
const HANDLINGS: Record<string, (log: readonly Buffer[]) => Buffer | null> = {
  renamed: () => null,
  truncated: (log) => Buffer.concat(log.slice(0, 2)),
  emptied: () => Buffer.alloc(0),
  'truncated inside a frame': (log) => Buffer.concat(log.slice(0, 4)).subarray(0, -9),
  'truncated and preallocated': (log) => padded(Buffer.concat(log.slice(0, 2))),
};

const CLUSTERS = ['one node', 'three damaged nodes', 'short peers'] as const;

const CASES = Object.entries(FORMATS).flatMap(([format, intact], f) =>
  Object.entries(DAMAGES).flatMap(([damage, [at, change]], d) =>
    CLUSTERS.map((cluster, c) => {
      const log = intact.with(at, change(itemAt(intact, at)));
      const turn = d + f;
      return { format, damage, cluster, intact, at, log, turn, isDefault: c === turn % 3 };
    }),
  ),
);

test.each(select(CASES, ({ isDefault }) => isDefault))(
  'a saved copy of $format with $damage fares as under its own name: $cluster',
  ({ cluster, intact, at, log, turn }) => {
    const outcome = (live: Buffer | null, isSaved: boolean) => {
      const site = siteWith(cluster === 'one node' ? ['n1'] : HOSTS);
      for (const host of site.hosts) {
        const isPeer = cluster === 'short peers' && host !== 'n1';
        const stored = isPeer ? Buffer.concat(intact.slice(0, at)) : live;
        if (stored) site.write(logPath(host, ACTIVE), stored);
        if (isSaved && !isPeer) site.write(savedOn(host), Buffer.concat(log));
      }
      return follow(site, `${turn % 5 === 1 ? site.remoteTargets : 'v'} ${METADATA}`);
    };
    const expected = outcome(Buffer.concat(log), false);
    expect(expected.status).toBe(0);
    expect(expected.records[0]?.length).toBeGreaterThanOrEqual(Math.max(at, 1));
    const handlings = Object.entries(HANDLINGS);
    const usual = turn % 2 === 0 ? 0 : 1 + (((turn - 1) / 2) % 4);
    for (const [name, handle] of select(handlings, (_, index) => index === usual))
      expect.soft(outcome(handle(log), true), name).toEqual(expected);
  },
);

describe.each(Object.entries(FORMATS))(
  'a copy of %s that was cut in its corrupt tail',
  (format, intact) => {
    const prefix = Buffer.concat(intact.slice(0, 4));
    const [first, second] = [flipped(itemAt(intact, 4)), flipped(itemAt(intact, 5))];

    test.each([
      ['before two frames', [first, second], 0, true],
      ['inside a frame', [first], 20, true],
      ['exactly before one flipped frame', [padded(first)], 0, true],
      [
        'exactly before one garbled frame',
        [padded(garbled(itemAt(intact, 4)))],
        0,
        format === 'batches',
      ],
      ['before bytes that may have been records', [Buffer.alloc(200, '?')], 0, true],
      ['before a flipped bit in blank space', [Buffer.alloc(2000), Buffer.of(1)], 0, false],
      ['before a little garbage', [Buffer.alloc(20, '?')], 0, false],
      ['after the last written byte', [first, padded(second)], first.length + second.length, false],
    ])('is judged by what the cut removed: %s', (_, tail, kept, isRestored) => {
      const site = siteWith(['n1']);
      const log = Buffer.concat([prefix, ...tail]);
      site.write(savedOn('n1'), log);
      site.write(LIVE, log.subarray(0, prefix.length + kept));
      expect(site.run(`diagnose v ${METADATA}`).stdout.includes('Restore the name')).toBe(
        isRestored,
      );
    });
  },
);

test.each(['.bak', '.old'])('a shorter corrupt backup %s does not take the name', (suffix) => {
  const site = siteWith(['n1']);
  site.write(savedOn('n1'), flipped(frames(0, 6)));
  site.write(savedOn('n1').replace('.corrupt', suffix), corrupt(frames(0, 4)));
  expect([follow(site, `v ${METADATA}`).status, site.read(LIVE)]).toEqual([0, frames(0, 6)]);
});

test('a saved copy outside the shard replaces the empty live copy inside', () => {
  const site = siteWith(['n1']);
  const live = LIVE.replace('log/', 'log/shard_0/');
  site.write(savedOn('n1'), corrupt(frames(0, 6)));
  site.write(live, '');
  expect([follow(site, `v ${METADATA}`).status, site.read(live)]).toEqual([0, frames(0, 6)]);
});

describe.each([
  ['renamed', null],
  ['truncated', frames(0, 1)],
])('after a corrupt copy was %s', (_, live) => {
  function prepare(): Site {
    const site = siteWith(['n1']);
    site.write(savedOn('n1'), corrupt(frames(0, 6)));
    if (live) site.write(LIVE, live);
    return site;
  }
  const renameIn = (site: Site, targets: string): string =>
    run(site, `malachi diagnose ${targets} ${METADATA}`)
      .steps?.find(({ kind }) => kind === 'look')
      ?.commands.join('\n') ?? '';

  test('the step for inventories restores the name, and changes nothing if it is repeated', () => {
    const site = prepare();
    site.run('inventory --records --node malachi@n1=v/n1/log --out n1.json');
    expect(schemaViolations(site.read('n1.json').toString())).toEqual([]);
    const line = renameIn(site, '--inventory n1.json');
    expect([sh(site, line).status, site.read(LIVE)]).toEqual([0, corrupt(frames(0, 6))]);
    const before = readTree(site.at('v'));
    expect([sh(site, line).status, readTree(site.at('v'))]).toEqual([1, before]);
  });

  test('an outdated step hides none of the records that were written since', () => {
    const site = prepare();
    const line = renameIn(site, 'v');
    site.write(LIVE, Buffer.concat([frames(0, 1), frames(1, 3, 'excess')]));
    sh(site, line);
    // The versions conflict: the operator must export one of them, or choose.
    expect(follow(site, `v ${METADATA}`)).toMatchObject(
      live ? { acceptsLoss: true } : { status: 1 },
    );
  });

  test('the advice works if the operator has named the saved copy as a donor', () => {
    const site = prepare();
    const line = `malachi diagnose v ${METADATA} --plan-out plan.json --donor ${savedOn('n1')}`;
    const planned = run(site, itemAt(run(site, line).next, 0).command);
    sh(site, `${itemAt(planned.next, 0).command} --yes`);
    expect(site.read(LIVE)).toEqual(frames(0, 6));
  });
});

describe.each(['local', 'remote'])('a %s backup under a reused name', (place) => {
  const NEW = frames(0, 2, 'excess', TIME + 1000);

  function prepare(saved: Buffer, holders: readonly string[]) {
    const site = new ServingCluster();
    site.expireRange();
    site.open(ACTIVE);
    site.commit([], HOSTS);
    for (const seq of [0, 1, 2]) site.remove(copyPath('n3', { ...ACTIVE, seq }));
    site.write(savedOn('n1'), saved);
    site.store(holders, ACTIVE, NEW);
    return { site, targets: place === 'local' ? 'v' : site.remoteTargets };
  }

  describe.each([
    ['corrupt', corrupt(frames(0, 10))],
    ['intact', frames(0, 10)],
  ])('that is expired and %s', (_, saved) => {
    test.each([[HOSTS], [['n2', 'n3']], [[]]])('stays out of the segment on %j', (holders) => {
      const { site, targets } = prepare(saved, holders);
      const { records, acceptsLoss } = follow(site, targets);
      expect(records.map(({ length }) => length)).toEqual(
        HOSTS.map(() => (holders.length > 0 ? 2 : 0)),
      );
      expect(acceptsLoss).toBe(false);
      for (const host of holders) expect(site.read(logPath(host, ACTIVE))).toEqual(NEW);
    });
  });

  test.each([
    ['expired', frames(0, 6), 0],
    ['current', frames(0, 6, 'stored', TIME + 1), 6],
  ])('that is compressed and %s is judged by its age', (_, log, count) => {
    const { site, targets } = prepare(log, []);
    sh(site, `gzip ${savedOn('n1')}`);
    expect(follow(site, targets).records[0]).toHaveLength(count);
  });

  test('is restored if it is newer than the seal of the expired segment', () => {
    const log = frames(0, 6, 'stored', TIME + 1);
    const { site, targets } = prepare(corrupt(log), []);
    expect([follow(site, targets).status, site.read(LIVE)]).toEqual([0, log]);
  });

  test.each([
    ['restores', 0, 6],
    ['sets aside', 1, 0],
  ])('needs nothing further once the operator %s a doubtful copy', (_, choice, count) => {
    const { site, targets } = prepare(corrupt(frames(0, 6)), []);
    const { steps } = run(site, `malachi diagnose ${targets}`);
    const { commands } = itemAt(steps?.flatMap(({ choices = [] }) => choices) ?? [], choice);
    expect(sh(site, commands.join(' && ')).status).toBe(0);
    expect(follow(site, targets).records[0]).toHaveLength(count);
    expect(site.run(`diagnose ${targets} --json`).stdout).not.toContain('EROTATED');
  });
});

test('a real backup of an expired segment outside the replica set is not restored unasked', () => {
  const outage = new Outage('begun-again', true, 'expired-ranges');
  const copy = 'v/n3/log/again0-r0-s0';
  outage.shell(`mv ${copy} ${copy}.bak && rm -r v/n[12]/log/again0-r0-s0`);
  expect(outage.run('malachi diagnose v --plan-out plan.json')).toMatchObject({
    status: 1,
    next: [],
  });
  expect(outage.text('malachi diagnose v')).toMatch(
    /may belong to an expired segment.*DATA LOSS: to go on without/,
  );
  expect(outage.text('malachi diagnose v')).not.toContain('If the records are current');
  // The runbook's route for an operator who wants the records anyway.
  const donor = 'malachi-kept/saved/n3/again0-r0-s0';
  outage.shell(`mkdir -p malachi-kept/saved/n3 && mv ${copy}.bak ${donor}`);
  outage.shell(
    `malachi repair v --segment again0-r0-s0 --donor ${donor} --prefer ${donor} --apply --yes`,
  );
  expect(outage.run('malachi inspect v/n1/log/again0-r0-s0').summary.records).toBe(6);
});
