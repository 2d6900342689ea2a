/*
 * The acceptance checks of an outage in `fixtures/golden-current`. The expectations come from the server's own plan
 * and from the ledger of acknowledged records.
 */
import { expect } from 'vitest';
import { printedRun } from '../gate/backups.js';
import { outputOf } from '../gate/site.js';
import type { StoredRecord } from '../ledger/stored-records.js';
import { currentVolumesIn } from './current-volumes.js';
import { differingPaths, type RecordsByCopy, type UnpackedCluster } from './unpacked-cluster.js';

/** Their archives also have the files that the server's `seal_at` left on n1. */
const FAILOVER_DRILLS = ['failover', 'failover-unpreallocated', 'damaged-overruns'].map(
  (drill) => `drills/${drill}/failed`,
);
export const OUTAGES = [...currentVolumesIn('outages'), ...FAILOVER_DRILLS];
/** Between them: overruns at length 0, in later files and in batches, blank tails, short copies and rot. */
export const QUICK_OUTAGES = ['outages/000-cut', 'outages/017-two', 'drills/failover/failed'];

/** Without `--drop-rot`, `settle` keeps the records that follow rot directly after the seal. */
const KEPT_AFTER_ROT = [13, 14, 15, 16].map((offset) => `n1/rotfirst-r0-s0 at ${offset}`);

/** The first words of a diagnosis after the plan, if the cluster is not healthy by then. */
const LEFT_AFTER_PLAN = new Map([
  // The `names.dets` of n1 lists no metadata member, and the plan was made without `--rebuild-raft`.
  ['outages/006-second', /^1 node has no usable Raft state\. No corruption was found/],
  // Only the server can seal a fenced primary.
  ['outages/015-early', /^1 of 13 segments needs attention\..* jobs-r0-s2 \S+ 12 orphaned fence/],
]);

export interface Action {
  readonly copy: string;
  readonly start: number;
  readonly end: number;
}

interface Batch {
  readonly actions: {
    replica: string;
    segment: string;
    start_offset: number;
    end_offset: number;
  }[];
  readonly short: unknown[];
}

type OutageRow = [node: string, segment: string, start: number, end: number];
type DrillRow = [segment: string, start: number, end: number, result: string];

const copyOf = (node: string, segment: string): string => `n${node.slice(-1)}/${segment}`;
const byCopy = (a: Action, b: Action): number => a.copy.localeCompare(b.copy);
const labelOf = ({ offset, value }: StoredRecord): string => `${value} at ${offset}`;

/** A random outage has the plan for every node, and a drill only that for n1. */
const plansEveryNode = (cluster: UnpackedCluster): boolean => cluster.has('outage.json');

export function serverPlan(cluster: UnpackedCluster): Action[] {
  const actions = plansEveryNode(cluster)
    ? cluster
        .readJson<OutageRow[]>('server-plan.json')
        .map(([node, segment, start, end]) => ({ copy: copyOf(node, segment), start, end }))
    : cluster
        .readJson<DrillRow[]>('server-plan.json')
        .map(([segment, start, end]) => ({ copy: `n1/${segment}`, start, end }));
  return actions.sort(byCopy);
}

export function acknowledgedRecords(cluster: UnpackedCluster): Set<string> {
  const ledger = cluster.readJson<[topic: string, offset: number, value: string][]>('ledger.json');
  return new Set(ledger.map(([, offset, value]) => labelOf({ offset, value })));
}

/** Lists the stored records that are at or after the end offset of an action. */
export function recordsBeyond(plan: readonly Action[], copies: RecordsByCopy): string[] {
  return plan.flatMap(({ copy, end }) =>
    (copies.get(copy) ?? [])
      .filter(({ offset }) => offset >= end)
      .map(({ offset }) => `${copy} at ${offset}`),
  );
}

function planOverrun(cluster: UnpackedCluster): Batch {
  const { stdout } = cluster.run(`plan-overrun ${cluster.targets} --batch-size 1000 --json`);
  return JSON.parse(stdout) as Batch;
}

/** Every acknowledged record is on some node, and each copy still has those that it had. */
export function expectLedgerKept(cluster: UnpackedCluster, before: RecordsByCopy): void {
  const acknowledged = acknowledgedRecords(cluster);
  const after = cluster.records();
  const stored = new Set([...after.values()].flat().map(labelOf));
  expect([...acknowledged].filter((record) => !stored.has(record))).toEqual([]);

  for (const [copy, records] of before) {
    const kept = new Set(after.get(copy)?.map(labelOf));
    const removed = records.map(labelOf).filter((record) => !kept.has(record));
    const lost = removed.filter((record) => acknowledged.has(record));
    expect(lost, `acknowledged records that left ${copy}`).toEqual([]);
  }
}

