import { resolve } from 'node:path';
import { knownNodes, searchTarget } from '../../engine/cluster/describe-target.js';
import { copyNamesIn } from '../../engine/copies/root-listing.js';
import type { Responses } from '../messages.js';
import { ownPath, type Agent } from './agent.js';
import { realDirectory } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';

export function locate(agent: Agent): Promise<Responses['locate']> {
  const path = resolve(ownPath(agent));
  if (realDirectory(agent.disk, path) === null)
    throw new InvalidInputError(
      `${path}: no such directory. Check that the volume is mounted`,
      'ENOENT',
    );
  return searchTarget(agent.disk, path);
}

export function peers({ disk, target }: Agent): Promise<Responses['peers']> {
  return Promise.resolve(knownNodes(disk, target.root));
}

export function names(agent: Agent): Promise<Responses['names']> {
  return copyNamesIn(agent.disk, ownPath(agent));
}
