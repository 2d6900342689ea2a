import { expect, test } from 'vitest';
import { copyName } from '../../../src/control-plane/copy-key.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { evidenceOf } from '../../../src/policy/metadata/authorize.js';
import { MetadataCheck } from '../../../src/policy/metadata/check-metadata.js';
import type { ClusterFiles, CopyProbe } from '../../../src/policy/metadata/cluster-files.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import {
  findHiddenOverruns,
  hiddenOverrunText,
} from '../../../src/policy/metadata/hidden-overruns.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const [S0, S1, S2] = ['t-r0-s0', 't-r0-s1', 't-r0-s2'];
const snapshot = snapshotOf(topicJson('t', [activeJson(0)]));

/** One copy for each end, on n1, n2 and so on. `changes` applies to the last copy. */
function stored(
  segment: string,
  base: number,
  ends: number[],
  changes: ProbedCopy = {},
): ProbedCopy[] {
  return ends.map((end, at) => ({
    segment,
    node: `malachi@n${at + 1}`,
    base: BigInt(base),
    end: BigInt(end),
    bytes: BigInt(40 * (end - base)),
    time: 100_000,
    ...(at === ends.length - 1 && changes),
  }));
}

function found(copies: ProbedCopy[][], own: OwnState = { kind: 'absent' }, trusted: string[] = []) {
  const files = probedFiles(copies.flat());
  const evidence = evidenceOf({ snapshot, own }, files, trusted);
  return runToEnd(findHiddenOverruns(evidence, [...new Set(files.segments)])).map(copyName);
}

const OVERRUN = stored(S0, 0, [10, 10, 11]);
const NEXT = stored(S1, 10, [15, 15]);
const OLDER_NEXT = NEXT.map((copy) => ({ ...copy, time: 39_999 }));
const OTHER_TOPIC = [stored('u-r0-s0', 0, [5, 5, 6]), stored('u-r0-s1', 5, [6, 6])];
const onlyFences = (segment: string) =>
  ['malachi@n1', 'malachi@n2'].map((node) => ({ segment, node, bytes: 0n }));

test.each<[string, ProbedCopy[][], string]>([
  ['one record in the next segment', [OVERRUN, NEXT], S0],
  [
    'a corrupt record there',
    [stored(S0, 0, [10, 10, 10], { bytes: 440n, corrupt: 'tail' }), NEXT],
    S0,
  ],
  ['a corrupt first record', [stored(S0, 0, [10, 10, 11], { corrupt: 'first record' }), NEXT], S0],
  ["a producer's slow clock", [OVERRUN, OLDER_NEXT], S0],
  [
    'short peers and clocks that differ by a minute',
    [stored(S0, 0, [8, 9, 11]), stored(S1, 10, [15, 15], { time: 40_000 })],
    S0,
  ],
  ['only short peers', [stored(S0, 0, [8, 9, 11]), NEXT], S0],
  ['peers without a record', [onlyFences(S0), OVERRUN.slice(2), stored(S1, 0, [5, 5])], S0],
  ['a next segment without records', [OVERRUN, onlyFences(S1), stored(S2, 10, [15, 15])], S0],
  [
    'a next copy that has lost its first file',
    [OVERRUN, stored(S1, 10, [15, 15], { base: 13n })],
    S0,
  ],
  ['an unlisted segment', [stored(S1, 10, [15, 15, 16]), stored(S2, 15, [16, 16])], S1],
  ['a topic that an outdated snapshot lacks', [NEXT, ...OTHER_TOPIC], 'u-r0-s0'],
])('finds the overrun with %s', (_, copies, segment) => {
  expect(found(copies)).toEqual([`${segment}/malachi@n3`]);
});

test.each<[string, ProbedCopy[][]]>([
  ['copies that end at the next segment', [stored(S0, 0, [10, 10, 10]), NEXT]],
  ['a shorter copy', [stored(S0, 0, [10, 10, 7]), NEXT]],
  ['a blank tail', [stored(S0, 0, [10, 10, 10], { allocated: 4096n }), NEXT]],
  ['a lagging copy and an older next segment', [stored(S0, 0, [60, 60, 5]), OLDER_NEXT]],
  ['a majority beyond an older next segment', [stored(S0, 0, [60, 60, 10]), OLDER_NEXT]],
  ['no next segment', [OVERRUN]],
  ['a next segment that is presumed expired', [stored(S0, 0, [3, 11, 11]), stored(S1, 5, [9])]],
  ['a longer copy of another history', [stored(S0, 0, [10, 10, 30], { time: 1 }), NEXT]],
  ['a next segment that follows another history', [stored(S0, 0, [60, 60, 10], { time: 1 }), NEXT]],
  [
    'an old copy of the next name',
    [stored(S0, 0, [10, 10, 4]), stored(S1, 10, [15, 15], { base: 4n })],
  ],
  ['a topic that a current snapshot omits', OTHER_TOPIC],
])('finds nothing with %s', (_, copies) => {
  expect(found(copies)).toEqual([]);
});

