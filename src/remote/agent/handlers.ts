import type { RequestKind, Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { check } from './check.js';
import { digest } from './digest.js';
import { install } from './install.js';
import { inventory } from './inventory.js';
import { list, read } from './list.js';
import { locate, peers } from './locate.js';
import { exportRaft } from './raft-place.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { undo } from './undo.js';

const HANDLERS: {
  readonly [Kind in RequestKind]: (
    agent: Agent,
    request: Requests[Kind],
  ) => Promise<Responses[Kind]>;
} = { locate, peers, inventory, list, digest, read, check, install, undo, raft: exportRaft };

export function handleRequest<Kind extends RequestKind>(
  agent: Agent,
  kind: Kind,
  request: Requests[Kind],
): Promise<Responses[Kind]> {
  const { root, newRoot } = agent.target;
  // A request that writes creates the directory, which holds the lock.
  const disk =
    newRoot && kind !== 'install' && kind !== 'undo'
      ? withDirectory(agent.disk, root, newRoot)
      : agent.disk;
  return HANDLERS[kind]({ ...agent, disk, lacksRoot: disk !== agent.disk }, request);
}
