/*
 * Compares a log directory with its part of a plan. There is no journal: the files themselves show
 * whether each copy is in its original state, in its final state or in an interrupted change.
 */
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { entryInMarker } from '../../engine/commit/intent-markers.js';
import {
  listWithIntentMarkers,
  type CopyListing,
  type PresentFile,
} from '../../engine/copies/copy-directory.js';
import { isMounted } from '../../engine/copies/log-root.js';
import { PlanBackups, isOrigin } from '../../engine/quarantine/backup-origin.js';
import { PresentVolumes } from '../../engine/quarantine/present-volumes.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import {
  resolveNewQuarantine,
  resolveQuarantine,
} from '../../engine/quarantine/quarantine-place.js';
import { mayBeUnmounted, unmountedVolume } from '../../engine/quarantine/volume-presence.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { RefusedError, isExpected, orNull } from '../../errors.js';
import { isUpgradedMarker } from '../../format/layout/markers.js';
import { FORMAT_MARKER, INTENT_MARKERS } from '../../format/layout/names.js';
import { areSameFiles, isInstalled, segmentOf } from '../../policy/advice/plan/copy-files.js';
import type { CopyPlan } from '../../policy/advice/plan/plan.js';
import { hashCopy } from '../copy-contents.js';
import type { CopyProgress, Requests } from '../messages.js';
import { requireOwnTarget, volumeOf, type Agent } from './agent.js';
import { RootState, copyStamp, readMarker, resolveRoot } from './root-state.js';
import { WriteSession, type LockedVolume } from '../../engine/commit/write-session.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { requireUnused } from '../../disk/in-use.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { makeDirectoryWith } from '../../disk/tree.js';
import {
  markerPathIn,
  readPlanMarker,
  requireNoInterruptedPlan,
} from '../../engine/copies/plan-traces.js';

export interface PlannedCopy {
  readonly plan: CopyPlan;
  readonly node: string;
  readonly segment: string;
  readonly logRoot: string;
  readonly directory: string;
  /** The files just before they were compared with the plan. */
  readonly presentFiles: readonly PresentFile[];
  readonly state: CopyProgress;
  /** The interrupted operation and its quarantine entry. */
  readonly marker: { readonly operation: 'repair' | 'restore'; readonly entry: string } | null;
}

export interface PlannedRoot {
  readonly root: string;
  /** The plan's own directory in the quarantine. It may not exist. */
  readonly quarantine: string;
  /** The entries in that directory, for an undo. */
  readonly backups: PlanBackups;
  /** Every segment of which the log directory has a copy. */
  readonly segments: string[];
  /** The copies that the plan changes. */
  readonly copies: readonly PlannedCopy[];
  /**
   * Checks that an undo reads this volume's backups. `null` for a plan that changes `ra/`: the names there
   * may be in flux, and the plan recognizes the volume by the digests of its Raft directories.
   */
  readonly volumes: PresentVolumes | null;
}

/** The agent of a killed run keeps its lock until it notices that the connection is closed. */
const LOCK_ATTEMPTS = 50;
const LOCK_RETRY_MS = 100;

/** Creates the log directory if the plan says that it is new, unless the node is running. */
export function makeNewRoot(agent: Agent, assumeStopped: boolean): void {
  const { disk } = agent;
  const { root, newRoot } = agent.target;
  if (!newRoot || pathExists(disk, root)) return;
  requireUnused(withDirectory(disk, root, newRoot), volumeOf(agent), assumeStopped);
  const { permissions } = disk.stat(dirname(root));
  makeDirectoryWith(disk, root, { ...newRoot, permissions: permissions & 0o755 });
  disk.syncDirectory(dirname(root));
}

/**
 * Locks the log directory, unless an earlier call has left it locked, and checks that no node is
 * running. The lock is held until `releaseLock`, or until the agent ends.
 */
