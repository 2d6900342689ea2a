/* The labels in the titles are those of the table in the comment of `authorize`. */
import { describe, expect, test } from 'vitest';
import type { SealContext } from '../../../src/documents/overrun-plan-document.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import {
  authorize,
  evidenceOf,
  type Change,
  type Verdict,
} from '../../../src/policy/metadata/authorize.js';
import { withConfirmation } from '../../../src/policy/metadata/check-seal.js';
import { COPY_FACTS } from '../../../src/policy/metadata/cluster-files.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import { probedFiles, type ProbedCopy as Copy } from '../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

type Json = Record<string, unknown>;

const [N1, N2, N3] = NODES as [string, string, string];
const [S0, S1] = ['t-r0-s0', 't-r0-s1'];
const SEALED_AT = 1_000_000;
const SEAL = { startOffset: 0n, endOffset: 3n, byteSize: 100n, lost: [] };
const sealed = (changes: Json = {}): Json =>
  sealedJson(0, { length: 3, byte_size: 100, sealed_at: SEALED_AT, ...changes });
const successor = (start: number): Json => activeJson(1, { start_offset: start });
const listing = (...segments: Json[]): Snapshot => snapshotOf(topicJson('t', segments));
const majority = (...segments: Json[]): OwnState => ({
  kind: 'majority',
  snapshot: listing(...segments),
});
const minority = (...segments: Json[]): OwnState => ({
  kind: 'minority',
  snapshot: listing(...segments),
});

interface Situation extends Partial<Change> {
  readonly snapshot?: Snapshot | null;
  readonly own?: OwnState;
  readonly copies?: readonly Copy[];
  readonly missing?: readonly string[];
  readonly trusted?: readonly string[];
}

const OVERRUN: Copy = { base: 0n, bytes: 150n };
const SEALED_PEERS: Copy[] = [N2, N3].map((node) => ({ node, bytes: 100n }));

function verdictOf({
  snapshot = listing(sealed()),
  own = { kind: 'absent' },
  copies = [OVERRUN],
  missing = [],
  trusted,
  ...change
}: Situation): Verdict {
  const files = { ...probedFiles(copies), missingOn: () => missing };
  return authorize(evidenceOf({ snapshot, own }, files, trusted), { segment: S0, ...change });
}

function reasonOf(situation: Situation): string | null {
  const verdict = verdictOf(situation);
  return verdict.kind === 'refused' ? verdict.reason : null;
}

function messageOf(situation: Situation): string {
  const verdict = verdictOf(situation);
  return verdict.kind === 'refused' ? verdict.message : '';
}

const EMPTY_CONTEXT: SealContext = {
  segment: S0,
  sealedAt: null,
  gapFollows: false,
  successorFollows: false,
  currentAt: null,
};

/** The same seal, from a saved batch without metadata. */
function batch(context: Partial<SealContext> | null = null): Situation {
  return {
    snapshot: null,
    saved: { replica: N1, seal: SEAL, context: context && { ...EMPTY_CONTEXT, ...context } },
  };
}

test('[no-doubt] the snapshot decides if nothing contradicts it', () => {
  expect(verdictOf({})).toEqual({
    kind: 'authorized',
    permit: { segment: S0, endOffset: 3n },
    legalHold: null,
  });
});

test.each<[string, Situation, bigint | null]>([
  ['a batch', batch(), 3n],
  ['a trusted seal', { trusted: [S0], own: majority(sealed({ length: 9 })) }, 3n],
  ['an active segment', { snapshot: listing(activeJson(0)) }, null],
  ['a change without metadata', { snapshot: null }, null],
])('the permit for %s has the claimed end offset', (_, situation, endOffset) => {
  expect(verdictOf(situation)).toMatchObject({ permit: { endOffset } });
});

test('[no-claim] a change that relies on no seal is authorized', () => {
  expect(reasonOf({ snapshot: null, own: majority(sealed({ length: 9 })) })).toBeNull();
});

test('[uncertain] refuses an entry that a restart may change, before any other doubt', () => {
  const snapshot = listing(sealed({ uncertain: 'uncommitted' }));
  expect(reasonOf({ snapshot })).toBe('uncertain');
  expect(reasonOf({ snapshot, own: majority(sealed({ length: 9 })) })).toBe('uncertain');
});

test('[oldest] refuses to settle or repair the oldest segment if most replicas lack it', () => {
  expect(reasonOf({ missing: [N2, N3] })).toBe('expired');
  expect(reasonOf({ missing: [N2, N3], isRepair: true })).toBe('expired');
  expect(reasonOf({ missing: [N3], isRepair: true })).toBeNull();
});

