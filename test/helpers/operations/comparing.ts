import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import type { Disk } from '../../../src/disk/disk.js';
import { compareStream, type Comparison } from '../../../src/operations/compare/compare.js';
import type { ListOptions } from '../../../src/operations/compare/compared-nodes.js';
import type { NodeRoot } from '../../../src/engine/cluster/nodes.js';
import type { JobRunner } from '../../../src/engine/runtime/jobs.js';
import { readAnswer } from '../../../src/engine/runtime/stream.js';
import type { ComparedSegment } from '../../../src/policy/segment/model/compare-verdict.js';

/** Compares copies as `malachi compare` does and collects the results of all segments. */
export async function compare(
  disk: Disk,
  roots: readonly NodeRoot[],
  snapshot: Snapshot | null,
  options: ListOptions,
  runner: JobRunner,
): Promise<Comparison> {
  const segments: ComparedSegment[] = [];
  const answer = compareStream(disk, roots, snapshot, options, runner);
  const end = await readAnswer(answer, (segment) => {
    segments.push(segment);
  });
  return { segments, ...end };
}
