import { basename, dirname, join, resolve } from 'node:path';
import { realDirectory } from '../../disk/durable.js';
import { requireBlankVolume } from '../../engine/cluster/blank-volume.js';
import { LOG_DIRECTORY, nodeOfVolume, nodesAt } from '../../engine/cluster/volumes.js';
import { InvalidInputError } from '../../errors.js';
import type { Responses } from '../messages.js';
import { ownPath, type Agent } from './agent.js';

export function locate(agent: Agent): Promise<Responses['locate']> {
  const { disk } = agent;
  const path = resolve(ownPath(agent));
  if (realDirectory(disk, path) === null)
    throw new InvalidInputError(
      `${path}: no such directory. Check that the volume is mounted`,
      'ENOENT',
    );
  const nodes = nodesAt(disk, path);
  if (nodes.length > 0) return Promise.resolve(nodes);
  const root = basename(path) === LOG_DIRECTORY ? path : join(path, LOG_DIRECTORY);
  requireBlankVolume(disk, root);
  return Promise.resolve([{ node: nodeOfVolume(disk, dirname(root)), root }]);
}
