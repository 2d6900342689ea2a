import type { Disk } from '../../disk/disk.js';
import { isNodeRunning } from '../../disk/in-use.js';
import { orProblem } from '../runtime/problem.js';
import type { NodeRoot } from './nodes.js';

/** Lists the nodes that have their Raft WAL or a file of their log directory open. */
export function runningNodes(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  // An unreadable volume is reported when its copies are read, and every write repeats this check.
  return nodes
    .filter((volume) => orProblem(volume.root, [], () => isNodeRunning(disk, volume)))
    .map(({ node }) => node);
}
