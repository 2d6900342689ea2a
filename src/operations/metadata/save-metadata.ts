import type { Disk } from '../../disk/disk.js';
import { checkOutputPlace } from '../../engine/output-files/output-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { takeMetadata, type MetadataRequest, type TakenMetadata } from './take-metadata.js';
import { writeMetadata, type KeptFile } from './write-metadata.js';

/** What came of taking the metadata. */
export interface MetadataAnswer {
  readonly url: string;
  readonly out: string;
  /** Whether the file was written; else it is as it was. */
  readonly written: boolean;
  readonly topics: readonly {
    readonly name: string;
    readonly segments: number;
    /** In milliseconds since the Unix epoch: each topic is one reading. */
    readonly takenAt: number;
  }[];
  /** Names that a node that runs alone gives its copies, `#PID<0.807.0>`. */
  readonly processNames: readonly string[];
  readonly keptAside: KeptFile | null;
  readonly errors: readonly Problem[];
}

export interface SaveRequest extends MetadataRequest {
  readonly out: string;
  readonly onInterrupt?: OnInterrupt;
}

/**
 * Takes the metadata from a node, and writes it if every topic is in it.
 *
 * @throws MalachiError where the node cannot be asked, or the file not be written.
 */
export async function saveMetadata(
  disk: Disk,
  request: SaveRequest,
  progress?: Progress,
): Promise<MetadataAnswer> {
  const { url, out, now, onInterrupt } = request;
  const placeOf = () => checkOutputPlace(disk, out, { logRoots: [], replace: true });
  // What is wrong with it is told before anybody is asked.
  placeOf();
  const metadata = await takeMetadata(request, progress);
  const errors = [...metadata.errors, ...noTopics(url, metadata)];
  const isWritten = errors.length === 0;
  const keptAside = isWritten
    ? await writeMetadata(disk, placeOf(), metadata.topics, now(), onInterrupt)
    : null;
  const processNames = new Set(metadata.topics.flatMap((topic) => topic.processNames));
  return {
    url,
    out,
    written: isWritten,
    topics: metadata.topics.map(({ name, segments, takenAt }) => ({ name, segments, takenAt })),
    processNames: [...processNames],
    keptAside,
    errors,
  };
}

/** An empty list tells commands that every copy is one too many: nobody wants that in the place of another. */
function noTopics(url: string, { topics, errors }: TakenMetadata): Problem[] {
  if (topics.length + errors.length > 0) return [];
  const message = `${url}: the node lists no topic, so nothing was written`;
  return [{ path: url, code: 'ENOTOPIC', message, exitCode: 1 }];
}
