import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { readAnswer } from '../../engine/runtime/stream.js';
import { isExpected, orNull } from '../../errors.js';
import type { SegmentReading } from '../../policy/assess/running-copies.js';
import { withoutPositions } from '../../policy/metadata/consumer-gaps.js';
import { examineStream } from '../compare/compare.js';
import { factsOf } from './observations.js';
import type { DiagnoseRequest, SurveyScope } from './survey.js';

export interface RereadContext {
  readonly disk: Disk;
  readonly request: DiagnoseRequest;
  readonly runner: JobRunner;
}

export interface Rereading {
  /** The metadata with which the copies were compared. */
  readonly snapshot: Snapshot;
  /** By segment. Omits a segment that is neither listed nor on disk. */
  readonly readings: ReadonlyMap<string, SegmentReading & { readonly hasErrors: boolean }>;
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

/**
 * Reads some segments again: from the log directories, through the agents, or from the unchanged
 * inventory files.
 *
 * @param scope with `readsRaft`, the Raft state is replayed again and used instead of `snapshot`. If the
 *   replay fails, as it can while a node replaces its Raft files, `snapshot` is used.
 */
export function reread(
  { disk, request, runner }: RereadContext,
  scope: SurveyScope,
  snapshot: Snapshot,
): Promise<Rereading> {
  const { segments, readsRaft } = scope;
  const read = async (source: DiagnoseRequest): Promise<Rereading> => {
    const { nodes, inventories = [], metadata, state, ignoreFormat, without = [], hosts } = source;
    const replay = (): Snapshot | null =>
      state?.snapshot ?? orNull(() => readMetadata(disk, metadata), isExpected);
    const current = (readsRaft && metadata.length > 0 ? replay() : null) ?? snapshot;
    const options = {
      ignoreFormat,
      inventories,
      algorithm: hosts?.algorithm,
      segments,
      previewOptions: { without, kept: new Map<string, string[]>() },
      md5: false,
    };
    const readings = new Map<string, SegmentReading & { hasErrors: boolean }>();
    await readAnswer(
      examineStream(disk, nodes, comparableWith(request, current), options, runner),
      (examined) => {
        const copies = [...examined.readings.values()];
        readings.set(examined.segment.segment, {
          facts: factsOf(examined, current, without),
          preview: examined.repairPreview,
          hasErrors: [examined, ...copies].some(({ problems }) => problems.length > 0),
        });
      },
    );
    return { snapshot: current, readings };
  };
  return request.resurvey?.(scope, read) ?? read({ ...request, state: undefined });
}
