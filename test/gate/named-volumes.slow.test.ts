/*
 * Every route that writes, beside volumes that its command does not name. Those volumes and their backups must
 * stay as they are, and each intact record that the route removes must remain in a file. A clone has the same
 * files and node names as the original, so a backup fits both.
 */
import { describe, expect, test } from 'vitest';
import { treeState } from '../helpers/disk/tree-state.js';
import { copyVolume } from '../helpers/disk/volumes.js';
import { filesIn, liveRecords, missingFrom, storedRecords } from '../helpers/gate/backups.js';
import { damagedSite } from '../helpers/gate/hazards.js';
import { ROUTES, VARIANT_ROUTES, type Route } from '../helpers/gate/routes.js';
import { outputOf, QUARANTINE, type Site } from '../helpers/gate/site.js';
import { select } from '../helpers/selection.js';

const ALL = Object.entries({ ...ROUTES, ...VARIANT_ROUTES });

/**
 * Backups, batches and plans record paths, which can mislead a route. A resumed route finds its volumes as its
 * first run did.
 */
const readsPaths = ([name]: [string, Route]): boolean =>
  /^(restore|quarantine|apply|settle --plan,)/.test(name) && !/resumed|interrupted/.test(name);

const NAMING = select(
  ALL.filter(([, route]) => !route.followsBackups),
  readsPaths,
);

const FOLLOWING = ALL.filter(([, route]) => route.followsBackups);

function prepared(route: Route): Site {
  const site = damagedSite('default', route.damage);
  route.prepare?.(site);
  return site;
}

function clone(site: Site): void {
  site.remove('clone');
  copyVolume(site.at('v'), site.at('clone'));
}

/** The default cluster has hosts if the route has. */
function makeCloneTheDefault(site: Site, route: string): void {
  clone(site);
  site.nameVolumes('clone');
  site.write('default.json', site.read(route.endsWith('remote') ? 'remote.json' : 'local.json'));
  site.nameVolumes('v');
  site.variables['MALACHI_CLUSTER'] = site.at('default.json');
}

/** Runs the last step of a route, which must not change anything in `outside`. Returns its output. */
function writeBeside(outside: string, route: Route, site: Site): string {
  const before = treeState(site.at(outside));
  const output = outputOf(route.write(site));
  expect(treeState(site.at(outside)), `changed ${outside}: ${output}`).toEqual(before);
  return output;
}

/** The backups in the local quarantine are all from n1 in `v`. */
function expectOriginalUntouched(outside: string, route: Route, site: Site): void {
  const backups = filesIn(site, QUARANTINE);
  const output = writeBeside(outside, route, site);
  const deleted = missingFrom(new Set(filesIn(site, QUARANTINE)), backups);
  expect(deleted, `deleted backups of ${outside}: ${output}`).toEqual([]);
}

function expectOnlyOriginalChanged(route: Route, site: Site): void {
  const state = () => filesIn(site, 'v', QUARANTINE).map((path) => [path, site.read(path)]);
  const [before, records] = [state(), liveRecords(site)];

  const output = writeBeside('clone', route, site);

  expect(missingFrom(storedRecords(site), records), `lost records: ${output}`).toEqual([]);
  if (!route.writesPlan) expect(state(), `changed nothing: ${output}`).not.toEqual(before);
}

describe('with only a clone named', () => {
  test.each(NAMING)('%s leaves the original and its backups alone', (_, route) => {
    const site = prepared(route);
    clone(site);
    site.nameVolumes('clone');

    expectOriginalUntouched('v', route, site);
  });
});

describe('with only the peers named', () => {
  test.each(NAMING)('%s leaves n1 and its backups alone', (_, route) => {
    const site = prepared(route);
    site.nameVolumes('v', ['n2', 'n3']);

    expectOriginalUntouched('v/n1', route, site);
  });
});

describe('with a clone in MALACHI_CLUSTER', () => {
  test.each(ALL)('%s changes only the original, and loses no record', (name, route) => {
    const site = damagedSite('default', route.damage);
    makeCloneTheDefault(site, name);
    route.prepare?.(site);
    clone(site);

    expectOnlyOriginalChanged(route, site);
  });
});

describe('with a clone in MALACHI_CLUSTER only after the change', () => {
  test.each(FOLLOWING)('%s changes only the original, and loses no record', (name, route) => {
    const site = prepared(route);
    makeCloneTheDefault(site, name);

    expectOnlyOriginalChanged(route, site);
  });
});
