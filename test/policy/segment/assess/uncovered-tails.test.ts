import { describe, expect, test } from 'vitest';
import { rangeOf, type CopyRange } from '../../../../src/policy/segment/assess/copy-range.js';
import {
  hasRecordsFrom,
  mayBeExpiredTail,
  withUncoveredTails,
} from '../../../../src/policy/segment/assess/uncovered-tails.js';
import {
  NO_MARKERS,
  type AssessmentRequest,
} from '../../../../src/policy/segment/model/assessment-request.js';
import { NO_RECONSTRUCTION } from '../../../../src/policy/segment/model/reconstructed-record.js';
import {
  asInventory,
  readPatterns,
  rejecting,
  withReconstructed,
  type Segment,
} from '../../../helpers/clusters/tail-logs.js';

test.each([
  ['a frame after the end', 6n, 0, 1, 3, true, true],
  ['frames up to the end', 5n, 0, 3, 3, false, false],
  ['other bytes on a minority', 4n, 90, 1, 3, false, false],
  ['other bytes on half of the replicas', 4n, 90, 1, 2, false, false],
  ['other bytes on a majority', 4n, 90, 2, 3, false, true],
  ['other bytes that the records account for', 4n, 90, 2, 3, true, false],
])(
  'decides whether a tail has further records: %s',
  (_, end, unidentifiedBytes, count, replicas, isAccountedFor, expected) => {
    const frames = { end, position: 0, unidentifiedBytes };
    expect(hasRecordsFrom(5n, frames, { count, replicas }, () => isAccountedFor)).toBe(expected);
  },
);

const REUSED = [{ name: 't-r0-s0', startOffset: 0n, replicaSet: ['n1'], byteSize: 9n }];

test.each([
  ['a reused name', false, REUSED, 1, true],
  ['a new name', false, [], 1, false],
  ['an intact record', true, REUSED, 1, false],
  ['a majority', false, REUSED, 2, false],
])('decides whether a tail may have expired: %s', (_, hasRecord, earlier, count, expected) => {
  expect(mayBeExpiredTail(hasRecord, earlier, { count, replicas: 3 })).toBe(expected);
});

type Options = Partial<AssessmentRequest>;

const ACTIVE: AssessmentRequest = {
  seal: null,
  activeFrom: 0n,
  absent: [],
  without: [],
  unread: [],
  prefer: null,
  reconstruction: NO_RECONSTRUCTION,
};

function rangesOf({ evidence }: Segment, request: AssessmentRequest) {
  return evidence.outline.sources.flatMap(({ role }, source) =>
    role === 'donor' ? [] : [rangeOf(evidence, { ...NO_MARKERS, exists: true, source }, request)],
  );
}

/** One word for each replica: whose tail has records that the repair would drop. `?` marks a tail that may diverge. */
function tailsIn(ranges: readonly (CopyRange | null)[]): string {
  const words = ranges.map((range) => {
    if (!range?.damage) return '-';
    const { isOfDonor, mayDiverge } = range.damage;
    return `${isOfDonor ? 'donor' : 'own'}${mayDiverge ? '?' : ''}`;
  });
  return words.join(' ');
}

function uncoveredTails(segment: Segment, options: Options = {}): string {
  const request = { ...ACTIVE, ...options };
  const { evidence, spans } = segment;
  return tailsIn(withUncoveredTails(rangesOf(segment, request), spans, evidence, request));
}

