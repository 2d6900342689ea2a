/* The procedures that locate, plan and apply. */
import { REQUESTS, RESPONSES, type Requests, type Responses } from '../messages.js';
import type { Agent, Procedure } from './agent.js';
import { checkPlan } from './check.js';
import { digest } from './digest.js';
import { install } from './install.js';
import { inventory } from './inventory.js';
import { keepRecords } from './keep-records.js';
import { list, read } from './list.js';
import { locate, names, peers } from './locate.js';
import { exportRaft } from './raft-place.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { releaseLock } from './planned-root.js';
import { undo } from './undo.js';
import { listCopies, readEvidence } from './evidence.js';
import { mark, traces, unmark } from './plan-marker.js';

type Traits = Partial<Pick<Procedure, 'isReadOnly' | 'locking' | 'maxBlockBytes'>>;

const SCHEMAS: {
  readonly [Side in 'request' | 'response']: {
    readonly [Name in keyof Requests]: Procedure<Requests[Name], Responses[Name]>[Side];
  };
} = { request: REQUESTS, response: RESPONSES };

function procedure<Name extends keyof Requests>(
  name: Name,
  handle: (agent: Agent, request: Requests[Name]) => Promise<Responses[Name]>,
  { isReadOnly = true, ...traits }: Traits = {},
): Procedure<Requests[Name], Responses[Name]> {
  return {
    ...traits,
    name,
    isReadOnly,
    request: SCHEMAS.request[name],
    response: SCHEMAS.response[name],
    run: (agent, request) => {
      const { root, newRoot } = agent.target;
      // A procedure that writes creates the directory, which holds the lock.
      const disk = newRoot && isReadOnly ? withDirectory(agent.disk, root, newRoot) : agent.disk;
      return handle({ ...agent, disk, lacksRoot: disk !== agent.disk }, request);
    },
  };
}

function unlock(agent: Agent): Promise<Responses['unlock']> {
  releaseLock(agent);
  return Promise.resolve({});
}

/** The controller writes these blocks to files as they arrive. */
const SPOOLS: Traits = { maxBlockBytes: 2 ** 36 };
const WRITES: Traits = { isReadOnly: false, locking: 'releases' };

export const locateProcedure = procedure('locate', locate);
export const peersProcedure = procedure('peers', peers);
export const namesProcedure = procedure('names', names);
export const inventoryProcedure = procedure('inventory', inventory, SPOOLS);
export const raftProcedure = procedure('raft', exportRaft, SPOOLS);
export const copiesProcedure = procedure('copies', listCopies);
export const evidenceProcedure = procedure('evidence', readEvidence);
export const listProcedure = procedure('list', list);
export const digestProcedure = procedure('digest', digest, SPOOLS);
/** The caller counts the blocks against the ranges that it requested. */
export const readProcedure = procedure('read', read, { maxBlockBytes: Infinity });
export const checkProcedure = procedure('check', checkPlan, { locking: 'holds' });
export const markProcedure = procedure('mark', mark, { isReadOnly: false, locking: 'holds' });
export const unmarkProcedure = procedure('unmark', unmark, WRITES);
export const tracesProcedure = procedure('traces', traces);
export const installProcedure = procedure('install', install, WRITES);
export const keepProcedure = procedure('keep', keepRecords, {
  isReadOnly: false,
  locking: 'holds',
});
export const undoProcedure = procedure('undo', undo, WRITES);
export const unlockProcedure = procedure('unlock', unlock, WRITES);
