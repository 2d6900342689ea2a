/* A verdict claims only what was checked, and its advice can be followed. */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BEYOND_SEAL, damagedSite, HAZARDS, lock, LOG, SEALED } from '../helpers/gate/hazards.js';
import { FRAME_BYTES, frames, type Segment } from '../helpers/gate/metadata.js';
import { LOCAL, logPath, METADATA, REMOTE, Site } from '../helpers/gate/site.js';

const NEXT: Segment = { seq: 1, start: 5, length: null };
const PRECAUTION = 'MALACHI_RETENTION_ORPHAN_SWEEP=report';

const commandsIn = (text: string): string[] => text.match(/(?<=^ {2}malachi ).*/gm) ?? [];

function editMetadata(site: Site, from: string, to: string): void {
  site.write('metadata.json', site.read('metadata.json').toString().replace(from, to));
}

test('settle says that it compared nothing if the snapshot omits the overrun segment', () => {
  const site = damagedSite('no Raft', 'overrun');
  for (const host of site.hosts) site.write(logPath(host, NEXT), frames(5, 6));
  site.writeMetadata([NEXT]);
  expect(site.run(`settle v ${METADATA}`).stdout).toMatch(
    /^No copy was compared.*Skipped 3 copies that the metadata does not list/s,
  );
  editMetadata(site, 'orders', 'audit');
  expect(site.run(`settle v ${METADATA}`).stdout).toMatch(/^No copy was compared/);
});

test.each(['settle', 'compare'])(
  '%s does not call complete copies incomplete for a low byte_size',
  (command) => {
    const site = damagedSite('no Raft', 'overrun');
    editMetadata(site, `"byte_size":${5 * FRAME_BYTES}`, '"byte_size":100');
    const { status, stdout } = site.run(`${command} v ${METADATA}`);
    expect([status, stdout.includes('NO COMPLETE COPY')]).toEqual([1, false]);
  },
);

test.each(['settle', 'repair'])(
  '%s asks for no running node if the Raft state is old',
  (command) => {
    const site = damagedSite('default', 'overrun');
    site.writeRaft([{ ...SEALED, length: null }]);
    for (const host of site.hosts) site.write(logPath(host, NEXT), frames(5, 6));
    const { stderr } = site.run(`${command} v`);
    expect(stderr).not.toContain('--url');
    expect(commandsIn(stderr)[0]).toBe('diagnose v');
  },
);

test.each([LOCAL, REMOTE])('the commands of a refusal run as printed with %s', (cluster) => {
  const site = damagedSite('default', 'overrun');
  HAZARDS['every replica exceeds the seal'].begin(site);
  const [salvage = '', enforce = ''] = commandsIn(site.run(`settle ${cluster} --apply`).stderr);
  expect(site.run(enforce).stdout).toMatch(/^Would truncate 3 copies/);
  expect(site.run(String(commandsIn(site.run(salvage).stdout).at(-1))).status).toBe(0);
  expect(site.read(LOG).includes(BEYOND_SEAL)).toBe(true);
});

test.each([LOCAL, REMOTE])(
  'the precautions of a salvage survive later plans with %s',
  (cluster) => {
    const site = new Site(['n1']);
    site.write(LOG, frames(0, 4));
    site.write(logPath('n1', NEXT), frames(5, 6));
    const planAndApply = (options: string) => {
      site.run(`diagnose ${cluster} --plan-out plan.json ${options}`);
      return site.run(`apply plan.json ${cluster} --apply`);
    };
    expect(planAndApply('--salvage-raft').status).toBe(1);
    const second = planAndApply('--fill-lost orders-r0-s0');
    expect([second.status, second.stdout.includes(PRECAUTION)]).toEqual([0, true]);
    // The nodes may have run since, so a third plan only points to the salvage.
    const { stdout } = planAndApply('--quiet');
    expect(stdout).not.toContain(PRECAUTION);
    expect(site.run(String(commandsIn(stdout)[0])).stdout).toContain(PRECAUTION);
  },
);

test('a rehearsal on a copy of the volumes does not count as applied', () => {
  const site = damagedSite('default', 'overrun');
  site.run('diagnose v --plan-out plan.json');
  cpSync(site.at('v'), site.at('trial'), { recursive: true });
  lock(site);
  const before = site.run('apply plan.json v');
  expect(site.run('apply plan.json trial --apply').status).toBe(0);
  expect(site.run('apply plan.json v').stdout).toBe(before.stdout);
});
