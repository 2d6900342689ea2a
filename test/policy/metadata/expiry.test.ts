import { describe, expect, test } from 'vitest';
import type { DeletedSegment } from '../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { evidenceOf } from '../../../src/policy/metadata/authorize.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import {
  defersLoss,
  deletionOfNamed,
  expiredAmong,
  expiryFindings,
  provenExpiries,
  withoutExpired,
  type Expiry,
} from '../../../src/policy/metadata/expiry.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

type Json = Record<string, unknown>;

const [N1, N2, N3] = NODES as [string, string, string];
const [S0, S1, S2] = ['t-r0-s0', 't-r0-s1', 't-r0-s2'];
const ABSENT: OwnState = { kind: 'absent' };
const UNDATED = { sealed_at: null };
const MOVED = { replica_set: [N1, N2, 'x@n4'] };

const listing = (...segments: Json[]): Snapshot => snapshotOf(topicJson('t', segments));
const sealed = (seq: number, changes: Json = {}): Json =>
  sealedJson(seq, {
    start_offset: 3 * seq,
    length: 3,
    byte_size: 100,
    sealed_at: 10 + seq,
    ...changes,
  });
const active = (seq: number, changes: Json = {}): Json =>
  activeJson(seq, { start_offset: 3 * seq, ...changes });

function majority(segments: readonly Json[], changes: Partial<Snapshot> = {}) {
  return {
    kind: 'majority',
    snapshot: { ...listing(...segments), isCurrent: true, ...changes },
  } as const;
}

/** A Raft majority that has deleted s1. */
function deleting(changes: Partial<DeletedSegment> = {}, ...segments: Json[]) {
  const deletion = {
    name: S1,
    startOffset: 3n,
    endOffset: 6n,
    byteSize: 100n,
    sealedAt: 11n,
    replicaSet: NODES,
  };
  return majority(segments, { deleted: new Map([[S1, [{ ...deletion, ...changes }]]]) });
}

function purged(logicalStart: bigint): Snapshot {
  const snapshot = listing(sealed(1));
  const segments = snapshot.segments.map((entry) => ({ ...entry, logicalStart }));
  return { ...snapshot, segments, byName: new Map(segments.map((entry) => [entry.name, entry])) };
}

