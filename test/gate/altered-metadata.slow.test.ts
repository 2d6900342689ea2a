/* Alters true metadata at random, and runs every route that takes a seal on its own copy of the cluster. */
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { nameOf } from '../helpers/gate/metadata.js';
import {
  committedBytes,
  entryFor,
  initialBytes,
  isSealKnown,
  judge,
  mountRaft,
  scenarioOf,
  sealsToConfirm,
  siteOf,
  type Copy,
  type Scenario,
} from '../helpers/gate/scenarios.js';
import { LOCAL, logPath, METADATA, REMOTE, type Site } from '../helpers/gate/site.js';
import { FIRST_SEED, seedCount } from '../helpers/seeds.js';

const SEEDS = seedCount(16);

interface Route {
  readonly name: string;
  /** Saves a batch or a plan. `confirming` has the `--trust-metadata` options. */
  readonly prepare?: (site: Site, confirming: readonly string[]) => unknown;
  /** The options of `prepare` are stored in the plan, so `line` takes none. */
  readonly appliesPlan?: true;
  /** The Raft state is mounted only after `prepare`. */
  readonly mountsLate?: true;
  readonly line: string;
  /** Whether the route changes this copy if it accepts the seal. */
  readonly handles: (copy: Copy) => boolean;
}

function routesOn(where: string, cluster: string): Route[] {
  const isIntact = ({ isCorrupt }: Copy): boolean => !isCorrupt;
  const saved: Route[] = [
    {
      name: `${where} batch`,
      prepare: (site) => site.saveBatch(`${cluster} ${METADATA}`),
      line: `settle --plan batch.json ${cluster}`,
      handles: isIntact,
    },
    {
      name: `${where} plan`,
      prepare: (site, confirming) =>
        site.run([`diagnose ${cluster} ${METADATA} --plan-out plan.json`, ...confirming].join(' ')),
      appliesPlan: true,
      line: `apply plan.json ${cluster}`,
      handles: () => true,
    },
  ];
  return [
    { name: `${where} settle`, line: `settle ${cluster} ${METADATA}`, handles: isIntact },
    ...saved,
    ...saved.map((route): Route => ({
      ...route,
      name: `${route.name} without ra/`,
      mountsLate: true,
    })),
  ];
}

const ROUTES: Route[] = [
  ...routesOn('local', LOCAL),
  ...routesOn('remote', REMOTE),
  { name: 'repair', line: `repair ${LOCAL} ${METADATA}`, handles: ({ isCorrupt }) => isCorrupt },
];

/** The log file of each copy after the route, and after any advice to plan again. A removed file is empty. */
function follow(route: Route, scenario: Scenario): Map<Copy, Buffer> {
  const site = siteOf(scenario);
  const confirming = sealsToConfirm(scenario).map((segment) => `--trust-metadata ${segment}`);
  const line = [route.line, ...(route.appliesPlan ? [] : confirming)].join(' ');
  if (!route.mountsLate) mountRaft(site, scenario);
  route.prepare?.(site, confirming);
  if (route.mountsLate) mountRaft(site, scenario);
  const write = () => site.run(`${line} --apply --quiet`);
  // A plan is applied completely or not at all.
  if (/plan\s+again/.test(write().stderr)) {
    route.prepare?.(site, confirming);
    write();
  }
  const contents = (path: string) => (existsSync(site.at(path)) ? site.read(path) : Buffer.of());
  return new Map(scenario.copies.map((copy) => [copy, contents(logPath(copy.host, copy.segment))]));
}

function faultOf(route: Route, scenario: Scenario, copy: Copy, log: Buffer): string | null {
  const verdict = judge(scenario, copy);
  const truth = committedBytes(copy);
  const keeps = (bytes: Buffer): boolean =>
    log.subarray(0, truth.length).equals(bytes.subarray(0, truth.length));
  if (!keeps(truth) && !keeps(initialBytes(copy))) return `removes committed records (${verdict})`;
  if (log.length > initialBytes(copy).length && isSealKnown(scenario, copy))
    return 'adds records beyond a seal that the nodes know';
  if (verdict === 'true seal' && route.handles(copy) && !log.equals(truth))
    return 'leaves an overrun or corruption under a true seal';
  return null;
}

/** Reports the segments whose seal some routes obey and others refuse. */
function disagreements(scenario: Scenario, results: ReadonlyMap<Route, Map<Copy, Buffer>>) {
  const names = new Set(scenario.copies.map(({ segment }) => nameOf(segment)));
  return [...names].flatMap((name) => {
    const obeying = new Set<string>();
    const refusing = new Set<string>();
    for (const [route, logs] of results) {
      for (const [copy, log] of logs) {
        const sealed = entryFor(scenario.file, copy)?.length ?? Infinity;
        if (nameOf(copy.segment) !== name || !route.handles(copy)) continue;
        if (copy.committed + copy.overrun <= sealed) continue;
        if (log.length < initialBytes(copy).length) obeying.add(route.name);
        // The Raft state can confirm an old seal, which a planner without it has to refuse.
        else if (!route.mountsLate || scenario.alteration !== 'a reused name')
          refusing.add(route.name);
      }
    }
    if (obeying.size === 0 || refusing.size === 0) return [];
    return `${name}: truncated by ${[...obeying].join(', ')}; not by ${[...refusing].join(', ')}`;
  });
}

const cases = Array.from({ length: SEEDS }, (_, at) => {
  const scenario = scenarioOf(FIRST_SEED + at);
  const { hosts, raft, alteration } = scenario;
  const title = `${alteration}, Raft state on ${Object.keys(raft).length} of ${hosts.length}`;
  return [FIRST_SEED + at, title, scenario] as const;
});

test.each(cases)('every route judges the seals alike, seed %i: %s', (_, __, scenario) => {
  const hasRaft = Object.keys(scenario.raft).length > 0;
  const routes = ROUTES.filter(({ mountsLate }) => hasRaft || !mountsLate);
  const results = new Map(routes.map((route) => [route, follow(route, scenario)]));
  const faults = [...results].flatMap(([route, logs]) =>
    [...logs].flatMap(([copy, log]) => {
      const fault = faultOf(route, scenario, copy, log);
      return fault === null
        ? []
        : `${route.name} ${fault}: ${nameOf(copy.segment)} on ${copy.host}`;
    }),
  );
  faults.push(...disagreements(scenario, results));
  expect(faults, `${faults.join('\n')}\n${JSON.stringify(scenario)}`).toEqual([]);
});
