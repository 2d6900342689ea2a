/*
 * `settle` on other hosts. The controller selects the batch exactly as for local nodes. Each host then
 * locks its log directory and settles its copies, unless their size or its Raft state has changed since.
 */
import * as v from 'valibot';
import { dirname, resolve } from 'node:path';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import { itemAt } from '../../basics/lists.js';
import { WriteSession } from '../../engine/commit/write-session.js';
import { CurrentRun } from '../../engine/quarantine/current-run.js';
import { volatileQuarantine } from '../../engine/quarantine/quarantine-durability.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { isUnanswered } from '../../engine/runtime/problem.js';
import { volumeOf, type Procedure } from '../../remote/agent/agent.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEachHost } from '../../remote/transport/hosts.js';
import { warnOfVolatileHostQuarantines, type VolatileKind } from '../apply/check-hosts.js';
import type { SettleCluster } from '../settle/read-batch.js';
import {
  settleCopies,
  type SettledCopies,
  type SettleCopiesOptions,
  type WorkItem,
} from '../settle/settle-copies.js';
import { unknownResult, type CopyResult } from '../settle/copy-result.js';
import type { Blocker } from '../settle/selected-batch.js';
import {
  settleBatch,
  type SettleListener,
  type SettleRequest,
  type SettleResult,
} from '../settle/settle.js';
import { measureHosts, type HostOverrunInputs, type MeasuredHost } from './measure-hosts.js';
import { onNode } from './places.js';
import {
  flag,
  prediction,
  problems,
  copyResult,
  shaped,
  text,
  texts,
  workItem,
} from './schemas.js';
import { RESPONSES, runRecord } from '../../remote/messages.js';
import { protocolError } from '../../remote/transport/frames.js';
import { raftStamp } from '../../engine/raft/raft-replays.js';
import { raftDirectoriesOf } from '../../remote/agent/inventory.js';

interface HostRequest extends Omit<SettleCopiesOptions, 'run'> {
  readonly items: readonly WorkItem[];
  readonly run: RunRecord | null;
  /** The Raft state from which the verdicts were derived. */
  readonly raftStamp: string;
}

interface HostResponse extends SettledCopies {
  /** The runs that have backups on this host. */
  readonly runIds: readonly string[];
  readonly quarantine: string | null;
  readonly volatileKind: VolatileKind | null;
}

const RAFT_CHANGED: Blocker = {
  code: 'EOUTDATED',
  message: `refused, the Raft state changed after it was read: ${RETRY_IF_CHANGED}`,
  exitCode: 4,
};

export const settleProcedure: Procedure<HostRequest, HostResponse> = {
  // The name is part of the agent protocol.
  name: 'seal',
  isReadOnly: false,
  request: shaped(
    v.object({
      ...v.entriesFromList(['apply', 'dropRot', 'assumeStopped'], flag),
      items: v.array(workItem),
      quarantine: v.nullable(text),
      run: v.nullable(runRecord),
      raftStamp: text,
    }),
  ),
  response: shaped(
    v.object({
      results: v.array(copyResult),
      errors: problems,
      ...prediction,
      runIds: texts,
      quarantine: v.nullable(text),
      volatileKind: RESPONSES.check.entries.volatileQuarantine,
    }),
  ),
  run: async (agent, { items, ...input }) => {
    const { disk, target } = agent;
    const root = disk.realPath(target.root);
    const quarantine =
      input.quarantine &&
      resolveNewQuarantine(disk, resolve(dirname(root), input.quarantine), [root]);
    const run = input.run ? new CurrentRun(input.run) : undefined;
    const { assumeStopped, apply } = input;
    const session = new WriteSession(
      disk,
      { assumeStopped, ignoreFormat: target.ignoreFormat },
      agent,
    );
    try {
      const access = session.acquire([volumeOf(agent)], {
        apply,
        usesNames: target.raDir === null,
      });
      const isStale = apply && raftStamp(disk, raftDirectoriesOf(agent)) !== input.raftStamp;
      const current = isStale ? items.map(({ copy }) => ({ copy, refusal: RAFT_CHANGED })) : items;
      const settled = await settleCopies(
        disk,
        access,
        current,
        { ...input, quarantine, run },
        agent,
      );
      const volatileKind =
        quarantine === null ? null : volatileQuarantine(disk, quarantine, [root]);
      return { ...settled, runIds: run?.ids ?? [], quarantine, volatileKind };
    } finally {
      session.close();
    }
  },
};

