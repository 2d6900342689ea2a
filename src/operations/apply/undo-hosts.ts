/* Undoes a plan on its checked hosts, and accounts for the records that this removes. */
import { count } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { countChanges } from '../../policy/plan/copy-files.js';
import {
  decideRemovals,
  recordSourcesOf,
  type HostRemovals,
  type PlanRemoval,
  type UndoRemovals,
} from '../../policy/plan/undo-removals.js';
import { undoProcedure } from '../../remote/agent/handlers.js';
import type { Controller } from '../../remote/transport/host.js';
import type { KeptEntry } from '../restore/put-back.js';
import { viaOf, type CheckedHost, type PlanRunRequest } from './check-hosts.js';

/** What the undo has done on one host. */
export interface UndoneHost {
  readonly changedCopies: number;
  readonly removed: readonly PlanRemoval[];
  readonly kept: readonly KeptEntry[];
}

/** Predicts which removed records the undo backs up. */
export function forecastRemovals(
  request: PlanRunRequest,
  hosts: readonly CheckedHost[],
): UndoRemovals {
  const fileSystemOf = ({ body }: CheckedHost, device: string): string =>
    [device, ...viaOf(request, body.plan.node)].join(' ');
  const needs = hosts.flatMap((host) =>
    host.space.map((one) => ({ ...one, fileSystem: fileSystemOf(host, one.device) })),
  );

  const found: HostRemovals[] = [];
  for (const host of hosts) {
    if (!host.removed) continue;
    const fileSystem = fileSystemOf(host, host.removed.device);
    const shared = needs.filter((need) => need.fileSystem === fileSystem);
    const reservedBytes = sumOf(shared, ({ neededBytes }) => neededBytes);
    found.push({ ...host.removed, node: host.body.plan.node, fileSystem, reservedBytes });
  }
  return decideRemovals(recordSourcesOf(request.plan), found);
}

export async function undoOnHost(
  { note }: Controller,
  { host, body, quarantine }: CheckedHost,
  { withoutSource, removals }: UndoRemovals,
  { run, locking }: { readonly run: RunRecord | undefined; readonly locking: 'holds' | 'releases' },
): Promise<UndoneHost> {
  if (countChanges(body.plan) === 0) return { changedCopies: 0, removed: [], kept: [] };

  const predicted = removals.filter(({ node }) => node === body.plan.node);
  const keeps = predicted.filter(({ kept }) => kept).map(({ segment }) => segment);
  const { changedCopies, foreignBackups, stored, keptEntries } = await host.call(
    { ...undoProcedure, locking },
    { ...body, run, withoutSource, keeps },
  );

  if (foreignBackups > 0) {
    note(
      `${host.target.node}: kept ${count(foreignBackups, 'backup')} in ${quarantine} that came from another path or another copy of the volume.`,
    );
  }

  // A write can fail although the check has found room.
  const storedSegments = new Set(stored);
  return {
    changedCopies,
    removed: predicted.map((removal) => ({
      ...removal,
      kept: storedSegments.has(removal.segment),
    })),
    kept: keptEntries.map((one) => ({ ...one, node: body.plan.node, host })),
  };
}
