import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { frames, type Segment } from '../../helpers/gate/metadata.js';
import {
  copyPath,
  HOSTS,
  LOCAL,
  logPath,
  METADATA,
  REMOTE,
  Site,
} from '../../helpers/gate/site.js';

const OLDER: Segment = { seq: 0, start: 0, length: 10 };
const ACTIVE: Segment = { seq: 1, start: 10, length: null };
const fenceOf = (host: string): string => `${copyPath(host, ACTIVE)}/SEALED`;

/** @param ends of the open, preallocated primary and of its fenced followers. */
function interruptedFailover(ends: readonly number[]): Site {
  const site = new Site(HOSTS.slice(0, ends.length));
  site.writeRaft([OLDER, ACTIVE]);
  for (const [at, end] of ends.entries()) {
    const [host, isFollower] = [`n${at + 1}`, at > 0];
    site.write(logPath(host, OLDER), frames(0, 10));
    if (isFollower) site.write(fenceOf(host), '');
    if (end === ACTIVE.start) continue;
    site.write(
      logPath(host, ACTIVE),
      Buffer.concat([frames(10, end), Buffer.alloc(isFollower ? 0 : 4096)]),
    );
    if (isFollower) site.write(logPath(host, ACTIVE, '.sealed'), '');
  }
  return site;
}

function logsOf(site: Site, host: string): Buffer {
  const directory = copyPath(host, ACTIVE);
  const names = readdirSync(site.at(directory)).filter((name) => name.endsWith('.log'));
  return Buffer.concat(names.sort().map((name) => site.read(`${directory}/${name}`)));
}

function diagnose(site: Site, options: string): unknown {
  const { status, stdout } = site.run(`diagnose ${options} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return { status, ...(JSON.parse(stdout) as object) };
}

describe.each([LOCAL, REMOTE])('%s', (cluster) => {
  test.each([
    [[15, 15, 15]],
    [[17, 15, 14]],
    [[13, 15, 15]],
    [[12, 10, 10]],
    [[10, 10, 10]],
    [[17, 15]],
  ])('resyncs copies that end at %j, fences the primary, and can undo both', (ends) => {
    const site = interruptedFailover(ends);
    const state = () => site.hosts.map((host) => contentState(site.at(`v/${host}/log`)));
    const before = state();
    expect(diagnose(site, `${cluster} --plan-out plan.json`)).toMatchObject({
      status: 1,
      segments: [{ fenced_followers: site.hosts.slice(1).map((host) => `malachi@${host}`) }],
      next: [{ data_loss: false }],
    });
    expect(site.run(`apply plan.json ${cluster} --apply`).stdout).toMatch(
      /start (all nodes|them) together/i,
    );
    // The server seals at the primary's end, and records its size. Padding would count as records.
    for (const host of site.hosts) {
      expect(existsSync(site.at(fenceOf(host)))).toBe(true);
      expect(logsOf(site, host)).toEqual(frames(10, Math.max(...ends)));
    }
    site.run(`restore plan.json ${cluster} --apply`);
    expect(state()).toEqual(before);
  });

  test.each([[[15, 15, 15]], [[17, 15, 14]], [[12, 10, 10]], [[10, 10, 10]]])(
    'raises no alarm for running nodes that end at %j',
    (ends) => {
      expect(diagnose(interruptedFailover(ends), `${cluster} --running`)).toMatchObject({
        status: 0,
        failing_over: ['orders-r0-s1'],
      });
    },
  );

  test('appends nothing to a fenced follower if only a snapshot calls the segment active', () => {
    const site = interruptedFailover([17, 15]);
    site.writeMetadata([OLDER, ACTIVE]);
    for (const host of site.hosts) site.remove(site.raDir(host));
    expect(diagnose(site, `${cluster} ${METADATA} --plan-out plan.json`)).toMatchObject({
      plan: { unresolved: [{ reason: 'metadata' }] },
    });
    site.run(`apply plan.json ${cluster} --apply`);
    expect(logsOf(site, 'n2')).toEqual(frames(10, 15));
  });

  test('removes the fence of a follower whose history is rejected', () => {
    const site = interruptedFailover([15, 15]);
    site.write(logPath('n2', ACTIVE), frames(10, 15, 'excess'));
    site.run(`diagnose ${cluster} --plan-out plan.json --prefer orders-r0-s1=malachi@n1`);
    expect(site.run(`apply plan.json ${cluster} --apply`).status).toBe(0);
    expect(site.hosts.filter((host) => existsSync(site.at(fenceOf(host))))).toEqual([]);
    site.run(`restore plan.json ${cluster} --apply`);
    expect(existsSync(site.at(fenceOf('n2')))).toBe(true);
  });
});

test('repair fences the primary only if every replica is given', () => {
  const site = new Site([...HOSTS, 'n4']);
  site.writeMetadata([ACTIVE]);
  for (const host of site.hosts) site.write(logPath(host, ACTIVE), frames(10, 15));
  for (const host of ['n2', 'n3']) site.write(fenceOf(host), '');
  const isFenced = ['v/n1 v/n2 v/n3', 'v'].map((targets) => {
    site.run(`repair ${targets} ${METADATA} --apply`);
    return existsSync(site.at(fenceOf('n1')));
  });
  expect(isFenced).toEqual([false, true]);
});

test.each([15, 17])(
  'fences a primary that ends at %i, if one follower is fenced and the other lost',
  (end) => {
    const site = interruptedFailover([end, 15, 15]);
    site.remove('v/n2');
    expect(site.run('diagnose v --without malachi@n2 --plan-out plan.json').status).toBe(1);
    site.run('apply plan.json v --apply');
    expect(existsSync(site.at(fenceOf('n1')))).toBe(true);
    for (const host of ['n1', 'n3']) expect(logsOf(site, host)).toEqual(frames(10, end));
  },
);

test('spreads no overrun to followers that are fenced at different ends', () => {
  const site = interruptedFailover([17, 15, 14]);
  site.writeMetadata([OLDER, ACTIVE]);
  for (const host of site.hosts) site.remove(site.raDir(host));
  const { status, stdout, stderr } = site.run(`repair v ${METADATA} --apply`);
  expect([status, stdout + stderr]).toEqual([1, expect.stringMatching(/replicas\s+are\s+fenced/)]);
  expect([logsOf(site, 'n2'), logsOf(site, 'n3')]).toEqual([frames(10, 15), frames(10, 14)]);
});
