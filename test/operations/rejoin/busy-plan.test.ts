/* Every node runs, and rolls or expires a segment during a `plan-overrun`. */
import { describe, expect, test, vi } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import type { Cluster } from '../../../src/operations/cluster/cluster.js';
import { planLocalOrRemote } from '../../../src/operations/hosts/overruns.js';
import { frames, nameOf } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath, logPath } from '../../helpers/gate/site.js';
import { ROLL, expiryOf, skipPauses, sweep } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  SEALED,
  ServingCluster,
  type Access,
} from '../../helpers/operations/serving-cluster.js';
import { exitCodeOf } from '../../../src/basics/weights.js';
import { BATCH_WEIGHTS } from '../../../src/operations/hosts/batch-exit.js';

function runningCluster(): ServingCluster {
  const cluster = new ServingCluster();
  cluster.running = [...HOSTS];
  return cluster;
}

async function plan(cluster: ServingCluster, access: Access) {
  const { hosts, request: targets } = cluster.connect(access);
  const batch = { batchSize: 10, after: null, replicationFactor: null, partial: false, failed: [] };
  const request = { ...targets, ...batch, inventories: [], failedHosts: [], down: [] };
  const { result } = await hosts.command((controller) => {
    const services = { ...controller, controller: () => Promise.resolve(controller) };
    return planLocalOrRemote(services, request as unknown as Cluster, request);
  });
  return { ...result, exitCode: exitCodeOf(result, BATCH_WEIGHTS) };
}

function countPauses(onPause?: () => void) {
  const pause = vi.fn<() => void>(onPause);
  skipPauses(pause);
  return pause;
}

describe.each(ACCESSES)('through %s', (access) => {
  test.each([
    ['a roll', ROLL],
    ['an expiry', expiryOf(OLDEST)],
  ])('%s at any moment is no fault', async (_, change) => {
    const results = await sweep({ create: runningCluster, change, gap: 5 }, (cluster) =>
      plan(cluster, access),
    );

    for (const [moment, result] of results) {
      const { orphanedFences, short, unreached, errors, actions } = result;
      expect([orphanedFences, short, unreached, errors].flat(), moment).toEqual([]);
      // The followers keep their blank tails after the roll.
      expect(result.exitCode, moment).toBe(actions.length > 0 ? 1 : 0);
    }
    expect(results.size).toBeGreaterThan(5);
  });

  test('reports an orphaned fence that a second reading confirms', async () => {
    const cluster = runningCluster();
    cluster.fence(['n1'], ACTIVE);
    const pause = countPauses();

    expect(await plan(cluster, access)).toMatchObject({
      exitCode: 1,
      orphanedFences: [{ segment: nameOf(ACTIVE), replica: 'malachi@n1' }],
    });
    expect(pause).toHaveBeenCalledOnce();
  });

  test.each(['EIO', 'ENOENT'])('reports %s that persists', async (code) => {
    const cluster = runningCluster();
    const { disk } = cluster;
    const broken = cluster.at(logPath('n2', SEALED));
    cluster.disk = overlay(disk, {
      stat: (path) => {
        if (path === broken) throw new StorageError(code, path, `${path}: ${code}`);
        return disk.stat(path);
      },
    });
    countPauses();

    expect(await plan(cluster, access)).toMatchObject({ exitCode: 3, errors: [{ code }] });
  });

  test('omits the findings that differ in every reading', async () => {
    const cluster = runningCluster();
    const lagging = [...HOSTS, 'n1'];
    const lag = (): void => {
      cluster.store(HOSTS, SEALED, frames(10, 20));
      cluster.store(lagging.splice(0, 1), SEALED, frames(10, 19));
    };
    lag();
    const pause = countPauses(lag);

    expect(await plan(cluster, access)).toMatchObject({ exitCode: 0, short: [] });
    expect(pause).toHaveBeenCalledTimes(3);
  });

  test('reads a stopped cluster once', async () => {
    const cluster = runningCluster();
    cluster.running = [];
    cluster.fence(['n1'], ACTIVE);
    cluster.remove(copyPath('n2', SEALED));
    const pause = countPauses();

    expect(await plan(cluster, access)).toMatchObject({ exitCode: 1, short: [{}] });
    expect(pause).not.toHaveBeenCalled();
  });
});
