/*
 * What a plan that changes the Raft state leaves on a volume if it is interrupted, and how to go on without that
 * plan. The state of a cluster is then spread over several directories, of which the next plan must see the right ones.
 */
import { basename, dirname, join } from 'node:path';
import type { Command } from '../../commands/command-call.js';
import { newNameOf, type ClusterPlan, type NodePlan, type NodeRename } from './plan.js';
import { isMajority } from '../../../basics/majority.js';

/** Stored on every volume that a plan changes, from before its first change until the last host is done. */
export interface PlanMarker {
  /** The plan's ID. */
  readonly plan: string;
  readonly goal: 'apply' | 'undo';
  /** The absolute path of the plan, on the host that ran the command. */
  readonly file: string;
  readonly host: string;
  /** That command, for the operator; `null` if it was not recorded. */
  readonly command: string | null;
  /** The quarantine, as the volume's host received it. */
  readonly quarantine: string;
  /** The volume's node, and all nodes of the plan, by their names before it. */
  readonly node: string;
  readonly nodes: readonly string[];
  readonly renames: readonly NodeRename[];
  /** The digest of the node's Raft directory before the plan; `null` if it had none. */
  readonly before: string | null;
  /** The digest of the new Raft directory. Absent if the plan installs none, and in a marker of 0.4.0. */
  readonly after?: string | undefined;
  /** The members in the new Raft directory. Empty if the plan installs none. */
  readonly uids: readonly string[];
}

export function markerOf(
  { id, nodes, renamedNodes = [] }: ClusterPlan,
  { node, raft }: NodePlan,
  run: Pick<PlanMarker, 'goal' | 'file' | 'host' | 'command' | 'quarantine' | 'after'>,
): PlanMarker {
  return {
    plan: id,
    ...run,
    node,
    renames: renamedNodes,
    nodes: nodes.map((one) => one.node),
    before: raft?.before ?? null,
    uids: raft?.after?.directories.filter((path) => !path.includes('/')) ?? [],
  };
}

/** A directory in `ra/`. */
export interface RaftEntry {
  readonly path: string;
  /**
   * `node`: it is named after a node. `staged`: a new directory, which may be incomplete. `superseded`: the node's
   * old directory, set aside for the swap. `sibling`: either of these, for a directory of another name.
   */
  readonly role: 'node' | 'staged' | 'superseded' | 'sibling';
  /** The node that its members belong to; `null` if no member stores topics. */
  readonly owner: string | null;
  /** `null` if it cannot be read. */
  readonly digest: string | null;
  readonly uids: readonly string[];
}

export interface PlanTraces {
  /** `null` if there is no marker. Releases before 0.4.0 wrote none. */
  readonly markerPath: string | null;
  /** `null` if there is no marker, or if it is corrupt. */
  readonly marker: PlanMarker | null;
  readonly entries: readonly RaftEntry[];
  /** The plan's quarantine has the node's old Raft directory. */
  readonly hasBackup: boolean;
  readonly isRunning: boolean;
}

export interface TracedVolume extends PlanTraces {
  readonly node: string;
}

export function isInterrupted({ markerPath, entries }: PlanTraces): boolean {
  return markerPath !== null || entries.some(({ role }) => role !== 'node');
}

/** Whether the volumes have a Raft directory that a plan installs, while one of its swaps is still to be made. */
export function isHalfApplied(
  swaps: readonly { readonly before: string | null; readonly after: string }[],
  volumes: readonly PlanTraces[],
): boolean {
  const digests = new Set(volumes.flatMap(({ entries }) => entries.map(({ digest }) => digest)));
  return (
    swaps.some(({ after }) => digests.has(after)) &&
    swaps.some(({ before, after }) => (before === null ? !digests.has(after) : digests.has(before)))
  );
}

/** The plan's nodes that are not among `volumes`. A volume whose marker is gone may already have its new name. */
export function absentNodes(
  { nodes, renames }: PlanMarker,
  volumes: readonly TracedVolume[],
): string[] {
  const names = volumes.map(({ node, marker }) => marker?.node ?? node);
  return nodes.filter((node) => !names.includes(node) && !names.includes(newNameOf(renames, node)));
}

/** The node's state from before the plan, and the state that the plan installed. Either can be absent. */
interface Versions {
  readonly old: RaftEntry | undefined;
  readonly result: RaftEntry | undefined;
}

/** A node may have run since, so a directory is recognized by its members instead of its digest. */
function versionsOn({ marker, entries, hasBackup }: PlanTraces): Versions {
  const superseded = entries.find(({ role }) => role === 'superseded');
  const live = entries.filter(({ role }) => role === 'node');
  if (!marker) {
    const isSwapped = superseded && entries.every(({ role }) => role !== 'staged');
    return { old: superseded, result: isSwapped ? live.find(({ owner }) => owner) : undefined };
  }
  const named = (name: string) => live.find(({ path }) => basename(path) === name);
  const placed = named(newNameOf(marker.renames, marker.node));
  // An undo may copy the old directory back, and leave the backup.
  const isArchived = hasBackup && placed?.digest !== marker.before;
  const isOldGone = superseded !== undefined || isArchived || marker.before === null;
  const hasMembers = placed?.uids.some((uid) => marker.uids.includes(uid)) === true;
  const isResult = isComplete(placed, marker) || (hasMembers && (isOldGone || isRenamed(marker)));
  const result = isResult ? placed : undefined;
  const old = superseded ?? named(marker.node);
  return { old: old === result ? undefined : old, result };
}

