/* Why a node would lose data or fail on its volume, although no copy shows a fault. Each hazard withholds the start. */
import { basename, join } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import { listOrCount } from '../../basics/counting.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { endOffset } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { fileStem, LOG_SUFFIX, rangeKey } from '../../format/layout/names.js';
import { successorOf } from '../metadata/check-seal.js';
import type { FoundFolder } from '../metadata/unlisted-folders.js';
import type { NodeVolume, UnreadLog } from './assess-volumes.js';

/** A log file in a subdirectory of an active segment's copy, while no replica has one in its place. */
export interface NestedLog {
  readonly node: string;
  readonly segment: string;
  readonly copy: string;
  /** Relative to `copy`. */
  readonly file: string;
}

/** Where a range continues after a start. */
export interface RangeEnd {
  /** The active segment, or the one that the next write opens. */
  readonly segment: string;
  readonly isListed: boolean;
  /** The offset that the next record gets. */
  readonly nextOffset: bigint;
  readonly replicaSet: readonly string[];
}

export type StartHazard = { readonly node: string } & (
  | { readonly kind: 'moved_log_directory'; readonly path: string }
  | {
      readonly kind: 'moved_log';
      readonly path: string;
      /** The segments that the file can continue. */
      readonly segments: readonly string[];
      readonly destination: string;
    }
  | { readonly kind: 'swept_folder'; readonly path: string }
  | { readonly kind: 'full_volume' }
);

type Volume = Pick<
  NodeVolume,
  'node' | 'root' | 'hasShards' | 'otherLog' | 'unreadLogs' | 'capacity'
>;

export interface HazardFacts {
  readonly volumes: readonly Volume[];
  readonly rangeEnds: readonly RangeEnd[];
  readonly nestedLogs: readonly NestedLog[];
  /** The directories that the orphan sweep deletes. */
  readonly folders: readonly FoundFolder[];
}

/** Lists the hazards, worst first. A read-only volume is none, because operators mount volumes that way for a diagnosis. */
export function startHazards(facts: HazardFacts): StartHazard[] {
  const { volumes, rangeEnds, nestedLogs, folders } = facts;
  const full = volumes.filter(({ capacity }) => capacity === 'full');
  // Markers and sidecars have no records, so the sweep may take them.
  const swept = folders.filter(({ hasOtherContents }) => hasOtherContents);
  return [
    ...volumes.flatMap(movedLogDirectory),
    ...volumes.flatMap((volume) => movedLogs(volume, rangeEnds)),
    ...nestedLogs.map(nestedLog),
    ...swept.map(({ node, path }): StartHazard => ({ kind: 'swept_folder', node, path })),
    ...full.map(({ node }): StartHazard => ({ kind: 'full_volume', node })),
  ];
}

/** After `mv log log.old`, a node whose segments are all active has no other finding, and would reuse their offsets. */
function movedLogDirectory({ node, otherLog }: Volume): StartHazard[] {
  return otherLog === undefined ? [] : [{ kind: 'moved_log_directory', node, path: otherLog }];
}

/**
 * An active segment that has lost its files looks unwritten, so its node would give their offsets to new records.
 * Example: t-r0-s1 starts at offset 20 and has no file, and fsck has left `lost+found/#1234/00000000000000000020.log`.
 */
function movedLogs(volume: Volume, rangeEnds: readonly RangeEnd[]): StartHazard[] {
  const { node, root, hasShards, otherLog, unreadLogs = [] } = volume;
  // An operator who has moved an unlisted segment out of the log directory has already decided on its records.
  const listed = rangeEnds.filter(({ isListed }) => isListed);
  const bySegment = Map.groupBy(listed, ({ segment }) => segment);
  const ownEnds = rangeEnds.filter(({ replicaSet }) => replicaSet.includes(node));
  const byOffset = Map.groupBy(ownEnds, ({ nextOffset }) => nextOffset);
  const continuedBy = ({ segment, baseOffset }: UnreadLog): RangeEnd[] =>
    segment === null
      ? (byOffset.get(baseOffset) ?? [])
      : (bySegment.get(segment) ?? []).filter(({ nextOffset }) => baseOffset >= nextOffset);

  return unreadLogs.flatMap((log): StartHazard[] => {
    const { path, baseOffset } = log;
    const segments = continuedBy(log).map(({ segment }) => segment);
    // A moved log directory is reported once, instead of each file in it.
    if (segments.length === 0 || (otherLog && containsPath(otherLog, path))) return [];

    const copy = segments.length === 1 ? segments.join() : 'SEGMENT';
    const name = fileStem(baseOffset) + LOG_SUFFIX;
    const destination = join(root, hasShards ? 'shard_N' : '', copy, name);
    return [{ kind: 'moved_log', node, path, segments, destination }];
  });
}

function nestedLog({ node, segment, copy, file }: NestedLog): StartHazard {
  const [path, destination] = [join(copy, file), join(copy, basename(file))];
  return { kind: 'moved_log', node, path, segments: [segment], destination };
}

/** Placeholders or a truncation would give up records that the moved file may have. */
export function awaitsMovedLog(segment: string, hazards: readonly StartHazard[]): boolean {
  return hazards.some((hazard) => hazard.kind === 'moved_log' && hazard.segments.includes(segment));
}

/** The finding and its remedy, as sentences without the last period. */
export function describeHazard(hazard: StartHazard): string {
  const { node } = hazard;
  switch (hazard.kind) {
    case 'moved_log_directory':
      return `The log directory of ${node} is empty, although ${hazard.path} has copies. Move the copies back into the log directory. ${DATA_LOSS}only if they are obsolete, move ${hazard.path} off the volume instead`;
    case 'moved_log':
      return `On ${node}, ${hazard.path} may have records of ${oneOf(hazard.segments)}, whose offsets would be reused. Check them with malachi dump. With the node stopped, move the file to ${hazard.destination}. ${DATA_LOSS}only if they are obsolete, move the file off the volume instead`;
    case 'swept_folder':
      return `Move ${hazard.path} out of the log directory of ${node}, or delete it if you do not need it`;
    case 'full_volume':
      return `Free space or inodes on the volume of ${node}`;
  }
}

function oneOf(segments: readonly string[]): string {
  return segments.length === 1 ? segments.join() : `one of ${listOrCount(segments, 'segment')}`;
}

/**
 * A range whose last segment is sealed continues too. Example: fsck has taken both the active s1 and the Raft state,
 * so a salvage lists only s0, and the next write would open s1 again.
 *
 * @param examined by active segment, the end of its records on the replicas; `null` if they have none. It lacks a
 *   segment whose files may be on a node that was not given.
 */
export function rangeEndsOf(
  { segments, retiredRanges }: Pick<Snapshot, 'segments' | 'retiredRanges'>,
  examined: ReadonlyMap<string, bigint | null>,
): RangeEnd[] {
  const lastOfRange = new Map(segments.map((entry) => [rangeKey(entry), entry]));
  return [...lastOfRange].flatMap(([range, entry]): RangeEnd[] => {
    const { name, replicaSet } = entry;
    if (entry.state === 'active') {
      if (!examined.has(name)) return [];
      const nextOffset = examined.get(name) ?? entry.startOffset;
      return [{ segment: name, isListed: true, nextOffset, replicaSet }];
    }
    if (retiredRanges?.has(range)) return [];
    return [
      { segment: successorOf(name), isListed: false, nextOffset: endOffset(entry), replicaSet },
    ];
  });
}