test('[rolled] refuses an active segment only if a newer one is on disk', () => {
  const snapshot = listing(activeJson(0));
  expect(reasonOf({ snapshot, copies: [OVERRUN, { segment: S1 }] })).toBe('rolled');
  expect(reasonOf({ snapshot, copies: [OVERRUN] })).toBeNull();
});

test.each<[string, Snapshot, OwnState, string[], string]>([
  ['trusted', listing(sealed()), { kind: 'absent' }, [S0], 'authorized'],
  ['uncertain', listing(sealed({ uncertain: 'uncommitted' })), { kind: 'absent' }, [], 'refused'],
  ['contradicted', listing(sealed()), majority(sealed({ length: 9 })), [], 'refused'],
])('[%s] decides without reading a copy', (_, snapshot, own, trusted, kind) => {
  const read = (): never => {
    throw new Error('a copy was read');
  };
  const facts = Object.fromEntries(COPY_FACTS.map((fact) => [fact, read]));
  const files = probedFiles([OVERRUN]);
  const copiesOf = (name: string) => files.copiesOf(name).map((copy) => ({ ...copy, ...facts }));
  const evidence = evidenceOf({ snapshot, own }, { ...files, copiesOf }, trusted);
  expect(authorize(evidence, { segment: S0 }).kind).toBe(kind);
});

describe("the nodes' own state", () => {
  const elsewhere = { primary: 'x@n4', replica_set: ['x@n4'] };
  const uncertain = { uncertain: 'uncommitted' };

  test.each<[string, Json, boolean, boolean]>([
    ['the same entry', sealed(), false, false],
    ['no such segment', sealedJson(1), false, false],
    ['one replica in common', sealed({ ...elsewhere, replica_set: ['x@n4', N1] }), false, false],
    ['no seal', activeJson(0), false, true],
    ['no replica in common', sealed(elsewhere), false, true],
    ['a longer seal', sealed({ length: 4 }), true, true],
    ['a shorter seal', sealed({ length: 2 }), true, true],
    ['another start', activeJson(0, { start_offset: 1 }), true, true],
    ['another start and the same end', sealed({ start_offset: 1, length: 2 }), true, true],
    ['an uncertain longer seal', sealed({ length: 4, ...uncertain }), true, true],
    ['an uncertain equal seal', sealed(uncertain), false, false],
    ['an uncertain shorter seal', sealed({ length: 2, ...uncertain }), false, false],
    ['an uncertain active entry', activeJson(0, uncertain), false, false],
  ])(
    '[contradicted] whether a minority and a majority with %s contradict a file and a batch',
    (_, entry, ...expected) => {
      for (const claim of [{}, batch()])
        expect(
          [minority(entry), majority(entry)].map((own) => reasonOf({ ...claim, own })),
        ).toEqual(expected.map((isRefused) => (isRefused ? 'contradicted' : null)));
    },
  );

  test('[contradicted] a majority contradicts a batch whose replica has moved, although the others remain', () => {
    const own = majority(sealed({ primary: N2, replica_set: [N2, N3, 'x@n4'] }));
    expect(reasonOf({ own })).toBeNull();
    expect(messageOf({ ...batch(), own })).toContain(
      `the batch has it on ${N1}, but the nodes' Raft state on ${N2}, ${N3}, x@n4`,
    );
  });

  test.each<[Situation, string]>([
    [
      { own: minority(sealed({ length: 4 })) },
      "the metadata seals it at offset 3, but the nodes' Raft state at 4",
    ],
    [
      { ...batch(), own: majority(activeJson(0)) },
      "the batch seals it at offset 3, but the nodes' Raft state lists it as active",
    ],
    [
      { own: majority(activeJson(0, { start_offset: 1 })) },
      "starts it at offset 0, but the nodes' Raft state at 1",
    ],
    [
      { own: majority(sealed(elsewhere)) },
      `has it on ${N1}, ${N2}, ${N3}, but the nodes' Raft state on x@n4`,
    ],
  ])(
    '[contradicted] a refusal names both values, their sources and the override',
    (situation, detail) => {
      expect(messageOf(situation)).toContain(detail);
      expect(messageOf(situation)).toContain(`--trust-metadata ${S0}`);
      expect(messageOf(situation)).toContain(situation.saved ? 'omit --plan' : 'omit --metadata');
    },
  );

  test.each<[string, Situation, string | null]>([
    ['ends at the seal', { endOfCopies: 3n }, null],
    [
      'ends before the seal',
      { endOfCopies: 2n },
      "a copy ends at offset 2, but the nodes' Raft state seals it at 3",
    ],
    ['ends after the seal', { endOfCopies: 4n }, 'ends at offset 4'],
    ['was not read', {}, null],
    ['is active in both', { endOfCopies: 4n, own: majority(activeJson(0)) }, null],
    ['has an uncertain seal', { endOfCopies: 4n, own: majority(sealed(uncertain)) }, null],
    [
      'would spread its overrun',
      { copiesRecords: true },
      "a copy has 150 bytes, but the nodes' Raft state seals it at 100 bytes",
    ],
    [
      'would spread its sealed records',
      { copiesRecords: true, copies: [{ bytes: 100n }, {}] },
      null,
    ],
  ])(
    '[sealed-since] whether a later seal contradicts an active segment that %s',
    (_, situation, detail) => {
      const active = { snapshot: listing(activeJson(0)), own: minority(sealed()), ...situation };
      expect(reasonOf(active)).toBe(detail === null ? null : 'contradicted');
      if (detail !== null) expect(messageOf(active)).toContain(detail);
    },
  );
});

