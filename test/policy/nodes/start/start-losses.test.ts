import { expect, test } from 'vitest';
import type {
  CopyDiagnosis,
  SegmentDiagnosis,
} from '../../../../src/policy/segment/assess/diagnose-segment.js';
import { startLosses, withoutIgnored } from '../../../../src/policy/nodes/start/start-losses.js';
import { probedFiles, type ProbedCopy } from '../../../helpers/clusters/probes.js';
import {
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

/**
 * `records` has one letter for each offset: `r` is readable and `.` is lost. `u` follows corruption,
 * `d` follows a torn tail that a start discards, and `?` may be embedded in a corrupt value.
 */
type Copy =
  string | (Partial<Pick<CopyDiagnosis, 'need' | 'state' | 'swept'>> & { records: string });

function copyOf(given: Copy, at: number): CopyDiagnosis {
  const { records, ...rest } = typeof given === 'string' ? { records: given } : given;
  const ranges = (pattern: RegExp) =>
    [...records.matchAll(pattern)].map(({ 0: run, index }) => ({
      range: { first: BigInt(index), last: BigInt(index + run.length - 1) },
      kind: { discarded: run.startsWith('d'), doubtful: run.startsWith('?') },
    }));
  return {
    node: `n${at + 1}`,
    status: null,
    need: 'keep',
    state: 'damaged',
    swept: false,
    reason: null,
    records: null,
    unfinished: null,
    directory: null,
    from: [],
    orphanedFence: false,
    keepsRot: false,
    readable: ranges(/r+/g).map(({ range }) => range),
    behindDamage: ranges(/u+|d+|\?+/g).map(({ range, kind }) => ({ ...range, ...kind })),
    ...rest,
  };
}

interface Segment extends Partial<Pick<SegmentDiagnosis, 'primary' | 'control' | 'unsure'>> {
  readonly converges?: boolean;
}

const UNSEALED: Omit<SegmentDiagnosis, 'copies'> = {
  segment: 's',
  primary: 'n1',
  control: null,
  verdict: 'damaged',
  conflictRecords: 0n,
  lost: [],
  unsure: [],
  differing: [],
  notKnown: [],
  atRisk: [],
  unowned: [],
};
const sealedAt = (length: bigint): Segment => ({
  primary: null,
  control: { state: 'sealed', startOffset: 0n, length, byteSize: 0n },
});
const NO_PRIMARY: Segment = { primary: null };
const CONVERGES: Segment = { converges: true };
const UNSURE: Segment = { unsure: [{ first: 1n, last: 1n }] };
const stray = (records: string): Copy => ({ records, swept: true });

test.each<[string, Copy[], Segment, string[]]>([
  ['nothing of equal copies', ['rrr', 'rrr'], {}, []],
  ['nothing of a shorter follower', ['rrr', 'r'], {}, []],
  ['the records that only followers have', ['r', 'rrr', 'rr'], {}, ['n2 1-2', 'n3 1-1']],
  ['the same, whichever node is the primary', ['rrr', 'r'], { primary: 'n2' }, ['n1 1-2']],
  ["a follower's records after corruption", ['r', 'r.uu'], {}, ['n2 2-3']],
  ['the records after a torn tail', ['r.dd'], {}, ['n1 2-3']],
  ['nothing that the primary keeps after corruption', ['r.uu', 'r.uu'], {}, []],
  ['records that the primary may only have embedded', ['r.??', 'r.uu'], {}, ['n2 2-3']],
  [
    'nothing of the followers of an unknown primary',
    [{ records: '', state: 'unknown' }, 'rr'],
    {},
    [],
  ],
  ['only what no replica keeps, without a primary', ['r.dd', 'rrr'], NO_PRIMARY, ['n1 3-3']],
  ['the records that only a stray copy has', ['r', stray('rrr')], NO_PRIMARY, ['n2 1-2']],
  ['nothing that a repair makes readable', [{ records: 'r.dd', need: 'repair' }], {}, []],
  ['what an uncertain repair may leave', [{ records: 'r.dd', need: 'repair' }], UNSURE, ['n1 2-3']],
  ['nothing that settling removes', [{ records: 'r.dd', need: 'settle' }], UNSURE, []],
  ['only records within the seal', ['r.ddd'], sealedAt(4n), ['n1 2-3']],
  [
    'nothing of a converging sealed segment',
    ['r', stray('rr')],
    { ...sealedAt(2n), ...CONVERGES },
    [],
  ],
  [
    'only what follows the end of converging replicas',
    ['r', 'r.dd', stray('rrrrr')],
    CONVERGES,
    ['n3 4-4'],
  ],
])('a start loses %s', (_, copies, { converges, ...facts }, expected) => {
  const segment: SegmentDiagnosis = { ...UNSEALED, ...facts, copies: copies.map(copyOf) };
  const losses = startLosses([segment], new Set(converges ? [segment] : []));
  expect(
    losses.map(({ segment, node, first, last }) => `${segment} ${node} ${first}-${last}`),
  ).toEqual(expected.map((loss) => `s ${loss}`));
});

const RENAMED = { base: 3n, end: 9n, time: 1 };

// The active segment starts at offset 3.
test.each<[string, ProbedCopy, ProbedCopy[], boolean]>([
  ['may be the only active copy', RENAMED, [], true],
  ['continues an active copy', RENAMED, [{ end: 8n, time: 1 }], true],
  ['ends with the longest active copy', RENAMED, [{ end: 8n }, { end: 9n, time: 1 }], false],
  ['has another first record', RENAMED, [{ end: 8n, time: 2 }], false],
  ['starts like a sealed segment', { ...RENAMED, base: 0n }, [], false],
  ['may be the later files of a missing copy', { ...RENAMED, base: 5n }, [], true],
  [
    "may continue a peer's copy",
    { ...RENAMED, base: 5n },
    [{ node: 'b', base: 3n, end: 8n, time: 2 }],
    true,
  ],
  ["starts after the node's own copy", { ...RENAMED, base: 5n }, [{ base: 3n, end: 4n }], false],
  ['starts later, outside the replica set', { ...RENAMED, node: 'b', base: 5n }, [], false],
  ['may be the later files of an emptied copy', { ...RENAMED, base: 5n }, [{}], true],
  ['is unreadable', {}, [{ end: 9n, time: 1 }], true],
  ['is beside an unreadable copy', RENAMED, [{}], true],
])('a directory without a segment name that %s', (_, directory, replicas, isLoss) => {
  const snapshot = snapshotOf(topicJson('t', [sealedJson(0), activeJson(1, { start_offset: 3 })]));
  const files = probedFiles([
    { ...directory, segment: 'broken' },
    ...replicas.map((copy) => ({ ...copy, segment: 't-r0-s1' })),
  ]);
  const losses = ['t-r0-s0', 'broken'].map((segment) => ({
    segment,
    node: 'a',
    first: 3n,
    last: 8n,
  }));
  expect(withoutIgnored(losses, snapshot, files)).toEqual(losses.slice(0, isLoss ? 2 : 1));
});

test('warns if one directory of that name may continue one active segment', () => {
  const snapshot = snapshotOf(
    topicJson('t', [activeJson(1, { start_offset: 3 })]),
    topicJson('u', [activeJson(1, { start_offset: 20 })]),
  );
  const files = probedFiles([
    { ...RENAMED, segment: 'broken' },
    { segment: 'broken', node: 'b', base: 0n },
  ]);
  const losses = [{ segment: 'broken', node: 'a', first: 3n, last: 8n }];
  expect(withoutIgnored(losses, snapshot, files)).toEqual(losses);
  expect(withoutIgnored(losses, null, files)).toEqual([]);
});
