import { MAX_DOCUMENT_BYTES, documentText } from '../../control-plane/document-text.js';
import { readSnapshot, type Snapshot, type SourceText } from '../../control-plane/snapshot.js';
import { topicsOf } from '../../control-plane/topic-texts.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, StorageError, isMissing } from '../../errors.js';
import { rangeKey } from '../../format/layout/names.js';
import { topicJson } from '../../control-plane/raft/topic-json.js';
import { isRaftDirectory } from '../raft/raft-sources.js';
import { isComplete, readRaft, type RaftState } from '../raft/read-raft.js';

const NO_TEXT_FILE = new Set(['EISDIR', 'ENOTREG', 'EFBIG']);

/**
 * Reads metadata snapshots from files and Raft directories.
 *
 * @throws InvalidInputError if a file is missing, is not valid text or is not a snapshot.
 */
export function readMetadata(disk: Disk, paths: readonly string[]): Snapshot {
  const pinned = pinnedMetadata.get(paths);
  if (pinned) return pinned.snapshot;
  const raft = raftMetadataOf(disk, paths);
  return snapshotOf(
    disk,
    raft ? paths.filter((path) => !isRaftDirectory(disk, path)) : paths,
    raft,
  );
}

/** Builds a snapshot from metadata files and a Raft state. @throws InvalidInputError */
export function snapshotOf(disk: Disk, files: readonly string[], raft: RaftState | null): Snapshot {
  if (raft?.groups.length === 0) {
    const reason = raft.faults[0]?.message ?? 'no Raft group stores topics';
    throw new InvalidInputError(`cannot read the metadata from the Raft state: ${reason}`, 'ERAFT');
  }
  const snapshot = readSnapshot(textsOf(disk, files, raft));
  if (!raft) return snapshot;
  return {
    ...snapshot,
    nodes: new Set([...snapshot.nodes, ...raft.groups.flatMap(({ voters }) => voters)]),
    isCurrent: isComplete(raft),
    retiredRanges: new Set(
      raft.topics.flatMap(({ name: topic, ranges }) =>
        ranges.flatMap(({ seq: range, state }) =>
          state === 'sealed' && range !== null ? rangeKey({ topic, range }) : [],
        ),
      ),
    ),
  };
}

/** One command asks several times with the same array, and a replay can take seconds. */
const replays = new WeakMap<readonly string[], RaftState>();

export interface LoadedMetadata {
  readonly snapshot: Snapshot;
  readonly raft: RaftState | null;
  /** The Raft state that the nodes would boot from, if the metadata comes from elsewhere. */
  readonly own?: {
    readonly raft: RaftState;
    readonly hasMajority: boolean;
    readonly snapshot: Snapshot | null;
  };
}

const pinnedMetadata = new WeakMap<readonly string[], LoadedMetadata>();

/**
 * Returns a list of paths for which operations use the given metadata instead of reading it. The
 * paths may be on other hosts. Pass on the returned array itself, not a copy.
 */
export function pinMetadata(paths: readonly string[], metadata: LoadedMetadata): readonly string[] {
  const key = [...paths];
  pinnedMetadata.set(key, metadata);
  return key;
}

export function pinnedMetadataOf(paths: readonly string[]): LoadedMetadata | undefined {
  return pinnedMetadata.get(paths);
}

/** Replays the Raft directories among the paths; `null` if there are none. */
export function raftMetadataOf(disk: Disk, paths: readonly string[]): RaftState | null {
  const pinned = pinnedMetadata.get(paths);
  if (pinned) return pinned.raft;
  const directories = paths.filter((path) => isRaftDirectory(disk, path));
  if (directories.length === 0) return null;
  const raft = replays.get(paths) ?? readRaft(disk, directories);
  replays.set(paths, raft);
  return raft;
}

/** Call after waiting for the operator, because a node may have run in the meantime. */
export function forgetRaftMetadata(paths: readonly string[]): void {
  replays.delete(paths);
}

/** Returns the earliest fetch time of any topic in Unix milliseconds; `null` if one is unknown. */
export function metadataTakenAt(disk: Disk, path: string): bigint | null {
  if (isRaftDirectory(disk, path)) return null;
  let oldest = Infinity;
  for (const topic of topicsOf(path, readBytes(disk, path))) {
    const time = Number(topic.field('taken_at').value);
    if (!(time > 0) || Number.isNaN(new Date(time).getTime())) return null;
    oldest = Math.min(oldest, Math.trunc(time));
  }
  return oldest === Infinity ? null : BigInt(oldest);
}

function* textsOf(
  disk: Disk,
  paths: readonly string[],
  raft: RaftState | null,
): Generator<SourceText<string | Uint8Array>> {
  for (const path of paths) yield { name: path, text: readBytes(disk, path) };
  if (raft)
    for (const topic of raft.topics)
      yield { name: `Raft state of ${topic.name}`, text: topicJson(topic) };
}

/** Reads a user-supplied text file. @throws InvalidInputError if it is missing or is not text. */
export function readText(disk: Disk, path: string): string {
  return documentText(path, readBytes(disk, path));
}

function readBytes(disk: Disk, path: string): Uint8Array {
  return withNamedFile(path, () => readSmallFile(disk, path, MAX_DOCUMENT_BYTES));
}

/** Runs `use`, reporting a missing, oversized or non-regular input file as InvalidInputError. */
export function withNamedFile<T>(path: string, use: () => T): T {
  try {
    return use();
  } catch (error) {
    if (isMissing(error)) {
      throw new InvalidInputError(`${path}: no such file or directory`, 'ENOENT');
    }
    if (error instanceof StorageError && NO_TEXT_FILE.has(error.code)) {
      throw new InvalidInputError(error.message, error.code);
    }
    throw error;
  }
}
