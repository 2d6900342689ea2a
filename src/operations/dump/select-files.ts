import { basename, dirname, relative, resolve } from 'node:path';
import { compareBigints } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import type { FileTarget, TargetOptions } from '../../engine/copies/file-targets.js';
import { logRootOfCopy } from '../../engine/copies/log-root.js';
import { resolvePath, type CopyTargets } from '../../engine/copies/resolve-copy.js';
import type { SkippedFolder } from '../../engine/copies/scan-coverage.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { parseSegmentName, type SegmentId } from '../../format/layout/names.js';

export interface SelectionOptions extends TargetOptions {
  /** Empty means all topics. */
  readonly topics: readonly string[];
}

/** The files that `dump` reads, ordered by topic, range, segment, directory and offset. */
export interface FileSelection extends CopyTargets, DumpScope {
  /** The folders that `problems` reports as unread. */
  readonly unreadFolders: readonly SkippedFolder[];
}

/** What a dump covers and what it leaves out. */
export interface DumpScope extends Pick<CopyTargets, 'problems'> {
  /** A distinct label for each segment directory; `null` for a single file or segment. */
  readonly labels: ReadonlyMap<string, string> | null;
  /** Requested topics that have no log file. */
  readonly absentTopics: readonly string[];
  /** Directories that the topic filter excluded because their names identify no topic. */
  readonly unidentified: readonly string[];
  /** Saved files, copies and backups that are in no live copy. */
  readonly ignored: readonly string[];
}

interface Copy {
  readonly directory: string;
  readonly name: string;
  readonly id: SegmentId | null;
  readonly files: readonly FileTarget[];
}

/** Lists the log files under a path that belong to the requested topics. */
export function selectFiles(disk: Disk, path: string, options: SelectionOptions): FileSelection {
  const { topics } = options;
  const targets = resolvePath(disk, path, options);
  const { files, problems, isLogDirectory, ignored = [], unreadFolders = [] } = targets;
  const allCopies = [...Map.groupBy(files, (file) => dirname(file.path))].map(
    ([directory, files]): Copy => {
      const name = itemAt(files, 0).segment;
      return { directory, name, id: parseSegmentName(name), files };
    },
  );
  const isSelected = (id: SegmentId | null): boolean =>
    topics.length === 0 || (id !== null && topics.includes(id.topic));
  const copies = allCopies.filter(({ id }) => isSelected(id)).sort(compareCopies);
  const relevantProblems = problems.filter((problem) => {
    const id = segmentOfProblem(problem);
    return id === null || problem.path === path || isSelected(id);
  });
  // A directory that could not be listed may contain the topic.
  const isListed = relevantProblems.length === 0;
  return {
    files: copies.flatMap((copy) => copy.files),
    problems: relevantProblems,
    ignored,
    unreadFolders,
    labels: isLogDirectory ? labelsOf(path, copies) : null,
    absentTopics: topics.filter(
      (topic) => isListed && !copies.some(({ id }) => id?.topic === topic),
    ),
    unidentified: allCopies.flatMap(({ id, directory }) => (id || isSelected(id) ? [] : directory)),
  };
}

function segmentOfProblem({ path }: Problem): SegmentId | null {
  return parseSegmentName(basename(path)) ?? parseSegmentName(basename(dirname(path)));
}

/** Compares numerically, so that s2 precedes s10. Directories with other names come last. */
function compareCopies({ id: a }: Copy, { id: b }: Copy): number {
  if (!a || !b) return Number(!a) - Number(!b);
  return (
    compareUtf8(a.topic, b.topic) ||
    compareBigints(a.range, b.range) ||
    compareBigints(a.segment, b.segment)
  );
}

/** Uses segment names if they identify the copies, and paths relative to `path` otherwise. */
function labelsOf(path: string, copies: readonly Copy[]): Map<string, string> {
  const roots = new Set(copies.map(({ directory }) => logRootOfCopy(resolve(directory))));
  const names = new Set(copies.map(({ name }) => name));
  const usesNames = roots.size === 1 && names.size === copies.length;
  return new Map(
    copies.map(({ directory, name }) => [directory, usesNames ? name : relative(path, directory)]),
  );
}