describe('[wrong-seal] the offsets after the seal', () => {
  const next = (base: bigint): Copy => ({ segment: S1, base });
  const withGap = listing(sealed(), activeJson(2, { start_offset: 9 }));
  const deleting = (startOffset: bigint, snapshot = withGap): Snapshot => ({
    ...snapshot,
    isCurrent: true,
    deleted: new Map([[S1, [{ name: S1, startOffset, replicaSet: NODES, byteSize: null }]]]),
  });

  test.each<[string, Situation, boolean]>([
    ['starts at the seal', { copies: [OVERRUN, next(3n)] }, false],
    ['starts before the seal', { copies: [OVERRUN, next(2n)] }, false],
    ['starts after the seal', { copies: [OVERRUN, next(4n)] }, true],
    ['starts after the seal on one replica only', { copies: [OVERRUN, next(4n), next(3n)] }, false],
    ['has no log file', { copies: [OVERRUN, { segment: S1 }] }, false],
    [
      'starts later, and has no log file on another replica',
      { copies: [OVERRUN, next(4n), { segment: S1, node: N2 }] },
      true,
    ],
    [
      'starts later, and no copy is overrun',
      { copies: [{ bytes: 100n }, next(4n)], endOfCopies: 3n },
      false,
    ],
    [
      'starts later, and an inventory shows the overrun',
      { copies: [{}, next(4n)], endOfCopies: 4n },
      true,
    ],
    [
      'starts later, and one copy has the sealed size',
      { copies: [OVERRUN, { bytes: 100n }, next(4n)], agreeingSizes: [100] },
      true,
    ],
    [
      'starts later, but is listed at the seal',
      { copies: [OVERRUN, next(4n)], snapshot: listing(sealed(), successor(3)) },
      false,
    ],
    [
      'starts later, but the nodes list it at the seal',
      { copies: [OVERRUN, next(4n)], own: minority(successor(3)) },
      false,
    ],
    [
      'starts later, and the nodes list it there',
      { copies: [OVERRUN, next(4n)], own: minority(successor(4)) },
      true,
    ],
    ['starts later than a batch says', { copies: [OVERRUN, next(4n)], ...batch() }, true],
    [
      'starts later, but a batch has it at the seal',
      { copies: [OVERRUN, next(4n)], ...batch({ successorFollows: true }) },
      false,
    ],
    ['was deleted', { snapshot: deleting(3n) }, false],
    [
      'was deleted, but started later',
      { snapshot: deleting(4n), copies: [OVERRUN, ...SEALED_PEERS] },
      true,
    ],
    [
      'is a leftover',
      { snapshot: deleting(4n, listing(sealed())), copies: [OVERRUN, next(4n)], missing: [N2] },
      false,
    ],
    [
      'is not listed, and most copies exceed the sealed size',
      { snapshot: withGap, copies: [OVERRUN, { ...OVERRUN, node: N2 }] },
      true,
    ],
    ['is not listed, and only the overrun copy was given', { snapshot: withGap }, false],
    [
      'is not listed in Raft state that records no deletion',
      { snapshot: { ...withGap, isCurrent: true }, copies: [OVERRUN, ...SEALED_PEERS] },
      false,
    ],
    [
      'is not listed, and most copies have the sealed size',
      { snapshot: withGap, copies: [OVERRUN, ...SEALED_PEERS] },
      false,
    ],
    [
      'is listed later, and most copies have the sealed size',
      { snapshot: listing(sealed(), successor(4)), copies: [OVERRUN, ...SEALED_PEERS] },
      true,
    ],
    ['is listed later', { snapshot: listing(sealed(), successor(4)) }, true],
    ['was listed later when a batch was made', batch({ gapFollows: true }), true],
    [
      'is omitted from an excerpt',
      { snapshot: { ...listing(sealed(), activeJson(2, { start_offset: 9 })), isExcerpt: true } },
      false,
    ],
    [
      'is listed later in an excerpt',
      { snapshot: { ...listing(sealed(), successor(4)), isExcerpt: true } },
      true,
    ],
  ])('whether they are unowned if the successor %s', (_, situation, expected) => {
    expect(reasonOf(situation)).toBe(expected ? 'unowned' : null);
  });

  test('a refusal names both offsets', () => {
    expect(messageOf({ copies: [OVERRUN, next(4n)] })).toContain(
      'the metadata seals it at offset 3, but t-r0-s1 starts at 4 on disk',
    );
    expect(messageOf(batch({ gapFollows: true }))).toContain(
      'the batch seals it at offset 3, but starts the next segment later',
    );
  });
});

