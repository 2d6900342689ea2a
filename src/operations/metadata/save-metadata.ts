/*
 * `malachi metadata` fetches segment metadata from one node's dashboard and
 * atomically replaces the output file. An incomplete snapshot is never written.
 */
import type { Disk } from '../../disk/disk.js';
import { checkOutputPlace } from '../../engine/output-files/output-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { fetchMetadata, type MetadataRequest, type FetchedMetadata } from './fetch-metadata.js';
import { writeMetadata, type MetadataBackup } from './write-metadata.js';

export interface MetadataResult {
  /** Starts with `https:` if the node required it, whatever the request said. */
  readonly url: string;
  /** Absent for Raft state. */
  readonly checkedForIsolation?: boolean;
  readonly out: string;
  /** If false, the output file is unchanged. */
  readonly written: boolean;
  readonly topics: readonly {
    readonly name: string;
    readonly segments: number;
    /** Epoch milliseconds. Each topic is fetched separately. */
    readonly takenAt: number;
  }[];
  /** Replica names that a standalone node reports, such as `#PID<0.807.0>`. */
  readonly processNames: readonly string[];
  readonly keptAside: MetadataBackup | null;
  readonly errors: readonly Problem[];
}

export interface SaveRequest extends MetadataRequest {
  readonly out: string;
  readonly onInterrupt?: OnInterrupt;
}

/**
 * Fetches the metadata from a node and writes it only if every topic was fetched.
 *
 * @throws MalachiError if the node cannot be queried or the file cannot be written.
 */
export async function saveMetadata(
  disk: Disk,
  request: SaveRequest,
  progress?: Progress,
): Promise<MetadataResult> {
  const { out, now, onInterrupt } = request;
  const placeOf = () => checkOutputPlace(disk, out, { logRoots: [], replace: true });
  // Validate the output path before contacting the node.
  placeOf();
  const metadata = await fetchMetadata(request, progress);
  const url = request.url.base;
  const errors = [...metadata.errors, ...noTopics(url, metadata)];
  const isWritten = errors.length === 0;
  const keptAside = isWritten
    ? await writeMetadata(disk, placeOf(), metadata.topics, now(), onInterrupt)
    : null;
  const processNames = new Set(metadata.topics.flatMap((topic) => topic.processNames));
  return {
    url,
    checkedForIsolation: metadata.checkedForIsolation,
    out,
    written: isWritten,
    topics: metadata.topics.map(({ name, segments, takenAt }) => ({ name, segments, takenAt })),
    processNames: [...processNames],
    keptAside,
    errors,
  };
}

/** Empty metadata would make every copy look stray, so it must not replace an existing file. */
function noTopics(url: string, { topics, errors }: FetchedMetadata): Problem[] {
  if (topics.length + errors.length > 0) return [];
  const message = `${url}: the node lists no topic, so nothing was written`;
  return [{ path: url, code: 'ENOTOPIC', message, exitCode: 1 }];
}
