/* The peers do one piece of normal work at each moment of a diagnosis that `momentsOf` selects. */
import { rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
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
import {
  LIST_SEGMENTS,
  READ_RAFT,
  atEachMoment,
  readCopies,
} from '../../helpers/operations/read-phases.js';
import { IS_FULL } from '../../helpers/selection.js';

interface Work {
  /** The phases that read the files which the work changes. */
  readonly phases: readonly RegExp[];
  readonly before?: (cluster: ServingCluster) => void;
  readonly during: (cluster: ServingCluster) => void;
  /** The work never finishes, so the diagnosis may ask for a rerun. */
  readonly isUnfinished?: true;
}

const ROLL: Work = {
  phases: [LIST_SEGMENTS, ...READ_RAFT, ...readCopies(ACTIVE)],
  during: (cluster) => cluster.roll(),
};

const WORK: Readonly<Record<string, Work>> = {
  'append records': {
    phases: readCopies(ACTIVE),
    during: (cluster) => cluster.append(PEERS, ACTIVE, frames(30, 33)),
  },
  'roll a segment': ROLL,
  'expire a segment': {
    phases: [LIST_SEGMENTS, ...READ_RAFT, ...readCopies(OLDEST)],
    during: (cluster) => cluster.expire(OLDEST),
  },
  'append Raft entries': {
    phases: READ_RAFT,
    during: (cluster) => cluster.commit([command('create_topic', 'bills', 8)]),
  },
  'propose a seal': {
    phases: READ_RAFT,
    during: (cluster) => cluster.propose(seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)),
    isUnfinished: true,
  },
  'rotate the WAL': {
    // The WAL can vanish after any listing, and its entries can move to a directory that was already listed.
    phases: [/^list .*@n\d\/?$/, /^list .*TOPICS$/, /^stat .*\.wal$/, ...READ_RAFT],
    during: (cluster) => cluster.rotateWal(),
  },
  'replace a Raft snapshot': {
    phases: [/^list .*TOPICS\/snapshots$/, /^open .*snapshot\.dat$/],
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
    const diagnoses = await atEachMoment(work.phases, async (isNow) => {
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
      cluster.disk = watchPaths(cluster.disk, ON_A_PEER, (fileAccess) => {
        if (isNow(fileAccess)) work.during(cluster);
      });
      const { hosts, request } = cluster.connect(access);
      const { diagnosis } = await hosts.plan({}, request);
      rmSync(cluster.cwd, { recursive: true });
      return diagnosis;
    });
    for (const [moment, diagnosis] of diagnoses) {
      const findings = new Set(
        diagnosis.rejoin?.obstacles.map(({ segment, cause }) => `${segment} ${cause}`),
      );
      const causes = work.isUnfinished ? ['diverged', 'changing'] : ['diverged'];
      expect(alarmsOf(diagnosis), moment).toEqual([]);
      expect([...findings].join(), moment).toBeOneOf(
        causes.map((cause) => `${nameOf(diverged)} ${cause}`),
      );
    }
    expect(diagnoses.size).toBeGreaterThan(IS_FULL ? 100 : 2 * PEERS.length * work.phases.length);
  }

  test.each(Object.entries(WORK))('finds only the divergent copy while the peers %s', (_, work) =>
    expectSteadyVerdict(work, ACTIVE),
  );

  test('accepts a lagging follower while the peers roll its segment', () =>
    expectSteadyVerdict(ROLL, SEALED));
});
