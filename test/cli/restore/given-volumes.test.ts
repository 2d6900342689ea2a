/* `restore` and `prune` find a backup's volume among those given. `test/gate` checks that no other one changes. */
import { statSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { copyVolume } from '../../helpers/disk/volumes.js';
import { entriesOf, filesIn, printedRun } from '../../helpers/gate/backups.js';
import { BEYOND_SEAL, damagedSite, LOG, type Layout } from '../../helpers/gate/hazards.js';
import { METADATA, outputOf, QUARANTINE, REMOTE, type Site } from '../../helpers/gate/site.js';

/** Settles the overrun of n1. */
function settle(site: Site, volumes: string) {
  const settled = site.run(`settle ${volumes} ${METADATA} --apply --yes --json`);
  const run = printedRun(settled.stdout);
  if (!run) throw new Error(outputOf(settled));
  return run;
}

function settled(layout: Layout = 'default', volumes = '--cluster local.json') {
  const site = damagedSite(layout, 'overrun');
  return { site, ...settle(site, volumes) };
}

const isRestored = (site: Site, parent: string): boolean =>
  site.read(LOG.replace('v/', `${parent}/`)).includes(BEYOND_SEAL);

const NO_BIRTH_TIMES = 'the file system has no birth times';
const hasBirthTimes = (site: Site): boolean => statSync(site.cwd).birthtimeMs > 0;

function succeed(site: Site, line: string) {
  const result = site.run(line);
  expect(result.status, outputOf(result)).toBe(0);
  return result;
}

describe.each([
  ['moved', (site: Site) => site.move('v', 'new')],
  ['copied', (site: Site) => copyVolume(site.at('v'), site.at('new'))],
])('a volume that was %s', (_, relocate) => {
  test.each([
    ['default', 'new'],
    ['default', 'new/n1/log'],
    ['default', `${QUARANTINE} new`],
    ['default', '--node label=new/n1/log'],
    ['no Raft', '--node malachi@n1=new/n1/log'],
  ] as const)('is restored in the layout "%s" with %s', (layout, volumes) => {
    const { site, id } = settled(layout);
    relocate(site);

    succeed(site, `restore ${volumes} --run ${id} --apply`);

    expect(isRestored(site, 'new')).toBe(true);
  });

  test('is restored and pruned on its host, with its own quarantine', () => {
    const { site, id } = settled('default', REMOTE);
    relocate(site);
    site.nameVolumes('new');

    succeed(site, `restore ${site.remoteTargets} --run ${id} --apply`);
    const pruned = succeed(site, `quarantine prune ${site.remoteTargets} --run ${id} --apply`);

    expect(isRestored(site, 'new')).toBe(true);
    expect(pruned.stdout).toContain('Deleted 1 entry');
  });
});

test('a copy without a name is refused, and the advised --node restores it', () => {
  const { site, id } = settled('no Raft');
  copyVolume(site.at('v'), site.at('new'));

  const refused = site.run(`restore new/n1/log --run ${id} --apply`);
  const option = /--node \S+=(?=DIR)/.exec(refused.stderr)?.[0];
  succeed(site, `restore new/n1/log --run ${id} --apply ${option}new/n1/log`);

  expect([refused.status, isRestored(site, 'new'), isRestored(site, 'v')]).toEqual([
    4,
    true,
    false,
  ]);
});

test('two copies are refused, and the original is preferred to a copy', () => {
  const { site, id } = settled();
  for (const parent of ['a', 'b']) copyVolume(site.at('v'), site.at(parent));

  const refused = site.run(`restore a b --run ${id} --apply`);
  succeed(site, `restore a v --run ${id} --apply`);

  expect([refused.status, refused.stderr]).toEqual([4, expect.stringContaining('give only one')]);
  expect(['a', 'b', 'v'].map((parent) => isRestored(site, parent))).toEqual([false, false, true]);
});

test('the undo of a library call restores both its hosts and its targets', () => {
  const site = damagedSite('default', 'overrun');
  const targets = `n1:${site.at('v/n1')}`;
  site.nameVolumes('v', ['n2', 'n3']);
  site.write('cluster.json', site.read('remote.json'));
  const inputs = { nodes: site.nodes, hosts: site.remoteHosts, targets };

  const run = printedRun(site.call('settle', { ...inputs, apply: true }).stdout);
  expect(isRestored(site, 'v')).toBe(false);
  succeed(site, String(run?.undo));

  expect(isRestored(site, 'v')).toBe(true);
});

test("a copy of a node's volume beside the hosts of a cluster file changes nothing", () => {
  const { site, id } = settled('default', REMOTE);
  copyVolume(site.at('v'), site.at('new'));

  const { status, stderr } = site.run(`restore new/n1 ${REMOTE} --run ${id} --apply`);

  expect([status, stderr]).toEqual([2, expect.stringContaining('either the targets or --cluster')]);
  expect([isRestored(site, 'v'), isRestored(site, 'new')]).toEqual([false, false]);
});

test('a quarantine beside a target stands for the volume that it is on', () => {
  const { site, id } = settled('default', REMOTE);

  succeed(site, `restore v/n2 v/n1/${QUARANTINE} --run ${id} --apply`);

  expect(isRestored(site, 'v')).toBe(true);
});

test('a quarantine beside a copy of its volume does not stand for the original', () => {
  const { site, id } = settled('default', REMOTE);
  copyVolume(site.at('v'), site.at('new'));

  succeed(site, `restore v/n1/${QUARANTINE} new/n1 --run ${id} --apply`);

  expect([isRestored(site, 'new'), isRestored(site, 'v')]).toEqual([true, false]);
});

describe('prune of a volume that stores a quarantine', () => {
  test.each(['default', 'no Raft'] as const)(
    'deletes the copied entries of a clone, and not those of the original (layout: %s)',
    (layout) => {
      const { site, id } = settled(layout, REMOTE);
      copyVolume(site.at('v'), site.at('new'));

      const { stdout } = succeed(site, `quarantine prune new/n1 --run ${id} --apply`);

      expect([stdout, entriesOf(site).length]).toEqual([expect.stringContaining('Deleted 1'), 1]);
    },
  );

  test('deletes the copied entries of a nameless clone after those of the original', () => {
    const { site, id } = settled('no Raft', REMOTE);
    copyVolume(site.at('v'), site.at('new'));

    for (const volume of ['v/n1', 'new/n1'])
      succeed(site, `quarantine prune ${volume} --run ${id} --apply`);

    expect(filesIn(site, `new/n1/${QUARANTINE}`)).toEqual([]);
  });

  test('deletes the entries that were synced to an older standby', () => {
    const site = damagedSite('default', 'overrun');
    copyVolume(site.at('v/n1'), site.at('standby'));
    const { id } = settle(site, REMOTE);
    copyVolume(`${site.at('v/n1')}/.`, site.at('standby'));

    succeed(site, `quarantine prune standby --run ${id} --apply`);

    expect([filesIn(site, `standby/${QUARANTINE}`), entriesOf(site).length]).toEqual([[], 1]);
  });

  test("deletes a peer's entry in a clone of the whole cluster", () => {
    const { site, id } = settled('default', `--cluster local.json --quarantine v/n2/${QUARANTINE}`);
    copyVolume(site.at('v'), site.at('new'));

    succeed(site, `quarantine prune new --run ${id} --apply`);

    expect([filesIn(site, `new/n2/${QUARANTINE}`), entriesOf(site).length]).toEqual([[], 1]);
  });

  test.for([
    ["a peer's entry, although no name shows whose it is", 'no Raft', 'v/n2'],
    ["the original's entry on an older clone", 'default', 'new'],
  ] as const)('refuses %s', ([, layout, volume], { skip }) => {
    const site = damagedSite(layout, 'overrun');
    if (!hasBirthTimes(site)) skip(NO_BIRTH_TIMES);
    copyVolume(site.at('v/n1'), site.at('new'));
    const { id } = settle(site, `--cluster local.json --quarantine ${volume}/${QUARANTINE}`);

    const { status } = site.run(`quarantine prune ${volume} --run ${id} --apply`);

    expect(status).toBe(4);
    expect(filesIn(site, `${volume}/${QUARANTINE}`)).not.toEqual([]);
  });

  test('refuses a copied entry while the original has an interrupted change', () => {
    const site = damagedSite('default', 'overrun');
    site.interrupt(`settle v --quarantine v/n1/${QUARANTINE} --apply`, 'SETTLING');
    copyVolume(site.at('v/n1'), site.at('new'));
    site.remove('new/log/orders-r0-s0');

    const { status, stderr } = site.run('quarantine prune new --topic orders --apply');

    expect([status, stderr]).toEqual([4, expect.stringContaining('has an interrupted settle')]);
  });
});

describe('with the live volumes in MALACHI_CLUSTER', () => {
  /** Settles a copy with its own quarantine, and then the live volumes. */
  function rehearsed(isSetForRehearsal: boolean) {
    const site = damagedSite('default', 'overrun');
    copyVolume(site.at('v'), site.at('copy'));
    const setVariable = () => (site.variables['MALACHI_CLUSTER'] = site.at('local.json'));
    if (isSetForRehearsal) setVariable();
    const { undo } = settle(site, 'copy --quarantine rehearsal');
    setVariable();
    settle(site, 'v');
    return { site, undo };
  }

  test("the undo of a rehearsal's quarantine stays on the copy, and so does the next command", () => {
    const { site } = rehearsed(false);

    const { stdout, stderr } = succeed(site, 'restore rehearsal --apply');

    expect([isRestored(site, 'copy'), isRestored(site, 'v')]).toEqual([true, false]);
    expect(stdout).toContain('malachi diagnose --node malachi@n1=copy/n1/log');
    expect(stderr).toContain('not to those of MALACHI_CLUSTER');
  });

  test.for([
    ['set', true, 2],
    ['not yet set', false, 4],
  ] as const)(
    'the printed undo of a deleted rehearsal fails, if the variable was %s',
    ([, isSet, status]) => {
      const { site, undo } = rehearsed(isSet);
      site.remove('copy');

      expect([site.run(undo).status, isRestored(site, 'v')]).toEqual([status, false]);
    },
  );

  test('the printed undo of a rehearsal works from any directory', () => {
    const { site, undo } = rehearsed(true);

    expect(undo).toContain(`--node malachi@n1=${site.at('copy/n1/log')}`);
  });
});

describe.each<[string, (site: Site, id: string) => string]>([
  ['restore QUARANTINE --run', (_, id) => `restore ${QUARANTINE} --run ${id} --apply`],
  ['restore QUARANTINE', () => `restore ${QUARANTINE} --apply`],
  ['restore ENTRY', (site) => `restore ${entriesOf(site).join(' ')} --apply`],
  ['restore --run', (_, id) => `restore --run ${id} --apply`],
])('%s with other paths in MALACHI_CLUSTER', (name, line) => {
  function relocated(relocate: (site: Site) => void) {
    const { site, id } = settled();
    relocate(site);
    site.nameVolumes('new');
    site.variables['MALACHI_CLUSTER'] = site.at('local.json');
    return { site, undo: line(site, id) };
  }

  test('never changes a clone', () => {
    const { site, undo } = relocated((one) => copyVolume(one.at('v'), one.at('new')));
    const namesBackups = name !== 'restore --run';

    const { status } = site.run(undo);

    expect([isRestored(site, 'new'), isRestored(site, 'v')]).toEqual([false, namesBackups]);
    expect(status).toBe(namesBackups ? 0 : 4);
  });

  test('refuses a moved volume until --node or --cluster gives it', () => {
    const { site, undo } = relocated((one) => one.move('v', 'new'));

    const { status, stderr } = site.run(undo);

    expect([status, isRestored(site, 'new')]).toEqual([4, false]);
    expect(stderr).toContain('--node malachi@n1=DIR');
    succeed(site, `${undo} --node malachi@n1=new/n1/log`);
    expect(isRestored(site, 'new')).toBe(true);
    succeed(site, `${undo} --cluster local.json`);
  });
});
