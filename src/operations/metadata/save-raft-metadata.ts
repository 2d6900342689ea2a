import { topicText } from '../../control-plane/node-api/topic-text.js';
import type { RaftFault } from '../../control-plane/raft/node-state.js';
import { topicJson } from '../../control-plane/raft/topic-json.js';
import type { RaftTopic } from '../../control-plane/raft/topics.js';
import type { Disk } from '../../disk/disk.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import { checkOutputPlace } from '../../engine/output-files/output-place.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import {
  isComplete,
  isMinority,
  type RaftMetadata,
  type RaftState,
} from '../../engine/raft/read-raft.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError, isInvalidInput, isStorageError, orNull } from '../../errors.js';
import { weaknessOf, type Weakness } from '../../policy/metadata/weaker-snapshot.js';
import { raftFindingsOf } from '../../policy/nodes/start/decide-start.js';
import type { MetadataResult } from './save-metadata.js';
import { writeMetadata } from './write-metadata.js';

export interface RaftMetadataResult
  extends Omit<MetadataResult, 'url'>, Pick<RaftMetadata, 'groups' | 'uncertainties'> {
  readonly raDirs: readonly string[];
  readonly uncertainSegments: readonly string[];
  /** Faults that do not affect the metadata, but that a node must not start with. */
  readonly bootFaults: readonly RaftFault[];
}

export interface GatheredRaft {
  readonly raft: RaftState;
  /** Where the state was read. A remote path starts with `HOST:`. */
  readonly raDirs: readonly string[];
  /** The local Raft and log directories, in which no file may be written. Some may not exist. */
  readonly reservedPaths: readonly string[];
  /** Interrupted plans and failed hosts. */
  readonly errors: readonly Problem[];
}

export interface RaftSaveRequest {
  /** Empty for all topics. */
  readonly topics: readonly string[];
  readonly out: string;
  readonly onInterrupt?: OnInterrupt;
}

/**
 * Writes the metadata of a Raft state, unless no member could be replayed or the existing file is more reliable.
 *
 * @throws InvalidInputError if the state lacks a selected topic.
 */
export async function saveRaftMetadata(
  disk: Disk,
  { raft, raDirs, reservedPaths, errors }: GatheredRaft,
  { topics: selection, out, onInterrupt }: RaftSaveRequest,
): Promise<RaftMetadataResult> {
  const { groups, uncertainties } = raft;
  const logRoots = reservedPaths.flatMap(
    (path) => orNull(() => disk.realPath(path), isStorageError) ?? [],
  );
  const place = checkOutputPlace(disk, out, { logRoots, replace: true });
  const isReplayed = groups.length > 0;
  const unknownName = selection.find((name) => !raft.topics.some((topic) => topic.name === name));
  if (isReplayed && unknownName !== undefined)
    throw new InvalidInputError(`--topic ${unknownName}: expected a topic in the Raft state`);
  const topics = raft.topics.filter(
    ({ name }) => selection.length === 0 || selection.includes(name),
  );
  const refusals = isReplayed && place.replaces ? refusalsToReplace(disk, out, raft) : [];
  const written = isReplayed && refusals.length === 0;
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
    errors: [...errors, ...faultProblems([...raft.faults, ...raft.conflicts]), ...refusals],
  };
}

const WEAKNESS_TEXT: Readonly<Record<Weakness, string>> = {
  minority: 'has no majority',
  ambiguous: 'is ambiguous',
  unproven: 'lacks a member, and so leaves segments uncertain',
};

function refusalsToReplace(disk: Disk, out: string, raft: RaftState): Problem[] {
  const lacksMember = raft.groups.some(({ intact, voters }) =>
    voters.some((node) => !intact.includes(node)),
  );
  const reading = {
    isMinority: isMinority(raft),
    isAmbiguous: raft.uncertainties.some(({ kind }) => kind === 'ambiguous'),
    unproven: lacksMember ? raft.topics.flatMap(uncertainSegmentsOf) : [],
  };
  const weakness = weaknessOf(reading, () =>
    orNull(() => readMetadata(disk, [out]), isInvalidInput),
  );
  if (weakness === null) return [];
  const message = `${out}: not replaced, because the Raft state that was read ${WEAKNESS_TEXT[weakness]}. The file may be out of date. To save this state too, choose another name for --out`;
  return [{ path: out, code: 'EEXIST', message, exitCode: 1 }];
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
