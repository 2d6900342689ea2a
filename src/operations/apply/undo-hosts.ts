/* Undoes a plan on its checked hosts, and accounts for the records that this removes. */
import { sumOf } from '../../basics/lists.js';
import { NO_BACKUP, noBackup } from '../../engine/quarantine/removal-backups.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import {
  decideRemovals,
  needsBackup,
  recordSourcesOf,
  type HostRemovals,
  type PlanRemoval,
  type UndoRemovals,
} from '../../policy/advice/plan/undo-removals.js';
import { keepProcedure, undoProcedure } from '../../remote/agent/handlers.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong } from '../../remote/transport/hosts.js';
import { onNode } from '../hosts/places.js';
import type { KeptEntry } from '../restore/put-back.js';
import { viaOf, type CheckedHost, type PlanRunRequest } from './check-hosts.js';
import { fileSystemOf } from './check-space.js';

/** What the undo has done on one host. */
export interface UndoneHost {
  readonly changedCopies: number;
  /** The number of the plan's backups that another copy of the volume may need. */
  readonly leftBackups: number;
  readonly removed: readonly PlanRemoval[];
  readonly kept: readonly KeptEntry[];
}

/** What the undo will remove and back up, unless it is refused. */
export interface PreparedUndo extends UndoRemovals {
  readonly errors: readonly Problem[];
}

/**
 * Has every host back up the records that may have no other source. A dry run predicts the result.
 * With `discardRecoverable`, only the backups that should fit are tried, and their failure stops nothing.
 */
export async function prepareUndo(
  controller: Controller,
  request: PlanRunRequest,
  hosts: readonly CheckedHost[],
): Promise<PreparedUndo> {
  const found = hosts.flatMap((host) => removalsOn(request, host, hosts) ?? []);
  const forecast = decideRemovals(recordSourcesOf(request.plan), found);
  const { apply, discardRecoverable } = request;
  const isBackedUp = (one: PlanRemoval): boolean =>
    discardRecoverable ? one.kept : needsBackup(one);

  const byNode = Map.groupBy(forecast.removals.filter(isBackedUp), ({ node }) => node);
  const pending = hosts.flatMap((host) => {
    const removals = byNode.get(host.body.plan.node);
    const space = found.find(({ node }) => node === host.body.plan.node);
    return removals && space ? { ...host, removals, reservedBytes: space.reservedBytes } : [];
  });

  const failures = apply ? await backUp(controller, pending) : pending.flatMap(predictRefusal);
  const errors = failures.filter(({ code }) => !discardRecoverable || code !== NO_BACKUP);
  if (errors.length > 0) return { withoutSource: [], removals: [], errors };

  const removals = forecast.removals.map((one) => ({ ...one, kept: isBackedUp(one) }));
  return { ...forecast, removals, errors };
}

function removalsOn(
  request: PlanRunRequest,
  host: CheckedHost,
  hosts: readonly CheckedHost[],
): HostRemovals | null {
  if (!host.removed) return null;

  const fileSystemOn = ({ body }: CheckedHost, device: string): string =>
    fileSystemOf({ device, via: viaOf(request, body.plan.node) });
  const fileSystem = fileSystemOn(host, host.removed.device);
  const needs = hosts.flatMap((other) =>
    other.space.filter(({ device }) => fileSystemOn(other, device) === fileSystem),
  );
  const reservedBytes = sumOf(needs, ({ neededBytes }) => neededBytes);
  return { ...host.removed, node: host.body.plan.node, fileSystem, reservedBytes };
}

/** A host with records to back up. */
interface PendingHost extends CheckedHost {
  readonly removals: readonly PlanRemoval[];
  readonly reservedBytes: number;
}

async function backUp(controller: Controller, hosts: readonly PendingHost[]): Promise<Problem[]> {
  if (hosts.length === 0) return [];

  const total = sumOf(hosts, ({ removals }) => removals.length);
  const outcomes = await onEachHost(
    controller,
    { label: 'Backing up', total, unit: 'copies' },
    hosts,
    ({ host, body, removals, reservedBytes }) => {
      const keeps = removals.map(({ segment }) => segment);
      return host.call(keepProcedure, { ...body, keeps, reservedBytes });
    },
  );
  return problemsAmong(outcomes);
}

/** The check has already refused a quarantine that is not writable, so only space can be lacking. */
function predictRefusal({ host, quarantine, removals }: PendingHost): Problem[] {
  const records = sumOf(removals, ({ kept, records }) => (kept ? 0 : records));
  if (records === 0) return [];

  const refusal = noBackup({ path: quarantine, records, cause: 'ENOSPC' });
  return [onNode(host, toProblem(quarantine, refusal))];
}

export async function undoOnHost(
  { host, body }: CheckedHost,
  { withoutSource, removals }: UndoRemovals,
  { run, discardRecoverable }: PlanRunRequest,
  locking: 'holds' | 'releases',
): Promise<UndoneHost> {
  if (countChanges(body.plan) === 0)
    return { changedCopies: 0, leftBackups: 0, removed: [], kept: [] };

  const predicted = removals.filter(({ node }) => node === body.plan.node);
  const keeps = predicted.filter(({ kept }) => kept).map(({ segment }) => segment);
  const { changedCopies, leftBackups, stored, keptEntries } = await host.call(
    { ...undoProcedure, locking },
    { ...body, run, withoutSource, keeps, discardRecoverable },
  );

  // With `discardRecoverable`, a write can fail although the check has found room.
  const storedSegments = new Set(stored);
  return {
    changedCopies,
    leftBackups,
    removed: predicted.map((removal) => ({
      ...removal,
      kept: storedSegments.has(removal.segment),
    })),
    kept: keptEntries.map((one) => ({ ...one, host })),
  };
}
