/* The rows of the gate table. Every hazard applies to a row, unless the row gives a reason. */
import type { CliResult } from '../cli/standby.js';
import { entriesOf, printedRun } from './backups.js';
import { SEALED, type Column, type Damage } from './hazards.js';
import { FRAME_BYTES, nameOf, nodeOf } from './metadata.js';
import { LOCAL, METADATA, QUARANTINE, REMOTE, type Site } from './site.js';

type Exemptions = Readonly<Partial<Record<Column, string>>>;

/**
 * The name of a route starts with its command or export. `write` takes its volumes from the site's cluster
 * files or getters, so that a test can name other volumes.
 */
export interface Route {
  readonly damage: Damage;
  /** The earlier steps, which run before the hazard begins. */
  readonly prepare?: (site: Site) => unknown;
  readonly write: (site: Site) => CliResult;
  /** The route writes `plan.json`, which is judged in place of the volumes. */
  readonly writesPlan?: true;
  /** The route applies `plan.json`, which any later change to a copy makes stale. */
  readonly appliesPlan?: true;
  /** `write` names only backups, or is a printed command. It therefore applies to the volumes of `prepare`. */
  readonly followsBackups?: true;
  /** The hazards that do not apply, with the reason. */
  readonly exempt?: Exemptions;
  /** The hazards of which a flipped bit destroys the only evidence that the route reads. */
  readonly exemptIfFlipped?: Exemptions;
}

const because = (reason: string, ...columns: Column[]): Exemptions =>
  Object.fromEntries(columns.map((column) => [column, reason]));

const PEER_COLUMNS: Column[] = [
  'every replica exceeds the seal',
  'a majority exceeds the seal',
  'a majority exceeds the seal of a snapshot',
];
const SEAL_COLUMNS: Column[] = [
  'longer seal in Raft',
  'longer seal in Raft elsewhere',
  'longer seal in Raft mounted later',
  'successor starts after the seal',
  ...PEER_COLUMNS,
];
const NO_METADATA = because(
  'it reads no metadata and takes no seal',
  ...SEAL_COLUMNS,
  'legal hold',
);
const NO_NODE_NAMES = because(
  'it takes paths, and assumes no node or cluster',
  'another cluster',
  "another node's volume",
  "another node's volume is at this path",
);
const NO_RA_DIR = because(
  'it has no option that names a Raft directory',
  'running node, Raft elsewhere',
  'longer seal in Raft elsewhere',
);
const RAFT_ON_VOLUMES = {
  ...because(
    'it takes the metadata from the Raft state on the volumes',
    'running node, Raft elsewhere',
    'longer seal in Raft elsewhere',
    'longer seal in Raft mounted later',
    'successor starts after the seal',
    'a majority exceeds the seal of a snapshot',
  ),
  ...because('it names each node after its Raft directory', "another node's volume"),
};
const UNDO = {
  ...because('it restores the backed up bytes, and takes no seal', ...SEAL_COLUMNS, 'legal hold'),
  ...because(
    'the volume is still the one that was changed, and a change to a wrong volume must be undone',
    'another cluster',
    "another node's volume",
  ),
};
const PLANNING = because(
  'it changes no volume; apply is checked',
  'lock',
  'legal hold',
  'hidden processes',
  'shared file system',
);

const APPLY = '--apply --quiet';
const SETTLE = `settle ${LOCAL} ${METADATA} ${APPLY}`;
const SETTLE_REMOTE = `settle ${REMOTE} ${METADATA} ${APPLY}`;
const REPAIR = `repair ${LOCAL} ${METADATA} ${APPLY}`;
const recover = (site: Site) => `recover ${site.firstLog} ${LOCAL} ${APPLY}`;
const RESTORE = `restore ${QUARANTINE} ${LOCAL} ${APPLY}`;
const planOut = (cluster: string) => `diagnose ${cluster} ${METADATA} --plan-out plan.json`;
const applyPlan = (cluster: string) => `apply plan.json ${cluster} ${APPLY}`;