const SEALED_S0 = sealedJson(0, { length: 10 });
const CURRENT = snapshotOf(topicJson('t', [SEALED_S0, activeJson(1, { start_offset: 10 })]));

test.each<[string, number, OwnState]>([
  ['a minority', 1, { kind: 'minority', snapshot: CURRENT }],
  ['a majority that lists every segment', 0, { kind: 'majority', snapshot: CURRENT }],
  ['a majority that is itself the old metadata', 1, { kind: 'majority', snapshot }],
  ['a majority that is as old as the snapshot', 1, { kind: 'majority', snapshot: { ...snapshot } }],
  [
    'an old majority that has the seal',
    0,
    { kind: 'majority', snapshot: snapshotOf(topicJson('t', [SEALED_S0])) },
  ],
])('with the Raft state of %s, the search finds %i', (_, expected, own) => {
  expect(found([OVERRUN, NEXT], own)).toHaveLength(expected);
});

test('--trust-metadata replaces the check', () => {
  expect(found([OVERRUN, NEXT], undefined, [S0])).toEqual([]);
});

test('if every copy overlaps the next segment, that segment must not be older', () => {
  const copies = stored(S0, 0, [13, 12, 11]);
  expect(found([copies, NEXT])).toHaveLength(3);
  expect(found([copies, OLDER_NEXT])).toEqual([]);
});

test("a newer segment proves that the snapshot is old only on a quorum of its own range's replicas", () => {
  const single = topicJson('u', [activeJson(0, { replica_set: ['malachi@n1'] })]);
  const listed = snapshotOf(topicJson('t', [activeJson(0)]), single);
  const isOld = (copies: ProbedCopy[]) =>
    new MetadataCheck(listed, probedFiles(copies)).lacksAcknowledgedSegment();
  expect([NEXT.slice(1), NEXT].map(isOld)).toEqual([false, true]);
});

test('finds nothing if the next segment is deleted during the check', () => {
  const [before, after] = [probedFiles([...OVERRUN, ...NEXT]), probedFiles(OVERRUN)];
  let current = before;
  const copiesOf = (segment: string) => {
    if (segment === S0) current = after;
    return current.copiesOf(segment);
  };
  const evidence = evidenceOf({ snapshot, own: { kind: 'absent' } }, { ...before, copiesOf });
  expect(runToEnd(findHiddenOverruns(evidence, [S0]))).toEqual([]);
});

function search(files: ClusterFiles) {
  const evidence = evidenceOf({ snapshot, own: { kind: 'absent' } }, files);
  return findHiddenOverruns(evidence, [...new Set(files.segments)]);
}

function withProbes(
  copies: ProbedCopy[],
  change: (copy: CopyProbe) => Partial<CopyProbe>,
): ClusterFiles {
  const files = probedFiles(copies);
  const copiesOf = (name: string) =>
    files.copiesOf(name).map((copy) => ({ ...copy, ...change(copy) }));
  return { ...files, copiesOf };
}

test.each<[boolean | null, boolean | null, number]>([
  [false, true, 0],
  [false, false, 1],
  [true, true, 1],
  [null, true, 0],
  [false, null, 0],
  [null, false, 1],
])(
  'if the smallest copy is preallocated: %s, and the larger one is blank: %s, it finds %i',
  (isPreallocated, isBlank, count) => {
    const samples = { looksPreallocated: () => isPreallocated, looksBlankFrom: () => isBlank };
    expect(runToEnd(search(withProbes([...OVERRUN, ...NEXT], () => samples)))).toHaveLength(count);
  },
);

/** A range in which n3 has only half of each segment. */
function lagging(segments: number): ProbedCopy[] {
  return Array.from({ length: segments }, (_, seq) =>
    stored(`t-r0-s${seq}`, 2 * seq, [2 * seq + 2, 2 * seq + 2, 2 * seq + 1]),
  ).flat();
}

