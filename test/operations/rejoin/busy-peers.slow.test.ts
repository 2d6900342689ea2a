/* The peers do one piece of normal work just before the nth access to their files, for every n. */
import { rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnose.js';
import { FRAME_BYTES, frames, nameOf, type Segment } from '../../helpers/gate/metadata.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { command } from '../../helpers/raft/encoder.js';
import { seal } from '../../helpers/raft/volumes.js';
import { skipPauses, watchPaths } from '../../helpers/operations/busy-sweep.js';

interface Work {
  readonly before?: (cluster: ServingCluster) => void;
  readonly during: (cluster: ServingCluster) => void;
  /** The work never finishes, so the diagnosis may ask for a rerun. */
  readonly isUnfinished?: true;
}

const WORK: Readonly<Record<string, Work>> = {
  'append records': { during: (cluster) => cluster.append(PEERS, ACTIVE, frames(30, 33)) },
  'roll a segment': { during: (cluster) => cluster.roll() },
  'expire a segment': { during: (cluster) => cluster.expire(OLDEST) },
  'append Raft entries': {
    during: (cluster) => cluster.commit([command('create_topic', 'bills', 8)]),
  },
  'propose a seal': {
    during: (cluster) => cluster.propose(seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)),
    isUnfinished: true,
  },
  'rotate the WAL': { during: (cluster) => cluster.rotateWal() },
  'replace a Raft snapshot': {
    before: (cluster) => {
      cluster.rotateWal();
      cluster.takeSnapshot();
    },
    during: (cluster) => cluster.takeSnapshot(),
  },
};

const ON_A_PEER = /\/v\/n[12]\/(ra\/.|log(\/orders|$))/;

function alarmsOf({ segments, steps, errors, summary }: Diagnosis) {
  return [
    ...errors,
    ...steps.filter(({ kind }) => kind === 'stop'),
    ...segments.flatMap(({ atRisk, copies }) => [
      ...atRisk,
      ...copies.filter(({ node, need }) => node !== 'malachi@n3' && need !== 'nothing'),
    ]),
    ...(summary.lostRecords > 0n ? [summary] : []),
  ];
}

describe.each(ACCESSES)('through %s', (access) => {
  /** n3 lags in two segments, and has other records in one of them. */
  async function expectSteadyVerdict(work: Work, diverged: Segment): Promise<void> {
    skipPauses();
    let [moment, accesses] = [0, 1];
    for (; moment < accesses; moment++) {
      const cluster = new ServingCluster();
      for (const entry of [SEALED, ACTIVE]) {
        const { start } = entry;
        cluster.store(
          ['n3'],
          entry,
          frames(start, start + 3),
          frames(start + 3, start + 5, entry === diverged ? 'excess' : 'stored'),
        );
      }
      work.before?.(cluster);
      accesses = 0;
      cluster.disk = watchPaths(cluster.disk, ON_A_PEER, () => {
        if (accesses++ === moment) work.during(cluster);
      });
      const { hosts, request } = cluster.connect(access);
      const { diagnosis } = await hosts.plan({}, request);
      const findings = new Set(
        diagnosis.rejoin?.obstacles.map(({ segment, cause }) => `${segment} ${cause}`),
      );
      const causes = work.isUnfinished ? ['diverged', 'changing'] : ['diverged'];
      expect(alarmsOf(diagnosis), `access ${moment}`).toEqual([]);
      expect([...findings].join(), `access ${moment}`).toBeOneOf(
        causes.map((cause) => `${nameOf(diverged)} ${cause}`),
      );
      rmSync(cluster.cwd, { recursive: true });
    }
    expect(moment).toBeGreaterThan(100);
  }

  test.each(Object.entries(WORK))('finds only the divergent copy while the peers %s', (_, work) =>
    expectSteadyVerdict(work, ACTIVE),
  );

  test('accepts a lagging follower while the peers roll its segment', () =>
    expectSteadyVerdict({ during: (cluster) => cluster.roll() }, SEALED));
});