describe('[wrong-seal] copies with two histories', () => {
  const old: Copy = { node: N2, base: 0n, end: 3n, bytes: 100n, time: 10 };
  const live = (node: string, changes: Copy = {}): Copy => ({
    ...OVERRUN,
    node,
    end: 4n,
    time: 100_000,
    ...changes,
  });
  const copies = [live(N1), old, live(N3)];
  const changedAt = (
    time: bigint,
    kind: 'majority' | 'minority' = 'majority',
    entry = sealed(),
  ): OwnState => ({
    kind,
    snapshot: { ...listing(entry), changedAt: time },
  });

  test.each<[string, readonly Copy[], boolean]>([
    ['a write quorum has the newer history beyond the seal', copies, true],
    [
      'a further copy of that history lags',
      [...copies, live('x@n4', { end: 1n, bytes: 30n })],
      true,
    ],
    ['the older copy starts elsewhere', [live(N1), { ...old, base: 1n }, live(N3)], true],
    [
      'the older copy starts with corruption',
      [live(N1), { ...old, corrupt: 'first record' }, live(N3)],
      true,
    ],
    [
      'a newer copy starts with corruption',
      [live(N1), old, live(N3, { time: 100_001, corrupt: 'first record' })],
      true,
    ],
    [
      'a newer copy has lost its first file',
      [live(N1), old, live(N3, { time: 100_001, base: 1n })],
      true,
    ],
    [
      'a record beyond the seal is corrupt',
      [live(N1), old, live(N3, { end: 3n, corrupt: 'tail' })],
      true,
    ],
    [
      'only the older history continues at the seal',
      [...copies, { segment: S1, node: N2, base: 3n }],
      true,
    ],
    ['the newer history continues at the seal', [...copies, { segment: S1, base: 3n }], false],
    [
      'a newer copy has the sealed size',
      [...copies, live('x@n4', { end: 3n, bytes: 100n })],
      false,
    ],
    ['one newer copy exceeds the seal', [live(N1), old, live(N3, { end: 2n })], false],
    ['the longer history is the older one', [live(N1), { ...old, time: 100_001 }, live(N3)], false],
    ['the other copy has no intact record', [live(N1), { node: N2 }, live(N3)], false],
    ['the first records are a moment apart', [live(N1), { ...old, time: 99_999 }, live(N3)], true],
    [
      'a record after corruption is within the clock skew',
      [live(N1), { ...old, time: 40_000, corrupt: 'first record' }, live(N3)],
      false,
    ],
    [
      'the next segment is older than the newer history',
      [...copies, { segment: S1, base: 3n, time: 39_999 }],
      true,
    ],
    [
      'the next segment is within the clock skew',
      [...copies, { segment: S1, base: 3n, time: 40_000 }],
      false,
    ],
    ['there is one history', NODES.map((node) => live(node)), false],
    [
      'a copy of the one history has lost its first file',
      [live(N1), live(N2), live(N3, { time: 100_001, base: 1n })],
      false,
    ],
    [
      'no first record is intact',
      copies.map((copy) => ({ ...copy, corrupt: 'first record' })),
      false,
    ],
  ])('whether the seal is refused if %s', (_, stored, expected) => {
    expect(reasonOf({ copies: stored })).toBe(expected ? 'reused' : null);
  });

  test.each<[string, Situation, boolean]>([
    ['a snapshot without times', { snapshot: listing(sealed({ sealed_at: null })) }, true],
    ['a Raft majority from before the records', { own: changedAt(99_999n) }, true],
    ['a Raft majority from after the records', { own: changedAt(100_000n) }, false],
    [
      'a Raft majority without the segment',
      { own: changedAt(100_000n, 'majority', successor(3)) },
      true,
    ],
    ['a Raft minority', { own: changedAt(100_000n, 'minority') }, true],
    ['a batch, which has no replica set', batch({}), false],
    ['--trust-metadata', { trusted: [S0] }, false],
  ])('whether the seal is refused with %s', (_, situation, expected) => {
    expect(reasonOf({ copies, ...situation })).toBe(expected ? 'reused' : null);
  });

  test('the refusal gives the evidence', () => {
    expect(messageOf({ copies })).toContain(
      'different first records, and the newer copies are a write quorum with records beyond offset 3',
    );
  });
});

