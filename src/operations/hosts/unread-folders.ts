/* A host reports each unread folder with a command. Unchanged, that command would read the same path on the operator's machine. */
import {
  skippedFolder,
  unreadProblem,
  type SkippedFolder,
} from '../../engine/copies/scan-coverage.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import type { Host } from '../../remote/transport/host.js';
import { commandOnHost, pathOn, problemOn } from './places.js';

export function folderOn(host: Host, { path, targets }: SkippedFolder): SkippedFolder {
  return skippedFolder(
    pathOn(host, path),
    targets.map((target) => pathOn(host, target)),
    (call) => renderCommand(commandOnHost([{ host }], call)),
  );
}

/** Like `problemOn`, for the problems of a scan that has found these unread folders. */
export function scanProblemsOn(
  host: Host,
  problems: readonly Problem[],
  unreadFolders: readonly SkippedFolder[] = [],
): Problem[] {
  const folders = new Map(unreadFolders.map((folder) => [folder.path, folder]));
  return problems.map((problem) => {
    const folder = problem.unreadFolder && folders.get(problem.path);
    return folder ? unreadProblem(folderOn(host, folder)) : problemOn(host, problem);
  });
}
