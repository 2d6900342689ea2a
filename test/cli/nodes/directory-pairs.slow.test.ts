/* A plan writes where the node will look, with either pair of directory names. */
import { execSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { confirmVolumes } from '../../helpers/cli/confirm-volumes.js';
import { PAIRS, withPairs } from '../../helpers/disk/directory-pairs.js';
import { readTree } from '../../helpers/disk/tree.js';
import { Site } from '../../helpers/gate/site.js';
import { shareOf } from '../../helpers/selection.js';

const HOSTS = ['n1', 'n2', 'n3'];

function healthyCluster(): Site {
  const site = new Site([]);
  unpackOutage('108-0', site.cwd, true);
  return site;
}

function clusterWith(log: string, ra: string): Site {
  const site = healthyCluster();
  for (const host of HOSTS) {
    site.move(`v/${host}/log`, `v/${host}/${log}`);
    site.move(`v/${host}/ra`, `v/${host}/${ra}`);
  }
  return site;
}

function repair(site: Site, targets: string, option: string): void {
  site.run(`diagnose ${targets} --plan-out plan.json ${option}`);
  const confirmations = confirmVolumes(site.at('plan.json')).join(' ');
  const { status, stderr } = site.run(
    `apply plan.json ${targets} --apply --yes ${confirmations}`.trimEnd(),
  );
  expect(status, stderr).toBe(0);
}

describe.each(withPairs(['local', 'remote']))('%s volumes with %s', (access, _, pair) => {
  // Each loss occurs with both pairs: with one locally, and with the other remotely.
  const pairs = access === 'local' ? PAIRS : PAIRS.toReversed();
  const losses: [script: string, option: string][] = [
    ['rm -r v/n3/ra', '--rebuild-raft'],
    ['rm -r v/n3/log', '--rebuild-raft'],
    ['rm -r v/n3/*', '--rebuild-raft'],
    ['find v/n3 -type f -delete', '--rebuild-raft'],
    ['rm -r v/*/ra', '--salvage-raft'],
  ];

  test.each(shareOf(losses, pair, pairs))(
    'keep their names after %s, and the plan can be undone',
    (script, option) => {
      const site = healthyCluster();
      pair.renameIn(site.at('v'));
      execSync(pair.named(script), { cwd: site.cwd });
      const targets =
        access === 'local' ? 'v' : HOSTS.map((host) => `${host}:${site.at(`v/${host}`)}`).join(' ');
      const names = () =>
        readdirSync(site.at('v/n3')).filter((name) => name !== 'malachi-quarantine');
      const before = names();
      expect(site.run(`diagnose ${targets}`).stdout).toContain(option);
      repair(site, targets, option);
      expect(names()).toEqual([pair.log, pair.ra]);
      expect(site.run(`diagnose ${targets}`).status).toBe(0);
      expect(site.run(`restore plan.json ${targets} --apply --yes`).status).toBe(0);
      expect(names()).toEqual(before);
    },
  );
});

test('leaves the default directories alone if both pairs have data', () => {
  const site = healthyCluster();
  execSync('cp -r log malachi_log && cp -r ra malachi_ra && rm ra/*/*.dets', {
    cwd: site.at('v/n3'),
  });
  const unused = () => ['log', 'ra'].map((name) => readTree(site.at(`v/n3/malachi_${name}`)));
  const before = unused();
  repair(site, 'v', '--rebuild-raft');
  expect(site.run('diagnose v').stderr).toContain('not read: v/n3/malachi_log');
  expect(unused()).toEqual(before);
});

test.each([
  ['mv ra malachi_ra && ln -s unmounted log', 'mount that disk'],
  ['mv ra malachi_ra && mkdir log ra', 'Check the mounts'],
  ['true', 'its Raft state is in one pair'],
])('allows no start from a doubtful malachi_log/: %s', (script, advice) => {
  const site = healthyCluster();
  execSync(`mv log malachi_log && ${script}`, { cwd: site.at('v/n3') });
  const { status, stderr } = site.run('diagnose v');
  expect([status, stderr]).toEqual([2, expect.stringContaining(advice)]);
});

test.each([
  ['log', 'malachi_ra', 'local'],
  ['log', 'malachi_ra', 'remote'],
  ['malachi_log', 'ra', 'local'],
  ['malachi_log', 'ra', 'remote'],
])(
  'with %s and %s, a %s rebuild gives the lost Raft directory the name that the peers use',
  (log, ra, access) => {
    const site = clusterWith(log, ra);
    site.remove(`v/n3/${ra}`);
    const targets = HOSTS.map((host) =>
      access === 'local' ? `v/${host}/${log}` : `${host}:${site.at(`v/${host}/${log}`)}`,
    ).join(' ');
    repair(site, targets, '--rebuild-raft');
    expect(readdirSync(site.at(`v/n3/${ra}`))).toEqual(['malachi@n3']);
    expect(site.run(`restore plan.json ${targets} --apply --yes`).status).toBe(0);
    expect(readdirSync(site.at('v/n3'))).not.toContain(ra);
  },
);

describe.each([
  ['log', 'ra', 'malachi_ra'],
  ['log', 'malachi_ra', 'ra'],
  ['malachi_log', 'ra', 'malachi_ra'],
  ['malachi_log', 'malachi_ra', 'ra'],
])('with %s, %s and a stray %s', (log, ra, stray) => {
  const targets = HOSTS.map((host) => `v/${host}/${log}`).join(' ');

  test.each([`rm -r ${ra}/*`, `rm -r ${ra}/*/*`])(
    'a rebuild leaves the stray empty after %s',
    (script) => {
      const site = clusterWith(log, ra);
      execSync(`${script} && mkdir ${stray}`, { cwd: site.at('v/n3') });
      repair(site, targets, '--rebuild-raft');
      expect([ra, stray].map((name) => readdirSync(site.at(`v/n3/${name}`)))).toEqual([
        ['malachi@n3'],
        [],
      ]);
      expect(site.run(`restore plan.json ${targets} --apply --yes`).status).toBe(0);
    },
  );

  test('an intact stray does not hide corrupt Raft state', () => {
    const site = clusterWith(log, ra);
    execSync(`cp -r ${ra} ${stray} && rm ${ra}/*/*.dets`, { cwd: site.at('v/n3') });
    const { status, stdout, stderr } = site.run(`diagnose ${targets}`);
    expect(status).not.toBe(0);
    for (const name of [ra, stray]) expect(stdout + stderr).toContain(`v/n3/${name}/malachi@n3`);
  });
});

test.each([
  ['ra', 'malachi_ra'],
  ['malachi_ra', 'ra'],
])('beside malachi_log, a rebuild of %s waits until a stray %s is moved away', (ra, stray) => {
  const site = clusterWith('malachi_log', ra);
  execSync(`cp -r ${ra} ${stray} && rm ${ra}/*/*.dets`, { cwd: site.at('v/n3') });
  const targets = HOSTS.map((host) => `v/${host}/malachi_log`).join(' ');
  const { status, stderr } = site.run(`diagnose ${targets} --plan-out plan.json --rebuild-raft`);
  expect([status, stderr]).toEqual([2, expect.stringContaining('move the unused directory')]);
  site.move(`v/n3/${stray}`, 'unused');
  repair(site, targets, '--rebuild-raft');
});

test.each(['local', 'remote'])(
  'the %s targets that located an empty disk also undo its refill',
  (access) => {
    const site = healthyCluster();
    execSync('rm -r v/n3/*', { cwd: site.cwd });
    const parent = access === 'local' ? 'v' : `backup:${site.at('v')}`;
    const targets = `${parent} ${parent}/n3`;
    repair(site, targets, '--rebuild-raft');

    expect(site.run(`diagnose ${targets}`).status).toBe(0);
    expect(site.run(`restore plan.json ${targets} --apply --yes`).status).toBe(0);
  },
);
