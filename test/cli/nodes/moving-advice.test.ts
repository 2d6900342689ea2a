/* Follows the one-line advice to move a file or directory, as an operator would. */
import { execSync } from 'node:child_process';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { damagedSite } from '../../helpers/gate/hazards.js';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { malachi } from '../../helpers/cli/cli.js';
import { PAIRS } from '../../helpers/disk/directory-pairs.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { frames, type Segment } from '../../helpers/gate/metadata.js';
import { logPath, Site } from '../../helpers/gate/site.js';
import { pathsBelow, realVolumes } from '../../helpers/raft/real-volumes.js';

const ACTIVE: Segment = { seq: 0, start: 0, length: null };
const SALVAGE = '--plan-out plan.json --salvage-raft';
/** Leaves an intact node of `single-hostname-changed`. */
const FORGET_FAILED_START = 'rm -r v/n1/ra/malachi@3f9c2a7b1d04';

const oneLine = (text: string): string => text.replace(/\s+/g, ' ');

function singleNode() {
  const site = new Site(['n1']);
  site.writeRaft([ACTIVE]);
  site.write(logPath('n1', ACTIVE), frames(0, 5));
  return { site, shell: (script: string) => execSync(script, { cwd: site.cwd }) };
}

test.each(PAIRS)('names where misplaced Raft state belongs, beside $log', ({ named, renameIn }) => {
  const { cwd, root, run } = realVolumes('single-hostname-changed');
  execSync(FORGET_FAILED_START, { cwd });
  renameIn(root);
  execSync(named('mv v/n1/ra v/n1/saved && mkdir v/n1/ra'), { cwd });
  const advice =
    /and (\S+) was not read\. .* leave it there.* move the contents of that directory into (\S+)/;
  const [, source, destination] = advice.exec(run('diagnose v').stderr) ?? [];
  expect(destination).toBe(named('v/n1/ra/'));
  execSync(`mv ${source}/* ${destination}`, { cwd });
  expect(run('diagnose v').status).toBe(0);
});

test('does not take the quarantine on a volume for misplaced Raft state', () => {
  const site = damagedSite('default', 'overrun');
  expect(site.run(`settle ${site.remoteTargets} --apply`).status).toBe(0);
  expect(site.run('quarantine list v/n1/malachi-quarantine').stdout).toContain('settle');
  site.remove('v/n1/ra');
  expect(site.run('diagnose v').stderr).not.toContain('malachi-quarantine');
});

test('advises no start until the copies of a renamed log directory are moved back', () => {
  const { site, shell } = singleNode();
  shell('mv v/n1/log v/n1/log.old && mkdir v/n1/log');
  const page = oneLine(site.run('diagnose v/n1').stdout);
  expect(page).not.toContain('start malachi@n1');
  expect(page).toMatch(
    /Move the copies back into the log directory\. DATA LOSS: only if .* off the volume/,
  );
  shell('mv v/n1/log.old/* v/n1/log');
  expect(site.run('diagnose v/n1').stdout).toMatch(/^Healthy/);
});

test('keeps intact Raft state under another node name, if the first advice is followed', () => {
  const { cwd, run } = realVolumes('single-hostname-changed');
  execSync(FORGET_FAILED_START, { cwd });
  const command = `diagnose --node malachi@new=v/n1/log ${SALVAGE}`;
  expect(run(command).stderr).toMatch(/--rename-node OLD=NEW\. DATA LOSS: [^.]* out of ra\/$/m);
  expect(run(`${command} --rename-node malachi@n1=malachi@new`).stdout).not.toContain('DATA LOSS');
  expect(run('apply plan.json --apply --yes').status).toBe(0);
});

test('explains the way on from a corrupt version of a Raft file, which looks newer', () => {
  const { cwd, run, find } = realVolumes('single-wal');
  const wal = find(/\.wal$/);
  writeFileSync(wal, readFileSync(wal).fill(9, 4, 5));
  expect(run(`diagnose v ${SALVAGE}`).stderr).toContain('Upgrade malachi');
  expect(oneLine(run('diagnose v').stdout)).toContain('malachi explain ENEWER');
  expect(oneLine(run('explain ENEWER').stdout)).toMatch(/DATA LOSS: [^.]* move that file out/);
  execSync(`mv ${wal} .`, { cwd });
  expect(run(`diagnose v ${SALVAGE}`).stdout).toContain('DATA LOSS: Raft entries are lost');
  expect(run('apply plan.json v --apply --yes').status).toBe(0);
});

test('explains that a nested copy is moved up, and is no leftover to remove', () => {
  const { site, shell } = singleNode();
  const copy = dirname(logPath('n1', ACTIVE));
  const inner = join(copy, basename(copy));
  shell(`mv ${copy} moving && mkdir ${copy} && mv moving ${inner}`);
  expect(site.run('inspect v/n1 --json').stdout).toContain('ENOLOG');
  expect(oneLine(site.run('explain ENOLOG').stdout)).toMatch(
    /nested copy .* move its files up\. .* remove the leftover index/,
  );
  shell(`mv ${inner}/* ${copy}`);
  expect(site.run('diagnose v/n1').stdout).toMatch(/^Healthy/);
});

test('salvages without an expired segment once it is out of every log directory', () => {
  const cwd = tempDirectory();
  unpackOutage('108-1', cwd, false);
  const salvage = () => oneLine(malachi(`diagnose v ${SALVAGE}`.split(' '), { cwd }).stdout);
  const expired = 'v/n3/log/bills-r0-s2';
  execSync('rm -r v/n[12]/log/bills-r0-s2', { cwd });
  truncateSync(pathsBelow(join(cwd, expired), /\.log$/)[0] ?? '', 300);
  expect(salvage()).toMatch(/bills-r0-s2 may have expired.* out of every log directory/);
  execSync(`mv ${expired} .`, { cwd });
  const page = salvage();
  expect(page).toContain('Wrote plan.json');
  expect(page).not.toContain('bills-r0-s2');
});

test.each([
  ['v/n1/data', 'mv v/n1 moving && mkdir v/n1 && mv moving v/n1/data'],
  ['v/n1.old', 'mv v/n1 v/n1.old && mkdir v/n1'],
])('advises no move of %s if its node uses that directory', (volume, script) => {
  const { cwd, run } = realVolumes('short');
  execSync(script, { cwd });
  expect(run('diagnose v').stderr).toContain(
    `If its node uses ${volume}, name each volume that the nodes will use. Otherwise move`,
  );
  expect(run(`diagnose ${volume} v/n2 v/n3`).stdout).toContain('orders-r0-s5');
});