function isComplete(entry: RaftEntry | undefined, marker: PlanMarker | null): boolean {
  return entry !== undefined && entry.digest === marker?.after;
}

interface VolumeState extends Versions {
  readonly volume: TracedVolume;
  /** The old directory has changed since the plan was made. */
  readonly hasRun: boolean;
}

/**
 * A staged directory is disposable only while the directories that it was made from exist. If one may be lost, a
 * complete staged directory counts as a result. If no metadata is left at all, an incomplete one does too.
 */
function withStagedResults(states: readonly VolumeState[], members: number): VolumeState[] {
  const isSourceLost =
    states.length < members ||
    states.some(({ volume, old, result }) => !old && !result && volume.marker?.before !== null);
  const hasMetadata = states.some(({ volume }) =>
    volume.entries.some(({ role, owner }) => owner && (role === 'node' || role === 'superseded')),
  );
  return states.map((state) => {
    const { entries, marker } = state.volume;
    const staged = entries.find((entry) =>
      hasMetadata ? isSourceLost && !state.hasRun && isComplete(entry, marker) : entry.owner,
    );
    return { ...state, result: state.result ?? staged };
  });
}

function isRenamed(marker: PlanMarker | null): boolean {
  return marker?.renames.some(({ from }) => from === marker.node) === true;
}

export interface Abandonment {
  /** The plan's result is kept, so renamed nodes have their new names. */
  readonly keepsResult: boolean;
  /** In order. They move directories aside within `ra/`, and delete only the markers. */
  readonly steps: readonly { readonly node: string; readonly commands: readonly Command[] }[];
}

/**
 * Decides which Raft directories the next plan sees, if this one can be neither resumed nor undone.
 *
 * A result contains all entries of the old directories. So if any volume has one, an old directory is obsolete
 * unless it has changed since. A changed one stays, and the next plan merges it. That is impossible across a
 * renaming, but only a majority can have committed anything: the old names win if a majority of them has run.
 *
 * @param run makes the names of the moved directories unique.
 */
export function abandonPlan(volumes: readonly TracedVolume[], run: string): Abandonment {
  const members = Math.max(
    volumes.length,
    ...volumes.map(({ marker }) => marker?.nodes.length ?? 1),
  );
  const installed = volumes.map((volume) => {
    const versions = versionsOn(volume);
    const hasRun = versions.old !== undefined && versions.old.digest !== volume.marker?.before;
    return { volume, ...versions, hasRun };
  });
  const states = withStagedResults(installed, members);
  const rivals = states.filter(
    ({ volume, hasRun, result }) => hasRun && !result && isRenamed(volume.marker),
  );
  const keepsResult = states.some(({ result }) => result) && !isMajority(rivals.length, members);
  const moves = states.map(({ volume, old, result, hasRun }) => {
    const { node, marker } = volume;
    const isReplaced = marker !== null && marker.uids.length > 0 && (!hasRun || isRenamed(marker));
    const kept = keepsResult ? (result ?? (isReplaced ? undefined : old)) : old;
    const obsolete = [old, result].flatMap((entry) => (entry && entry !== kept ? entry : []));
    return { node, commands: movesOn(volume, kept, obsolete, run) };
  });
  // The markers go last, so that the decision is the same if these commands are interrupted too.
  const removals = volumes.flatMap(({ node, markerPath }) =>
    markerPath === null ? [] : { node, commands: [['rm', markerPath]] },
  );
  return {
    keepsResult,
    steps: [...moves.filter(({ commands }) => commands.length > 0), ...removals],
  };
}

function movesOn(
  { node, marker, entries }: TracedVolume,
  kept: RaftEntry | undefined,
  obsolete: readonly RaftEntry[],
  run: string,
): Command[] {
  // A staged directory already has the name that the plan gives its node.
  const name = (kept?.role === 'superseded' ? marker?.node : null) ?? kept?.owner ?? node;
  const home = kept && kept.role !== 'node' ? join(dirname(kept.path), name) : null;
  // A node that was started during the swap has created a directory in the place of its own.
  const moved = entries.filter(
    (entry) =>
      entry !== kept && (entry.role !== 'node' || entry.path === home || obsolete.includes(entry)),
  );
  return [
    ...moved.map(({ path }, at) => ({
      sources: [path],
      destination: join(dirname(path), `abandoned-${at + 1}.${run}`),
    })),
    ...(kept && home !== null ? [{ sources: [kept.path], destination: home }] : []),
  ];
}
