import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  ComparisonTally,
  type CompareSummary,
} from '../../../../src/policy/segment/model/compare-summary.js';
import {
  COMPARE_VERDICTS,
  segmentVerdictOf,
  nodesOffSeal,
  type ControlFacts,
  type SegmentCopies,
} from '../../../../src/policy/segment/model/compare-verdict.js';
import {
  unmeasured,
  type CopyHolding,
  type MeasuredHolding,
  type SegmentGap,
} from '../../../../src/policy/segment/model/copy-holding.js';

const BYTES = 41;

function copyWith(records: number, changes: Partial<MeasuredHolding> = {}): CopyHolding {
  const bytes = records * BYTES;
  const digest = `records 1 to ${records}`;
  const file = { baseOffset: 0n, size: bytes, md5: digest, records, valid: bytes };
  return {
    status: 'ok',
    fenced: false,
    records,
    bytes,
    firstOffset: 0n,
    nextOffset: BigInt(records),
    gaps: [],
    digest,
    trailing: 0,
    files: [file],
    ...changes,
  };
}

const missing = unmeasured('missing');
const unreadable = unmeasured('unreadable');
const empty = copyWith(0, { status: 'empty', digest: 'none', files: [] });
const torn = copyWith(3, { status: 'torn', trailing: 7 });
const active: ControlFacts = { state: 'active', startOffset: 0n, length: null, byteSize: null };
const sealed = (length: number): ControlFacts => ({
  state: 'sealed',
  startOffset: 0n,
  length: BigInt(length),
  byteSize: BigInt(length * BYTES),
});

/** Copies by node: a, b, c… */
function segment(
  control: ControlFacts | null,
  copies: readonly CopyHolding[],
  unlisted = false,
): SegmentCopies {
  const named = copies.map((copy, at): [string, CopyHolding] => ['abcdef'.charAt(at), copy]);
  return { control, unlisted, copies: new Map(named) };
}

const verdictOf = (...of: Parameters<typeof segment>): [string, string] => {
  const { verdict, nodes } = segmentVerdictOf({ ...segment(...of), differs: [] });
  return [verdict, nodes.join('')];
};

const otherFiles = (records: number): CopyHolding => {
  const copy = copyWith(records);
  return { ...copy, files: copy.files.map((file) => ({ ...file, md5: 'with a blank tail' })) };
};

const gap: SegmentGap = {
  segment: 'events-r0-s0',
  kind: 'missing',
  first: 1n,
  last: 7n,
  after: '0.log',
  before: '8.log',
};
/** Three records, with a gap after the first. */
const withGap = copyWith(3, { nextOffset: 10n, gaps: [gap] });
/** The record count is correct because an overlap cancels out the gap. */
const withGapAndOverlap = copyWith(3, { gaps: [gap, { ...gap, kind: 'overlap' }] });
const shifted = copyWith(3, { firstOffset: 5n, nextOffset: 8n });

describe('segment verdicts in order of precedence', () => {
  const other = copyWith(3, { digest: 'other records' });
  const garbage = copyWith(3, { trailing: 1 });
  test.each<[string, string, ControlFacts | null, CopyHolding[]]>([
    ['damaged', 'b', sealed(3), [copyWith(3), torn, missing]],
    ['damaged', 'a', sealed(3), [copyWith(3, { status: 'bad_index' }), copyWith(3)]],
    ['damaged', 'c', null, [copyWith(3), missing, unreadable]],
    ['trailing_garbage', 'b', sealed(3), [copyWith(3), garbage, missing]],
    ['missing', 'c', sealed(3), [copyWith(3), empty, missing]],
    ['missing', 'ab', sealed(3), [missing, missing]],
    ['empty', 'b', sealed(3), [copyWith(2), empty, copyWith(3)]],
    ['lagging', 'c', sealed(3), [copyWith(3), copyWith(3), copyWith(2)]],
    ['lagging', 'c', sealed(2), [copyWith(3), copyWith(3), copyWith(2)]],
    ['lagging', 'ab', active, [copyWith(3), copyWith(2)]],
    ['length_mismatch', 'ab', sealed(2), [copyWith(3), other]],
    ['length_mismatch', 'ab', sealed(3), [withGap, withGap]],
    ['length_mismatch', 'b', sealed(3), [copyWith(3), shifted]],
    ['length_mismatch', 'a', sealed(3), [withGapAndOverlap, copyWith(3)]],
    ['content', 'ab', active, [copyWith(3), shifted]],
    ['content', 'b', null, [copyWith(3), withGap, copyWith(3)]],
    ['content', 'b', sealed(3), [copyWith(3), other, copyWith(3)]],
    ['content', 'ab', null, [copyWith(3), other]],
    ['benign', 'c', sealed(3), [copyWith(3), copyWith(3), otherFiles(3)]],
    ['identical', '', sealed(3), [copyWith(3), copyWith(3)]],
    ['identical', '', active, [copyWith(3), copyWith(3)]],
    ['identical', '', sealed(0), [copyWith(0), copyWith(0)]],
  ])('reports %s for nodes %j', (verdict, nodes, control, copies) => {
    expect(verdictOf(control, copies)).toEqual([verdict, nodes]);
  });

  test.each([active, sealed(0), null])(
    'treats a missing copy as benign if no records exist or are expected',
    (control) => {
      expect(verdictOf(control, [copyWith(0), missing, empty])).toEqual(['benign', 'b']);
    },
  );

  test('reports a missing copy if the seal or another copy has records', () => {
    expect(verdictOf(sealed(1), [copyWith(0), missing])).toEqual(['missing', 'b']);
    expect(verdictOf(active, [copyWith(1), missing])).toEqual(['missing', 'b']);
  });

  test('reports an unlisted segment as extra only if every node has it', () => {
    expect(verdictOf(null, [copyWith(1), copyWith(2)], true)).toEqual(['extra', 'ab']);
    expect(verdictOf(null, [copyWith(1), missing], true)).toEqual(['missing', 'b']);
  });
});

