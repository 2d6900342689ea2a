/*
 * Installs the files of a plan. Each new file is prepared and verified. `changeCopy` then backs up and
 * changes the old files, exactly as for a local repair.
 */
import { dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { removeTemporaryFiles } from '../../engine/commit/apply-file-changes.js';
import {
  changeCopy,
  discardPreparedFiles,
  type ChangeOptions,
  type Clearance,
} from '../../engine/commit/change-copy.js';
import { resumeInterruptedRepair } from '../../engine/commit/interrupted-change.js';
import { requireWritableSteps } from '../../engine/commit/writable.js';
import { makeIfMissing, removeIfEmpty } from '../../engine/copies/copy-place.js';
import { CurrentRun } from '../../engine/quarantine/current-run.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { orDiscard } from '../../engine/runtime/interrupt.js';
import { RefusedError, StorageError } from '../../errors.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import {
  filesToInstall,
  isInstalled,
  removalsOf,
  writtenFiles,
} from '../../policy/advice/plan/copy-files.js';
import { hashCopy } from '../copy-contents.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { compareRaft } from './planned-raft.js';
import { comparePlan, makeNewRoot, stalePlan, withLock, type PlannedCopy } from './planned-root.js';
import { prepareFile } from './prepare-file.js';
import { lastChangeOf } from './root-state.js';

export function install(agent: Agent, request: Requests['install']): Promise<Responses['install']> {
  const { disk } = agent;
  const { assumeStopped, pending } = request;
  makeNewRoot(agent, assumeStopped);
  return withLock(agent, assumeStopped, async (volume) => {
    const planned = await comparePlan(agent, request, 'apply', true);
    const { root, quarantine, copies } = planned;
    const waiting = copies.flatMap(({ state, plan }) => (state === 'before' ? plan.path : []));
    const raft = compareRaft(agent, request, planned);
    const raftProgress = raft?.progress;
    if (waiting.join() !== pending.join() || raftProgress !== request.raftProgress)
      throw stalePlan(root, 'another run has changed the files');
    const options = { quarantine, run: request.run && new CurrentRun(request.run) };
    const verified: Responses['install']['verified'] = [];
    const permits = new Map(request.permits.map((permit) => [permit.segment, permit]));
    const clearanceOf = ({ segment }: PlannedCopy): Clearance => {
      const permit = permits.get(segment);
      if (!permit) throw stalePlan(root, 'another run has changed the files');
      return { volume, permit };
    };
    for (const copy of copies) {
      if (copy.state === 'before')
        await installCopy(agent, clearanceOf(copy), copy, options, request.plan.upgradesFormat);
      if (copy.state === 'interrupted') {
        requireResumable(disk, copy);
        resumeInterruptedRepair(disk, clearanceOf(copy), copy, options, () =>
          requireInstalled(disk, copy),
        );
      }
      if (copy.plan.after === null) removeIfEmpty(disk, copy.directory);
      else verified.push([copy.segment, lastChangeOf(disk, copy.directory)]);
      if (copy.state !== 'after') agent.advance(1);
      await yieldToEventLoop();
    }
    // The Raft state comes last, because it allows the node to start.
    await raft?.install(volume, request.run);
    const states = [...copies.map(({ state }) => state), raftProgress ?? 'after'];
    return { changedCopies: states.filter((state) => state !== 'after').length, verified };
  });
}

/**
 * Returns the steps that remain of the copy's interrupted change.
 *
 * @throws RefusedError if only an undo can complete that change.
 */
export function requireResumable(disk: Disk, copy: PlannedCopy): readonly FileChange[] {
  if (!copy.marker) return [];
  const work =
    copy.marker.operation === 'repair' ? resumeInterruptedRepair(disk, null, copy) : null;
  if (work?.action === 'resume') {
    requireWritableSteps(disk, copy.directory, work.changes);
    return work.changes;
  }
  const reason = work ? `the change cannot resume (${work.reason})` : 'an undo was interrupted';
  throw new RefusedError(
    'EOUTDATED',
    `${copy.directory}: refused, ${reason}: run malachi restore with this plan first`,
  );
}

async function installCopy(
  agent: Agent,
  { volume, permit }: Clearance,
  copy: PlannedCopy,
  options: ChangeOptions,
  bringsBatches: boolean,
): Promise<void> {
  const { disk } = agent;
  const { directory, plan } = copy;
  const discard = (): void => {
    discardPreparedFiles(disk, directory);
    if (plan.before === null) bestEffort(() => removeIfEmpty(disk, directory));
  };
  await orDiscard(agent.onInterrupt, discard, async () => {
    makeIfMissing(disk, dirname(directory));
    makeIfMissing(disk, directory);
    removeTemporaryFiles(disk, directory);

    const after = filesToInstall(plan);
    const changes = removalsOf({ ...plan, after });
    for (const file of writtenFiles(plan)) {
      // The controller sends every file of the plan, so an omitted one must be received too.
      const prepared = await prepareFile(agent, copy, file);
      if (after?.includes(file)) changes.push(prepared);
    }
    disk.syncDirectory(directory);

    const change = {
      ...copy,
      permit,
      operation: 'repair',
      changes,
      after,
      directoryMade: plan.before === null,
      bringsBatches,
    } as const;
    changeCopy(disk, volume, change, options, () => requireInstalled(disk, copy));
  });
}

/** Reads the copy back. */
function requireInstalled(disk: Disk, { directory, plan }: PlannedCopy): void {
  if (isInstalled(hashCopy(disk, directory, false), plan)) return;
  const message = `${directory} does not match the plan after writing: check the disk`;
  throw new StorageError('ECHANGED', directory, message);
}
