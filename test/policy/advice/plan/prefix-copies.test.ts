import { expect, test } from 'vitest';
import type { SegmentDiagnosis } from '../../../../src/policy/segment/assess/diagnose-segment.js';
import type { CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';
import { prefixSegmentOf } from '../../../../src/policy/advice/plan/prefix-copies.js';

const holding = (records: number, fenced: boolean) =>
  ({
    status: 'ok',
    fenced,
    records,
    digest: `${records}`,
    firstOffset: 0n,
    gaps: [],
    files: [{ valid: records * 50 }],
  }) as unknown as CopyHolding;

const diagnosis = (state: string) =>
  ({
    segment: 'orders-r0-s0',
    control: { state },
    copies: [
      { node: 'long', need: 'nothing', state: 'good', status: 'ok' },
      { node: 'short', need: 'repair', state: 'behind', status: 'ok' },
    ],
    lost: [],
    unowned: [],
    conflictRecords: 0n,
  }) as unknown as SegmentDiagnosis;

test.each([
  ['active', 'neither', true],
  ['active', 'short', false],
  ['active', 'long', false],
  ['sealed', 'short', true],
  ['sealed', 'long', true],
])(
  'a short copy of a segment that is %s, with a fence on %s, needs only bytes: %s',
  (state, fenced, isPrefix) => {
    const holdings = new Map([
      ['long', holding(8, fenced === 'long')],
      ['short', holding(5, fenced === 'short')],
    ]);
    expect(prefixSegmentOf(diagnosis(state), holdings, ['long', 'short'])?.targets).toEqual(
      isPrefix ? [{ node: 'short', exists: true, missingRecords: 3n }] : undefined,
    );
  },
);
