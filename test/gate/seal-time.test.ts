/* The time of a seal protects a reused name on every route, however the snapshots spell it. */
import { describe, expect, test } from 'vitest';
import { corrupt, frames, WRITTEN_AT } from '../helpers/gate/metadata.js';
import { logPath, METADATA, outputOf, Site } from '../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const LONG_AGO = WRITTEN_AT - 86_400_000;
const WRITE = '--apply --yes';

/** @param lengths the number of records on each host. */
function siteOf(time: string, lengths: readonly number[]): Site {
  const site = new Site();
  site.writeMetadata([SEALED]);
  const text = site.read('metadata.json').toString();
  site.write('undated.json', text.replace(/"sealed_at":\d+/, '"sealed_at":null'));
  site.write('metadata.json', text.replace(/"sealed_at":\d+/, time));
  lengths.forEach((length, at) => site.write(logPath(`n${at + 1}`, SEALED), frames(0, length)));
  return site;
}

const logsOf = (site: Site) => site.hosts.map((host) => site.read(logPath(host, SEALED)));

/** Each route runs its commands, and returns the result of the last one. */
const ROUTES = Object.entries({
  local: (site: Site) => site.run(`settle v ${METADATA} ${WRITE}`),
  remote: (site: Site) => site.run(`settle ${site.remoteTargets} ${METADATA} ${WRITE}`),
  'second snapshot': (site: Site) =>
    site.run(`settle v --metadata undated.json ${METADATA} ${WRITE}`),
  'saved batch': (site: Site) => {
    site.saveBatch(`v ${METADATA}`);
    return site.run(`settle --node malachi@n3=v/n3/log --plan batch.json ${WRITE}`);
  },
  plan: (site: Site) => {
    site.run(`diagnose v ${METADATA} --plan-out plan.json`);
    return site.run(`apply plan.json v ${WRITE}`);
  },
  repair: (site: Site) => {
    site.write(logPath('n3', SEALED), corrupt(site.read(logPath('n3', SEALED))));
    return site.run(`repair v ${METADATA} ${WRITE}`);
  },
  library: (site: Site) =>
    site.call('settle', { targets: 'v', metadata: 'metadata.json', apply: true, yes: true }),
});

describe.each(ROUTES)('%s, with an unreadable time', (_, run) => {
  const time = '"sealed_at":"yesterday"';

  // Only a minority exceeds the seal, so no other rule protects the records.
  test('refuses a seal that no copy confirms', () => {
    const site = siteOf(time, [8, 8, 12]);
    const output = outputOf(run(site));
    const sizes = [8, 8, 12].map((length) => frames(0, length).length);
    expect(
      logsOf(site).map(({ length }) => length),
      output,
    ).toEqual(sizes);
  });

  test('settles an overrun whose seal the other copies confirm', () => {
    const site = siteOf(time, [10, 10, 12]);
    const output = outputOf(run(site));
    expect(logsOf(site), output).toEqual(site.hosts.map(() => frames(0, 10)));
  });
});

test.each([
  [`"sealed_at":${LONG_AGO}.0`, 'but its first record'],
  [`"sealed_at":"${LONG_AGO.toExponential()}"`, 'but its first record'],
  ['"sealed_at":"yesterday"', 'sealed_at in the metadata is unreadable'],
  [`"sealedAt":${LONG_AGO}`, 'sealed_at in the metadata is unreadable'],
])('settle refuses a reused name with %s', (time, reason) => {
  const site = siteOf(time, [8, 8, 12]);
  const result = site.run(`settle v --metadata undated.json ${METADATA} ${WRITE}`);
  expect(result.status).toBe(4);
  expect(outputOf(result).replace(/\s+/g, ' ')).toContain(reason);
});

test('a saved batch does not pass a trusted, unreadable time off as confirmed', () => {
  const site = siteOf('"sealed_at":"yesterday"', [8, 8, 12]);
  site.saveBatch(`v ${METADATA} --trust-metadata orders-r0-s0`);
  expect(site.run(`settle v --plan batch.json ${WRITE}`).status).toBe(4);
  expect(site.read(logPath('n3', SEALED))).toEqual(frames(0, 12));
});

test.each([
  [[8, 8, 12], true],
  [[8, 10, 12], undefined],
])(
  'the excerpt of compare keeps an unreadable time until it is confirmed (%j)',
  (lengths, kept) => {
    const site = siteOf('"sealed_at":"yesterday"', lengths);
    site.write('held.json', '{"name":"orders","legal_hold":true,"ranges":[]}');
    const { stdout } = site.run(`compare v ${METADATA} --metadata held.json --json`);
    expect(stdout.includes('"is_time_unreadable": true') || undefined).toBe(kept);
    expect(stdout).toContain('"legal_hold": true');
  },
);

test('an undated snapshot does not erase the time in a saved batch', () => {
  const site = siteOf(`"sealed_at":${LONG_AGO}`, [8, 8, 12]);
  site.saveBatch(`v ${METADATA} --trust-metadata orders-r0-s0`);
  expect(site.run(`settle v --plan batch.json --metadata undated.json ${WRITE}`).status).toBe(4);
  expect(site.read(logPath('n3', SEALED))).toEqual(frames(0, 12));
});

test('a saved batch keeps a legal hold without its snapshot', () => {
  const site = siteOf('"sealed_at":null', [10, 10, 12]);
  site.writeMetadata([SEALED], true);
  site.saveBatch(`v ${METADATA}`);
  expect(site.run('settle v --plan batch.json').stderr).toContain('orders is under legal hold');
});