test('[deleted] a deleted segment is not repaired, but a remaining overrun can be settled', () => {
  const deleted = new Map([
    [S0, [{ ...SEAL, name: S0, replicaSet: NODES, sealedAt: BigInt(SEALED_AT) }]],
  ]);
  const own: OwnState = { kind: 'majority', snapshot: { ...listing(successor(3)), deleted } };
  expect(messageOf({ own, isRepair: true })).toMatch(/has expired .* without --metadata/);
  expect(reasonOf({ own, isRepair: true, ignores: ['expired'] })).toBeNull();
  expect(reasonOf({ own })).toBeNull();
  expect(reasonOf({ isRepair: true })).toBeNull();
});

describe('[wrong-seal] a reused name', () => {
  const LIMIT = SEALED_AT + 60_000;
  const later: Copy = { ...OVERRUN, time: LIMIT + 1 };
  const current = (changedAt: number | null, entry = sealed()): Snapshot => ({
    ...listing(entry),
    isCurrent: true,
    changedAt: changedAt === null ? null : BigInt(changedAt),
  });

  test.each<[string, Situation, boolean]>([
    ['is within the clock skew', { copies: [{ ...OVERRUN, time: LIMIT }] }, false],
    ['is newer than the seal', {}, true],
    [
      'is newer than a seal of unknown time',
      { snapshot: listing(sealed({ sealed_at: null })) },
      false,
    ],
    ['is newer than the seal of a batch', batch({ sealedAt: BigInt(SEALED_AT) }), true],
    ['is newer than the Raft state of a batch', batch({ currentAt: BigInt(SEALED_AT) }), true],
    ['is in a copy of the sealed size', { copies: [later, { ...later, bytes: 100n }] }, false],
    ['is beside an older copy of the sealed size', { copies: [later, { bytes: 100n }] }, true],
    ['is beside a majority of the sealed size', { copies: [later, ...SEALED_PEERS] }, false],
    [
      'is on as many nodes as have the sealed size',
      { copies: [later, later, ...SEALED_PEERS] },
      true,
    ],
    [
      'was confirmed for a batch',
      batch({ sealedAt: 1n, confirmedUntil: BigInt(LIMIT + 1) }),
      false,
    ],
    [
      'is newer than a confirmation',
      batch({ sealedAt: 1n, confirmedUntil: BigInt(SEALED_AT) }),
      true,
    ],
    [
      'is beside a preallocated majority',
      { copies: [later, ...SEALED_PEERS.map((copy) => ({ ...copy, allocated: 4096n }))] },
      false,
    ],
    ['agrees with a copy of the sealed size', { agreeingSizes: [100] }, false],
    ['has a successor at the seal', { copies: [later, { segment: S1, base: 3n }] }, false],
    ['has a successor before the seal', { copies: [later, { segment: S1, base: 2n }] }, true],
    [
      'has a successor on another node only',
      { copies: [later, { segment: S1, base: 3n, node: N2 }] },
      true,
    ],
    ['is newer than complete Raft state', { snapshot: current(SEALED_AT) }, true],
    [
      'is newer than complete Raft state whose seal has no time',
      { snapshot: current(SEALED_AT, sealed({ sealed_at: null })) },
      false,
    ],
    ['is newer than the seal in Raft state without a time', { snapshot: current(null) }, true],
    [
      'is older than the last change of complete Raft state',
      { snapshot: current(SEALED_AT + 1) },
      false,
    ],
    [
      'is newer than a seal in Raft state with gaps',
      { snapshot: { ...current(SEALED_AT + 1), isCurrent: false } },
      true,
    ],
  ])('whether it is suspected if the first record %s', (_, situation, expected) => {
    expect(reasonOf({ copies: [later], ...situation })).toBe(expected ? 'reused' : null);
  });

  test.each([
    [LIMIT + 1, '1970-01-01T00:17:40.001Z'],
    [2 ** 60, `${2n ** 60n} ms`],
  ])('a refusal names both times', (time, text) => {
    expect(messageOf({ copies: [{ ...OVERRUN, time }] })).toContain(
      `sealed_at in the metadata is 1970-01-01T00:16:40.000Z, but its first record on ${N1} is from ${text}`,
    );
  });
});

