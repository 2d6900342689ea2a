import { describe, expect, test } from 'vitest';
import type { ListedSegment } from '../../../../src/control-plane/listed-segment.js';
import {
  quickCutoffs,
  segmentsOfSealedSize,
  type CopyStamp,
} from '../../../../src/policy/advice/plan/unread-segments.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

const [SEALED, ACTIVE] = ['orders-r0-s0', 'orders-r0-s1'];
/** Times are in minutes. The outage is at 1,000. */
const NOW = 2000;
const ns = (minutes: number): bigint => BigInt(minutes) * 60_000_000_000n;
const ms = (minutes: number | null) => (minutes === null ? null : minutes * 60_000);
const stamp = (created: number, modified = created): CopyStamp => ({
  bytes: 100n,
  createdAt: ns(created),
  modifiedAt: ns(modified),
  changedAt: null,
});
const metadata = (sealedAt: number | null, openedAt: number | null) =>
  snapshotOf(
    topicJson('orders', [
      sealedJson(0, { length: 1, byte_size: 100, sealed_at: ms(sealedAt), replica_set: NODES }),
      activeJson(1, { start_offset: 1, opened_at: ms(openedAt), replica_set: NODES }),
    ]),
  );
/** The first node has `active`, and the others a copy that was last written at the outage. */
const cluster = (sealed: CopyStamp, active: CopyStamp) =>
  new Map(
    NODES.map((node, at) => [
      node,
      new Map([
        [SEALED, sealed],
        [ACTIVE, at === 0 ? active : stamp(990, 1000)],
      ]),
    ]),
  );

describe('the cutoff of a quick diagnosis', () => {
  test.each<[string, number | null, CopyStamp, number]>([
    ['precedes the newest segment by 10 minutes', 990, stamp(990, 1000), 980],
    ['ignores a repair of the copy', 990, stamp(990, 1900), 980],
    ['ignores a copy that a repair created', 990, stamp(1900), 490],
    ['follows the metadata if the files were copied', 990, stamp(995), 980],
    ['accepts a copy created 10 minutes late', 990, stamp(1000), 980],
    ['ignores a copy created 11 minutes late', 990, stamp(1001), 490],
    ['ignores a copy of unknown age', 990, { ...stamp(990), createdAt: null }, 490],
    ['accepts the present time', NOW, stamp(NOW), NOW - 10],
    ['follows the files if the clock of the metadata is ahead', 1500, stamp(990, 1000), 980],
    ['ignores a file time in the future', 990, stamp(990, 9000), 490],
    ['ignores a metadata time in the future', 9000, stamp(1900), 490],
    ['follows the oldest copy if the metadata has no time', null, stamp(995, 1900), 980],
    ['ignores a new copy if the metadata has no time', null, stamp(1900), 490],
  ])('%s', (_, openedAt, active, cutoff) => {
    const cutoffs = quickCutoffs(
      metadata(510, openedAt),
      cluster(stamp(500, 510), active),
      ns(NOW),
    );
    expect(cutoffs.get(String(NODES[0]))).toBe(ns(cutoff));
  });

  /** The cutoff, in minutes, of a node that has only the last segment. Another has the first. */
  function cutoffOf(segments: Record<string, unknown>[], first: CopyStamp, last: CopyStamp) {
    const snapshot = snapshotOf(...segments.map((one, at) => topicJson(`t${at}`, [one])));
    const nodes = new Map([
      ['other', new Map([['t0-r0-s0', first]])],
      ['node', new Map([[`t${segments.length - 1}-r0-s0`, last]])],
    ]);
    return Number(quickCutoffs(snapshot, nodes, ns(NOW)).get('node')) / Number(ns(1));
  }

  test.each<[string, number | null, number | null, number]>([
    ['its seal', 895, 890, 885],
    ['its opening, if the seal has no time', null, 890, 880],
    ['nothing, if the metadata has no time', null, null, 0],
  ])('dates a sealed segment by %s', (_, sealedAt, openedAt, cutoff) => {
    const segment = sealedJson(0, { sealed_at: ms(sealedAt), opened_at: ms(openedAt) });
    expect(cutoffOf([segment], stamp(900), stamp(900))).toBe(cutoff);
  });

  test.each<[string, Record<string, unknown>, number]>([
    ['another undated active segment', activeJson(0), 975],
    ['no dated segment', activeJson(0, { opened_at: ms(985) }), 980],
    ['no sealed segment', sealedJson(0, { sealed_at: null }), 980],
  ])('takes the time of an undated active segment from %s', (_, older, cutoff) => {
    expect(cutoffOf([older, activeJson(0)], stamp(985), stamp(990))).toBe(cutoff);
  });

  test.each([
    [9, []],
    [11, [SEALED]],
  ])('for a segment written %i minutes earlier, skips %j', (age, skipped) => {
    const [snapshot, nodes] = [
      metadata(990 - age, 990),
      cluster(stamp(500, 990 - age), stamp(990)),
    ];
    const cutoffs = quickCutoffs(snapshot, nodes, ns(NOW));
    const isOld = (node: string, copy: CopyStamp) => copy.modifiedAt < Number(cutoffs.get(node));
    expect(segmentsOfSealedSize(snapshot, nodes, [], isOld)).toEqual(skipped);
  });
});

test.each<[string, Partial<Pick<ListedSegment, 'uncertain'>>, string[], string[]]>([
  ['skips a segment of the sealed size', {}, [ACTIVE], [SEALED]],
  ['reads a segment whose seal is uncertain', { uncertain: 'not committed' }, [], []],
  ['reads a segment with a consumer position', {}, [SEALED], []],
])('%s', (_, facts, positioned, skipped) => {
  const segments = metadata(510, 990).segments.map((entry) => ({ ...entry, ...facts }));
  const positions = new Map(
    positioned.map((name) => [
      name,
      [{ group: 'billing', topic: 'orders', range: 0n, offset: 1n }],
    ]),
  );
  const nodes = cluster(stamp(500), stamp(990));
  expect(segmentsOfSealedSize({ segments, positions }, nodes, [], () => true)).toEqual(skipped);
});

test.each<[string, (bigint | null | undefined)[], number[], string[]]>([
  // description, the sizes on the three replicas and on another node, the lost nodes, skipped
  ['skips a segment that is complete without a lost node', [100n, 100n], [2], [SEALED]],
  ['reads a segment with a missing copy', [100n, 100n], [], []],
  ['reads a segment with a short copy', [100n, 100n, 99n], [], []],
  ['reads a segment with an overrun', [101n, 100n, 100n], [], []],
  ['reads a segment with an unmeasured copy', [100n, null, 100n], [], []],
  ['reads a segment with an extra copy', [100n, 100n, 100n, 100n], [], []],
  ['reads a segment with a copy on the wrong node', [100n, 100n, undefined, 100n], [], []],
  ['reads a segment whose replicas are all lost', [], [0, 1, 2], []],
])('%s', (_, sizes, lost, skipped) => {
  const nodes = new Map(
    [...NODES, 'malachi@n4'].map((node, at) => {
      const bytes = sizes[at];
      return [node, new Map(bytes === undefined ? [] : [[SEALED, { ...stamp(500), bytes }]])];
    }),
  );
  const without = NODES.filter((_, at) => lost.includes(at));
  expect(segmentsOfSealedSize(metadata(510, 990), nodes, without, () => true)).toEqual(skipped);
});
