/* Readings of one segment, for the tests of decisions. Every record has 10 bytes. */
import type { ComparedFacts } from '../../../src/policy/segment/assess/copy-state.js';
import {
  EMPTY_REPAIR_PREVIEW,
  type CopyRepairPreview,
  type RepairPreview,
} from '../../../src/policy/segment/assess/repair-preview.js';
import type { SegmentReading } from '../../../src/policy/segment/assess/running-copies.js';
import type {
  CopyHolding,
  MeasuredHolding,
} from '../../../src/policy/segment/model/copy-holding.js';

/** An intact copy in one file. */
export function holdingOf(
  start: number,
  end: number,
  rest: Partial<MeasuredHolding> = {},
): MeasuredHolding {
  const records = end - start;
  const bytes = 10 * records;
  const file = { baseOffset: BigInt(start), size: bytes, valid: bytes, records, md5: '' };
  const offsets = { firstOffset: BigInt(start), nextOffset: BigInt(end), gaps: [] };
  return {
    status: 'ok',
    fenced: false,
    records,
    bytes,
    digest: '',
    trailing: 0,
    files: [file],
    ...offsets,
    ...rest,
  };
}

export function copyPreviewOf(rest: Partial<CopyRepairPreview> = {}): CopyRepairPreview {
  const offsets = { intact: [], expected: [], unverified: [] };
  return {
    outcome: 'whole',
    isDiverged: false,
    from: [],
    directory: null,
    reason: null,
    ...offsets,
    ...rest,
  };
}

/** By default, the active segment t-r0-s1, which starts at offset 10 and has the primary a. */
export function readingOf(
  copies: Readonly<Record<string, CopyHolding>>,
  facts: Partial<ComparedFacts> = {},
  preview: Partial<RepairPreview> = {},
): SegmentReading {
  return {
    facts: {
      segment: 't-r0-s1',
      control: { state: 'active', startOffset: 10n, length: null, byteSize: null },
      verdict: 'identical',
      primary: 'a',
      copies: new Map(Object.entries(copies)),
      strays: new Map(),
      unfinished: new Map(),
      notSupplied: [],
      offSeal: [],
      nodes: [],
      stray: [],
      differs: [],
      seal: null,
      unlisted: false,
      unowned: null,
      ...facts,
    },
    preview: { ...EMPTY_REPAIR_PREVIEW, ...preview },
  };
}
