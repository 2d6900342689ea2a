/* The most common states of a returning node, on real files. The slow tier has the others. */
import { describe, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { withInventories } from '../../../src/operations/hosts/diagnose-hosts.js';
import type { Cause } from '../../../src/policy/nodes/rejoin/verdicts.js';
import { FRAME_BYTES, corrupt, frames, type Segment } from '../../helpers/gate/metadata.js';
import { logPath } from '../../helpers/gate/site.js';
import { expectVerdict } from '../../helpers/operations/advice.js';
import { BLANK, skipPauses } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { seal } from '../../helpers/raft/volumes.js';

const ASIDE = 'set_aside diagnose';
const SETTLE = 'settle diagnose';
const FORKED = [frames(10, 14), frames(14, 15, 'excess')];

function clusterWith(entry: Segment, ...parts: Buffer[]): ServingCluster {
  const cluster = new ServingCluster();
  cluster.store(['n3'], entry, ...parts);
  return cluster;
}

describe.each(ACCESSES)('through %s', (access) => {
  test.each<[string, Cause | null, string, Segment, ...Buffer[]]>([
    ['a short copy', null, 'start check', SEALED, frames(10, 15)],
    ['an empty file', null, 'start check', SEALED],
    ['a blank tail', null, '', SEALED, frames(10, 20), BLANK],
    [
      'a record after blank space',
      'lasting_overrun',
      SETTLE,
      SEALED,
      frames(10, 20),
      Buffer.alloc(2 ** 18),
      frames(21, 22),
    ],
    ['an overrun', 'overrun', SETTLE, SEALED, frames(10, 23)],
    ['a corrupt sealed copy', 'corrupt', ASIDE, SEALED, corrupt(frames(10, 20))],
    ['a corrupt follower', 'corrupt', ASIDE, ACTIVE, corrupt(frames(20, 25))],
    ['fewer other records', 'diverged', ASIDE, SEALED, ...FORKED],
    ['a follower that is ahead', 'ahead', 'stop diagnose', ACTIVE, frames(20, 31)],
  ])('judges %s', (_, cause, actions, entry, ...parts) =>
    expectVerdict(clusterWith(entry, ...parts), access, cause, actions),
  );

  test('sets an empty sealed file aside', async () => {
    const cluster = clusterWith(SEALED);
    cluster.write(logPath('n3', SEALED, '.sealed'), '');
    await expectVerdict(cluster, access, 'unfillable', ASIDE);
  });
});

test('does not take two unreadable ranges for equal in a spot check', async () => {
  const cluster = clusterWith(SEALED, ...FORKED);
  const { disk } = cluster;
  const { hosts, request } = cluster.connect('agents');
  const digestOnHosts = (parts: readonly unknown[]) => Promise.resolve(parts.map(() => null));
  const { diagnosis } = await hosts.command((controller) =>
    withInventories(controller, request, async (surveyed) => ({
      diagnosis: await diagnose(disk, { ...surveyed, digestOnHosts }, inProcessRunner(disk)),
    })),
  );
  expect(diagnosis.rejoin?.obstacles).toMatchObject([{ cause: 'diverged' }]);
});

test.each(['commit', 'propose'] as const)(
  'keeps its reading of a lagging follower if the peers %s a roll',
  async (how) => {
    skipPauses();
    const cluster = clusterWith(ACTIVE, frames(20, 25));
    const { disk } = cluster;
    const entry = seal(ACTIVE.seq, 10, 10 * FRAME_BYTES);
    cluster.disk = overlay(disk, {
      open: (path, ...rest) => {
        if (path.endsWith(logPath('n3', ACTIVE)) && how === 'commit') cluster.commit([entry]);
        else if (path.endsWith(logPath('n3', ACTIVE))) cluster.propose(entry);
        return disk.open(path, ...rest);
      },
    });
    const { rejoin, segments } = await cluster.diagnose('log directories');
    expect([rejoin?.verdict, segments[0]?.control?.state]).toEqual(['start', 'active']);
  },
);