test('lists the nodes outside the largest group, or all nodes on a tie', async () => {
  const counts = fc.array(fc.nat(3), { minLength: 2, maxLength: 6 });
  await fc.assert(
    fc.property(counts, (records) => {
      const [verdict, nodes] = verdictOf(
        active,
        records.map((count) => copyWith(count)),
      );
      const sizeOf = (count: number) => records.filter((other) => other === count).length;
      const largest = Math.max(...records.map(sizeOf));
      const leaders = new Set(records.filter((count) => sizeOf(count) === largest));
      const expected = records
        .map((count, at) => (leaders.size === 1 && leaders.has(count) ? '' : 'abcdef'.charAt(at)))
        .join('');
      const agree = new Set(records).size === 1;
      expect([verdict, nodes]).toEqual(agree ? ['identical', ''] : ['lagging', expected]);
    }),
  );
});

test('flags copies whose offsets do not match the seal', () => {
  const copies = [copyWith(3), withGap, shifted, withGapAndOverlap];
  expect(nodesOffSeal(segment(sealed(3), copies))).toEqual(['b', 'c', 'd']);
});

test('flags out-of-sequence records in sealed and active segments', () => {
  const [file] = copyWith(3).files;
  const misplaced = copyWith(3, { files: [{ ...file!, firstOutOfSequencePosition: BYTES }] });
  for (const control of [sealed(3), active]) {
    expect(nodesOffSeal(segment(control, [copyWith(3), misplaced]))).toEqual(['b']);
  }
  expect(nodesOffSeal(segment(null, [misplaced]))).toEqual([]);
});

test('flags count and size mismatches with the seal, skipping unreadable copies', () => {
  const larger = copyWith(3, { bytes: 3 * BYTES + 1 });
  const copies = [copyWith(3), copyWith(2), larger, missing, unreadable];
  expect(nodesOffSeal(segment(sealed(3), copies))).toEqual(['b', 'c', 'd']);
  expect(nodesOffSeal(segment(sealed(0), [missing]))).toEqual([]);
  expect(nodesOffSeal(segment(active, copies))).toEqual([]);
});

describe('the summary', () => {
  const summarise = (
    segments: readonly SegmentCopies[],
    options: { metadata?: boolean; complete?: boolean; notSupplied?: string[] } = {},
  ): CompareSummary => {
    const { metadata = true, complete = true, notSupplied = [] } = options;
    const tally = new ComparisonTally(metadata);
    for (const one of segments) {
      tally.add({
        ...one,
        ...segmentVerdictOf({ ...one, differs: [] }),
        offSeal: nodesOffSeal(one),
        notSupplied,
        seal: null,
        segment: 'a-r0-s0',
        stray: [],
        differs: [],
        unfinished: new Map(),
      });
    }
    return tally.summary(complete);
  };
  const good = segment(sealed(3), [copyWith(3), copyWith(3)]);

  test('passes for identical copies', () => {
    expect(summarise([good])).toMatchObject({
      segments: 1,
      wholeFile: 'same',
      content: 'same',
      control: 'ok',
      passed: true,
    });
  });

  test('passes if the files differ but the records match', () => {
    const benign = segment(sealed(3), [copyWith(3), otherFiles(3)]);
    const none = segment(active, [copyWith(0), missing]);
    for (const one of [benign, none]) {
      expect(summarise([good, one])).toMatchObject({
        wholeFile: 'differs',
        content: 'same',
        passed: true,
      });
    }
  });

  test('fails if every copy has the same gap', () => {
    for (const control of [sealed(3), active]) {
      expect(summarise([segment(control, [withGap, withGap])])).toMatchObject({
        gaps: 2,
        passed: false,
      });
    }
  });

  test('fails if there is nothing to compare', () => {
    expect(summarise([])).toMatchObject({ wholeFile: null, content: null, passed: false });
    const single = segment(sealed(3), [copyWith(3)]);
    expect(summarise([single])).toMatchObject({ content: null, control: 'ok', passed: false });
    expect(summarise([single, good]).passed).toBe(true);
  });

  test('fails without metadata', () => {
    const blind = segment(null, [copyWith(3), copyWith(3)]);
    expect(summarise([blind], { metadata: false })).toMatchObject({
      content: 'same',
      control: 'unavailable',
      passed: false,
    });
  });

  test('fails if the input is incomplete', () => {
    expect(summarise([good], { complete: false }).passed).toBe(false);
    expect(summarise([good], { notSupplied: ['malachi@n3'] }).passed).toBe(false);
  });

  test('reports a mismatch for identical copies that differ from the sealed size', () => {
    const larger = copyWith(3, { bytes: 3 * BYTES + 1 });
    expect(summarise([segment(sealed(3), [larger, larger])])).toMatchObject({
      content: 'same',
      control: 'mismatch',
      passed: false,
    });
  });

  test('never treats unreadable copies as equal', () => {
    const blind = segment(active, [unreadable, unreadable]);
    expect(summarise([blind])).toMatchObject({
      wholeFile: 'differs',
      content: 'differs',
      passed: false,
    });
  });

  test('counts every verdict', () => {
    const { verdicts } = summarise([good, segment(sealed(2), [copyWith(3), copyWith(3)])]);
    expect(Object.keys(verdicts)).toEqual([...COMPARE_VERDICTS]);
    expect(verdicts).toMatchObject({ identical: 1, length_mismatch: 1, damaged: 0 });
  });
});
