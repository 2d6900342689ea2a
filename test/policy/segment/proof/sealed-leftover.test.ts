import { expect, test } from 'vitest';
import { runCooperatively } from '../../../../src/engine/runtime/event-loop.js';
import { runContains, sourceOf } from '../../../../src/policy/segment/model/outline.js';
import { findSealedLeftover } from '../../../../src/policy/segment/proof/sealed-leftover.js';
import {
  outlineOf,
  SEAL,
  type CopySpec,
} from '../../../helpers/records/sealed-leftover-outline.js';

const DELETED = {
  name: 'a-r0-s0',
  startOffset: 0n,
  replicaSet: [],
  byteSize: 1200n,
  sealedAt: 100n,
};

const LIVE_RECORDS = 10n;

/**
 * The other copies share the leftover's records from offset 10 on.
 * @param latest the highest timestamp of the leftover, and of any other copy's tail. `null` is an inventory.
 */
function find(specs: CopySpec[], latest: [bigint, bigint?] | null, request: object = {}) {
  const outline = outlineOf(specs);
  const spanAt = (first: bigint) => {
    const runs = outline.runs.filter((run) => runContains(run, first));
    const sides = Map.groupBy(runs, (run) => first < LIVE_RECORDS && sourceOf(outline, run) > 0);
    const versions = [...sides.values()].map((side) => ({ holders: side.map((run) => ({ run })) }));
    return { first, end: first + 1n, versions };
  };
  const evidence = {
    outline,
    *versions() {
      yield 0;
      return Array.from({ length: 24 }, (_, offset) => spanAt(BigInt(offset)));
    },
    ...(latest && {
      latestTimestamp(source: number, from: bigint) {
        if (source === 0) return latest[0];
        return from < LIVE_RECORDS ? 200n : (latest[1] ?? 100n);
      },
    }),
  };
  const target = { seal: SEAL, primary: 'n0', earlier: [DELETED], ...request };
  return runCooperatively(findSealedLeftover(evidence, new Set([0]), target));
}

test.each<[string, boolean, CopySpec, bigint | null, object?]>([
  ['is the whole deleted segment', true, [24], 100n],
  ['is corrupt', true, [15, { verdict: 'rot', sizeBytes: 1200 }], 100n],
  ['has a blank tail', true, [24, { verdict: 'blank', sizeBytes: 4096 }], 100n],
  ['is known only from an inventory', true, [24], null],
  ['has a record from after the deleted seal', false, [24], 101n],
  ['has another size', false, [23], 100n],
  ['is not the primary', false, [24], 100n, { primary: 'n1' }],
  ['was deleted at another size', false, [24], 100n, { earlier: [{ ...DELETED, byteSize: 50n }] }],
  ['is in an active segment', false, [24], 100n, { seal: null }],
])(
  'a leftover that %s was sealed by a failover: %s',
  async (_, isSealed, copy, latest, request) => {
    expect(await find([copy, [10], [10]], latest === null ? null : [latest], request)).toEqual(
      isSealed ? { source: 0, tails: new Map(), endsExpired: true } : null,
    );
  },
);

test.each<[string, CopySpec, bigint, boolean, boolean]>([
  ['was not healed', [10], 100n, false, false],
  ['was partly healed', [20], 100n, true, false],
  ['was healed to the seal', [24], 100n, true, true],
  ['has a newer record in that place', [24], 101n, false, false],
])(
  'the last record of the leftover is corrupt, and a copy %s',
  async (_, copy, latest, hasTail, endsExpired) => {
    const leftover: CopySpec = [23, { verdict: 'rot', sizeBytes: 1200 }];
    const tails = new Map(hasTail ? [[1, LIVE_RECORDS]] : []);
    expect(await find([leftover, copy, [10]], [100n, latest])).toEqual({
      source: 0,
      tails,
      endsExpired,
    });
  },
);