export interface HostSettleRequest extends SettleRequest {
  readonly inputs: HostOverrunInputs;
  /** Replaces `quarantine` on other hosts. A relative path starts beside the log directory. */
  readonly remoteQuarantine: string | null;
}

export async function settleHosts(
  controller: Controller,
  request: HostSettleRequest,
  { legalHold, warn }: SettleListener,
): Promise<SettleResult> {
  const measure = async (note: Controller['note']): Promise<SettleCluster> => {
    const { inputs, hosts } = await measureHosts(
      { ...controller, note },
      request.inputs,
      request.plan === null,
    );
    return {
      inputs,
      accessByNode: new Map(hosts.map(({ node }) => [node, true])),
      // The first measurement has printed the notes.
      measureAgain: () => measure(() => undefined),
      settleCopies: (items) => settleCopiesOnHosts(controller, request, hosts, items),
    };
  };
  const { disk, note } = controller;
  return settleBatch(disk, request, await measure(note), {
    note,
    warn,
    ...(legalHold && { legalHold }),
  });
}

async function settleCopiesOnHosts(
  controller: Controller,
  request: HostSettleRequest,
  hosts: readonly MeasuredHost[],
  allItems: readonly WorkItem[],
): Promise<SettledCopies> {
  const { apply, dropRot, assumeStopped, quarantine: local, remoteQuarantine, run } = request;
  const batches = hosts
    .map(({ host, node, raftStamp }) => ({
      host,
      raftStamp,
      items: allItems.filter(({ copy }) => copy.replica === node),
    }))
    // A dry run reports the lock of every host.
    .filter(({ items }) => items.length > 0 || !apply);
  const phase = { label: apply ? 'Settling' : 'Reading' };
  const outcomes = await onEachHost(
    controller,
    phase,
    batches,
    async ({ host, items, raftStamp }) => {
      const quarantine = host.isRemote ? remoteQuarantine : local && resolve(local);
      const input = {
        items,
        apply,
        dropRot,
        assumeStopped,
        quarantine,
        raftStamp,
        run: run?.record ?? null,
      };
      const output = await host.call({ ...settleProcedure, isReadOnly: !apply }, input);
      if (output.results.length !== items.length) throw protocolError('the wrong number of copies');
      for (const id of output.runIds) run?.addRun(id);
      if (apply && output.quarantine !== null)
        warnOfVolatileHostQuarantines(controller, host, output.quarantine, output.volatileKind);
      return output;
    },
  );
  const results = new Map<WorkItem, CopyResult>();
  const errors = outcomes.flatMap((outcome, index) => {
    const { host, items } = itemAt(batches, index);
    const isUnknown = apply && !outcome.ok && isUnanswered(outcome.problem);
    if (isUnknown && local !== null) run?.addRun(run.record.id);
    const doubt = isUnknown && ({ outcomeUnknown: true } as const);
    for (const [at, item] of items.entries()) {
      const result = outcome.ok ? itemAt(outcome.value.results, at) : null;
      if (result)
        results.set(item, { ...result, error: result.error && onNode(host, result.error) });
      else if (!outcome.ok)
        results.set(item, { ...unknownResult(item.copy, outcome.problem), ...doubt });
    }
    return outcome.ok ? outcome.value.errors.map((error) => onNode(host, error)) : [];
  });
  const [predictedRefusal] = outcomes.flatMap((outcome, index) => {
    const refusal = outcome.ok && outcome.value.predictedRefusal;
    return refusal ? onNode(itemAt(batches, index).host, refusal) : [];
  });
  return {
    results: allItems.flatMap((item) => results.get(item) ?? []),
    errors,
    ...(predictedRefusal && { predictedRefusal }),
  };
}