describe('[outdated-batch] a batch with metadata', () => {
  test.each<[Json, string]>([
    [sealedJson(1), 'does not list the segment'],
    [activeJson(0), 'lists it as active'],
    [sealed({ length: 4 }), 'has it sealed from 0 to 4'],
    [sealed({ start_offset: 1, length: 2 }), 'has it sealed from 1 to 3'],
    [sealed({ byte_size: 101 }), 'records 101 bytes'],
    [sealed({ primary: N2, replica_set: [N2, N3] }), `does not list ${N1} in its replica set`],
  ])('is outdated by another entry, even if it is trusted', (entry, difference) => {
    expect(verdictOf({ ...batch(), snapshot: listing(entry), trusted: [S0] })).toEqual({
      kind: 'refused',
      reason: 'outdated',
      message: `${S0}: refused, planned as sealed from 0 to 3 with 100 bytes, but the metadata ${difference}: plan again`,
    });
  });

  test('passes with the same entry', () => {
    expect(reasonOf({ ...batch(), snapshot: listing(sealed()) })).toBeNull();
  });
});

test.each<[NonNullable<Change['ignores']>[number], Situation, boolean]>([
  ['contradicted', { own: majority(activeJson(0)) }, true],
  ['unowned', { snapshot: listing(sealed(), successor(4)) }, true],
  ['reused', { copies: [{ ...OVERRUN, time: 2 * SEALED_AT }] }, true],
  ['rolled', { snapshot: listing(activeJson(0)), copies: [{ segment: S1 }] }, true],
  ['expired', { missing: [N1, N2] }, true],
  ['uncertain', { snapshot: listing(sealed({ uncertain: 'uncommitted' })) }, false],
])('[trusted] whether trust overrides the doubt %s', (reason, situation, isOverridden) => {
  expect(reasonOf({ ...situation, trusted: [S1] })).toBe(reason);
  expect(reasonOf({ ...situation, trusted: [S0] })).toBe(isOverridden ? null : reason);
  expect(reasonOf({ ...situation, ignores: [reason] })).toBeNull();
});

describe('a seal with lost offsets', () => {
  const hole = { from: 1n, count: 1n, bound: 'exact' } as const;
  const aroundRot = sealed({ lost: [{ from: 1, count: 1, bound: 'exact' }] });
  const lostRest = sealed({ length: 9, lost: [{ from: 3, count: 6, bound: 'upper_bound' }] });
  const SKIPPED = 2 ** 40;
  const byOperator = sealed({
    length: 3 + SKIPPED,
    lost: [{ from: 3, count: SKIPPED, bound: 'upper_bound' }],
  });

  test.each<[string, Situation, string | null]>([
    ['a seal without them', {}, 'lost_offsets'],
    ['a trusted seal without them', { trusted: [S0] }, 'lost_offsets'],
    ['a seal with other holes', { snapshot: listing(lostRest) }, 'lost_offsets'],
    ['an active segment', { snapshot: listing(activeJson(0)) }, 'lost_offsets'],
    ['a batch without them', batch(), 'lost_offsets'],
    ['a seal with them', { snapshot: listing(aroundRot) }, null],
    ['no metadata', { snapshot: null }, null],
  ])('[omitted-holes] a manifest with holes, and %s', (_, situation, reason) => {
    expect(reasonOf({ ...situation, copies: [{ base: 0n, holes: [hole] }] })).toBe(reason);
  });

  test.each<[string, Situation, string | null]>([
    ['omits a hole', { own: majority(aroundRot) }, 'contradicted'],
    ['adds a hole', { snapshot: listing(aroundRot), own: majority(sealed()) }, 'contradicted'],
    ['is active', { snapshot: listing(activeJson(0)), own: majority(aroundRot) }, 'contradicted'],
    ['is the same', { snapshot: listing(aroundRot), own: majority(aroundRot) }, null],
    ["is an operator's", { snapshot: listing(byOperator), own: majority(byOperator) }, null],
  ])('[contradicted] the Raft state, and a claim that %s', (_, situation, reason) => {
    expect(reasonOf(situation)).toBe(reason);
  });

  test("[no-doubt] an operator's seal permits a truncation where its stretch starts", () => {
    const snapshot = listing(byOperator, successor(3 + SKIPPED));
    const copies = [OVERRUN, { segment: S1, base: BigInt(3 + SKIPPED) }];
    expect(verdictOf({ snapshot, copies })).toMatchObject({ permit: { endOffset: 3n } });
  });

  test.each<[bigint, string | null]>([
    [2n, 'reused'],
    [3n, null],
    [9n, null],
    [10n, 'reused'],
  ])('[wrong-seal] a newer copy without its manifest, whose frames end at %d', (end, reason) => {
    const copies = [{ base: 0n, bytes: 4096n, end, time: 2 * SEALED_AT }];
    expect(reasonOf({ snapshot: listing(lostRest), copies })).toBe(reason);
  });
});

test('an ignored doubt does not hide a later one', () => {
  const situation = { missing: [N1, N2], snapshot: listing(sealed(), successor(4)) };
  expect(reasonOf({ ...situation, ignores: ['expired'] })).toBe('unowned');
});

