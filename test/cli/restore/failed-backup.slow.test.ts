/* An undo whose backup fails on one node changes no node, unless it has `--discard-recoverable`. */
import { expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import type { CliResult } from '../../helpers/cli/standby.js';
import { onTerminal } from '../../helpers/cli/terminal.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { filesIn, liveRecords, printedRun, storedRecords } from '../../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../../helpers/gate/hazards.js';
import { frames } from '../../helpers/gate/metadata.js';
import {
  copyPath,
  LOCAL,
  outputOf,
  QUARANTINE,
  REMOTE,
  type Site,
} from '../../helpers/gate/site.js';
import { requireLinux } from '../../helpers/machine/linux.js';

type Undo = (site: Site, runId: string, discardRecoverable: boolean) => CliResult;

const command =
  (operands: (runId: string) => string): Undo =>
  (site, runId, discards) =>
    site.run(
      `restore ${operands(runId)} --apply --json${discards ? ' --discard-recoverable' : ''}`,
    );

const inLibrary: Undo = (site, _, discardRecoverable) =>
  site.call('restorePlan', 'plan.json', {
    nodes: site.nodes,
    hosts: site.remoteHosts,
    apply: true,
    discardRecoverable,
  });

/** A plan has refilled all three copies from a donor, which is gone. The quota of the last node is used up. */
function refilled(cluster: string) {
  const site = damagedSite('default', 'overrun');
  site.write(LOG.replace('v/n1/log', 'donor'), frames(0, 5));
  for (const host of site.hosts) site.remove(copyPath(host, SEALED));
  site.run(`diagnose ${cluster} --donor donor --plan-out plan.json`);
  const run = printedRun(site.run(`apply plan.json ${cluster} --apply --yes --json`).stdout);
  site.remove('donor');
  site.write('over-quota', 'malachi@n3.');
  return { site, runId: String(run?.id) };
}

test.each<[string, string, Undo]>([
  ['a local quarantine', LOCAL, command(() => QUARANTINE)],
  ['a run on hosts', REMOTE, command((id) => `${REMOTE} --run ${id}`)],
  ['a local plan', LOCAL, command(() => `plan.json ${LOCAL}`)],
  ['a plan on hosts', REMOTE, command(() => `plan.json ${REMOTE}`)],
  ['restorePlan', REMOTE, inLibrary],
])('the undo of %s stops before its first removal', (_, cluster, undo) => {
  const { site, runId } = refilled(cluster);
  const logs = () => site.hosts.map((host) => contentState(site.at(`v/${host}/log`)));
  const before = logs();

  const refused = undo(site, runId, false);

  expect(JSON.parse(refused.stdout), outputOf(refused)).toMatchObject({
    errors: [
      {
        code: 'ENOBACKUP',
        message: expect.stringMatching(/5 records .*EDQUOT.*quota.*DATA LOSS/) as string,
      },
    ],
  });
  expect([refused.status, logs()]).toEqual([undo === inLibrary ? 0 : 4, before]);
  if (undo !== inLibrary) expect(schemaViolations(refused.stdout)).toEqual([]);

  const forced = undo(site, runId, true);

  expect(forced.stderr, outputOf(forced)).toMatch(
    /DATA LOSS: the undo removed 5 records from 1 copy/,
  );
  expect([forced.status, liveRecords(site).size, storedRecords(site).size]).toEqual([0, 0, 5]);
});

test('a refused undo deletes its new backups, and succeeds once the cause is corrected', () => {
  const { site } = refilled(LOCAL);
  const before = filesIn(site, QUARANTINE);

  const refused = site.run(`restore ${QUARANTINE} --apply`);
  const afterRefusal = filesIn(site, QUARANTINE);
  site.remove('over-quota');
  const undone = site.run(`restore ${QUARANTINE} --apply`);

  expect([refused.stdout, afterRefusal]).toEqual([
    expect.stringMatching(/^No copy was restored\./),
    before,
  ]);
  expect([undone.status, storedRecords(site).size], outputOf(undone)).toEqual([0, 5]);
});

test('a terminal still asks if the dry run expects the backup to fail', () => {
  requireLinux('the script command of util-linux');
  const { site } = refilled(LOCAL);
  const before = liveRecords(site);
  // The file system reports no free inode, but every write succeeds.
  site.write(
    'no-inodes.cjs',
    `const fs = require('node:fs');
     const { statfsSync } = fs;
     fs.statfsSync = (...args) => Object.assign(statfsSync(...args), { files: 1, ffree: 0 });
     require('node:module').syncBuiltinESMExports();`,
  );

  const { terminal } = onTerminal(
    ['restore', QUARANTINE, '--apply'],
    'n\n',
    site.cwd,
    false,
    (line) => `NODE_OPTIONS='--require ./no-inodes.cjs' ${line}`,
  );

  expect([terminal, liveRecords(site)]).toEqual([expect.stringContaining('probably fail'), before]);
});
