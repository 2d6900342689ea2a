/* Reads the Raft state and some segments again: locally, through the agents, or from the unchanged inventory files. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { readClusterState, type ClusterState } from '../../engine/cluster/cluster-state.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { isExpected, orNull } from '../../errors.js';
import type { SegmentReading } from '../../policy/segment/assess/running-copies.js';
import { withoutPositions } from '../../policy/metadata/consumer-gaps.js';
import type { Activities } from '../../policy/nodes/rejoin/situation.js';
import type { MetadataReview } from './metadata-review.js';
import { factsOf } from './observations.js';
import { survey, type DiagnoseRequest, type Survey, type SurveyScope } from './survey.js';

/** The pause before each later reading. */
export const PAUSES_MS = [0, 100, 400, 1000];

export interface RereadContext {
  readonly disk: Disk;
  /** Has only the log directories that exist. */
  readonly request: DiagnoseRequest;
  readonly runner: JobRunner;
  /** Receives the new readings. */
  readonly review?: MetadataReview;
  /** Backup directories by segment. */
  readonly backups?: ReadonlyMap<string, readonly string[]>;
  /** The stopped nodes whose peers serve. */
  readonly returning?: readonly string[];
  /** The nodes that the first survey found running. */
  readonly running?: readonly string[];
}

export type ListedState = ClusterState & { readonly snapshot: Snapshot };

/** The copies, and the latest metadata. */
export interface ClusterReading {
  readonly cluster: Survey;
  readonly state: ListedState;
}

export interface Rereading {
  /** `null` unless the Raft state was replayed. A replay can fail while a node replaces its files. */
  readonly state: ListedState | null;
  /** As the agents have observed them. */
  readonly activities: Activities | undefined;
  /** `null` if no segment was requested. */
  readonly part: Survey | null;
  /** By segment, including the healthy ones. Omits a segment that is neither listed nor on disk. */
  readonly readings: ReadonlyMap<string, SegmentReading>;
}

/**
 * Drops the consumer positions if they may be newer than the copies. Local copies are read after the
 * metadata, but a running consumer can commit after an inventory was taken.
 */
export function comparableWith(
  { inventories = [], running, hosts }: DiagnoseRequest,
  snapshot: Snapshot | null,
): Snapshot | null {
  const isRunning = running === true || [...(hosts?.activities.values() ?? [])].includes('running');
  return inventories.length > 0 && isRunning ? withoutPositions(snapshot) : snapshot;
}

/** A request to read `segments` from the same nodes and metadata, without the callbacks and repair options. */
export function requestForSegments(
  { nodes, inventories = [], metadata, ignoreFormat, without = [], hosts }: DiagnoseRequest,
  segments: readonly string[],
): DiagnoseRequest {
  return { nodes, inventories, metadata, ignoreFormat, without, hosts, segments };
}

/** @param earlier the metadata for the comparison, unless the Raft state is replayed. */
export function reread(
  {
    disk,
    request,
    runner,
    review,
    backups = new Map(),
    returning = [],
    running = [],
  }: RereadContext,
  scope: SurveyScope,
  earlier: ListedState,
): Promise<Rereading> {
  const { segments, readsRaft } = scope;
  const isRunning = (node: string): boolean => running.includes(node);
  const read = async (source: DiagnoseRequest): Promise<Rereading> => {
    const { hosts } = source;
    const state = readsRaft ? replay(disk, source, earlier) : null;
    const readings = new Map<string, SegmentReading>();
    const result = { state, activities: hosts?.activities, readings };
    if (segments.length === 0) return { ...result, part: null };
    const current = state ?? earlier;
    const selection: DiagnoseRequest = {
      ...requestForSegments(source, segments),
      onCompared: (examined) =>
        readings.set(examined.segment.segment, {
          facts: factsOf(examined, current.snapshot, { request: source, isRunning }),
          preview: examined.repairPreview,
        }),
    };
    const part = await survey(disk, review?.observe(selection, current) ?? selection, {
      activities: new Map(),
      returning,
      running,
      snapshot: comparableWith(request, current.snapshot),
      kept: backups,
      runner,
      progress: undefined,
    });
    return { ...result, part };
  };
  return (
    request.resurvey?.({ ...scope, records: segments.length > 0 }, read) ??
    read({ ...request, state: undefined })
  );
}

function replay(disk: Disk, source: DiagnoseRequest, earlier: ClusterState): ListedState | null {
  const state = orNull(() => readClusterState(disk, source, source.nodes), isExpected);
  if (!state?.snapshot) return null;
  const hasLostMajority = earlier.own.kind === 'majority' && state.own.kind !== 'majority';
  return hasLostMajority ? null : { ...state, snapshot: state.snapshot };
}