test('[no-doubt] reports a legal hold from either source', () => {
  const onHold = snapshotOf({ ...topicJson('t', [sealed()]), legal_hold: true });
  expect(verdictOf({ snapshot: onHold })).toMatchObject({ legalHold: 't' });
  expect(verdictOf({ own: { kind: 'minority', snapshot: onHold } })).toMatchObject({
    legalHold: 't',
  });
});

describe('[fenced] fences on an active segment', () => {
  const fence = (node: string, end = 3n): Copy => ({ node, end, fenced: true });
  const failover = [{ end: 4n }, fence(N2), fence(N3)];

  test.each<[string, Situation, boolean]>([
    ['most replicas end before another', {}, true],
    [
      'they have no log file',
      { copies: [{ end: 1n }, { node: N2, fenced: true }, { node: N3, fenced: true }] },
      true,
    ],
    ['no replica is longer', { copies: [{ end: 3n }, fence(N2), fence(N3)] }, false],
    ['they are at different offsets', { copies: [{ end: 4n }, fence(N2), fence(N3, 2n)] }, true],
    [
      'the longer one ends with the primary',
      { copies: [{ end: 3n }, fence(N2), fence(N3, 2n)] },
      false,
    ],
    ['one replica has a fence', { copies: [{ end: 4n }, fence(N2), { node: N3, end: 3n }] }, false],
    [
      'one of two replicas has a fence',
      { snapshot: listing(activeJson(0, { replica_set: [N1, N2] })) },
      true,
    ],
    [
      'only the primary of two replicas has a fence',
      { snapshot: listing(activeJson(0, { primary: N2, replica_set: [N2, N1] })) },
      false,
    ],
    ['a Raft majority has no seal', { own: majority(activeJson(0)) }, false],
    ['a Raft minority has no seal', { own: minority(activeJson(0)) }, true],
  ])('whether they show a seal if %s', (_, situation, expected) => {
    const reason = reasonOf({ snapshot: listing(activeJson(0)), copies: failover, ...situation });
    expect(reason).toBe(expected ? 'fenced' : null);
  });
});

test.each<[string, OwnState, string]>([
  ['a majority has sealed the segment', majority(sealed()), 'without --metadata'],
  [
    'a majority has deleted it',
    { kind: 'majority', snapshot: { ...listing(), deleted: new Map([[S0, []]]) } },
    'without --metadata',
  ],
  ['a majority does not know it', majority(), 'Refresh'],
  ['a majority agrees', majority(activeJson(0)), 'Refresh'],
  ['a minority has sealed it', minority(sealed()), 'Refresh'],
])('[rolled] the advice about a rolled segment if %s', (_, own, advice) => {
  expect(messageOf({ snapshot: listing(activeJson(0)), copies: [{ segment: S1 }], own })).toContain(
    advice,
  );
});

test.each([
  [SEALED_AT - 1, 'refused'],
  [SEALED_AT, 'authorized'],
  [null, 'authorized'],
])(
  '[oldest] a missing segment sealed at %s may have expired before its predecessor: %s',
  (time, kind) => {
    const snapshot = listing(sealed(), sealedJson(1, { start_offset: 3, sealed_at: time }));
    const evidence = evidenceOf({ snapshot, own: { kind: 'absent' } }, probedFiles(SEALED_PEERS));
    expect(authorize(evidence, { segment: S1 }).kind).toBe(kind);
  },
);

describe('[wrong-seal] a seal below every replica', () => {
  const longer = (node: string, facts: Copy = {}): Copy => ({
    node,
    end: 4n,
    bytes: 150n,
    ...facts,
  });
  const [two, all] = [[longer(N1), longer(N2)], NODES.map((node) => longer(node))];
  const own = majority(sealed());

  test.each<[string, Situation, boolean]>([
    ['all three are longer', {}, true],
    ['a batch claims it', batch(), true],
    ['both of two are longer', { own: majority(sealed({ replica_set: [N1, N2] })) }, true],
    ['there is only one', { own: majority(sealed({ replica_set: [N1] })) }, false],
    ['there is no Raft state', { own: { kind: 'absent' } }, false],
    ['one is not given', { copies: [...two, longer('x@n4')] }, false],
    ['one has the sealed size', { copies: [...two, longer(N3, { bytes: 100n })] }, false],
    [
      'its only extra record is corrupt on one',
      { copies: [...two, longer(N3, { end: 3n, corrupt: 'tail' })] },
      true,
    ],
    [
      'one ends in a corrupt sealed record',
      { copies: [...two, longer(N3, { end: 2n, corrupt: 'tail' })] },
      false,
    ],
    [
      'all have only rot after the seal',
      { copies: NODES.map((node) => longer(node, { end: 3n, corrupt: 'tail' })) },
      false,
    ],
    ['one has only a blank tail', { copies: [...two, longer(N3, { end: 3n })] }, false],
    ['a successor starts earlier', { copies: [...all, { segment: S1, base: 2n }] }, true],
    ['a successor starts there', { copies: [...all, { segment: S1, base: 3n }] }, false],
  ])('whether it is refused if %s', (_, situation, expected) => {
    expect(reasonOf({ own, copies: all, ...situation })).toBe(expected ? 'exceeded' : null);
  });

  test('the refusal offers a salvage only for the seal of a Raft majority', () => {
    expect(messageOf({ own, copies: all })).toContain('--salvage-raft');
    expect(messageOf({ own: minority(sealed()), copies: all })).toContain('Refresh');
  });
});

