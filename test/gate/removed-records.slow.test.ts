/*
 * Every undo of a repair, after the source of the repair was lost. The repaired copies then have the last
 * instance of some records, which must remain on a volume or in a quarantine. `repair --donor ENTRY`
 * must be able to put them back.
 */
import { expect, test } from 'vitest';
import type { CliResult } from '../helpers/cli/standby.js';
import { contentState } from '../helpers/disk/tree-state.js';
import {
  entriesOf,
  hasRecords,
  liveRecords,
  missingFrom,
  printedRun,
  quarantineOf,
  recordsOf,
  storedRecords,
} from '../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../helpers/gate/hazards.js';
import { corrupt, FRAME_BYTES, frames } from '../helpers/gate/metadata.js';
import { copyPath, LOCAL, logPath, outputOf, REMOTE, type Site } from '../helpers/gate/site.js';
import { select } from '../helpers/selection.js';

const INTACT = frames(0, 5);
const ACKNOWLEDGED = recordsOf(INTACT);
const PEERS = ['n2', 'n3'];

const DAMAGES = {
  'a missing copy': (site, host) => site.remove(copyPath(host, SEALED)),
  'a short copy': (site, host) => site.write(logPath(host, SEALED), frames(0, 2)),
  'a copy that ends inside a record': (site, host) =>
    site.write(logPath(host, SEALED), INTACT.subarray(0, 2 * FRAME_BYTES + 20)),
  'a corrupt copy': (site, host) => site.write(logPath(host, SEALED), corrupt(INTACT)),
  'a copy whose final zeros are corrupt': (site, host) =>
    site.write(logPath(host, SEALED), Buffer.from(INTACT).fill('X', INTACT.length - 4)),
} satisfies Record<string, (site: Site, host: string) => void>;

interface Source {
  /** Every replica is damaged, and the repair reads the directory `donor`. */
  readonly isDonor?: true;
  /** Only a full run has this case. */
  readonly isRepetition?: true;
  readonly lose: (site: Site) => void;
}

const SOURCES: Readonly<Record<string, Source>> = {
  'the donor is deleted': { isDonor: true, lose: (site) => site.remove('donor') },
  'the peers rot': {
    lose: (site) => PEERS.forEach((host) => site.rot(logPath(host, SEALED), 0, INTACT.length)),
  },
  'the peers lose their copies': {
    isRepetition: true,
    lose: (site) => PEERS.forEach((host) => site.remove(copyPath(host, SEALED))),
  },
};

type Run = NonNullable<ReturnType<typeof printedRun>>;

interface Way {
  /** Prints its result as JSON. */
  readonly repair: (site: Site, donors: string[]) => CliResult;
  readonly undo: (site: Site, run: Run) => CliResult;
  /** The undo checks every node of the plan, so it may refuse once a peer has changed. */
  readonly checksPeers?: true;
}

const donorOptions = (donors: string[]): string =>
  donors.map((path) => ` --donor ${path}`).join('');
const restore = (site: Site, operands: string) => site.run(`restore ${operands} --apply`);
const printed: Way['undo'] = (site, { undo }) => site.run(undo);
const ofEntries = (site: Site) => restore(site, entriesOf(site).join(' '));
const ofQuarantines = (site: Site) =>
  restore(site, [...new Set(entriesOf(site).map(quarantineOf))].join(' '));

function repairWays(): Record<string, Way> {
  const repair: Way['repair'] = (site, donors) =>
    site.run(`repair ${LOCAL}${donorOptions(donors)} --apply --yes --json`);
  return {
    'run.undo of repair': { repair, undo: printed },
    'restore QUARANTINE of repair': { repair, undo: ofQuarantines },
    'restore ENTRY of repair': { repair, undo: ofEntries },
    'restore TARGET --run of repair': {
      repair,
      undo: (site, { id }) => restore(site, `v --run ${id}`),
    },
    'restore --node --run of repair': {
      repair,
      undo: (site, { id }) => restore(site, `${site.nodeOptions} --run ${id}`),
    },
    'run.undo of repair, library': {
      repair: (site, donors) =>
        site.call('repair', { nodes: site.nodes, metadata: 'metadata.json', donors, apply: true }),
      undo: printed,
    },
  };
}

function planWays(where: 'local' | 'remote'): Record<string, Way> {
  const cluster = where === 'local' ? LOCAL : REMOTE;
  const repair: Way['repair'] = (site, donors) => {
    site.run(`diagnose ${cluster}${donorOptions(donors)} --plan-out plan.json`);
    return site.run(`apply plan.json ${cluster} --apply --yes --json`);
  };
  const inLibrary = (site: Site) => {
    const hosts = where === 'local' ? {} : site.remoteHosts;
    return site.call('restorePlan', 'plan.json', { nodes: site.nodes, hosts, apply: true });
  };
  // The second undo deletes the backups of the plan, to which the first has added records.
  const twice: Way['undo'] = (site, run) => {
    const result = ofEntries(site);
    printed(site, run);
    return result;
  };
  return {
    [`restore PLAN, ${where}`]: { repair, undo: printed, checksPeers: true },
    [`restorePlan, ${where}`]: { repair, undo: inLibrary, checksPeers: true },
    [`restore QUARANTINE of a plan, ${where}`]: { repair, undo: ofQuarantines },
    [`restore --run of a plan, ${where}`]: {
      repair,
      undo: (site, { id }) => restore(site, `${cluster} --run ${id}`),
    },
    [`restore ENTRY and then PLAN, ${where}`]: { repair, undo: twice },
  };
}

const WAYS = { ...repairWays(), ...planWays('local'), ...planWays('remote') };

// By default, each way meets each source once, and the damages take turns.
const cases = Object.entries(WAYS).flatMap(([name, way], row) =>
  select(Object.entries(SOURCES), ([, source]) => !source.isRepetition).flatMap(
    ([loss, source], column) =>
      select(
        Object.entries(DAMAGES),
        (_, at) => at === (row + column) % Object.keys(DAMAGES).length,
      ).map(([damaged, damage]) => [name, damaged, loss, way, source, damage] as const),
  ),
);

test.each(cases)('%s loses no record of %s after %s', (_, __, ___, way, source, damage) => {
  const site = damagedSite('default', 'overrun');
  for (const host of source.isDonor ? site.hosts : ['n1']) damage(site, host);
  if (source.isDonor) site.write(LOG.replace('v/n1/log', 'donor'), INTACT);
  const filesOfN1 = () => contentState(site.at('v/n1/log'));
  const damaged = filesOfN1();

  const repaired = way.repair(site, source.isDonor ? ['donor'] : []);
  const run = printedRun(repaired.stdout);
  if (!run) throw new Error(`nothing was repaired: ${outputOf(repaired)}`);
  source.lose(site);
  expect(missingFrom(liveRecords(site), ACKNOWLEDGED), outputOf(repaired)).toEqual([]);

  const undone = way.undo(site, run);

  expect(missingFrom(storedRecords(site), ACKNOWLEDGED), outputOf(undone)).toEqual([]);
  if (way.checksPeers && !source.isDonor) return;
  expect([undone.status, filesOfN1()], outputOf(undone)).toEqual([0, damaged]);

  const donors = entriesOf(site).filter((entry) => hasRecords(site, entry));
  const putBack = site.run(`repair ${LOCAL}${donorOptions(donors)} --apply --yes`);

  expect(missingFrom(liveRecords(site), ACKNOWLEDGED), outputOf(putBack)).toEqual([]);
});
