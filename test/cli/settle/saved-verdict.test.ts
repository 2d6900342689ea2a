/* A saved batch ends with the exit code of a `settle` without a batch. */
import { symlinkSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames, type Segment } from '../../helpers/gate/metadata.js';
import { copyPath, logPath, METADATA, Site } from '../../helpers/gate/site.js';

const FIRST: Segment = { seq: 0, start: 0, length: 10 };
const SECOND: Segment = { seq: 1, start: 10, length: 10 };
const ACTIVE: Segment = { seq: 2, start: 20, length: null };
const SEGMENTS = [FIRST, SECOND, ACTIVE];

function intactSite(): Site {
  const site = new Site();
  site.writeMetadata(SEGMENTS);
  for (const host of site.hosts)
    for (const one of SEGMENTS) site.write(logPath(host, one), frames(one.start, one.start + 10));
  return site;
}

function saveBatch(site: Site, inputs: string): void {
  const { stdout } = site.run(`plan-overrun ${inputs} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  site.write('batch.json', stdout);
}

const settleBatch = (site: Site, targets: string) =>
  site.run(`settle ${targets} --plan batch.json --apply`);

const FAULTS = {
  nothing: () => undefined,
  'an overrun': (site) => site.write(logPath('n2', FIRST), frames(0, 12)),
  'a short copy': (site) => site.write(logPath('n2', FIRST), frames(0, 8)),
  'an orphaned fence': (site) => site.write(`${copyPath('n1', ACTIVE)}/SEALED`, ''),
  'a roll after the snapshot': (site) => {
    for (const host of site.hosts)
      site.write(logPath(host, { seq: 3, start: 30, length: null }), frames(30, 32));
  },
  'an unreadable copy': (site) =>
    symlinkSync('unmounted', site.at(logPath('n2', { ...FIRST, start: 5 }))),
} satisfies Record<string, (site: Site) => void>;

test.each<[keyof typeof FAULTS, string, string, number]>([
  ['nothing', 'v', METADATA, 0],
  ['nothing', 'v/n2', METADATA, 1],
  ['nothing', 'v/n2', `${METADATA} --partial`, 0],
  ['an overrun', 'v', METADATA, 0],
  ['an overrun', 'v/n2', METADATA, 1],
  ['an overrun', 'v', `${METADATA} --replication-factor 4`, 1],
  ['a short copy', 'v', METADATA, 1],
  ['a short copy', 'v', `${METADATA} --segment orders-r0-s1`, 0],
  ['an orphaned fence', 'v', METADATA, 1],
  ['a roll after the snapshot', 'v', METADATA, 1],
  ['an unreadable copy', 'v', METADATA, 3],
  ['an unreadable copy', 'remote', METADATA, 3],
  ['a short copy', 'remote', METADATA, 1],
])('with %s, the batch of %s %s exits %i like the direct run', (fault, volumes, options, code) => {
  const site = intactSite();
  FAULTS[fault](site);
  const targets = volumes === 'remote' ? site.remoteTargets : volumes;
  saveBatch(site, `${targets} ${options}`);
  const dryRuns = [options, '--plan batch.json'].map((source) =>
    site.run(`settle ${targets} ${source} --json`),
  );
  expect(dryRuns[1]?.status).toBe(dryRuns[0]?.status);
  expect(dryRuns.flatMap(({ stdout }) => schemaViolations(stdout))).toEqual([]);

  const { status, stdout } = settleBatch(site, targets);
  expect(status).toBe(code);
  if (code !== 0) expect(stdout).not.toContain('Nothing to settle');
});

describe('a batch with skipped overruns', () => {
  function skippingSite(): Site {
    const site = intactSite();
    FAULTS['an overrun'](site);
    saveBatch(site, `v/n2 ${METADATA}`);
    return site;
  }

  test('lists them, and its advice settles them', () => {
    const site = skippingSite();
    expect(settleBatch(site, 'v/n2').stdout).toMatch(
      /orders-r0-s0\/malachi@n2 +overrun, skipped[^]*again, with\sall\snodes\sor\swith\s--partial/,
    );
    saveBatch(site, `v/n2 ${METADATA} --partial`);
    expect(settleBatch(site, 'v/n2').status).toBe(0);
    expect(site.read(logPath('n2', FIRST))).toEqual(frames(0, 10));
  });

  test('exits 1 if an earlier release saved only their number', () => {
    const site = skippingSite();
    const batch = JSON.parse(String(site.read('batch.json'))) as Record<string, unknown>;
    site.write('batch.json', JSON.stringify({ ...batch, skipped_overrun_copies: undefined }));
    expect(settleBatch(site, 'v/n2').status).toBe(1);
  });
});

test('a short copy counts only on its own host, and only until it is repaired', () => {
  const site = intactSite();
  FAULTS['a short copy'](site);
  saveBatch(site, `v ${METADATA}`);
  expect(['v/n1', 'v/n2'].map((target) => settleBatch(site, target).status)).toEqual([0, 1]);
  site.write(logPath('n2', FIRST), frames(0, 10));
  expect(settleBatch(site, 'v').status).toBe(0);
});

test('a batch does not clear a node that it has not read', () => {
  const site = intactSite();
  FAULTS['an overrun'](site);
  saveBatch(site, `v/n1 ${METADATA} --partial`);
  expect(settleBatch(site, 'v')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('planned without malachi@n2, malachi@n3') as string,
  });
});

test.each([
  ['', 1],
  [' --segment orders-r0-s1', 0],
  [' --failed orders-r0-s0/malachi@n2', 0],
])('with Raft state, an overrun after "plan-overrun v%s" gives exit code %i', (scope, code) => {
  const site = intactSite();
  site.writeRaft(SEGMENTS);
  saveBatch(site, `v${scope}`);
  FAULTS['an overrun'](site);
  expect(settleBatch(site, 'v').status).toBe(code);
  expect(site.read(logPath('n2', FIRST))).toEqual(frames(0, 12));
});
