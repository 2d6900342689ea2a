import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { itemAt } from '../../../src/basics/lists.js';
import type { Disk } from '../../../src/disk/disk.js';
import { isExpected } from '../../../src/errors.js';
import { changedCopies } from '../../../src/policy/advice/plan/copy-files.js';
import { BlockReader, blockFileOf } from '../../../src/operations/plan/block-file.js';
import { checkHosts, withPlanHosts } from '../../../src/operations/apply/check-hosts.js';
import { outgoingBlocks } from '../../../src/operations/apply/outgoing-blocks.js';
import { localHost } from '../../../src/remote/transport/hosts.js';
import { removeLocks, resetTimes } from '../disk/crash-states.js';
import type { PowerLoss } from '../disk/durable-image.js';
import { CrashError, FaultyDisk, type Fault } from '../disk/faulty-disk.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { readTree } from '../disk/tree.js';
import { hostsOf, quietDisk } from './memory-hosts.js';
import { NODES, outage } from './outage.js';
import {
  checkProcedure,
  installProcedure,
  undoProcedure,
  unlockProcedure,
} from '../../../src/remote/agent/handlers.js';
import { permitFor } from '../operations/locking.js';

const [N1] = NODES;

type TestCluster = Parameters<typeof hostsOf>[0];

/** Drives the agent of the damaged node directly, which is much faster than a whole run. */
export async function damagedHost(cluster: TestCluster = outage({ batches: true })) {
  resetTimes(cluster.directory);
  const hosts = hostsOf(cluster);
  const { plan } = await hosts.plan();
  if (!plan) throw new Error('no plan was written');
  const nodePlan = itemAt(plan.nodes, 0);
  const { root } = nodePlan;
  const volume = join(root, '..');
  const body = { id: plan.id, plan: nodePlan, quarantine: 'quarantine', assumeStopped: false };
  const store = new BlockReader(quietDisk, blockFileOf(hosts.planPath));
  const [controller, request] = [hosts.controller, hosts.request('apply')];
  const { hosts: checked } = await withPlanHosts(controller, request, (all) =>
    checkHosts(controller, request, all),
  );
  const blocks = new Map<string, Buffer[]>();
  for (const copy of changedCopies(nodePlan)) {
    const parts: Buffer[] = [];
    const target = { ...itemAt(checked, 0), untouched: [copy] };
    for await (const part of outgoingBlocks(target, checked, store)) parts.push(Buffer.from(part));
    blocks.set(copy.path, parts);
  }
  store.close();
  await controller.agents.close();
  const hostOn = (disk: Disk) =>
    localHost({ ...hosts.controller, disk }, { node: N1, root, raDir: null, ignoreFormat: false });
  /** Releases the lock, because the write may use another disk. */
  const check = (goal: 'apply' | 'undo') => {
    const host = hostOn(quietDisk);
    return host
      .call(checkProcedure, { ...body, goal, dryRun: false, readsRaft: false })
      .finally(() => host.call(unlockProcedure, {}));
  };
  const permits = body.plan.copies.map((copy) => permitFor(basename(copy.path)));
  const run = async (goal: 'apply' | 'undo', disk = quietDisk): Promise<void> => {
    const { states } = await check(goal);
    const pending = [...blocks.keys()].filter((_, index) => states[index] === 'before');
    const send = Readable.from(pending.flatMap((path) => blocks.get(path) ?? []));
    if (goal === 'undo') await hostOn(disk).call(undoProcedure, body);
    else await hostOn(disk).call(installProcedure, { ...body, pending, permits }, { send });
  };
  /** Runs on a disk with an injected fault. */
  const runFaulty = (goal: 'apply' | 'undo', disk: FaultyDisk): Promise<void> =>
    run(goal, withoutProcesses(disk)).catch((error: unknown) => {
      if (!(error instanceof CrashError) && !isExpected(error)) throw error;
    });
  /** Runs until the `nth` change fails, then optionally loses power. Returns whether it got that far. */
  const fail = async (
    goal: 'apply' | 'undo',
    fault: Fault,
    nth: number,
    loss?: PowerLoss,
  ): Promise<boolean> => {
    const disk = new FaultyDisk(loss && volume).injectAtChange(fault, nth);
    await runFaulty(goal, disk);
    if (loss) {
      disk.losePower(loss);
      resetTimes(volume);
    }
    removeLocks(root);
    return disk.changes >= nth;
  };
  const original = readTree(volume);
  await run('apply');
  const repaired = readTree(root);
  await run('undo');
  return { run, runFaulty, fail, original, repaired, volume, root };
}