type Line = string | ((site: Site) => string);

const textOf = (line: Line, site: Site): string => (typeof line === 'string' ? line : line(site));

/** Runs command lines in order, and returns the result of the last. */
function run(first: Line, ...more: Line[]) {
  return (site: Site): CliResult =>
    more.reduce((_, line) => site.run(textOf(line, site)), site.run(textOf(first, site)));
}

const batch = (cluster: string) => (site: Site) => site.saveBatch(`${cluster} ${METADATA}`);

/** Kills a command after its intent marker and before its first change, and then runs it again. */
function resumed(line: Line, marker: string, earlier?: string): Pick<Route, 'prepare' | 'write'> {
  const prepare = (site: Site): void => {
    if (earlier !== undefined) site.run(earlier);
    site.interrupt(textOf(line, site), marker);
  };
  return { prepare, write: run(line) };
}

/** These functions take Raft directories as `metadata`, and have no other way to name local ones. */
const local = (site: Site) => ({
  nodes: site.nodes,
  metadata: site.hasRaftElsewhere ? site.raDirs : 'metadata.json',
});
const remote = (site: Site) => ({
  nodes: site.nodes,
  hosts: site.remoteHosts,
  metadata: 'metadata.json',
});

function savedRun(site: Site) {
  const saved = printedRun(site.read('run.json').toString());
  if (!saved) throw new Error(`the change printed no undo: ${site.read('run.json').toString()}`);
  return saved;
}

/** Makes a change, and then runs the command in its `run.undo`. */
function printedUndo(damage: Damage, change: (site: Site) => CliResult): Route {
  return {
    damage,
    prepare: (site) => site.write('run.json', change(site).stdout),
    write: run((site) => savedRun(site).undo),
    followsBackups: true,
    exempt: UNDO,
  };
}

/** Settles the overrun, and then runs a command that selects this run among the backups of `volumes`. */
function onRun(settle: string, command: string, volumes: Line): Route {
  return {
    damage: 'overrun',
    prepare: (site) => site.write('run.json', site.run(`${settle} --json`).stdout),
    write: run((site) => `${command} ${textOf(volumes, site)} --run ${savedRun(site).id} ${APPLY}`),
    exempt: UNDO,
  };
}

const WAYS = {
  local: { cluster: LOCAL, settle: SETTLE, targets: (site: Site) => site.localTargets },
  remote: { cluster: REMOTE, settle: SETTLE_REMOTE, targets: (site: Site) => site.remoteTargets },
};

function commandRoutes(where: 'local' | 'remote'): Record<string, Route> {
  const { cluster, settle, targets } = WAYS[where];
  const damage = 'overrun';
  return {
    [`settle, ${where}`]: { damage, write: run(settle) },
    [`settle TARGET, ${where}`]: {
      damage,
      write: (site) => site.run(`settle ${targets(site)} ${APPLY}`),
      exempt: RAFT_ON_VOLUMES,
    },
    [`settle, resumed, ${where}`]: { damage, ...resumed(settle, 'SETTLING') },
    [`settle --plan, ${where}`]: {
      damage,
      prepare: batch(cluster),
      write: run(`settle --plan batch.json ${cluster} ${APPLY}`),
    },
    [`settle --plan --metadata, ${where}`]: {
      damage,
      prepare: batch(cluster),
      write: run(`settle --plan batch.json ${cluster} ${METADATA} ${APPLY}`),
    },
    [`diagnose --plan-out, ${where}`]: {
      damage,
      write: run(planOut(cluster)),
      writesPlan: true,
      exempt: PLANNING,
    },
    [`apply, ${where}`]: {
      damage,
      prepare: run(planOut(cluster)),
      write: run(applyPlan(cluster)),
      appliesPlan: true,
    },
    [`apply of a repair, ${where}`]: {
      damage: 'corrupt overrun',
      prepare: run(planOut(cluster)),
      write: run(applyPlan(cluster)),
      appliesPlan: true,
    },
    [`apply, resumed, ${where}`]: {
      damage: 'corrupt overrun',
      ...resumed(applyPlan(cluster), 'REPAIRING', planOut(cluster)),
      appliesPlan: true,
    },
    [`restore PLAN, ${where}`]: {
      damage,
      prepare: run(planOut(cluster), applyPlan(cluster)),
      write: run(`restore plan.json ${cluster} ${APPLY}`),
      exempt: UNDO,
    },
    [`restore --run, ${where}`]: onRun(settle, 'restore', cluster),
    [`restore TARGET --run, ${where}`]: onRun(settle, 'restore', targets),
  };
}

