/* An older run is not undone beneath a newer one. `test/policy/undo/run-order.test.ts` has the boundary cases. */
import { basename } from 'node:path';
import { describe, expect, test } from 'vitest';
import { treeState } from '../../helpers/disk/tree-state.js';
import { copyVolume } from '../../helpers/disk/volumes.js';
import { entriesOf, filesIn, printedRun } from '../../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../../helpers/gate/hazards.js';
import { frames } from '../../helpers/gate/metadata.js';
import {
  copyPath,
  LOCAL,
  logPath,
  outputOf,
  QUARANTINE,
  REMOTE,
  type Site,
} from '../../helpers/gate/site.js';

function succeed(site: Site, line: string) {
  const result = site.run(line);
  expect(result.status, outputOf(result)).toBe(0);
  return result;
}

/** Settles or repairs the volumes. Returns the ID of the run. */
function change(site: Site, kind: 'run' | 'plan', volumes: string, plan = 'plan.json'): string {
  if (kind === 'plan') site.run(`diagnose ${volumes} --plan-out ${plan}`);
  succeed(site, `${kind === 'plan' ? `apply ${plan}` : 'settle'} ${volumes} --apply`);

  const list = succeed(site, `quarantine list ${volumes} --json`);
  const { runs } = JSON.parse(list.stdout) as { runs: { id: string }[] };
  return String(runs.at(-1)?.id);
}

/** Checks that the undo and its dry run name the newer run and change nothing. Returns the error. */
function expectRefusal(site: Site, undo: string, newer: string): string {
  const logs = () => site.hosts.map((host) => site.read(logPath(host, SEALED)));
  const before = logs();

  const [dryRun, applied] = [site.run(undo), site.run(`${undo} --apply`)];

  for (const { status, stderr } of [dryRun, applied])
    expect([status, stderr]).toEqual([4, expect.stringContaining(`the newer run ${newer}`)]);
  expect(logs()).toEqual(before);
  return applied.stderr;
}

const advisedUndo = (error: string): string => String(/: malachi (restore .*)/.exec(error)?.[1]);

describe.each([
  ['local volumes', LOCAL],
  ['hosts', REMOTE],
])('on %s', (_, volumes) => {
  test.each([
    ['run', 'run'],
    ['run', 'plan'],
    ['plan', 'run'],
    ['plan', 'plan'],
  ] as const)('refuses a %s beneath a %s that left the same bytes', (first, second) => {
    const site = damagedSite('default', 'overrun');
    const older = change(site, first, volumes, 'older.json');
    site.write(LOG, frames(0, 7));
    const newer = change(site, second, volumes);
    const undo = `restore ${volumes} --run ${older}`;

    if (first === 'plan') expectRefusal(site, `restore older.json ${volumes}`, newer);
    succeed(site, advisedUndo(expectRefusal(site, undo, newer)));

    expect(site.read(LOG)).toEqual(frames(0, 7));
  });

  function beneathPlanOnPeer() {
    const site = damagedSite('default', 'overrun');
    const older = change(site, 'run', volumes);
    site.write(logPath('n3', SEALED), frames(0, 2));
    return {
      site,
      undo: `restore ${volumes} --run ${older}`,
      newer: change(site, 'plan', volumes),
    };
  }

  test('refuses a run beneath a plan that repaired a peer, until the plan is undone', () => {
    const { site, undo, newer } = beneathPlanOnPeer();

    expectRefusal(site, undo, newer);
    succeed(site, `restore plan.json ${volumes} --apply`);
    succeed(site, `${undo} --apply`);

    expect(site.read(LOG)).toEqual(frames(0, 8));
    succeed(site, `${undo} --apply`);
  });

  test('undoes both runs in one command', () => {
    const { site, undo, newer } = beneathPlanOnPeer();

    succeed(site, `${undo} --run ${newer} --apply`);

    expect([site.read(LOG), site.read(logPath('n3', SEALED))]).toEqual([
      frames(0, 8),
      frames(0, 2),
    ]);
  });

  test('undoes the older run once the newer one is pruned', () => {
    const { site, undo, newer } = beneathPlanOnPeer();

    succeed(site, `quarantine prune ${volumes} --run ${newer} --apply`);
    succeed(site, `${undo} --apply`);

    expect(site.read(LOG)).toEqual(frames(0, 8));
  });
});

test('refuses a quarantine with --run, and a single entry', () => {
  const site = damagedSite('default', 'overrun');
  const older = change(site, 'run', LOCAL);
  const entry = `${QUARANTINE}/${basename(String(entriesOf(site)[0]))}`;
  site.write(logPath('n3', SEALED), frames(0, 2));
  const newer = change(site, 'plan', LOCAL);

  expectRefusal(site, `restore ${QUARANTINE} --run ${older}`, newer);
  succeed(site, advisedUndo(expectRefusal(site, `restore ${entry}`, newer)));
  succeed(site, `restore ${entry} --apply`);

  expect(site.read(LOG)).toEqual(frames(0, 8));
});