export async function holdLock(agent: Agent, assumeStopped: boolean): Promise<LockedVolume> {
  const { disk, target, locks } = agent;
  resolveRoot(agent);
  for (let attempt = 1; ; attempt++) {
    const options = { assumeStopped, ignoreFormat: target.ignoreFormat, checksPlan: true } as const;
    const session = locks.get(target.node) ?? new WriteSession(disk, options, agent);
    locks.set(target.node, session);
    try {
      // `comparePlan` checks whose volume it is, in a dry run too.
      const volume = session.open({ ...volumeOf(agent), node: null });
      volume.watch({ node: target.node });
      volume.requireUnused(disk);
      return volume;
    } catch (error) {
      releaseLock(agent);
      if (!(error instanceof RefusedError && error.code === 'ELOCKED') || attempt === LOCK_ATTEMPTS)
        throw error;
    }
    await sleep(LOCK_RETRY_MS);
  }
}

export function releaseLock({ target, locks }: Agent): void {
  const session = locks.get(target.node);
  locks.delete(target.node);
  session?.close();
}

/**
 * Runs `work` with the log directory locked and no node running, and then releases the lock. After a
 * success, a plan marker keeps the lock, because only the lock distinguishes a running plan from an interrupted one.
 */
export async function withLock<T>(
  agent: Agent,
  assumeStopped: boolean,
  work: (volume: LockedVolume) => Promise<T>,
): Promise<T> {
  let isMarked = false;
  try {
    const result = await work(await holdLock(agent, assumeStopped));
    isMarked = markerPathIn(agent.disk, agent.target.root) !== null;
    return result;
  } finally {
    if (!isMarked) releaseLock(agent);
  }
}

export function stalePlan(path: string, finding: string): RefusedError {
  return new RefusedError('EOUTDATED', `${path}: refused, the plan is stale: ${finding}`);
}

/**
 * @param wasChecked this run has already read the copies that it changes, so a matching stamp is enough.
 * @throws RefusedError `EOUTDATED` if anything but this plan has changed the log directory.
 */
export async function comparePlan(
  agent: Agent,
  { id, plan, quarantine: location }: Requests['undo'],
  goal: 'apply' | 'undo',
  wasChecked = false,
): Promise<PlannedRoot> {
  const { disk, target } = agent;
  const root = resolveRoot(agent);
  requireMountedHere(disk, agent.lacksRoot ? dirname(root) : root);
  // Without a marker, the digests of the Raft directories show whose traces these are.
  const begun = readPlanMarker(disk, root);
  if (begun ? begun.plan !== id : !plan.raft) requireNoInterruptedPlan(disk, volumeOf(agent));
  const locate = goal === 'apply' ? resolveNewQuarantine : resolveQuarantine;
  const quarantine = locate(disk, resolve(dirname(root), location, id), [root]);
  const state = await RootState.of(agent, root);
  // Undoing a later plan restores contents, but not modification times.
  const isUnchanged =
    goal === 'undo' && plan.layout !== undefined
      ? state.layout(plan.copies) === plan.layout
      : state.fingerprint(plan.copies) === plan.fingerprint;
  if (!isUnchanged) {
    // The plan has only one digest for the copies that it does not change.
    const last = state.lastChanged(plan.copies);
    const hint = last === null ? '' : `. The latest change is in ${last}`;
    throw stalePlan(root, `files have changed since it was made, or this is another volume${hint}`);
  }
  // A plan for the Raft state identifies its directories by their digests, also during a rename.
  if (!plan.raft) requireOwnTarget(agent);
  const format = readMarker(disk, root, FORMAT_MARKER);
  const isUpgraded = plan.upgradesFormat && isUpgradedMarker(format, plan.format);
  if (format !== plan.format && !isUpgraded)
    throw stalePlan(join(root, FORMAT_MARKER), 'the file has changed');
  const copies: PlannedCopy[] = [];
  for (const copy of plan.copies) {
    const directory = join(root, copy.path);
    await yieldToEventLoop();
    if (copy.action === 'none') {
      stateOf(agent, directory, copy, true);
      continue;
    }
    const place = { node: target.node, segment: segmentOf(copy), logRoot: root, directory };
    const { presentFiles, intentMarkers: markers } = listChangeable(agent, root, directory);
    const marker = markers.length > 0 ? ownMarker(agent, directory, markers, quarantine) : null;
    const progress = marker ? 'interrupted' : stateOf(agent, directory, copy, wasChecked);
    copies.push({ ...place, plan: copy, presentFiles, state: progress, marker });
  }
  const names = { nodes: [volumeOf(agent)], elsewhere: [] };
  const volumes = plan.raft ? null : new PresentVolumes(disk, { names });
  const backups = new PlanBackups(disk, quarantine);
  // The marker of an interrupted plan is on the volume.
  if (goal === 'undo' && !begun) requireMountedVolume(disk, root, copies, backups);
  return { root, quarantine, backups, segments: [...state.listing.segments()], copies, volumes };
}

