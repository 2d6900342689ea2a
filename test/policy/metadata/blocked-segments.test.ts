import { expect, test } from 'vitest';
import { blockedSegmentOf } from '../../../src/policy/metadata/blocked-segments.js';
import type { ComparedFacts } from '../../../src/policy/segment/assess/copy-state.js';
import { unmeasured, type CopyHolding } from '../../../src/policy/segment/model/copy-holding.js';

const START = 2n ** 60n;

function copyWith(records: number): CopyHolding {
  const file = { baseOffset: START, size: 0, md5: '', records, valid: 0 };
  const offsets = { firstOffset: START, nextOffset: START + BigInt(records), gaps: [] };
  const sizes = { records, bytes: 0, trailing: 0 };
  return { status: 'ok', fenced: false, digest: '', files: [file], ...sizes, ...offsets };
}

/** @param lengths of the copies on n1, n2 and so on; `null` for a missing copy. */
function segmentWith(lengths: readonly (number | null)[]): ComparedFacts {
  const copies = lengths.map((records, at): [string, CopyHolding] => [
    `n${at + 1}`,
    records === null ? unmeasured('missing') : copyWith(records),
  ]);
  return {
    segment: 't-r0-s0',
    control: { state: 'active', startOffset: START, length: null, byteSize: null },
    copies: new Map(copies),
    notSupplied: [],
  } as unknown as ComparedFacts;
}

test.each<[string, (number | null)[], string[], number, [number, number] | null]>([
  ['both longer replicas are down', [6, 11, 11], ['n2', 'n3'], 5, [6, 10]],
  ['one of them is longer', [6, 6, 7], ['n2', 'n3'], 5, [6, 6]],
  ['the survivor has no copy', [null, 2, 2], ['n2', 'n3'], 5, [0, 1]],
  ['the survivor has every record', [11, 11, 6], ['n2', 'n3'], 5, null],
  ['two survivors can fail over', [6, 6, 11], ['n3'], 5, null],
  ['one of two replicas can fail over', [6, 11], ['n2'], 5, null],
  ['no replica survives', [6, 11], ['n1', 'n2'], 5, null],
  ['the Raft majority is lost too', [6, 11, 11], ['n2', 'n3'], 3, null],
])('%s', (_, lengths, down, nodes, discarded) => {
  const groups = [Array.from({ length: nodes }, (__, at) => `n${at + 1}`)];

  const blocked = blockedSegmentOf(segmentWith(lengths), { down, groups });

  const offsets = blocked?.offsets.flatMap(({ first, last }) => [first - START, last - START]);
  expect(offsets?.map(Number) ?? null).toEqual(discarded);
});
