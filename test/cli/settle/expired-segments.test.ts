/* In this real outage, old.json lists a segment that retention has deleted since. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Outage } from '../../helpers/advice/unpacked-outage.js';

const EXPIRED = 'orders-r0-s0';
const LIVE = 'bills-r0-s0';
const OLD = 'v --metadata old.json';

const unpack = (hasRaft: boolean): Outage => new Outage('302-0', hasRaft, '.');

test.each(['local', 'remote'])(
  'no command reports an expired segment as lost on %s volumes',
  (access) => {
    const outage = unpack(true);
    const run = (command: string) =>
      outage.run(`malachi ${command} ${outage.targets(access)} --metadata old.json`);
    const expired = { expired_segments: [EXPIRED] };
    expect(run('settle --apply --yes')).toMatchObject({
      ...expired,
      status: 0,
      short_copies: 0,
      unreached: [],
    });
    expect(run('plan-overrun')).toMatchObject({ ...expired, status: 0, short: [], unreached: [] });
    expect(run('compare')).toMatchObject({ ...expired, unreached: [] });
    for (const result of [run('diagnose'), run(`explain ${EXPIRED}`)]) {
      expect(result).toMatchObject({ ...expired, summary: { lost_records: 0 } });
      expect(result.steps.flatMap(({ commands }) => commands).join()).not.toContain('repair');
    }
  },
);

test('explain calls a leftover expired, and lists no absent copy', () => {
  expect(unpack(true).text('malachi explain quiet-r0-s0 v')).toBe(
    'Not in the metadata, and presumed expired: quiet-r0-s0. Nothing to do. ',
  );
});

test('repair fills no expired segment', () => {
  const { status, stderr } = unpack(true).shell(
    `malachi repair ${OLD} --segment ${EXPIRED} --fill-lost`,
  );
  expect([status, stderr]).toEqual([1, expect.stringContaining(`${EXPIRED} has expired`)]);
});

test.each(['plan-overrun', 'settle'])(
  'without Raft state, %s keeps the finding and suspects the snapshot',
  (command) => {
    const outage = unpack(false);
    const line = `malachi ${command} ${OLD}`;
    expect(outage.run(line)).toMatchObject({
      status: 1,
      unreached: [{ segment: EXPIRED }],
      possibly_expired: [EXPIRED],
    });
    expect(outage.text(line)).toContain(`${EXPIRED} may have expired: an old snapshot`);
  },
);

test('the commands agree on the loss of a segment that the Raft state still lists', () => {
  const outage = unpack(true);
  for (const node of ['n1', 'n2', 'n3'])
    rmSync(outage.path(`v/${node}/log/${LIVE}`), { recursive: true });
  for (const command of ['plan-overrun', 'settle', 'compare'])
    expect(outage.run(`malachi ${command} ${OLD}`)).toMatchObject({
      status: 1,
      unreached: [{ segment: LIVE }],
    });
  for (const command of ['diagnose', `explain ${LIVE}`])
    expect(outage.run(`malachi ${command} ${OLD}`).summary.lost_records).toBe(24);
});

test.each(['plan-overrun', 'settle --apply --yes'])(
  '%s exits 1 if the snapshot has no seal for any copy',
  (command) => {
    const outage = unpack(false);
    const activeOnly = (key: string, value: unknown): unknown =>
      key === 'segments'
        ? (value as { state: string }[]).filter(({ state }) => state === 'active')
        : value;
    const { topics } = JSON.parse(
      readFileSync(outage.path('current.json'), 'utf8'),
      activeOnly,
    ) as { topics: unknown[] };
    writeFileSync(outage.path('part.json'), JSON.stringify(topics[0]));
    expect(outage.run(`malachi ${command} v --metadata part.json`)).toMatchObject({
      status: 1,
      measured: 0,
    });
  },
);