describe("a replica's tail", () => {
  test.each<[string, string, string, Options?]>([
    ['is intact', '... .. ...', '- - -'],
    ['is a torn write', '...t ... ...', '- - -'],
    ['is any corruption of a longest copy', '...? ... ...', 'own - -'],
    ['has frames that a longer copy covers', '..ff .... ....', '- - -'],
    ['has a frame after the longest copy', '..fff .... ....', 'own - -'],
    ['has such a frame, but a destroyed one hides it', '..f?f .... ....', '- - -'],
    ['has such a frame, and the last chosen record is too corrupt', '..fxf .... ....', 'own? - -'],
    ['has such a frame, and is of another history', '.... ../fff ....', '- own? -'],
    ['is destroyed on a minority', '..??? .... ....', '- - -'],
    ['is destroyed on a majority', '..??? ..??? ....', 'own? own? -'],
    ['is destroyed on a majority, but a longer copy covers it', '..?? ..?? ....', '- - -'],
    ['is destroyed, and a peer has lost its files', '..??? - ....', 'own? - -'],
    ['is destroyed, and a peer has a torn write', '..??? ...t ....', '- - -'],
    ['is destroyed, and a peer has an empty file', '..??? _ ....', '- - -'],
    ['is destroyed, and a peer is absent', '..??? ....', '- -', { replicas: 3 }],
    ['is destroyed, and a peer is lost', '..??? ....', 'own? -', { replicas: 3, lost: ['n9'] }],
    [
      'is destroyed, and the lost peer may be the donor',
      '..??? .... donor:....',
      '- -',
      { replicas: 3, lost: ['n9'] },
    ],
    // A known limit: two of three replicas may have had a fifth record, but the donor does not count as one of them.
    [
      'is destroyed, and so is that of the lost peer as a donor',
      '..??? .... donor:..???',
      '- -',
      { replicas: 3, lost: ['n9'] },
    ],
    ['is destroyed on two of five replicas', '..??? ..??? ....', '- - -', { replicas: 5 }],
    ['is all of a copy', '. /fff .', '- own? -'],
    ['is all of a copy, under a reused name', '. /fff .', '- - -', { earlier: REUSED }],
    [
      'is all of most copies, under a reused name',
      '. /fff /fff',
      '- own? own?',
      { earlier: REUSED },
    ],
    [
      'agrees with the chosen record, under a reused name',
      '. fff .',
      '- own -',
      { earlier: REUSED },
    ],
    [
      'follows an intact record, under a reused name',
      '.. ./fff ..',
      '- own? -',
      { earlier: REUSED },
    ],
    [
      'is in a sealed segment, whose seal gives the end',
      '..fff .... ....',
      '- - -',
      { activeFrom: null, seal: { startOffset: 0n, endOffset: 4n, byteSize: 0n, lost: [] } },
    ],
    ['follows a missing record, without metadata', '.?|f .', 'own -', { activeFrom: null }],
    ['is in a shorter copy, without metadata', '..fff ....', 'own -', { activeFrom: null }],
  ])('%s: %s', (_, copies, expected, options?) => {
    expect(uncoveredTails(readPatterns(copies), options)).toBe(expected);
  });

  test('is left as it is without metadata and without an intact record', () => {
    expect(uncoveredTails(readPatterns('ff'), { activeFrom: null })).toBe('own');
  });

  test('cannot show its history in an inventory', () => {
    expect(uncoveredTails(asInventory(readPatterns('..fff .... ....')))).toBe('own? - -');
  });

  test('is ignored in a rejected history', () => {
    expect(uncoveredTails(rejecting(1, 2n, readPatterns('..??? ../fff ....')))).toBe('- - -');
  });

  test('counts a missing copy as an unknown end', () => {
    const segment = readPatterns('..??? ....');
    const missing = rangeOf(
      segment.evidence,
      { ...NO_MARKERS, exists: false, source: null },
      ACTIVE,
    );
    const ranges = [...rangesOf(segment, ACTIVE), missing];
    expect(tailsIn(withUncoveredTails(ranges, segment.spans, segment.evidence, ACTIVE))).toBe(
      'own? - -',
    );
  });

  test.each([
    ['records', { bytes: null }],
    ['batches', { bytes: null, end: 5n }],
  ])('of %s has no size, and only the end that batches declare', (encoding, expected) => {
    const segment = readPatterns(`... donor:${encoding}:..fgg`);
    const ranges = withUncoveredTails(
      rangesOf(segment, ACTIVE),
      segment.spans,
      segment.evidence,
      ACTIVE,
    );
    expect(ranges[0]?.damage).toEqual({ ...expected, isOfDonor: true });
  });
});

