/*
 * `malachi reindex` recomputes each index and manifest from its log file and replaces the stored
 * sidecar if necessary. Log files are never modified.
 */
import { dirname } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  changedDirectories,
  forecastObstacles,
  forecastRefusal,
  type Prediction,
} from '../../engine/commit/forecast.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import { clearTemporaryFiles } from '../../engine/commit/temporary-files.js';
import { WriteSession } from '../../engine/commit/write-session.js';
import { placeOf, volumeOfTarget } from '../../engine/copies/copy-targets.js';
import {
  resolveTargets,
  sizeOf,
  type FileTarget,
  type TargetOptions,
} from '../../engine/copies/file-targets.js';
import { isInterruption, withoutInterruptionsOf } from '../../engine/copies/interrupted-copy.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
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

export interface ReindexResult extends Prediction {
  readonly applied: boolean;
  /** The files that are sealed or already indexed, sorted by path. */
  readonly files: readonly ReindexedFile[];
  /** The saved copies and backups that were skipped. Absent if there are none. */
  readonly ignoredFiles?: readonly string[];
  /** Paths that could not be read or changed. */
  readonly errors: readonly Problem[];
  readonly summary: Readonly<Record<IndexState, number>> & {
    readonly files: number;
    readonly rebuilt: number;
    /** Number of unsealed files without an index. These files do not need one. */
    readonly unsealed: number;
  };
}

export interface ReindexRequest extends ReindexOptions, TargetOptions {
  readonly onInterrupt: OnInterrupt;
  readonly progress?: Progress | undefined;
}

/** Rebuilds missing or invalid sidecars. Failures go to `errors` and do not stop the run. */
export async function reindex(
  disk: Disk,
  paths: readonly string[],
  request: ReindexRequest,
): Promise<ReindexResult> {
  const targets = resolveTargets(disk, paths, { ...request, skipsSavedCopies: true });
  const allFiles = [...targets.files];
  const errors: Problem[] = [];
  const files: ReindexedFile[] = [];
  const indexedFiles = allFiles.filter(
    ({ sealed, fenced, indexed }) => sealed || fenced || indexed,
  );
  const groups = inGroups(disk, indexedFiles);
  const onFailed = (path: string, error: unknown) => void errors.push(toProblem(path, error));
  const session = new WriteSession(disk, request, request);
  const forecast: SpaceNeed[] = [];
  const { progress } = request;
  try {
    await withProgress(progress, totalBytes(groups), 'bytes', async () => {
      for (const { members, bytes } of groups) {
        const reach = forwardOnly(bytes, (more) => progress?.advance(more));
        try {
          const steps = reindexFilesSteps(disk, members, session, request, onFailed, forecast);
          for (const file of await runCooperatively(steps, reach)) files.push(file);
        } catch (error) {
          for (const { path } of members) onFailed(path, error);
        }
        reach(bytes);
      }
    });
    const roots = clearAll(disk, allFiles, request, session, errors);
    if (!request.apply) errors.push(...forecastObstacles(disk, roots, forecast));
  } finally {
    session.close();
  }
  const refusedCopies = new Set(errors.filter(isInterruption).map(({ path }) => dirname(path)));
  const unsealedFiles = allFiles.length - indexedFiles.length;
  return {
    applied: request.apply,
    files,
    ...(targets.ignored.size > 0 && { ignoredFiles: [...targets.ignored] }),
    ...forecastRefusal(disk, changedDirectories(forecast), request),
    errors: [...withoutInterruptionsOf(refusedCopies, targets.problems), ...errors],
    summary: summarise(files, unsealedFiles),
  };
}

/** Approximate log bytes per group. Bounds the memory used by pending sidecars. */
const GROUP_BYTES = 1024 ** 3;

/** Files of one copy that share a single directory listing and write phase. */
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

/** Checks every copy for files left by killed runs, including copies that need no index. Returns their log directories. */
function clearAll(
  disk: Disk,
  allFiles: readonly FileTarget[],
  request: ReindexRequest,
  session: WriteSession,
  errors: Problem[],
): Set<string> {
  const roots = new Set<string>();
  const copies = new Map(allFiles.map((target) => [dirname(target.path), target]));
  for (const [directory, target] of copies) {
    // The same error is reported when the copy's files are processed.
    orProblem(directory, [], () => {
      const place = placeOf(disk, target);
      roots.add(place.logRoot);
      const volume = request.apply ? session.open(volumeOfTarget(place, target)) : null;
      clearTemporaryFiles(disk, volume, place, errors);
    });
  }
  return roots;
}

function summarise(
  files: readonly ReindexedFile[],
  unsealedFiles: number,
): ReindexResult['summary'] {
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
