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

/** The highest timestamps. */
type Times = [leftover: bigint, shared?: bigint, live?: bigint];

/**
 * The other copies share the leftover's records from offset 10 on.
 * @param latest `null` is an inventory.
 * @param filled the offset of a placeholder in the third copy.
 */
function find(specs: CopySpec[], latest: Times | null, request: object = {}, filled?: bigint) {
  const outline = outlineOf(specs);
  const spanAt = (first: bigint) => {
    const runs = outline.runs.filter((run) => runContains(run, first));
    const sides = Map.groupBy(runs, (run) => first < LIVE_RECORDS && sourceOf(outline, run) > 0);
    const versions = [...sides.values()].map((side) => ({ holders: side.map((run) => ({ run })) }));
    return { first, end: first + 1n, versions };
  };
  const evidence = {
    outline,
    hasPlaceholder: (source: number, offset: bigint) => source === 2 && offset === filled,
    *versions() {
      yield 0;
      return Array.from({ length: 24 }, (_, offset) => spanAt(BigInt(offset)));
    },
    ...(latest && {
      latestTimestamp(source: number, from: bigint) {
        if (source === 0) return latest[0];
        return from < LIVE_RECORDS ? (latest[2] ?? 200n) : (latest[1] ?? 100n);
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

const ENDS_CORRUPT: CopySpec = [23, { verdict: 'rot', sizeBytes: 1200 }];

test.each<[string, CopySpec, boolean, boolean]>([
  ['was not healed', [10], false, false],
  ['was partly healed', [20], true, false],
  ['was healed to the seal', [24], true, true],
])(
  'the last record of the leftover is corrupt, and a copy %s',
  async (_, copy, hasTail, endsExpired) => {
    const tails = new Map(hasTail ? [[1, LIVE_RECORDS]] : []);
    expect(await find([ENDS_CORRUPT, copy, [10]], [100n])).toEqual({
      source: 0,
      tails,
      endsExpired,
    });
  },
);

test.each<[string, boolean, CopySpec, Times]>([
  ['another replica was fenced where they begin', true, [10], [100n]],
  ['a lagging replica was fenced earlier', true, [7], [100n]],
  ['the other replica has an open file', false, [10, { sealed: false }], [100n]],
  ['the other replica has them in its sealed file', false, [11], [100n]],
  ['one of them is newer than the deleted seal', false, [10], [100n, 101n]],
  ['the record before them is old too', false, [10], [100n, 100n, 100n]],
])(
  'if %s, records that equal the leftover have expired: %s',
  async (_, isExpired, other, times) => {
    expect((await find([[24], [24], other], times))?.tails).toEqual(
      isExpired ? new Map([[1, LIVE_RECORDS]]) : undefined,
    );
  },
);

test.each([
  [10n, true],
  [9n, false],
])('a placeholder at offset %s stands for the fence: %s', async (filled, isFence) => {
  const found = await find([[24], [24], [10, { sealed: false }]], [100n], {}, filled);
  expect(found?.tails).toEqual(isFence ? new Map([[1, LIVE_RECORDS]]) : undefined);
});