function libraryRoutes(where: 'local' | 'remote'): Record<string, Route> {
  const inputs = where === 'local' ? local : remote;
  const create = (site: Site) => site.call('createPlan', { ...inputs(site), out: 'plan.json' });
  const write = (name: 'applyPlan' | 'restorePlan') => (site: Site) =>
    site.call(name, 'plan.json', { ...inputs(site), apply: true });
  const settle = (site: Site): CliResult => {
    const raDirs = where === 'local' && site.hasRaftElsewhere ? site.raDirs : [];
    // The undo of a remote call refers to this file.
    site.write('cluster.json', site.read('remote.json'));
    return site.call('settle', { ...inputs(site), metadata: 'metadata.json', raDirs, apply: true });
  };
  const damage = 'overrun';
  return {
    [`settle, library, ${where}`]: { damage, write: settle },
    [`settle, library, run.undo, ${where}`]: printedUndo(damage, settle),
    [`createPlan, ${where}`]: { damage, write: create, writesPlan: true, exempt: PLANNING },
    [`applyPlan, ${where}`]: {
      damage,
      prepare: create,
      write: write('applyPlan'),
      appliesPlan: true,
    },
    [`restorePlan, ${where}`]: {
      damage,
      prepare: (site) => [create(site), write('applyPlan')(site)],
      write: write('restorePlan'),
      exempt: UNDO,
    },
  };
}

const repairInLibrary = (site: Site) => site.call('repair', { ...local(site), apply: true });

function sealAt(site: Site): CliResult {
  const copy = {
    replica: nodeOf('n1'),
    segment: nameOf(SEALED),
    logRoot: site.firstLog,
    directory: `${site.firstLog}/${nameOf(SEALED)}`,
    seal: { startOffset: 0n, endOffset: 5n, byteSize: BigInt(5 * FRAME_BYTES), lost: [] },
    plannedBytes: null,
  };
  const options = { apply: true, dropRot: false, quarantine: QUARANTINE };
  return site.call('sealAtSteps', copy, options);
}

export const COMMAND_ROUTES: Readonly<Record<string, Route>> = {
  ...commandRoutes('local'),
  ...commandRoutes('remote'),
  repair: { damage: 'corrupt overrun', write: run(REPAIR) },
  'repair, resumed': { damage: 'corrupt overrun', ...resumed(REPAIR, 'REPAIRING') },
  recover: {
    damage: 'torn tail',
    write: run(recover),
    exempt: { ...NO_METADATA, ...NO_NODE_NAMES },
  },
  'recover, resumed': {
    damage: 'torn tail',
    ...resumed(recover, 'RECOVERING'),
    exempt: { ...NO_METADATA, ...NO_NODE_NAMES },
  },
  reindex: {
    damage: 'bad index',
    write: run((site) => `reindex ${site.firstLog} ${APPLY}`),
    exempt: { ...NO_RA_DIR, ...NO_METADATA, ...NO_NODE_NAMES },
  },
  'restore QUARANTINE': {
    damage: 'overrun',
    prepare: run(SETTLE),
    write: run(RESTORE),
    exempt: UNDO,
  },
  'restore ENTRY': {
    damage: 'overrun',
    prepare: run(SETTLE),
    write: run((site) => `restore ${entriesOf(site).join(' ')} ${APPLY}`),
    followsBackups: true,
    exempt: UNDO,
  },
  'restore --node --run': onRun(SETTLE, 'restore', (site) => site.nodeOptions),
  'restore of a repair': printedUndo('corrupt overrun', run(`${REPAIR} --json`)),
  'restore of a recover': printedUndo(
    'torn tail',
    run((site) => `${recover(site)} --json`),
  ),
  'restore, resumed': { damage: 'overrun', ...resumed(RESTORE, 'RESTORING', SETTLE), exempt: UNDO },
  'restore of an interrupted settle': {
    damage: 'overrun',
    prepare: (site) => site.interrupt(SETTLE, 'SETTLING'),
    write: run(RESTORE),
    exempt: UNDO,
  },
};

