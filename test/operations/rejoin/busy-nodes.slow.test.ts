/* One roll or expiry, at each selected moment of a diagnosis, changes neither its findings nor its advice. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS } from '../../helpers/gate/site.js';
import { adviceOf } from '../../helpers/operations/advice.js';
import {
  BLANK,
  ROLL,
  expiryOf,
  rollWithout,
  sweep,
  type Change,
} from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { TIME } from '../../helpers/raft/encoder.js';

type Plant = (cluster: ServingCluster) => void;

const DAY_MS = 86_400_000;
const EXPIRY = expiryOf(OLDEST);
const nothing: Plant = () => undefined;
const overrun: Plant = (cluster) => cluster.store(['n3'], SEALED, frames(10, 22));
const rot: Plant = (cluster) => cluster.store(['n3'], ACTIVE, corrupt(frames(20, 30)));

const ROUTES = {
  'n3 stopped': { nodes: PEERS, running: false },
  'every node running': { nodes: HOSTS, running: false },
  '--running': { nodes: HOSTS, running: true },
};

/** The route, the accesses between the stages of the change, and the advice. */
type Row = [string, keyof typeof ROUTES, number, Change, Plant, string];

const ROWS: Row[] = [
  ['a roll', 'every node running', 0, ROLL, nothing, ''],
  ['a roll', '--running', 7, ROLL, nothing, ''],
  ['an expiry', '--running', 0, EXPIRY, nothing, ''],
  ['an expiry', 'every node running', 7, EXPIRY, nothing, ''],
  ['a roll of a corrupt copy', '--running', 3, rollWithout('n3'), rot, 'stop n3; s2 n3 repair'],
  ['an expiry and an overrun', 'every node running', 3, EXPIRY, overrun, 'stop n3; s1 n3 settle'],
  ['a roll of a corrupt copy', 'n3 stopped', 7, ROLL, rot, 'set_aside; s2 n3 repair'],
  ['an expiry and an overrun', 'n3 stopped', 7, EXPIRY, overrun, 'settle; s1 n3 settle'],
];

describe.each(ACCESSES)('through %s', (access) => {
  test.each(ROWS)(
    'gives one answer during %s, with %s and a gap of %i',
    async (_, route, gap, change, plant, expected) => {
      const { nodes, running } = ROUTES[route];
      // The copies of a recent seal are read again in any case. Retention deletes old segments.
      vi.setSystemTime(change === EXPIRY ? TIME + DAY_MS : TIME);
      onTestFinished(() => void vi.useRealTimers());
      const create = () => {
        const cluster = new ServingCluster();
        cluster.running = nodes;
        for (const entry of [OLDEST, SEALED, ACTIVE]) cluster.append(['n2', 'n3'], entry, BLANK);
        plant(cluster);
        return cluster;
      };
      const answers = await sweep({ create, change, gap }, async (cluster) =>
        // A stopped node has missed the next segment, if that was opened before the scan.
        adviceOf(await cluster.diagnose(access, { running })).replace(
          nodes === PEERS ? '; s3 n3 backfill' : '',
          '',
        ),
      );
      expect([...answers.entries()].filter(([, answer]) => answer !== expected)).toEqual([]);
      expect(answers.size).toBeGreaterThan(20);
    },
  );
});
