import { dirname } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { placeOf } from '../../engine/copies/copy-targets.js';
import {
  resolveTargets,
  sizeOf,
  type FileTarget,
  type TargetOptions,
} from '../../engine/copies/file-targets.js';
import { runBreathing } from '../../engine/runtime/breathe.js';
import { orProblem, toProblem, type Problem } from '../../engine/runtime/problem.js';
import {
  totalBytes,
  withProgress,
  forwardOnly,
  type Progress,
} from '../../engine/runtime/progress.js';
import {
  reindexFilesSteps,
  INDEX_STATES,
  type IndexState,
  type ReindexedFile,
  type ReindexOptions,
} from './reindex-file.js';
import { clearLeftOvers } from '../../engine/commit/left-overs.js';
import { WritableRoots } from '../../engine/commit/writable-roots.js';

export interface ReindexAnswer {
  readonly applied: boolean;
  /** The files that are due a sidecar: sealed ones, and those that have one. In the order of their paths. */
  readonly files: readonly ReindexedFile[];
  /** What could not be answered, or not be done. */
  readonly errors: readonly Problem[];
  readonly summary: Readonly<Record<IndexState, number>> & {
    readonly files: number;
    readonly rebuilt: number;
    /** Files that are not sealed and have no sidecar: none is due. */
    readonly unsealed: number;
  };
}

export interface ReindexRequest extends ReindexOptions, TargetOptions {
  /** Hears how to give the locks back, should the process have to end. */
  readonly onLock: (release: () => void) => void;
  readonly progress?: Progress | undefined;
}

/** Rebuilds sidecars that are missing or bad. What cannot be done is among the errors and stops nothing else. */
export async function reindex(
  disk: Disk,
  paths: readonly string[],
  request: ReindexRequest,
): Promise<ReindexAnswer> {
  const targets = resolveTargets(disk, paths, request);
  const allFiles = [...targets.files];
  const errors: Problem[] = [...targets.problems];
  const files: ReindexedFile[] = [];
  const indexedFiles = allFiles.filter(
    ({ sealed, fenced, indexed }) => sealed || fenced || indexed,
  );
  const groups = inGroups(disk, indexedFiles);
  const onFailed = (path: string, error: unknown) => void errors.push(toProblem(path, error));
  const roots = new WritableRoots(disk);
  request.onLock(() => roots.release());
  const { progress } = request;
  try {
    await withProgress(progress, totalBytes(groups), 'bytes', async () => {
      for (const { members, bytes } of groups) {
        const reach = forwardOnly(bytes, (more) => progress?.advance(more));
        try {
          const steps = reindexFilesSteps(disk, members, roots, request, onFailed);
          for (const file of await runBreathing(steps, reach)) files.push(file);
        } catch (error) {
          for (const { path } of members) onFailed(path, error);
        }
        reach(bytes);
      }
    });
    clearAll(disk, allFiles, request, roots, errors);
  } finally {
    roots.release();
  }
  const unsealedFiles = allFiles.length - indexedFiles.length;
  return { applied: request.apply, files, errors, summary: summarise(files, unsealedFiles) };
}

/** The sidecars of about so many bytes of log files wait in memory at most. */
const GROUP_BYTES = 1024 ** 3;

/** Files of one copy, for which it is listed and changed once. */
interface Group {
  readonly members: [FileTarget, ...FileTarget[]];
  bytes: number;
}

function inGroups(disk: Disk, targets: readonly FileTarget[]): Group[] {
  const groups: Group[] = [];
  for (const target of targets) {
    const bytes = sizeOf(disk, target);
    const last = groups.at(-1);
    if (
      last &&
      last.bytes < GROUP_BYTES &&
      dirname(last.members[0].path) === dirname(target.path)
    ) {
      last.members.push(target);
      last.bytes += bytes;
    } else groups.push({ members: [target], bytes });
  }
  return groups;
}

/** Looks for what killed runs left in every copy, also where no index is due. */
function clearAll(
  disk: Disk,
  allFiles: readonly FileTarget[],
  request: ReindexRequest,
  roots: WritableRoots,
  errors: Problem[],
): void {
  const copies = new Map(allFiles.map((target) => [dirname(target.path), target]));
  for (const [directory, target] of copies) {
    orProblem(directory, [], () => {
      const place = placeOf(disk, target);
      if (request.apply) roots.lock(place.logRoot);
      clearLeftOvers(disk, place, request, errors);
    });
  }
}

function summarise(
  files: readonly ReindexedFile[],
  unsealedFiles: number,
): ReindexAnswer['summary'] {
  return {
    files: files.length,
    ...countsOf(
      INDEX_STATES,
      files.map(({ state }) => state),
    ),
    rebuilt: files.filter((file) => file.rebuilt).length,
    unsealed: unsealedFiles,
  };
}