describe('the proof', () => {
  const OLDER = [sealed(1, UNDATED), active(2)];

  test.each<[string, OwnState, boolean]>([
    ['has committed its deletion', deleting(), true],
    ['has reused its name since', deleting({}, active(1)), true],
    ['has an equal, later segment on other nodes', deleting({}, sealed(1, MOVED)), true],
    ['lists the same entry again', deleting({}, sealed(1)), false],
    ['may still undo the deletion', deleting({ isUncommitted: true }), false],
    ['is a minority', { ...deleting(), kind: 'minority' }, false],
    ['is absent', ABSENT, false],
    ['records no deletion', majority([active(2)]), false],
    ['has deleted a segment that was sealed earlier', deleting({ sealedAt: 10n }), false],
    ['has deleted one with another start', deleting({ startOffset: 2n }), false],
    ['has deleted one with another end', deleting({ endOffset: 7n }), false],
    ['has deleted one with another size', deleting({ byteSize: 99n }), false],
    ['has purged all of its records', majority([], purged(6n)), true],
    ['has purged all but one', majority([], purged(5n)), false],
  ])('whether a sealed segment has expired if the Raft state %s', (_, own, expected) => {
    expect(provenExpiries({ snapshot: listing(sealed(1)), own })(S1)).toBe(expected);
  });

  test.each<[string, Json[], OwnState, boolean]>([
    ['an undated seal in an older snapshot', OLDER, deleting({}, active(2)), true],
    ['an undated seal in a snapshot of unknown age', [sealed(1, UNDATED)], deleting(), false],
    ['an undated seal in a newer snapshot', OLDER, deleting({}, active(0)), false],
    [
      'an undated seal whose name has another length now',
      OLDER,
      deleting({}, sealed(1, { length: 2 }), sealed(2)),
      true,
    ],
    [
      'an undated seal whose name has another size now',
      OLDER,
      deleting({}, sealed(1, { byte_size: 99 }), sealed(2)),
      true,
    ],
    [
      'an undated seal that may only have moved',
      OLDER,
      deleting({}, sealed(1, MOVED), sealed(2)),
      false,
    ],
    ['an undated active segment', [active(1)], deleting(), false],
    [
      'an active segment from before the deleted seal',
      [active(1, { opened_at: 11 })],
      deleting(),
      true,
    ],
    ['an active segment from after it', [active(1, { opened_at: 12 })], deleting(), false],
    ['the active successor of an earlier seal', [sealed(0), active(1)], deleting(), true],
    [
      'the active successor of a later seal',
      [sealed(0, { sealed_at: 12 }), active(1)],
      deleting(),
      false,
    ],
    [
      'an active segment that may only have been sealed',
      [sealed(0), active(1)],
      deleting({}, sealed(1)),
      false,
    ],
    ['an unlisted segment', [sealed(0)], deleting(), false],
  ])('whether a deletion applies to %s', (_, segments, own, expected) => {
    expect(provenExpiries({ snapshot: listing(...segments), own })(S1)).toBe(expected);
  });

  test('an undated deletion applies to a segment with its offsets and size', () => {
    const deletion = {
      name: S1,
      startOffset: 3n,
      endOffset: 6n,
      byteSize: 100n,
      replicaSet: NODES,
    };
    const own = majority([active(2)], { deleted: new Map([[S1, [deletion]]]) });
    expect(provenExpiries({ snapshot: listing(sealed(1), active(2)), own })(S1)).toBe(true);
  });

  test('a purge in the metadata needs no Raft state', () => {
    expect(provenExpiries({ snapshot: purged(6n), own: ABSENT })(S1)).toBe(true);
  });

  test('moves the findings of an expired segment to a list of their own', () => {
    const sources = { snapshot: listing(sealed(0), sealed(1)), own: deleting() };
    const findings = [S0, S1, S1].map((segment) => ({ segment }));
    expect(withoutExpired(findings, sources)).toEqual([{ segment: S0 }]);
    expect(expiredAmong(findings, sources)).toEqual({ expiredSegments: [S1] });
    expect(expiredAmong(findings, { ...sources, snapshot: null })).toEqual({});
  });
});

test.each<[string, Snapshot | null, OwnState, ReturnType<typeof deletionOfNamed>]>([
  ['was deleted', listing(), deleting(), 'committed'],
  ['was deleted, without supplied metadata', null, deleting(), 'committed'],
  ['is being deleted', listing(), deleting({ isUncommitted: true }), 'pending'],
  ['was deleted by a minority', listing(), { ...deleting(), kind: 'minority' }, null],
  ['never existed', listing(), majority([]), null],
  ['is in use again', listing(), deleting({}, active(1)), null],
  ['is still in an old snapshot', listing(sealed(1)), deleting(), 'committed'],
  ['is newer than the deletion', listing(sealed(1, { sealed_at: 99 })), deleting(), null],
])('classifies a named segment that %s', (_, snapshot, own, expected) => {
  expect(deletionOfNamed(S1, { snapshot, own })).toBe(expected);
});

