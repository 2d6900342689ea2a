import { hash } from 'node:crypto';
import { MAX_DOCUMENT_BYTES, documentText } from '../../json/document-text.js';
import { readSnapshot, type Snapshot, type SourceText } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, StorageError, isMissing } from '../../errors.js';
import { topicJson } from '../../control-plane/raft/topic-json.js';
import { isRaftDirectory, requireKnownRaft } from '../raft/raft-sources.js';
import {
  isComplete,
  isMinority,
  lastRaftChangeOf,
  type RaftState,
  dependsOnNewerData,
} from '../raft/read-raft.js';
import { RaftReplays } from '../raft/raft-replays.js';
import { withRequiredReleases } from '../../control-plane/assured-rules.js';
import { releaseOfMachineVersion } from '../../format/server-rules.js';

const NO_TEXT_FILE = new Set(['EISDIR', 'ENOTREG', 'EFBIG']);

/** The error of a command that needs the sealed lengths, and has no source for them. */
export class NoMetadataError extends InvalidInputError {
  // An error has the name of the class that the library exports.
  override readonly name = 'InvalidInputError';

  constructor() {
    super(
      'the sealed lengths are unknown: pass a snapshot with --metadata FILE (see: malachi explain snapshot), ' +
        'or volumes with usable Raft state. To check the Raft state, run malachi diagnose',
    );
  }
}

/**
 * Reads metadata snapshots from files and Raft directories.
 *
 * @throws InvalidInputError if a file is missing, is not valid text or is not a snapshot.
 */
export function readMetadata(
  disk: Disk,
  paths: readonly string[],
  replays = new RaftReplays(),
): Snapshot {
  return readSupplied(disk, paths, replays).snapshot;
}

interface SuppliedMetadata {
  readonly snapshot: Snapshot;
  readonly raft: RaftState | null;
}

interface ParsedMetadata extends SuppliedMetadata {
  /** The files that were parsed, in order. */
  readonly sources: readonly { readonly path: string; readonly digest: string }[];
}

/** The latest result of each command. A command has one `RaftReplays`, so both are released together. */
const latestParsed = new WeakMap<RaftReplays, ParsedMetadata>();

/**
 * Like `readMetadata`, and also returns the replay of the Raft directories among the paths.
 *
 * A command needs the metadata to name the nodes, to preview and to write. Each call reads the files again, and
 * skips only the parsing of identical bytes. Sizes and times would not do: `cp -p` can replace a snapshot
 * during a confirmation prompt, and change neither.
 */
export function readSupplied(
  disk: Disk,
  paths: readonly string[],
  replays: RaftReplays,
): SuppliedMetadata {
  const directories = paths.filter((path) => isRaftDirectory(disk, path));
  const files = paths.filter((path) => !directories.includes(path));
  const raft = directories.length > 0 ? replays.read(disk, directories) : null;
  const latest = latestParsed.get(replays);
  if (latest?.raft === raft && hasSameSources(disk, latest, files)) return latest;
  const sources: { path: string; digest: string }[] = [];
  const read = (path: string): Uint8Array => {
    const bytes = readBytes(disk, path);
    sources.push({ path, digest: hash('sha256', bytes) });
    return bytes;
  };
  const unread = files.map((path) => ({ path, read: () => read(path) }));
  const snapshot = snapshotFrom(unread, raft);
  latestParsed.set(replays, { snapshot, raft, sources });
  return { snapshot, raft };
}

function hasSameSources(
  disk: Disk,
  { sources }: ParsedMetadata,
  files: readonly string[],
): boolean {
  return (
    sources.length === files.length &&
    sources.every(
      ({ path, digest }, at) =>
        path === files[at] && digest === hash('sha256', readBytes(disk, path)),
    )
  );
}

/** Builds a snapshot from a Raft state alone. @throws InvalidInputError */
export function snapshotOf(raft: RaftState): Snapshot {
  return snapshotFrom([], raft);
}

/** A metadata file, which is read only when the parser reaches it. */
interface UnreadFile {
  readonly path: string;
  readonly read: () => Uint8Array;
}

function snapshotFrom(files: readonly UnreadFile[], raft: RaftState | null): Snapshot {
  if (raft?.groups.length === 0) {
    requireKnownRaft(raft.faults);
    const reason = raft.faults[0]?.message ?? 'no Raft group stores topics';
    throw new InvalidInputError(`cannot read the metadata from the Raft state: ${reason}`, 'ERAFT');
  }
  const read = () => readSnapshot(textsOf(files, raft));
  const snapshot = files.length > 0 ? withFormatAdvice(read) : read();
  if (!raft) return snapshot;
  // A node's replicas may all belong to a group that newer data hides.
  const unreadNodes = dependsOnNewerData(raft) ? raft.nodes.map(({ node }) => node) : [];
  const releases = raft.groups.map(({ machineVersion }) => releaseOfMachineVersion(machineVersion));
  return {
    ...withRequiredReleases(snapshot, releases),
    nodes: new Set([
      ...snapshot.nodes,
      ...raft.groups.flatMap(({ voters }) => voters),
      ...unreadNodes,
    ]),
    isCurrent: isComplete(raft),
    ...(isMinority(raft) && { isFromMinority: true }),
    changedAt: lastRaftChangeOf(raft),
    deleted: Map.groupBy(raft.deleted, ({ name }) => name),
  };
}

function withFormatAdvice(read: () => Snapshot): Snapshot {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof InvalidInputError) || error.code !== 'EINVALID') throw error;
    throw new InvalidInputError(`${error.message}. For the format, run "malachi explain snapshot"`);
  }
}

function* textsOf(
  files: readonly UnreadFile[],
  raft: RaftState | null,
): Generator<SourceText<string | Uint8Array>> {
  for (const { path, read } of files) yield { name: path, text: read() };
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
