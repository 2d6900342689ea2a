import type { Disk } from '../../disk/disk.js';
import type { NodeRoot } from './nodes.js';
import { isNodeRunning } from '../../disk/in-use.js';
import { orProblem } from '../runtime/problem.js';

/** Lists the nodes that have their Raft WAL or a file of their log directory open. */
export function runningNodes(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes
    .filter((volume) => orProblem(volume.root, [], () => isNodeRunning(disk, volume)))
    .map(({ node }) => node);
}
