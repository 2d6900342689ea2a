/* A start is advised only if the node can boot from its volume. */
import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { N1, N2, N3, realVolumes, remove, startsOf } from '../../helpers/raft/real-volumes.js';
import { intactVolumes } from '../../helpers/raft/rebuild.js';
import { REMOTE, volumes as sshVolumes } from '../../helpers/remote/ssh-volumes.js';

function repaired() {
  const volumes = realVolumes('short');
  volumes.run('diagnose v --plan-out setup.json');
  expect(volumes.run('apply setup.json --apply').status).toBe(0);
  return volumes;
}

test('forbids a start of a release that needs a ring, if no node has one', () => {
  const { root, diagnose, page } = repaired();
  for (const volume of ['n1', 'n2', 'n3'])
    writeFileSync(join(root, volume, 'log/malachi.cluster'), 'cluster=malachi_log\n');
  const { start_order: order, steps } = diagnose();
  expect(order).toBe('forbidden');
  expect(steps).toContainEqual(expect.objectContaining({ fails_boot: [N1, N2, N3] }));
  expect(page()).toContain('lists no ring group');
});

test('keeps a sharded node without Raft state stopped, and recommends the rebuild', () => {
  const cwd = intactVolumes('sharded');
  remove(join(cwd, 'n3/ra'));
  const run = (line: string) => malachi(line.split(' '), { cwd });
  const text = run('diagnose .').stdout.replace(/\s+/g, ' ');
  const steps = run('diagnose . --steps').stdout.replace(/\s+/g, ' ');
  expect(text).toMatch(/never rejoins.*brings back every node.*--rebuild-raft $/);
  expect(steps).toMatch(/never rejoins.*Keep n3\S+ stopped.*--rebuild-raft $/);
  expect(text + steps).not.toContain('ADOPT');
  run('diagnose . --plan-out plan.json --rebuild-raft');
  expect(run('apply plan.json --apply').stdout).toContain('Healthy');
});

test.runIf(process.getuid?.() === 0).each([
  ['chown -R 0:0 n1/ra', true],
  ['chown 0:0 n1/ra/*/names.dets', true],
  ['chown 501:20 n1/ra/*/MALACH*', true],
  ['chmod a-w n1/ra/*/MALACH*/*.segment', true],
  ['chown -R 0 n1/ra && chmod -R g+w n1/ra', false],
  ['chown -R 0:0 n1/ra n1/log', false],
])('after "%s", the steps make the Raft files writable: %s', (line, isReported) => {
  const { root, diagnose, follow } = repaired();
  execSync(`chmod -R go-w . && chown -R 1000:1001 . && ${line}`, { cwd: root });
  const steps = diagnose().steps.slice(0, 1);
  expect(steps).toMatchObject(isReported ? [{ unwritable_raft: true, nodes: [N1] }] : []);
  follow(steps);
  expect(diagnose().summary.is_healthy).toBe(true);
});

describe('a log directory that is a link to another disk', () => {
  function linked(name: string) {
    const volumes = realVolumes(name);
    for (const volume of ['n1', 'n2', 'n3']) {
      const [link, real] = [join(volumes.root, volume), join(volumes.cwd, 'disks', volume)];
      mkdirSync(real, { recursive: true });
      renameSync(join(link, 'log'), join(real, 'log'));
      symlinkSync(join(real, 'log'), join(link, 'log'));
    }
    return volumes;
  }

  test.each(['two-raft-lost', 'raft-wal-corrupt'])(
    'has its Raft state rebuilt beside the link: %s',
    (name) => {
      const { cwd, run, diagnose } = linked(name);
      run('diagnose v --plan-out plan.json --rebuild-raft');
      expect(run('apply plan.json --apply').status).toBe(0);
      expect(diagnose().raft_nodes.map(({ state }) => state)).toEqual([
        'intact',
        'intact',
        'intact',
      ]);
      expect(existsSync(join(cwd, 'disks/n3/ra'))).toBe(false);
    },
  );

  test('does not hide lost Raft state from apply', () => {
    const { root, run } = linked('short');
    remove(join(root, 'n2/ra'));
    run('diagnose v --plan-out plan.json');
    const { diagnosis } = JSON.parse(run('apply plan.json --apply --json').stdout) as {
      diagnosis: Parameters<typeof startsOf>[0];
    };
    expect(startsOf(diagnosis)).toEqual([[N1, N3], [N2]]);
  });
});

describe('a target without Malachi files', () => {
  test.each([
    ['v/n1 v/n2 v/n3/ra/malachi@n3', 'inside the volume'],
    ['v/n1 v/n2 other/n3', 'found other data, such as other/n3/PG_VERSION'],
    ['v/n1 v/n2 system/n3', 'found other data, such as system/n3/log/syslog'],
  ])('is refused locally: %s', (targets, reason) => {
    const { cwd, run } = realVolumes('short');
    execSync('mkdir -p other/n3 system/n3/log && touch other/n3/PG_VERSION system/n3/log/syslog', {
      cwd,
    });
    const { status, stderr } = run(`diagnose ${targets} --plan-out plan.json --rebuild-raft`);
    expect([status, stderr]).toEqual([2, expect.stringContaining(reason)]);
  });

  test('is refused on a host, unless it is empty', () => {
    const { run, at } = sshVolumes();
    const diagnose = (path: string) => run('diagnose', ...REMOTE.slice(0, 2), `n3:copy/${path}`);
    expect(diagnose('n3/ra').stderr).toContain('inside the volume');
    mkdirSync(at('new/lost+found'), { recursive: true });
    expect(diagnose('new').stdout).toContain('--rebuild-raft');
    writeFileSync(at('new/PG_VERSION'), '16\n');
    expect(diagnose('new').stderr).toContain('found other data');
  });
});

test('names the owner of Raft state that is on a host with another name', () => {
  const { root } = repaired();
  const { run } = sshVolumes();
  const { stderr } = run('diagnose', `n1:${root}/n1`, `n2:${root}/n2`, `spare:${root}/n3`);
  expect(stderr.replace(/\s+/g, ' ')).toContain('The Raft state belongs to malachi@n3 (on spare).');
});
