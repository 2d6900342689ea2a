/* Why a node would lose data or fail on its volume, although no copy shows a fault. Each hazard withholds the start. */
import { join } from 'node:path';
import { listOrCount } from '../../../basics/counting.js';
import { DATA_LOSS } from '../../../basics/next-command.js';
import { containsPath } from '../../../basics/paths.js';
import { fileStem, LOG_SUFFIX } from '../../../format/layout/names.js';
import type { FoundFolder } from '../../metadata/unlisted-folders.js';
import type { NodeVolume } from './assess-volumes.js';
import {
  findMovedLogs,
  type KnownSegments,
  type LocatedLog,
  type MovedLog,
  type RangeEnd,
} from './moved-logs.js';

export type StartHazard = { readonly node: string } & (
  | { readonly kind: 'moved_log_directory'; readonly path: string }
  | ({ readonly kind: 'moved_log' } & MovedLog)
  | {
      readonly kind: 'closed_lost_and_found';
      readonly path: string;
      readonly continued: readonly string[];
    }
  | { readonly kind: 'swept_folder'; readonly path: string }
  | { readonly kind: 'full_volume' }
);

type Volume = Pick<
  NodeVolume,
  | 'node'
  | 'isRemote'
  | 'root'
  | 'hasShards'
  | 'otherLog'
  | 'unreadLogs'
  | 'closedLostAndFound'
  | 'capacity'
>;

export interface HazardFacts extends KnownSegments {
  readonly volumes: readonly Volume[];
  /** The log files in subdirectories of copies. */
  readonly nestedLogs: readonly LocatedLog[];
  /** The directories that the orphan sweep deletes. */
  readonly folders: readonly FoundFolder[];
}

/** Stands for the directory of the topic's shard, which only the node knows. */
const ANY_SHARD = 'SHARD';

/** Lists the hazards, worst first. A read-only volume is none, because operators mount volumes that way for a diagnosis. */
export function startHazards(facts: HazardFacts): StartHazard[] {
  const { volumes, rangeEnds, folders } = facts;
  const full = volumes.filter(({ capacity }) => capacity === 'full');
  // Markers and sidecars have no records, so the sweep may take them.
  const swept = folders.filter(({ hasOtherContents }) => hasOtherContents);
  return [
    ...volumes.flatMap(movedLogDirectory),
    ...movedLogs(facts),
    ...volumes.flatMap((volume) => closedLostAndFound(volume, rangeEnds)),
    ...swept.map(({ node, path }): StartHazard => ({ kind: 'swept_folder', node, path })),
    ...full.map(({ node }): StartHazard => ({ kind: 'full_volume', node })),
  ];
}

/** After `mv log log.old`, a node whose segments are all active has no other finding, and would reuse their offsets. */
function movedLogDirectory({ node, otherLog }: Volume): StartHazard[] {
  return otherLog === undefined ? [] : [{ kind: 'moved_log_directory', node, path: otherLog }];
}

function movedLogs(facts: HazardFacts): StartHazard[] {
  const { volumes, nestedLogs } = facts;
  const outside = volumes.flatMap(({ node, root, hasShards, otherLog, unreadLogs = [] }) => {
    const parent = hasShards ? join(root, ANY_SHARD) : root;
    // A moved log directory is reported once, instead of each file in it.
    const logs = unreadLogs.filter(({ path }) => !otherLog || !containsPath(otherLog, path));
    return logs.map((log) => ({ ...log, node, parent }));
  });
  const moved = findMovedLogs([...outside, ...nestedLogs], facts);

  // Local volumes on one file system share its lost+found.
  const local = new Set(volumes.flatMap(({ node, isRemote }) => (isRemote ? [] : node)));
  const files = Map.groupBy(moved, ({ node, path }) =>
    local.has(node) ? path : `${node}:${path}`,
  );
  return [...files.values()].flatMap(([log]) => (log ? { kind: 'moved_log', ...log } : []));
}

/** Recovered directories that cannot be read matter only if a segment of the node looks unwritten. */
function closedLostAndFound(volume: Volume, rangeEnds: readonly RangeEnd[]): StartHazard[] {
  const { node, closedLostAndFound: path } = volume;
  if (path === undefined) return [];

  const continued = rangeEnds
    .filter(({ isEmpty, replicaSet }) => isEmpty && replicaSet.includes(node))
    .map(({ segment }) => segment);
  return continued.length > 0 ? [{ kind: 'closed_lost_and_found', node, path, continued }] : [];
}

/** Placeholders or a truncation would give up records that a moved file may have. */
export function awaitsMovedLog(segment: string, hazards: readonly StartHazard[]): boolean {
  return hazards.some((hazard) => 'continued' in hazard && hazard.continued.includes(segment));
}

/** The finding and its remedy, as sentences without the last period. */
export function describeHazard(hazard: StartHazard): string {
  const { node } = hazard;
  switch (hazard.kind) {
    case 'moved_log_directory':
      return `The log directory of ${node} is empty, although ${hazard.path} has copies. Move the copies back into the log directory. ${DATA_LOSS}only if they are obsolete, move ${hazard.path} off the volume instead`;
    case 'moved_log':
      return describeMovedLog(hazard);
    case 'closed_lost_and_found':
      return `On ${node}, ${hazard.path} cannot be read, and its directories may have records of ${oneOf(hazard.continued)}. Diagnose again as root (over SSH, with --sudo)`;
    case 'swept_folder':
      return `Move ${hazard.path} out of the log directory of ${node}`;
    case 'full_volume':
      return `Free space or inodes on the volume of ${node}`;
  }
}

function describeMovedLog({ node, path, parent, baseOffset, continued }: MovedLog): string {
  const copy = continued.length === 1 ? continued.join() : 'SEGMENT';
  const destination = join(parent, copy, fileStem(baseOffset) + LOG_SUFFIX);
  const shard = parent.endsWith(ANY_SHARD)
    ? ` ${ANY_SHARD} is the directory of the topic's other segments.`
    : '';
  return (
    `On ${node}, ${path} may have records of ${oneOf(continued)}, whose offsets would be reused. ` +
    `Only if malachi dump shows that segment's records, move the file to ${destination} while the node is stopped. ` +
    `Create any missing directory as the node's user.${shard} ` +
    `${DATA_LOSS}to start without the records, move the file off the volume`
  );
}

function oneOf(segments: readonly string[]): string {
  return segments.length === 1 ? segments.join() : `one of ${listOrCount(segments, 'segment')}`;
}
