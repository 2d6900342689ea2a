import { describe, expect, test } from 'vitest';
import type { MeasuredCopy } from '../../../src/documents/inventory.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { evidenceOf } from '../../../src/policy/metadata/authorize.js';
import { batchFindings, savedFindings } from '../../../src/policy/metadata/batch-findings.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import { planBySize } from '../../../src/policy/overruns/overrun-plan.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import { N1, N2, N3 } from '../../helpers/clusters/small-cluster.js';
import {
  activeJson,
  NODES,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

const [S0, S1, S2] = ['t-r0-s0', 't-r0-s1', 't-r0-s2'];
const listing = (...segments: Record<string, unknown>[]) => snapshotOf(topicJson('t', segments));
const OPTIONS = {
  batchSize: 64,
  after: null,
  replicationFactor: null,
  partial: true,
  failed: new Set<string>(),
};
const ABSENT: OwnState = { kind: 'absent' };

/** The nodes that have a copy are given. */
function findingsOf(snapshot: Snapshot, copies: ProbedCopy[], own = ABSENT) {
  const measure = ({ segment = S0, bytes = 123n, fenced = false }: ProbedCopy) =>
    [segment, { storedBytes: bytes, fenced } as MeasuredCopy] as const;
  const supplied = NODES.map((node) => ({
    node,
    complete: true,
    copies: new Map(copies.filter((copy) => copy.node === node).map(measure)),
  })).filter((node) => node.copies.size > 0);
  const evidence = evidenceOf({ snapshot, own }, probedFiles(copies));
  return batchFindings(evidence, {
    ...planBySize(snapshot, supplied, OPTIONS),
    selectedMetadata: snapshot,
    supplied,
  });
}

const on = (node: string, ...segments: string[]) => segments.map((segment) => ({ node, segment }));
const everywhere = (...segments: string[]) => NODES.flatMap((node) => on(node, ...segments));

describe('metadata from a minority', () => {
  const current = listing(
    sealedJson(0, { primary: N3, replica_set: [N3, N2, N1] }),
    activeJson(1, { start_offset: 3 }),
  );
  const minority: Snapshot = { ...current, isCurrent: false, isFromMinority: true };

  test.each<[string, ProbedCopy[], string[] | undefined]>([
    ['an active copy', on(N1, S0, S1), [S1]],
    ['an unlisted copy', on(N1, S0, S2), [S2]],
    ['only sealed copies', on(N1, S0), undefined],
    ['a saved copy', on(N1, S0, `${S1}.bak`), undefined],
    ['every node, and a saved copy', [...everywhere(S0, S1), ...on(N1, `${S0}.bak`)], undefined],
    ['every node', everywhere(S0, S1), undefined],
    [
      'every node, and a newer segment',
      [...everywhere(S0), ...on(N1, S1), ...on(N2, S2)],
      [S1, S2],
    ],
  ])('with %s', (_, copies, segments) => {
    const { metadataFromMinority, unverifiedCopies } = findingsOf(minority, copies);
    expect([metadataFromMinority, unverifiedCopies?.map(({ segment }) => segment)]).toEqual([
      true,
      segments,
    ]);
  });

  test('does not doubt a leftover', () => {
    const snapshot: Snapshot = {
      ...listing(sealedJson(1, { start_offset: 3 })),
      isFromMinority: true,
    };
    expect(findingsOf(snapshot, on(N1, S0, S1))).toEqual({
      leftovers: [S0],
      missingNodes: [N2, N3],
      metadataFromMinority: true,
    });
  });

  test('leaves the check to a majority on the volumes', () => {
    const own: OwnState = { kind: 'majority', snapshot: current };
    expect(findingsOf(minority, on(N1, S0, S1), own)).not.toHaveProperty('unverifiedCopies');
  });

  test('is not assumed of a snapshot', () => {
    expect(findingsOf(current, on(N1, S0, S1))).toEqual({ missingNodes: [N2, N3] });
  });
});

describe('fenced followers', () => {
  const active = listing(activeJson(0, { opened_at: 5 }));
  const sealed = listing(sealedJson(0, { opened_at: 5 }));
  const earlier = listing(sealedJson(0, { opened_at: 1 }));
  const expired = { ...listing(), deleted: new Map([[S0, []]]) };
  const blocked = { fencedFollowers: [N2, N3].map((replica) => ({ replica, segment: S0 })) };
  const unconfirmed = { ...blocked, fencesUnconfirmed: true };

  test.each<[string, OwnState, object]>([
    ['there is no Raft state', ABSENT, unconfirmed],
    ['a majority has no seal', { kind: 'majority', snapshot: active }, blocked],
    ['a majority lacks the segment', { kind: 'majority', snapshot: listing() }, blocked],
    ['a majority has deleted it', { kind: 'majority', snapshot: expired }, {}],
    ['a majority has a seal', { kind: 'majority', snapshot: earlier }, {}],
    ['a minority has the seal', { kind: 'minority', snapshot: sealed }, {}],
    ['a minority has no seal', { kind: 'minority', snapshot: active }, unconfirmed],
    [
      'a minority has that of an earlier segment',
      { kind: 'minority', snapshot: earlier },
      unconfirmed,
    ],
  ])('if %s', (_, own, expected) => {
    const copies = NODES.map((node) => ({ node, fenced: node !== N1 }));
    expect(findingsOf(active, copies, own)).toEqual(expected);
  });
});

test('a saved batch keeps the findings of its own copies and nodes', () => {
  const unverifiedCopies = [{ replica: N1, segment: S2 }];
  const saved = {
    unverifiedCopies,
    fencedFollowers: [{ replica: N1, segment: S1 }],
  };
  expect(savedFindings(saved, () => true)).toEqual({
    ...saved,
    fencesUnconfirmed: true,
    metadataFromMinority: true,
  });
  expect(savedFindings(saved, () => false)).toEqual({});
});