/**
 * If the plan has refilled an empty log directory, a bare mount point matches the state before the plan.
 *
 * @throws RefusedError `ENOCOPY` if the backups show that the plan has changed another volume at this path.
 */
function requireMountedVolume(
  disk: Disk,
  root: string,
  copies: readonly PlannedCopy[],
  backups: PlanBackups,
): void {
  if (isMounted(disk, root)) return;

  const isStillApplied = (entry: string, { directory }: PlannedCopy): boolean => {
    const manifest = readManifest(disk, entry);
    // A rehearsal on a clone can use the same quarantine.
    return (
      isOrigin(disk, manifest.directory, directory) && mayBeUnmounted(disk, entry, manifest, root)
    );
  };
  const isChanged = (copy: PlannedCopy): boolean =>
    backups.of(copy).usable.some((entry) => orNull(() => isStillApplied(entry, copy), isExpected));
  if (copies.some(isChanged))
    throw unmountedVolume(
      root,
      "undo the plan's run on the other volumes: replace the plan with its quarantine and --run",
    );
}

function stateOf(
  { disk }: Agent,
  directory: string,
  copy: CopyPlan,
  trustsStamp: boolean,
): CopyProgress {
  if (trustsStamp && copy.stamp && copy.stamp === copyStamp(disk, directory)) return 'before';
  const files = hashCopy(disk, directory, false);
  if (areSameFiles(files, copy.before)) return 'before';
  if (copy.action !== 'none' && isInstalled(files, copy)) return 'after';
  throw stalePlan(directory, 'the copy has changed since the plan was made');
}

/** Refuses a copy that is reached through a symlink, which could lead anywhere. */
function listChangeable({ disk }: Agent, root: string, directory: string): CopyListing {
  const parent = dirname(directory);
  if (pathExists(disk, parent) && disk.lstat(parent).kind !== 'directory')
    throw new RefusedError(
      'ELINK',
      `${parent}: refused, expected a directory, found a link or file`,
    );
  return pathExists(disk, directory)
    ? listWithIntentMarkers(disk, root, directory)
    : { presentFiles: [], intentMarkers: [] };
}

/** @throws RefusedError if the interrupted change is not from this plan. */
function ownMarker(
  { disk }: Agent,
  directory: string,
  markers: readonly string[],
  quarantine: string,
): PlannedCopy['marker'] {
  // An interrupted undo of an interrupted change has both markers.
  for (const operation of ['restore', 'repair'] as const) {
    const entry = entryInMarker(disk, directory, operation);
    if (entry !== null && dirname(entry) === quarantine) return { operation, entry };
  }
  const commands = markers.map((name) => INTENT_MARKERS.get(name)).join(' and ');
  throw stalePlan(
    directory,
    `the copy has an interrupted ${commands} that does not use ${quarantine}`,
  );
}