describe('corruption lifts no refusal', () => {
  const fenced = (node: string, end: bigint, facts: Copy = {}): Copy => ({
    node,
    end,
    fenced: true,
    ...facts,
  });
  const failover = (last: Copy): Situation => ({
    snapshot: listing(activeJson(0)),
    copies: [{ end: 7n }, fenced(N2, 5n), last],
  });

  test.each<[string, Situation, string | null]>([
    [
      'a newer copy with a corrupt first record',
      { copies: [{ ...OVERRUN, time: 2 * SEALED_AT, corrupt: 'first record' }] },
      'reused',
    ],
    [
      'a corrupt batch file, which counts as 0 bytes, before a gap',
      { snapshot: listing(sealed(), successor(5)), copies: [{ bytes: 0n, end: 5n }] },
      'unowned',
    ],
    [
      'a fenced copy with a corrupt last record',
      failover(fenced(N3, 4n, { corrupt: 'tail' })),
      'fenced',
    ],
    [
      'a fenced copy with rot after its end',
      failover(fenced(N3, 5n, { corrupt: 'tail' })),
      'fenced',
    ],
    [
      'a fenced primary and a corrupt fenced follower',
      {
        snapshot: listing(activeJson(0, { primary: N1 })),
        copies: [fenced(N1, 5n), fenced(N2, 4n, { corrupt: 'tail' }), { node: N3, end: 7n }],
      },
      'fenced',
    ],
    [
      'a longer fenced copy with a corrupt tail',
      failover(fenced(N3, 6n, { corrupt: 'tail' })),
      'fenced',
    ],
    [
      'control: a fenced copy that is as long as the primary',
      failover(fenced(N3, 7n, { corrupt: 'tail' })),
      null,
    ],
  ])('%s', (_, situation, reason) => {
    expect(reasonOf(situation)).toBe(reason);
  });

  test('a corrupt tail that fits two fences is refused in either order of the nodes', () => {
    const corrupt = fenced(N3, 4n, { corrupt: 'tail' });
    const copies = [fenced(N1, 7n), fenced(N2, 5n), corrupt];
    for (const ordered of [copies, copies.toReversed()])
      expect(reasonOf({ ...failover(corrupt), copies: ordered })).toBe('fenced');
  });
});

describe('[wrong-seal] a seal that is older than the first record', () => {
  const time = SEALED_AT + 3_600_000;
  const newer = { ...OVERRUN, time };

  test.each([
    [[N1, N2], null],
    [[N1, N2, N3], 'reused'],
  ])('is confirmed only if half the replicas have its size: %j', (replicas, reason) => {
    const snapshot = listing(sealed({ replica_set: replicas }));
    expect(reasonOf({ snapshot, copies: [newer, { node: N2, bytes: 100n }] })).toBe(reason);
  });

  test.each<[string, Copy[], string | null]>([
    ['this record', [newer], null],
    ['this record and an older one', [{ node: N2, time: time - 600_000 }, newer], null],
    ['only an older record', [{ time: time - 600_000 }], 'reused'],
    ['no record after the seal', [{ time: SEALED_AT }], 'reused'],
  ])('is accepted by a host only if its batch saw that record: %s', (_, seen, reason) => {
    const context = { ...EMPTY_CONTEXT, sealedAt: BigInt(SEALED_AT) };
    const confirmed = withConfirmation(context, probedFiles(seen).copiesOf);
    expect(reasonOf({ ...batch(confirmed), copies: [newer] })).toBe(reason);
  });
});

test('[wrong-seal] a plan compares a seal with a successor that is not staged', () => {
  const unstagedCopiesOf = probedFiles(
    NODES.map((node) => ({ node, segment: S1, base: 5n })),
  ).copiesOf;
  const evidence = evidenceOf(
    { snapshot: listing(sealed()), own: { kind: 'absent' }, unstagedCopiesOf },
    probedFiles([OVERRUN, ...SEALED_PEERS, { segment: S1 }]),
  );
  expect(authorize(evidence, { segment: S0 })).toMatchObject({ reason: 'unowned' });
});
