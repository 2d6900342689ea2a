/* The peers roll or expire a segment at each selected moment of a `settle --apply` of the stopped node. */
import { describe, expect, test } from 'vitest';
import { readTree } from '../../helpers/disk/tree.js';
import { frames, nameOf, type Segment } from '../../helpers/gate/metadata.js';
import { logPath } from '../../helpers/gate/site.js';
import { BLANK, ROLL, expiryOf, sweep, type Change } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  OLDEST,
  PEERS,
  SEALED,
  type ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { overrunCluster, settleServing } from '../../helpers/operations/serving-settle.js';
import { IS_FULL, shareOf } from '../../helpers/selection.js';

interface Case {
  readonly change: Change;
  /** The values of `--segment`. */
  readonly named: readonly Segment[];
  readonly gaps: readonly number[];
  /** n2 has a record after the seal of `SEALED`. */
  readonly hasFault?: true;
}

const EXPIRY = expiryOf(OLDEST);
const BOTH = [OLDEST, SEALED];
const CASES: Readonly<Record<string, Case>> = {
  'a roll': { change: ROLL, named: [SEALED], gaps: [0] },
  'a roll, without --segment': { change: ROLL, named: [], gaps: [5] },
  'the expiry of a named segment': { change: EXPIRY, named: BOTH, gaps: [0, 5] },
  'the expiry of another segment': { change: EXPIRY, named: [SEALED], gaps: [5] },
  'a roll, with a faulty peer': { change: ROLL, named: [SEALED], gaps: [5], hasFault: true },
  'an expiry, with a faulty peer': { change: EXPIRY, named: BOTH, gaps: [5], hasFault: true },
};
const ROWS = Object.entries(CASES).flatMap(([name, row]) =>
  row.gaps.map((gap) => [name, gap, row] as const),
);

/** A local run locks every log directory, so only the copies are compared. */
function peerCopies(cluster: ServingCluster) {
  return PEERS.map((host) =>
    [...readTree(cluster.at(`v/${host}/log`))].filter(([path]) => path.includes('orders')),
  );
}

describe.each(ACCESSES)('through %s', (access) => {
  // Only a run without --segment measures the rolling segment, which each access does in its own way.
  const share = shareOf(ROWS, access, ACCESSES);
  const rows = ROWS.filter((row) => share.includes(row) || row[2].named.length === 0);

  test.each(rows)('settles during %s (%i accesses between stages)', async (_, gap, row) => {
    const { change, named, hasFault } = row;
    let expectedCopies: unknown;
    const create = (): ServingCluster => {
      const cluster = overrunCluster();
      cluster.append(['n2'], OLDEST, BLANK);
      if (hasFault) cluster.store(['n2'], SEALED, frames(10, 21), BLANK);
      expectedCopies = peerCopies(cluster);
      return cluster;
    };
    const stagesOn: Change['stagesOn'] = (cluster) =>
      change.stagesOn(cluster).map((stage) => () => {
        expect(peerCopies(cluster)).toEqual(expectedCopies);
        stage();
        expectedCopies = peerCopies(cluster);
      });
    const results = await sweep(
      { create, change: { ...change, stagesOn }, gap },
      async (cluster) => {
        const result = await settleServing(cluster, access, named, hasFault ? [SEALED] : []);
        expect(peerCopies(cluster)).toEqual(expectedCopies);
        return { ...result, log: cluster.read(logPath('n3', SEALED)) };
      },
    );
    for (const [moment, result] of results) {
      const alarms = [
        result.results.filter(({ outcome }) => outcome !== 'trimmed'),
        // The stopped node misses the last records before a roll.
        result.unresolvedCopies?.filter(
          ({ replica, finding }) => replica !== 'malachi@n3' || finding !== 'short',
        ),
        result.errors,
        result.unreached,
        result.unowned,
        result.fencedFollowers,
        result.exceededSeals,
        result.possiblyExpired,
      ].flatMap<unknown>((list) => list ?? []);
      const fault = { segment: nameOf(SEALED), replica: 'malachi@n2', outcome: 'refused' };
      // The faulty peer and n3 are a majority with records beyond the seal.
      expect(alarms, moment).toMatchObject(hasFault ? [fault, nameOf(SEALED)] : []);
      expect(result.exitCode, moment).toBe(hasFault ? 4 : result.shortCopies > 0 ? 1 : 0);
      expect(result.log, moment).toEqual(frames(10, 20));
    }
    expect(results.size).toBeGreaterThan(IS_FULL ? 20 : 10);
  });
});