test.each([QUARANTINE, 'v'])(
  'restore %s ignores a newer rehearsal in the quarantine',
  (operand) => {
    const site = damagedSite('default', 'overrun');
    copyVolume(site.at('v'), site.at('clone'));
    const older = change(site, 'run', 'v');
    change(site, 'plan', 'clone');
    const clone = treeState(site.at('clone'));

    succeed(site, `restore ${operand} --run ${older} --apply`);

    expect([site.read(LOG), treeState(site.at('clone'))]).toEqual([frames(0, 8), clone]);
  },
);

test.each(['--run', 'plan.json'])(
  'a newer plan still counts after restore %s on a clone',
  (form) => {
    const site = damagedSite('default', 'overrun');
    const older = change(site, 'run', 'v');
    site.remove(copyPath('n2', SEALED));
    const newer = change(site, 'plan', 'v');
    copyVolume(site.at('v'), site.at('clone'));

    succeed(
      site,
      `restore ${form === '--run' ? `clone --run ${newer}` : 'plan.json clone'} --apply`,
    );

    expectRefusal(site, `restore v --run ${older}`, newer);
  },
);

test('a newer plan still counts if its undo was killed', () => {
  const site = damagedSite('default', 'overrun');
  const older = change(site, 'run', 'v');
  site.write(logPath('n2', SEALED), frames(0, 2));
  const newer = change(site, 'plan', 'v');

  site.interrupt('restore plan.json v --apply', 'RESTORING');

  expectRefusal(site, `restore v --run ${older}`, newer);
  succeed(site, 'restore plan.json v --apply');
});

test.each([
  ['plan.json v', 'no'],
  ['v --run RUN', 'no'],
  ['plan.json v', 'a'],
])(
  'a plan is no obstacle after restore %s has completed its killed undo, after %s rehearsal',
  (operands, rehearsal) => {
    const site = damagedSite('default', 'overrun');
    const corrupt = Buffer.from(frames(0, 5)).fill('X', 20, 22);
    for (const host of site.hosts) site.write(logPath(host, SEALED), corrupt);
    site.write(LOG, Buffer.concat([corrupt, Buffer.alloc(500)]));
    site.write(LOG.replace('v/n1/log', 'donor'), frames(0, 5));
    const runOf = (line: string) => String(printedRun(site.run(`${line} --json`).stdout)?.id);
    const older = runOf('settle v --apply');
    site.run('diagnose v --donor donor --plan-out plan.json');
    const plan = runOf('apply plan.json v --apply');

    if (rehearsal === 'a') {
      copyVolume(site.at('v'), site.at('clone'));
      succeed(site, 'restore plan.json clone --apply');
    }

    // The undo is killed after it has restored the copies, and before it records that in the entries.
    const earlier = filesIn(site, ...entriesOf(site));
    succeed(site, 'restore plan.json v --apply');
    const records = filesIn(site, ...entriesOf(site)).filter(
      (path) => path.includes('/restored.') && !earlier.includes(path),
    );
    expect(records).toHaveLength(3);
    for (const record of records) site.remove(record);

    succeed(site, `restore ${operands.replace('RUN', plan)} --apply`);
    const putBack = runOf('repair v --donor donor --apply');
    succeed(site, `restore v --run ${older} --run ${putBack} --apply`);

    expect(site.read(LOG)).toEqual(Buffer.concat([corrupt, Buffer.alloc(500)]));
  },
);

test.each(['restore plan.json clone', 'restore clone --run RUN'])(
  'an entry that no longer fits its copy is still reported after %s',
  (rehearsal) => {
    const site = damagedSite('default', 'overrun');
    const plan = change(site, 'plan', 'v');
    copyVolume(site.at('v'), site.at('clone'));
    succeed(site, `${rehearsal.replace('RUN', plan)} --apply`);
    site.write(LOG, Buffer.from(frames(0, 5)).fill('X', 20, 22));
    succeed(site, 'repair v --apply');

    const { status, stderr } = site.run(`restore ${QUARANTINE} --apply`);

    expect([status, stderr]).toEqual([4, expect.stringContaining('the copy has changed')]);
  },
);

test('a plan that was undone on a copied volume is no obstacle there', () => {
  const site = damagedSite('default', 'overrun');
  const older = change(site, 'run', 'v');
  site.write(logPath('n2', SEALED), frames(0, 2));
  change(site, 'plan', 'v');
  copyVolume(site.at('v'), site.at('clone'));
  succeed(site, 'restore plan.json clone --apply');
  const again = printedRun(succeed(site, 'repair clone --apply --json').stdout);

  succeed(site, `restore clone --run ${older} --run ${String(again?.id)} --apply`);

  expect(site.read(logPath('n2', SEALED).replace('v/', 'clone/'))).toEqual(frames(0, 2));
});
