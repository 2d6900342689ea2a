import { findProcedure } from './find-quarantines.js';
import type { Procedure } from '../../remote/agent/agent.js';
import * as planProcedures from '../../remote/agent/handlers.js';
import { digestProcedure } from './digest-hosts.js';
import { dumpProcedure, selectProcedure } from './dump-hosts.js';
import { inspectProcedure } from './inspect-hosts.js';
import { probeProcedure } from './host-files.js';
import { measureProcedure } from './measure-hosts.js';
import { listRunsProcedure, pruneProcedure, restoreProcedure } from './quarantine-hosts.js';
import { replayProcedure } from './replay-hosts.js';
import { settleProcedure } from './settle-hosts.js';
import { compareChangesProcedure, listChangesProcedure } from './run-order.js';

/** The operations that `malachi agent` runs for a controller. */
const PROCEDURES: readonly Procedure[] = [
  ...Object.values(planProcedures),
  inspectProcedure,
  selectProcedure,
  dumpProcedure,
  measureProcedure,
  replayProcedure,
  probeProcedure,
  digestProcedure,
  settleProcedure,
  findProcedure,
  listRunsProcedure,
  pruneProcedure,
  listChangesProcedure,
  compareChangesProcedure,
  restoreProcedure,
];

export function procedureNamed(name: string): Procedure | undefined {
  return PROCEDURES.find((procedure) => procedure.name === name);
}
