import { join } from 'node:path';
import { topicText } from '../../control-plane/node-api/topic-text.js';
import type { RaftFault } from '../../control-plane/raft/node-state.js';
import { topicJson } from '../../control-plane/raft/topic-json.js';
import type { RaftTopic } from '../../control-plane/raft/topics.js';
import type { Disk } from '../../disk/disk.js';
import { interruptedPlanOn } from '../../engine/copies/plan-traces.js';
import { checkOutputPlace } from '../../engine/output-files/output-place.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import {
  isComplete,
  isMinority,
  readRaft,
  type RaftMetadata,
  type RaftState,
} from '../../engine/raft/read-raft.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { InvalidInputError } from '../../errors.js';
import { raftFindingsOf } from '../../policy/start/decide-start.js';
import type { MetadataResult } from './save-metadata.js';
import { writeMetadata } from './write-metadata.js';
import { logRootOn } from '../../engine/copies/find-volumes.js';

export interface RaftMetadataResult
  extends Omit<MetadataResult, 'url'>, Pick<RaftMetadata, 'groups' | 'uncertainties'> {
  readonly raDirs: readonly string[];
  readonly uncertainSegments: readonly string[];
  /** Faults that do not affect the metadata, but that a node must not start with. */
  readonly bootFaults: readonly RaftFault[];
}

export interface RaftSaveRequest {
  readonly raDirs: readonly string[];
  /** Empty for all topics. */
  readonly topics: readonly string[];
  readonly out: string;
  readonly onInterrupt?: OnInterrupt;
}

/**
 * Reads the metadata from Raft directories, and writes it if any member can be replayed.
 *
 * @throws InvalidInputError if the directories contain no metadata group or lack a selected topic.
 */
export async function saveRaftMetadata(
  disk: Disk,
  { raDirs, topics: selection, out, onInterrupt }: RaftSaveRequest,
): Promise<RaftMetadataResult> {
  const raft = readRaft(disk, raDirs);
  const { groups, uncertainties } = raft;
  const logRoots = raDirs.map((path) => disk.realPath(path));
  const place = checkOutputPlace(disk, out, { logRoots, replace: true });
  const written = groups.length > 0;
  const unknownName = selection.find((name) => !raft.topics.some((topic) => topic.name === name));
  if (written && unknownName !== undefined)
    throw new InvalidInputError(`--topic ${unknownName}: expected a topic in the Raft state`);
  if (!written && raft.faults.length === 0)
    throw new InvalidInputError(
      `${raDirs.join(', ')}: expected a Raft group that stores topics, found none`,
    );
  const topics = raft.topics.filter(
    ({ name }) => selection.length === 0 || selection.includes(name),
  );
  const interrupted = raft.nodes.flatMap(({ directory }) => {
    const place = { root: logRootOn(disk, join(directory, '../..')), raftDirectories: [directory] };
    return interruptedPlanOn(disk, place) ?? [];
  });
  const takenAt = Date.now();
  const limits = {
    ...(!isComplete(raft) && { incomplete: true as const }),
    ...(isMinority(raft) && { fromMinority: true as const }),
  };
  const texts = topics.map((topic) =>
    topicText(topic.name, {
      source: `Raft state of ${topic.name}`,
      body: Buffer.from(topicJson({ ...topic, ...limits })),
      takenAt,
      nodeName: null,
    }),
  );
  return {
    raDirs,
    out,
    written,
    topics: texts.map(({ name, segments }) => ({ name, segments, takenAt })),
    groups,
    uncertainties,
    uncertainSegments: topics.flatMap(uncertainSegmentsOf),
    processNames: [],
    keptAside: written ? await writeMetadata(disk, place, texts, takenAt, onInterrupt) : null,
    bootFaults: bootFaultsOf(raft),
    errors: [...interrupted, ...faultProblems([...raft.faults, ...raft.conflicts])],
  };
}

function bootFaultsOf({ nodes, faults }: RaftState): RaftFault[] {
  const reported = new Set(faults.map(({ message }) => message));
  return raftFindingsOf(nodes).filter(({ message }) => !reported.has(message));
}

function uncertainSegmentsOf({ name, ranges }: RaftTopic): string[] {
  return ranges.flatMap((range) =>
    range.segments.flatMap(({ seq, uncertain }) =>
      uncertain ? `${name}-r${range.seq ?? '?'}-s${seq ?? '?'}` : [],
    ),
  );
}