test('asks for the start of each copy once while the hosts have supplied none', () => {
  let questions = 0;
  const baseOffset = () => {
    questions++;
    return null;
  };
  runToEnd(search(withProbes(lagging(30), () => ({ baseOffset }))));
  expect(questions).toBe(3 * 29);
});

test('can be interrupted before it reads each segment', () => {
  const readSegments = new Set<bigint | null>();
  const files = withProbes(lagging(4), (copy) => ({
    endOffset: () => {
      readSegments.add(copy.baseOffset());
      return copy.endOffset();
    },
  }));
  expect(Array.from(search(files), () => readSegments.size)).toEqual([0, 1, 2]);
});

/** Each overrun as its node and the first offset that the copy shares with the next segment. */
function overruns(files: ClusterFiles): string[] {
  return runToEnd(search(files)).map(
    ({ replica, offset }) => `${replica.replace('malachi@', '')} from ${offset}`,
  );
}

const undated = (copies: ProbedCopy[]) => copies.map(({ time: _time, ...copy }) => copy);
const all = (copies: ProbedCopy[], changes: ProbedCopy) =>
  copies.map((copy) => ({ ...copy, ...changes }));
/** No copy ends where `NEXT` starts, so only the timestamps can link the two segments. */
const SHORT_PEERS = stored(S0, 0, [8, 9, 11]);

test.each<[string, string[], ProbedCopy[], ProbedCopy[]]>([
  [
    'two starts, and a copy that ends at the earlier',
    ['n3 from 10'],
    stored(S0, 0, [10, 10, 14]),
    stored(S1, 10, [15, 15], { base: 13n }),
  ],
  [
    'two starts, and a copy that ends at each',
    ['n3 from 13'],
    stored(S0, 0, [10, 13, 14]),
    stored(S1, 10, [15, 15], { base: 13n }),
  ],
  [
    'two starts, and no copy that ends at either',
    ['n3 from 13'],
    stored(S0, 0, [8, 12, 14]),
    stored(S1, 10, [15, 15], { base: 13n }),
  ],
  [
    'a copy that starts after the next segment',
    [],
    stored(S0, 0, [10, 10, 14], { base: 11n }),
    NEXT,
  ],
  [
    'a copy whose start is unknown',
    [],
    [...stored(S0, 0, [10, 10]), { segment: S0, node: 'malachi@n3', end: 14n, bytes: 560n }],
    NEXT,
  ],
  ['only two copies', ['n2 from 10'], stored(S0, 0, [10, 11]), NEXT],
  ['only one copy', [], stored(S0, 0, [11]), NEXT],
  ['equally long copies', [], stored(S0, 0, [11, 11, 11]), NEXT],
])('where the overrun starts, with %s: %j', (_, expected, copies, next) => {
  expect(overruns(probedFiles([...copies, ...next]))).toEqual(expected);
});

test.each<[string, string[], ProbedCopy[]]>([
  ['no copy ends at its start', [], SHORT_PEERS],
  ['half the copies are longer', ['n3 from 10', 'n4 from 10'], stored(S0, 0, [10, 10, 11, 12])],
  ['three of four copies are longer', [], stored(S0, 0, [10, 11, 11, 12])],
  [
    'a corrupt tail may have ended at its start',
    ['n2 from 10'],
    stored(S0, 0, [8, 11, 7], { corrupt: 'tail' }),
  ],
  [
    'the copy that ends at its start has a corrupt first record',
    ['n2 from 10'],
    stored(S0, 0, [8, 11, 10], { corrupt: 'first record' }),
  ],
  [
    'the copy that ends at its start has another history',
    [],
    stored(S0, 0, [8, 11, 10], { time: 1 }),
  ],
  [
    'one copy starts there too, and its peers have no record',
    ['n3 from 10'],
    [...onlyFences(S0), ...stored(S0, 10, [10, 10, 11]).slice(2)],
  ],
])('beside an older next segment, if %s: %j', (_, expected, copies) => {
  expect(overruns(probedFiles([...copies, ...OLDER_NEXT]))).toEqual(expected);
});

