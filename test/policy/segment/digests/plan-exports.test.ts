import { expect, test } from 'vitest';
import { sumOf } from '../../../../src/basics/lists.js';
import { previewRepairFromDigests } from '../../../../src/policy/segment/digests/preview-from-digests.js';
import type { ExportSource } from '../../../../src/policy/segment/digests/plan-exports.js';
import type { RepairPreview } from '../../../../src/policy/segment/assess/repair-preview.js';
import {
  NO_MARKERS,
  segmentTargetOf,
} from '../../../../src/policy/segment/model/assessment-request.js';

const seal = { startOffset: 0n, endOffset: 30n, byteSize: 1500n, lost: [] };

/** A copy with one intact file. Each part is [first offset, last offset, digest]. */
function copy(node: string, ...parts: [number, number, string][]): ExportSource {
  const ranges = parts.map(([first, last, sha256]) => {
    const records = last - first + 1;
    return { first: BigInt(first), last: BigInt(last), records, bytes: 50 * records, sha256 };
  });
  return {
    node,
    role: 'replica',
    root: null,
    directory: node,
    doubtful: [],
    ranges,
    ...chainOf(sumOf(ranges, ({ records }) => records)),
  };
}

function chainOf(records: number): Pick<ExportSource, 'holding' | 'scanned'> {
  const bytes = 50 * records;
  const file = { baseOffset: 0n, records };
  const sizes = {
    sizeBytes: bytes,
    validBytes: bytes,
    logicalBytes: bytes,
    bytesBelowEnd: bytes,
    logicalBytesBelowEnd: bytes,
  };
  return {
    holding: {
      status: 'ok',
      fenced: true,
      records,
      bytes,
      firstOffset: 0n,
      nextOffset: BigInt(records),
      gaps: [],
      digest: '',
      trailing: 0,
      files: [{ ...file, size: bytes, valid: bytes, md5: '' }],
    },
    scanned: [
      {
        ...file,
        ...sizes,
        name: '0.log',
        recordsBelowEnd: records,
        format: 'record',
        classification: 'clean',
        framesBeyond: 0,
      },
    ],
  };
}

function preview(...sources: ExportSource[]): RepairPreview {
  const copies = sources.map((content) => ({
    ...NO_MARKERS,
    node: content.node,
    skipped: null,
    refusal: null,
    content,
  }));
  return previewRepairFromDigests(copies, { ...segmentTargetOf(null, [], []), seal });
}

function describeExports(...copies: ExportSource[]): string[] {
  return preview(...copies).pieces.map(({ for: node, from, reason, firstOffset, lastOffset }) => {
    return `${node} ${reason} ${firstOffset}-${lastOffset} from ${from}`;
  });
}

const complete = copy('n1', [0, 9, 'a'], [10, 19, 'b'], [20, 29, 'c']);

test('exports both missing and divergent ranges for a short copy', () => {
  expect(describeExports(complete, copy('n2', [0, 9, 'a'], [10, 19, 'other']))).toEqual([
    'n2 missing 20-29 from n1',
    'n2 differs 10-19 from n1',
  ]);
});

test('does not infer divergence from a partial digest range', () => {
  const short = copy('n2', [0, 9, 'a'], [10, 14, 'some']);
  expect(describeExports(complete, short)).toEqual(['n2 missing 15-29 from n1']);
});

test('compares the digests of two equally short copies', () => {
  const copies = [complete, copy('n2', [0, 4, 'some']), copy('n3', [0, 4, 'other'])];
  expect(describeExports(...copies)).toEqual([
    'n2 missing 5-29 from n1',
    'n3 missing 5-29 from n1',
    'n3 differs 0-4 from n2',
  ]);
});

test('does not infer divergence from possibly embedded frames', () => {
  const unsure = {
    ...copy('n2', [0, 29, 'other']),
    ...chainOf(2),
    doubtful: [{ first: 3n, last: 4n }],
  };
  expect(describeExports(copy('n1', [0, 29, 'a']), unsure)).toEqual(['n2 missing 3-4 from n1']);
});

test('reports no conflict for differences past the sealed length', () => {
  const copies = ['b', 'other'].map((digest, n) => copy(`n${n}`, [0, 29, 'a'], [30, 34, digest]));
  expect(preview(...copies)).toMatchObject({ conflictRecords: 0n, notKnown: [], pieces: [] });
});

test('reports unknown if differing digests span the sealed end', () => {
  const copies = ['b', 'other'].map((digest, n) => copy(`n${n}`, [0, 19, 'a'], [20, 34, digest]));
  const notKnown = ['same_records', 'byte_size'].map((what) => ({ what, first: 20n, last: 29n }));
  expect(preview(...copies)).toMatchObject({ conflictRecords: 0n, notKnown });
});