describe("a donor's tail", () => {
  test.each<[string, string, string, Options?]>([
    ['is intact', '..f donor:....', '-'],
    ['is a torn write', '... donor:...t', '-'],
    ['has a frame after the end', '... ... donor:...f', 'donor donor'],
    ['has only frames that the replicas have', '.... donor:..ff', '-'],
    ['agrees with the last chosen record', '.... donor:..fff', 'donor'],
    ['may disagree with the last chosen record', '.... donor:..fxf', 'donor?'],
    ['follows a record of another history', '... donor:../.f', '-'],
    ['yields to the tail of the copy itself', '..fff .... donor:....f', 'own donor'],
    ['is taken from the first donor that has one', '... donor:... donor:...f donor:..xf', 'donor'],
    ['is all of the donor', '- donor:ff', 'donor'],
    ['is all of the donor, under a reused name', '- donor:ff', '-', { earlier: REUSED }],
    [
      'is all of the donor, and agrees under a reused name',
      '. donor:ff',
      'donor',
      { earlier: REUSED },
    ],
    ['is destroyed, and the replica ends intact there', '... donor:...??', '-'],
    ['is destroyed, and the replica lacks its intact records', '.. donor:...??', 'donor'],
    ['is destroyed in two equal donors', '.. donor:...?? donor:...??', 'donor'],
    ['is destroyed, and another donor ends intact there', '.. donor:...?? donor:...', '-'],
    [
      'is destroyed, and one replica of three is corrupt there',
      '...? ... ... donor:...??',
      'own - -',
    ],
    ['is destroyed, and most replicas are corrupt', '..? ..? ... donor:...??', 'donor donor donor'],
    ['is destroyed, and only a corrupt replica reaches it', '...? .. .. donor:...??', 'own - -'],
    ['follows a record that no source has', '.?.. donor:.?|ffff', '-'],
    ['is ignored without metadata', '... donor:...f', '-', { activeFrom: null }],
  ])('%s: %s', (_, copies, expected, options?) => {
    expect(uncoveredTails(readPatterns(copies), options)).toBe(expected);
  });
});

// The first copy has grown over the reconstructed records, which cleared its `damage`.
test.each<[string, string, string, Options?]>([
  ['nothing remains', '..ff', '-'],
  ['a torn write remains', '..ft', '-'],
  ['a garbled record remains', '..fg', 'own?'],
  ['a garbled record remains, without metadata', '..fg', 'own?', { activeFrom: null }],
  [
    'a garbled record remains after a seal',
    '..fg',
    '-',
    { activeFrom: null, seal: { startOffset: 0n, endOffset: 3n, byteSize: 0n, lost: [] } },
  ],
  ['a copy without metadata has not grown', '..fg .', 'own? -', { activeFrom: null }],
])('after a reconstruction, %s: %s', (_, copies, expected, options?) => {
  const request = { ...ACTIVE, ...options };
  const segment = withReconstructed(readPatterns(copies));
  const end = segment.spans.at(-1)?.end ?? 0n;
  const ranges = rangesOf(segment, request).map((range, at) =>
    range && at === 0 ? { ...range, end, damage: null } : range,
  );
  expect(tailsIn(withUncoveredTails(ranges, segment.spans, segment.evidence, request))).toBe(
    expected,
  );
});

test.each([
  ['a tail that another source has covered', '..fff ....', 0, 4n],
  ['a copy that ends before the reconstructed record', '.fffg ...f', 0, 2n],
])('without metadata, does not judge %s again', (_, copies, source, end) => {
  const request = { ...ACTIVE, activeFrom: null };
  const read = readPatterns(copies);
  const { evidence, spans } = end === 4n ? read : withReconstructed(read);
  const range = rangeOf(evidence, { ...NO_MARKERS, exists: true, source }, request);
  const covered = range && { ...range, end, damage: null };
  expect(withUncoveredTails([covered, null], spans, evidence, request)).toEqual([covered, null]);
});

describe.each(['records', 'batches'])(
  'an intact copy covers the corrupt %s of its peers',
  (encoding) => {
    test.each([
      ['a majority has the same checksum', '..g ..g ...', '- - -'],
      ['a majority has another checksum', '..g ..g ../.', 'own? own? -'],
      ['a majority has another record with a flipped bit', '..f ..f ../.', 'own? own? -'],
      ['a majority has diverged before the end', '.g .g ./..', 'own? own? -'],
      ['a minority has another checksum', '../g ... ...', '- - -'],
      ['only one of two corrupt copies has another checksum', '../g ..g ...', '- - -'],
      ['a majority has a torn write of another history', '../t_ ../t_ ...', '- - -'],
    ])('and %s: %s', (_, copies, expected) => {
      const segment = readPatterns(copies.replaceAll(/\S+/g, `${encoding}:$&`));
      expect(uncoveredTails(segment)).toBe(expected);
    });
  },
);
