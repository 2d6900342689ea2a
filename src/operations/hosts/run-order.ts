/* Finds the newer runs above an undo on several hosts. Each host has only its own entries, so the controller decides. */
import * as v from 'valibot';
import type { Disk } from '../../disk/disk.js';
import { StoredChanges } from '../../engine/quarantine/newer-runs.js';
import type { OwnerOptions } from '../../engine/quarantine/present-volumes.js';
import { entriesToUndo, readHistory } from '../../engine/quarantine/quarantine-history.js';
import { MultipleErrors } from '../../errors.js';
import {
  findOrderConflicts,
  segmentsToCompare,
  type Change,
  type ListedChange,
  type OrderConflict,
} from '../../policy/undo/run-order.js';
import type { Procedure } from '../../remote/agent/agent.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong, valuesAmong } from '../../remote/transport/hosts.js';
import { inQuarantine, machineOf } from './find-quarantines.js';
import { pathOn } from './places.js';
import { amount, flag, shaped, text, texts } from './schemas.js';

interface Request extends OwnerOptions {
  readonly path: string;
  /** The runs to undo. */
  readonly runs: readonly string[];
}

const listedChange = v.object({
  segment: text,
  startedMs: amount,
  isSelected: flag,
  hasUndoRecord: flag,
});
const copyPlace = v.object({ directory: text, roots: texts });
const change = v.object({
  ...listedChange.entries,
  ...v.entriesFromList(['entry', 'runId', 'machine'], text),
  plan: v.nullable(v.object({ id: text, roots: texts })),
  recorded: copyPlace,
  present: copyPlace,
  state: v.picklist(['applied', 'restoring', 'other']),
});
const request = { ...inQuarantine, recordedPathsOnly: v.optional(flag) };

export const listChangesProcedure: Procedure<Request, ListedChange[]> = {
  name: 'list-changes',
  isReadOnly: true,
  request: shaped(v.object(request)),
  response: v.array(listedChange),
  run: async ({ disk }, input) => (await readChanges(disk, input)).list(),
};

export const compareChangesProcedure: Procedure<
  Request & { readonly segments: readonly string[] },
  Change[]
> = {
  name: 'compare-changes',
  isReadOnly: true,
  request: shaped(v.object({ ...request, segments: texts })),
  response: v.array(change),
  run: async ({ disk }, input) => (await readChanges(disk, input)).compare(input.segments),
};

async function readChanges(disk: Disk, input: Request): Promise<StoredChanges> {
  const history = await readHistory(disk, [input.path]);
  const selected = entriesToUndo(history, input.runs).map(({ entry }) => entry);
  return new StoredChanges(disk, history, selected, input);
}

/**
 * @param quarantines also those without a part of the selected runs.
 * @throws MultipleErrors if a host fails.
 */
export async function findNewerRunsOnHosts(
  controller: Controller,
  quarantines: readonly { readonly host: Host; readonly request: Request }[],
): Promise<OrderConflict[]> {
  const collect = async <T>(ask: (host: Host, input: Request) => Promise<T[]>): Promise<T[]> => {
    const outcomes = await onEachHost(controller, { label: 'Checking' }, quarantines, (one) =>
      ask(one.host, one.request),
    );
    const failures = problemsAmong(outcomes);
    if (failures.length > 0) throw new MultipleErrors(failures);
    return valuesAmong(outcomes).flat();
  };

  const listed = await collect((host, input) => host.call(listChangesProcedure, input));
  const segments = segmentsToCompare(listed);
  if (segments.length === 0) return [];

  const changes = await collect(async (host, input) => {
    const ofHost = await host.call(compareChangesProcedure, { ...input, segments });
    return ofHost.map((one) => ({
      ...one,
      entry: pathOn(host, one.entry),
      machine: machineOf(host),
    }));
  });
  return findOrderConflicts(changes);
}
