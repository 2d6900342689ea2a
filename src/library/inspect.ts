import type { Disk } from '../disk/disk.js';
import type { FileReport } from '../engine/reading/inspect-file.js';
import type { AnswerStream } from '../engine/runtime/stream.js';
import { requireNoUrl } from '../operations/cluster/remote-target.js';
import type { Inspection, InspectionEnd, InspectOptions } from '../operations/inspect/inspect.js';
import * as operation from '../operations/inspect/inspect.js';

/**
 * Scans all segment files under `paths` (files, segment directories or log directories) the way a
 * node does at startup. Opens files read-only. A file that cannot be inspected is reported in
 * `errors` and does not stop the scan.
 */
export async function inspect(
  disk: Disk,
  paths: readonly string[],
  options?: InspectOptions,
): Promise<Inspection> {
  for (const path of paths) requireNoUrl('paths', path);
  return operation.inspect(disk, paths, options);
}

/** Streaming form of `inspect`: yields each file in path order, then returns the summary. */
export function inspectStream(
  disk: Disk,
  paths: readonly string[],
  options?: InspectOptions,
): AnswerStream<FileReport, InspectionEnd> {
  for (const path of paths) requireNoUrl('paths', path);
  return operation.inspectStream(disk, paths, options);
}