test.each<[string, string[], ProbedCopy[], ProbedCopy[]]>([
  [
    'one copy of the next segment is older',
    [],
    SHORT_PEERS,
    stored(S1, 10, [15, 15], { time: 39_999 }),
  ],
  // Early enough that the allowance for clock skew would cover a missing timestamp.
  ['the next segment has no timestamp', [], all(SHORT_PEERS, { time: 1 }), undated(NEXT)],
  ['the copies have no timestamp', [], undated(SHORT_PEERS), NEXT],
  [
    'the next segment has a corrupt first record',
    ['n3 from 10'],
    SHORT_PEERS,
    all(NEXT, { corrupt: 'first record' }),
  ],
  [
    'a copy of the same history is short, beside another history',
    ['n2 from 10'],
    stored(S0, 0, [8, 11, 9], { time: 1 }),
    NEXT,
  ],
  [
    'a majority is longer, and the next segment is no older',
    ['n2 from 10', 'n3 from 10'],
    stored(S0, 0, [10, 11, 12]),
    NEXT,
  ],
])('if the offsets fit no failover, and %s: %j', (_, expected, copies, next) => {
  expect(overruns(probedFiles([...copies, ...next]))).toEqual(expected);
});

test('reports the nearest later segment and its start, in whichever order the segments are listed', () => {
  const files = probedFiles([...stored(S2, 15, [16, 16]), ...NEXT, ...OVERRUN]);
  expect(runToEnd(search(files)).map(hiddenOverrunText)).toEqual([
    't-r0-s0 may have been sealed since the metadata was saved: its copy on malachi@n3 has records from offset 10, where t-r0-s1 starts',
  ]);
});

test('does not check a segment that is older than the listed ones', () => {
  const later = snapshotOf(topicJson('t', [activeJson(1, { start_offset: 10 })]));
  const files = probedFiles([...stored(S0, 0, [10, 10, 16]), ...NEXT, ...stored(S2, 15, [16, 16])]);
  const evidence = evidenceOf({ snapshot: later, own: { kind: 'absent' } }, files);
  expect(runToEnd(findHiddenOverruns(evidence, [S0, S1, S2]))).toEqual([]);
});

test('finds nothing if the next segment is deleted after it was chosen', () => {
  let hasStarted = false;
  let lookups = 0;
  const files = probedFiles([...OVERRUN, ...NEXT]);
  const copiesOf = (segment: string) => {
    if (segment === S0) hasStarted = true;
    // The first lookup after that of s0 chooses the next segment.
    return segment === S1 && hasStarted && ++lookups > 1 ? [] : files.copiesOf(segment);
  };
  expect(overruns({ ...files, copiesOf })).toEqual([]);
  expect(lookups).toBe(2);
});

test('finds nothing while the hosts have supplied no size', () => {
  expect(overruns(withProbes([...OVERRUN, ...NEXT], () => ({ logicalBytes: () => null })))).toEqual(
    [],
  );
});

test('samples the smallest copies for preallocation, and the others at the smallest size', () => {
  const samples: string[] = [];
  const sample = (text: string, result: boolean) => {
    samples.push(text);
    return result;
  };
  const files = withProbes([...OVERRUN, ...NEXT], ({ node }) => ({
    looksPreallocated: () => sample(`${node} at its end`, false),
    looksBlankFrom: (size) => sample(`${node} at byte ${size}`, true),
  }));
  expect(overruns(files)).toEqual([]);
  expect(samples).toEqual([
    'malachi@n1 at its end',
    'malachi@n2 at its end',
    'malachi@n3 at byte 400',
  ]);
});

test('asks only for the sizes that the command has not measured', () => {
  const asked: string[] = [];
  const files = withProbes([...OVERRUN, ...NEXT], (copy) => ({
    logicalBytes: () => {
      asked.push(copy.node);
      return copy.logicalBytes();
    },
  }));
  const evidence = evidenceOf({ snapshot, own: { kind: 'absent' } }, files);
  const size = { storedBytes: 400n, fenced: false, settled: null };
  const measured = new Map([
    ['malachi@n1', new Map([[S0, size]])],
    ['malachi@n2', new Map([[S1, size]])],
  ]);
  expect(runToEnd(findHiddenOverruns(evidence, [S0], measured))).toHaveLength(1);
  expect(new Set(asked)).toEqual(new Set(['malachi@n2', 'malachi@n3']));
});

test('finds nothing without any metadata', () => {
  const files = probedFiles([...OVERRUN, ...NEXT]);
  const evidence = evidenceOf({ snapshot: null, own: { kind: 'absent' } }, files);
  expect(runToEnd(findHiddenOverruns(evidence, [S0]))).toEqual([]);
});