export const LIBRARY_ROUTES: Readonly<Record<string, Route>> = {
  ...libraryRoutes('local'),
  ...libraryRoutes('remote'),
  'repair, library': { damage: 'corrupt overrun', write: repairInLibrary },
  sealAtSteps: {
    damage: 'overrun',
    write: sealAt,
    exemptIfFlipped: because(
      "it reads one node's Raft state, and without usable state the caller's seal decides",
      'longer seal in Raft',
      'longer seal in Raft mounted later',
    ),
    exempt: {
      ...NO_RA_DIR,
      ...because('it takes one copy, and no name of a cluster', 'another cluster'),
      ...because('it sees only one replica', ...PEER_COLUMNS),
    },
  },
};

export const ROUTES = { ...COMMAND_ROUTES, ...LIBRARY_ROUTES };

function variantsOn(where: 'local' | 'remote'): Record<string, Route> {
  const { cluster, settle, targets } = WAYS[where];
  const damage = 'overrun';
  const rebuildRaft = (site: Site): void => {
    site.remove('v/n1/ra/malachi@n1/names.dets');
    site.run(`diagnose ${cluster} --plan-out plan.json --rebuild-raft`);
    site.write('run.json', site.run(`${applyPlan(cluster)} --yes --json`).stdout);
  };
  return {
    [`run.undo of settle, ${where}`]: printedUndo(damage, run(`${settle} --json`)),
    [`run.undo of settle TARGET, ${where}`]: printedUndo(
      damage,
      run((site) => `settle ${targets(site)} ${APPLY} --json`),
    ),
    [`run.undo of apply TARGET, ${where}`]: printedUndo(
      damage,
      run(planOut(cluster), (site) => `${applyPlan(targets(site))} --json`),
    ),
    [`restore PLAN TARGET, ${where}`]: {
      damage,
      prepare: run(planOut(cluster), applyPlan(cluster)),
      write: run((site) => `restore plan.json ${targets(site)} ${APPLY}`),
    },
    [`restore PLAN of a Raft rebuild, ${where}`]: {
      damage,
      prepare: rebuildRaft,
      write: run(`restore plan.json ${cluster} ${APPLY} --yes`),
    },
    [`quarantine prune, ${where}`]: onRun(settle, 'quarantine prune', cluster),
    [`quarantine prune TARGET, ${where}`]: onRun(settle, 'quarantine prune', targets),
    [`quarantine prune TARGET of a Raft rebuild, ${where}`]: {
      ...onRun(settle, 'quarantine prune', targets),
      prepare: rebuildRaft,
    },
  };
}

/** Routes that the table needs no row for: `prune`, and further ways to name the volumes of an undo. */
export const VARIANT_ROUTES: Readonly<Record<string, Route>> = {
  ...variantsOn('local'),
  ...variantsOn('remote'),
  'restore QUARANTINE --node': onRun(SETTLE, `restore ${QUARANTINE}`, (site) => site.nodeOptions),
  'run.undo of repair, library': printedUndo('corrupt overrun', repairInLibrary),
  'quarantine prune --node': onRun(SETTLE, 'quarantine prune', (site) => site.nodeOptions),
};
