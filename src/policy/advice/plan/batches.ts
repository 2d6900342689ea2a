import { sumOf } from '../../../basics/lists.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import type { FileContents } from './plan.js';

/** Space for a file's last partial disk block, or for a copy's new markers and indexes. */
const OVERHEAD_BYTES = 8192;

export interface Batch {
  readonly segments: readonly string[];
  /** The staging space that the batch can need. */
  readonly bytes: number;
}

/** A repair writes every replica's new files before it removes the old ones. */
export function stagingBytes(
  copies: readonly (readonly FileContents[])[],
  entry: ListedSegment | undefined,
): number {
  const sizes = copies.map((files) => sumOf(files, ({ bytes }) => bytes + OVERHEAD_BYTES));
  const replicas = entry ? entry.replicaSet.length : copies.length;
  return sumOf(sizes, (bytes) => bytes) + replicas * (Math.max(0, ...sizes) + OVERHEAD_BYTES);
}

/** Groups segments into batches within `limit`. A larger segment gets a batch of its own. */
export function batchesOf(bytesBySegment: ReadonlyMap<string, number>, limit: number): Batch[] {
  const batches: { segments: string[]; bytes: number }[] = [];
  for (const [segment, bytes] of bytesBySegment) {
    const last = batches.at(-1);
    if (last && last.bytes + bytes <= limit) {
      last.segments.push(segment);
      last.bytes += bytes;
    } else batches.push({ segments: [segment], bytes });
  }
  return batches;
}
