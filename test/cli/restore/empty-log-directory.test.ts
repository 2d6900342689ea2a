/* The undo of a repair deletes the copies that it created. A volume that is not mounted lacks them too. */
import { mkdirSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { treeState } from '../../helpers/disk/tree-state.js';
import { copyVolume } from '../../helpers/disk/volumes.js';
import { filesIn } from '../../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../../helpers/gate/hazards.js';
import { frames } from '../../helpers/gate/metadata.js';
import { copyPath, outputOf, QUARANTINE, type Site } from '../../helpers/gate/site.js';

function succeed(site: Site, line: string) {
  const result = site.run(line);
  expect(result.status, outputOf(result)).toBe(0);
  return result;
}

describe('an empty log directory', () => {
  function refilled() {
    const site = damagedSite('default', 'overrun');
    site.write(LOG, frames(0, 5));
    site.remove(copyPath('n3', SEALED));
    succeed(site, 'repair v --apply');
    return site;
  }

  test('is not recorded as undone, because it may be a mount point', () => {
    const site = refilled();
    site.interrupt(`restore ${QUARANTINE} --apply`, 'RESTORING');
    site.move('v/n3/log', 'unmounted');
    mkdirSync(site.at('v/n3/log'));
    const before = treeState(site.at(QUARANTINE));

    expect(site.run(`restore ${QUARANTINE} --apply`).status).toBe(4);

    expect(filesIn(site, QUARANTINE).join()).toMatch(/\.log\.0\d+-/);
    expect(treeState(site.at(QUARANTINE))).toEqual(before);
  });

  test('is recorded as undone if a killed undo has emptied it', () => {
    const site = refilled();
    const records = () => filesIn(site, QUARANTINE).filter((path) => path.includes('/restored.'));
    succeed(site, `restore ${QUARANTINE} --apply`);
    const count = records().length;
    for (const path of records()) site.remove(path);
    for (const name of readdirSync(site.at('v/n3/log'))) site.remove(`v/n3/log/${name}`);

    succeed(site, `restore ${QUARANTINE} --apply`);

    expect(count).toBeGreaterThan(0);
    expect(records()).toHaveLength(count);
  });

  test('gets its put-back if a killed undo has emptied it on a copied volume', () => {
    const site = refilled();
    site.move('v/n3', 'original');
    copyVolume(site.at('original'), site.at('v/n3'));
    succeed(site, `restore ${QUARANTINE} --apply`);
    const records = filesIn(site, QUARANTINE).filter((path) => path.includes('/restored.'));
    for (const path of [...records, ...filesIn(site, 'v/n3/log')]) site.remove(path);
    // On a copied volume, the undo is recorded before it removes this directory.
    mkdirSync(site.at(copyPath('n3', SEALED)));

    expect(succeed(site, `restore ${QUARANTINE} --apply`).stdout).toContain('--donor');
  });
});

/** Changes the volumes, and returns the command that undoes the change. */
type Change = (site: Site, targets: string) => string;

const repair: Change = (site, targets) => {
  const quarantine = `--quarantine ${site.at(QUARANTINE)}`;
  const { stdout } = succeed(site, `repair v --apply --yes ${quarantine}`);
  return `restore ${targets} ${quarantine} ${String(/--run \S+/.exec(stdout))}`;
};

const plan: Change = (site, targets) => {
  site.run(`diagnose ${targets} --plan-out plan.json`);
  succeed(site, `apply plan.json ${targets} --apply --yes`);
  return `restore plan.json ${targets}`;
};

describe.each([
  ['a repair', 'localTargets', repair],
  ['a repair', 'remoteTargets', repair],
  ['a plan', 'localTargets', plan],
  ['a plan', 'remoteTargets', plan],
] as const)('the undo of %s that has refilled a new disk, with %s', (_, access, change) => {
  function refilled() {
    const site = damagedSite('default', 'overrun');
    site.write(LOG, frames(0, 5));
    for (const name of readdirSync(site.at('v/n3/log'))) site.remove(`v/n3/log/${name}`);
    const undo = change(site, site[access]);
    expect(copiesOf(site)).toHaveLength(1);
    return { site, undo };
  }

  const copiesOf = (site: Site) =>
    readdirSync(site.at('v/n3/log')).filter((name) => !name.startsWith('malachi.'));

  test('is refused until the volume is mounted', () => {
    const { site, undo } = refilled();
    site.move('v/n3/log', 'unmounted');
    mkdirSync(site.at('v/n3/log'));

    for (const line of [undo, `${undo} --apply --yes`]) {
      const result = site.run(line);
      expect(result.status, outputOf(result)).toBe(4);
      expect(outputOf(result).replace(/\s+/g, ' ')).toContain('check that the volume is mounted');
    }

    site.move('unmounted', 'v/n3/log');
    succeed(site, `${undo} --apply --yes`);
    expect(copiesOf(site)).toEqual([]);
  });

  test.each(['original', 'copied'])('can be repeated on the %s volume', (volume) => {
    const { site, undo } = refilled();
    if (volume === 'copied') {
      site.move('v/n3', 'original');
      copyVolume(site.at('original'), site.at('v/n3'));
    }

    succeed(site, `${undo} --apply --yes`);
    expect(copiesOf(site)).toEqual([]);
    succeed(site, `${undo} --apply --yes`);
  });
});
