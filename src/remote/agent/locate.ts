import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { LOG_DIRECTORY, nodeOfVolume } from '../../engine/cluster/volumes.js';
import { directoriesIn, looksLikeLogRoot } from '../../engine/copies/roots-below.js';
import { InvalidInputError } from '../../errors.js';
import type { Responses } from '../messages.js';
import type { Agent } from './agent.js';

export function locate({ disk, target }: Agent): Promise<Responses['locate']> {
  const path = resolve(target.root.replace(/^~(?=\/|$)/, homedir()));
  if (realDirectory(disk, path) === null)
    throw new InvalidInputError(
      `${path}: no such directory. Check that the volume is mounted`,
      'ENOENT',
    );
  const own = nodeAt(disk, path);
  const nodes =
    own.length > 0 ? own : directoriesIn(disk, path).flatMap((child) => nodeAt(disk, child));
  // A replaced disk is empty.
  const root = basename(path) === LOG_DIRECTORY ? path : join(path, LOG_DIRECTORY);
  return Promise.resolve(
    nodes.length > 0 ? nodes : [{ node: nodeOfVolume(disk, dirname(root)), root }],
  );
}

/** The node whose log directory or volume this is, if it is either. */
function nodeAt(disk: Disk, path: string): Responses['locate'] {
  if (looksLikeLogRoot(disk, path))
    return [{ node: nodeOfVolume(disk, dirname(path)), root: path }];
  const [node, root] = [nodeOfVolume(disk, path), join(path, LOG_DIRECTORY)];
  return node !== null || looksLikeLogRoot(disk, root) ? [{ node, root }] : [];
}