/** The server's scrubber crashes on a manifest beside an empty log file. */
function expectNoNewManifestOfEmptyFile(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): void {
  const manifestsOfEmptyFiles = (files: ReadonlyMap<string, string>): string[] =>
    [...files.keys()].filter(
      (path) => path.endsWith('.manifest') && files.get(path.replace(/manifest$/, 'log')) === '',
    );
  const old = manifestsOfEmptyFiles(before);
  const added = manifestsOfEmptyFiles(after).filter((path) => !old.includes(path));
  expect(added, 'new manifests beside empty log files').toEqual([]);
}

/** Runs the undo, and compares every byte of the volumes. */
export function expectUndone(
  cluster: UnpackedCluster,
  undo: string,
  original: ReadonlyMap<string, string>,
): void {
  const result = cluster.run(undo);
  expect(result.status, outputOf(result)).toBe(0);
  expect(differingPaths(cluster.files(), original)).toEqual([]);
}

/** Settles every overrun of the stopped nodes. Returns the printed undo, or `null` if there is none. */
export function settleAll(cluster: UnpackedCluster): string | null {
  const result = cluster.run(`settle ${cluster.targets} --all --apply --yes --json`);
  // Short copies are findings, which `settle` cannot fix.
  expect([0, 1], outputOf(result)).toContain(result.status);
  const run = printedRun(result.stdout);
  return run ? `${run.undo} --yes` : null;
}

export function checkPlan(cluster: UnpackedCluster): void {
  const actions = planOverrun(cluster).actions.map((action) => ({
    copy: copyOf(action.replica, action.segment),
    start: action.start_offset,
    end: action.end_offset,
  }));
  const comparable = actions.filter(
    ({ copy }) => plansEveryNode(cluster) || copy.startsWith('n1/'),
  );
  expect(comparable.sort(byCopy)).toEqual(serverPlan(cluster));
}

/** Settles with all nodes stopped, and undoes that. */
export function checkSettle(cluster: UnpackedCluster, name: string): void {
  const plan = serverPlan(cluster);
  const [original, records] = [cluster.files(), cluster.records()];

  const undo = settleAll(cluster);
  const settled = cluster.files();
  expectLedgerKept(cluster, records);
  const kept = name === 'drills/damaged-overruns/failed' ? KEPT_AFTER_ROT : [];
  expect(recordsBeyond(plan, cluster.records())).toEqual(kept);
  expect(plan.filter(({ copy }) => !settled.has(`${copy.replace('/', '/log/')}/SEALED`))).toEqual(
    [],
  );

  expect(undo === null).toBe(plan.length === 0);
  if (undo === null) expect(differingPaths(settled, original)).toEqual([]);
  else expectUndone(cluster, undo, original);
  expectNoNewManifestOfEmptyFile(original, settled);
}

/** Applies the plan of a diagnosis with all nodes stopped, and undoes it. */
export function checkRepair(cluster: UnpackedCluster, name: string): void {
  const { targets } = cluster;
  const [original, records] = [cluster.files(), cluster.records()];
  const remaining = LEFT_AFTER_PLAN.get(name);

  const planned = cluster.run(`diagnose ${targets} --plan-out plan.json`);
  const applied = cluster.run(`apply plan.json ${targets} --apply --yes`);
  expect([planned.status, applied.status], outputOf(applied)).toEqual([1, remaining ? 1 : 0]);
  expect(planned.stdout + applied.stdout).not.toContain('DATA LOSS');

  const repaired = cluster.files();
  expectLedgerKept(cluster, records);
  expect(recordsBeyond(serverPlan(cluster), cluster.records())).toEqual([]);
  expectCopiesInSync(cluster.records());
  expect(planOverrun(cluster)).toMatchObject({ actions: [], short: [] });
  expect(cluster.diagnose([]).text).toMatch(remaining ?? /^Healthy/);

  expectUndone(cluster, `restore plan.json ${targets} --apply --yes`, original);
  expectNoNewManifestOfEmptyFile(original, repaired);
}

/** All copies of a segment have the same records. */
export function expectCopiesInSync(copies: RecordsByCopy): void {
  const firstCopies = new Map<string, readonly StoredRecord[]>();
  for (const [copy, records] of copies) {
    const segment = copy.slice(copy.indexOf('/'));
    if (firstCopies.has(segment)) expect(records, copy).toEqual(firstCopies.get(segment));
    else firstCopies.set(segment, records);
  }
}