describe('the signs on the volumes', () => {
  interface Situation {
    readonly snapshot?: Snapshot | null;
    readonly own?: OwnState;
    readonly copies?: readonly ProbedCopy[];
    readonly emptyNodes?: readonly string[];
  }

  const LISTED = [sealed(0), sealed(1)];
  const on = (segment: string, nodes: readonly string[] = NODES): ProbedCopy[] =>
    nodes.map((node) => ({ segment, node }));
  const NEWER = [...on(S0), ...on(S2)];
  const OTHER_TOPIC = [...on(S0), ...on('u-r0-s0')];
  const raft = majority(LISTED);

  test.each<[string, Situation, Expiry | null]>([
    ['its deletion is committed', { own: deleting() }, 'deleted'],
    ['its predecessor is gone too', {}, 'oldest'],
    ['one replica has it', { copies: on(S1, [N3]) }, 'oldest'],
    ['two replicas have it', { copies: on(S1, [N2, N3]) }, null],
    [
      'its successor remains',
      { snapshot: listing(sealed(1), sealed(2, UNDATED)), copies: on(S2) },
      'oldest',
    ],
    ['its predecessor remains', { copies: on(S0) }, null],
    [
      'its predecessor remains, and a TTL has left a gap in its range',
      { snapshot: listing(...LISTED, sealed(3)), copies: [...on(S0), ...on('t-r0-s3')] },
      'ttl',
    ],
    [
      'its range has such a gap, but two replicas have it',
      { snapshot: listing(...LISTED, sealed(3)), copies: [...on(S0), ...on(S1, [N2, N3])] },
      null,
    ],
    ['both neighbours remain', { snapshot: listing(...LISTED, sealed(2)), copies: NEWER }, null],
    [
      'its predecessor was sealed later',
      { snapshot: listing(sealed(0, { sealed_at: 12 }), sealed(1)), copies: on(S0) },
      'oldest',
    ],
    [
      'its predecessor was sealed at the same time',
      { snapshot: listing(sealed(0, { sealed_at: 11 }), sealed(1)), copies: on(S0) },
      null,
    ],
    ['it has no records', { snapshot: listing(sealed(1, { length: 0, byte_size: 0 })) }, null],
    ['the metadata is an excerpt', { snapshot: { ...listing(...LISTED), isExcerpt: true } }, null],
    [
      'its seal is undated',
      { snapshot: listing(sealed(0), sealed(1, UNDATED)), copies: on(S0) },
      null,
    ],
    [
      'only an empty predecessor remains',
      { snapshot: listing(sealed(0, { length: 0, byte_size: 0 }), sealed(1)), copies: on(S0) },
      'oldest',
    ],
    [
      'a replica has no segment, but a Raft minority lists it',
      { own: { ...raft, kind: 'minority' }, copies: on(S0, [N1, N2]), emptyNodes: [N3] },
      null,
    ],
    ['there is no metadata', { snapshot: null }, null],
    ['it is not listed', { snapshot: listing(sealed(0)) }, null],
    ['the volumes have a newer segment', { copies: NEWER }, 'outdated'],
    ['they also have a copy of it', { copies: [...NEWER, ...on(S1, [N3])] }, null],
    [
      'an older Raft majority does not list it',
      { own: majority([sealed(0)]), copies: on(S0) },
      null,
    ],
    [
      'one node has a folder of an unknown topic',
      { snapshot: raft.snapshot, own: raft, copies: [...on(S0), ...on('u-r0-s0', [N1])] },
      null,
    ],
    ['a snapshot omits a topic', { copies: OTHER_TOPIC }, null],
    [
      'the Raft state lacks a topic',
      { snapshot: raft.snapshot, own: raft, copies: OTHER_TOPIC },
      'outdated',
    ],
    [
      'a Raft majority does not list it',
      { own: majority([sealed(0), active(2)]), copies: on(S0) },
      'outdated',
    ],
    [
      'a Raft minority does not list it',
      { own: { ...majority([sealed(0)]), kind: 'minority' }, copies: on(S0) },
      null,
    ],
    ['a Raft majority still lists it', { own: raft }, null],
    [
      'that majority also lists the newer segment',
      { own: majority([...LISTED, active(2)]), copies: NEWER },
      null,
    ],
    ['that majority lacks the newer segment', { own: raft, copies: NEWER }, 'outdated'],
    ['that majority is incomplete', { own: majority(LISTED, { isCurrent: false }) }, 'oldest'],
    ['a replica has no segment', { copies: on(S0, [N1, N2]), emptyNodes: [N3] }, 'emptied'],
    ['another node has no segment', { copies: on(S0), emptyNodes: ['x@n4'] }, null],
  ])('the evidence that s1 has expired if %s', (_, situation, expected) => {
    const { snapshot = listing(...LISTED), own = ABSENT, copies = [], emptyNodes = [] } = situation;
    const { expiry } = evidenceOf({ snapshot, own }, { ...probedFiles(copies), emptyNodes });
    expect(expiry.of(S1)).toBe(expected);
  });
});

test.each<[Expiry | null, object, boolean]>([
  ['deleted', { expiredSegments: [S1] }, true],
  ['oldest', { possiblyExpired: [S1] }, true],
  ['ttl', { possiblyExpired: [S1] }, true],
  ['outdated', { possiblyExpired: [S1] }, true],
  ['emptied', {}, false],
  [null, {}, false],
])('the evidence %s is reported as %j, and defers a loss: %s', (expiry, expected, defers) => {
  expect(defersLoss(expiry)).toBe(defers);
  expect(expiryFindings([[S1, expiry]])).toEqual(expected);
});
