import { describe, expect, test } from 'vitest';
import type { MeasuredCopy, NodeCopies } from '../../../src/documents/inventory.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { evidenceOf, type SavedSeal } from '../../../src/policy/metadata/authorize.js';
import { BatchMajorities } from '../../../src/policy/metadata/batch-majorities.js';
import { NO_FILES } from '../../../src/policy/metadata/cluster-files.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import {
  findExceededSeal,
  probedCopies,
  refuseTruncation,
} from '../../../src/policy/metadata/protected-overruns.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import { N1, N2, N3 } from '../../helpers/clusters/small-cluster.js';
import { NODES, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const S0 = 't-r0-s0';
/** Sealed at 3 records and 123 bytes, on three nodes. */
const SNAPSHOT = snapshotOf(topicJson('t', [sealedJson(0)]));
const ABSENT: OwnState = { kind: 'absent' };

const exact = (node: string): ProbedCopy => ({ node, bytes: 123n, end: 3n });
const blank = (node: string): ProbedCopy => ({ node, bytes: 4096n, end: 3n });
const longer = (node: string, end = 4n): ProbedCopy => ({ node, bytes: end * 41n, end });
const corrupt = (node: string): ProbedCopy => ({ node, bytes: 164n, end: 3n, corrupt: 'tail' });
const unreadable = (node: string): ProbedCopy => ({ node });

interface Given {
  readonly snapshot?: Snapshot | null;
  readonly own?: OwnState;
  readonly saved?: Partial<SavedSeal>;
  readonly trusted?: readonly string[];
}

function refusalOf(node: string, copies: readonly ProbedCopy[], given: Given = {}) {
  const { snapshot = SNAPSHOT, own = ABSENT, trusted } = given;
  const evidence = evidenceOf({ snapshot, own }, probedFiles(copies), trusted);
  const seal = { startOffset: 0n, endOffset: 3n, byteSize: 123n, lost: [] };
  const saved = given.saved && { replica: node, seal, context: null, ...given.saved };
  const claim = { segment: S0, saved };
  const exceeded = findExceededSeal(evidence, claim, probedCopies(evidence.files, S0));
  return refuseTruncation(evidence, claim, exceeded, [node]);
}

const MAJORITY = [blank(N1), longer(N2), longer(N3, 6n)];

test.each<[string, string, ProbedCopy[], string | undefined]>([
  ['an intact copy of a majority', N2, MAJORITY, 'majority'],
  ['the blank tail beside a majority', N1, MAJORITY, undefined],
  ['a corrupt copy of a majority', N2, [exact(N1), corrupt(N2), longer(N3)], 'majority'],
  ['the only overrun', N3, [exact(N1), blank(N2), longer(N3)], undefined],
  ['the only copy that was given', N3, [longer(N3)], undefined],
  ['an overrun beside a read error', N3, [unreadable(N2), longer(N3)], 'unreadable_majority'],
])('judges the truncation of %s', (_, node, copies, reason) => {
  expect(refusalOf(node, copies)?.reason).toBe(reason);
});

test('counts the records, and offers the override last', () => {
  const message = refusalOf(N2, MAJORITY)?.message;
  expect(message).toContain(`the seal ends at offset 3 and 3 records follow on ${N2} and ${N3}`);
  expect(message).toMatch(/DATA LOSS: [^.]*, add --trust-metadata t-r0-s0$/);
});

test.each<[string, ProbedCopy[], Given]>([
  [
    `1 record follows on ${N3} and a corrupt record follows on ${N2}`,
    [corrupt(N2), longer(N3)],
    {},
  ],
  [
    `a corrupt record follows on ${N2} and the copy on ${N3} is unreadable`,
    [corrupt(N2), unreadable(N3)],
    {},
  ],
  [
    `1 record follows on ${N2} and the batch lists the segment in exceeded_seals`,
    [longer(N2)],
    { snapshot: null, saved: { majority: 'records' } },
  ],
])('gives the evidence: %s', (evidence, copies, given) => {
  expect(refusalOf(N2, copies, given)?.message).toContain(`ends at offset 3, ${evidence}`);
});

test('refuses to truncate several copies if any of them belongs to the majority', () => {
  const evidence = evidenceOf({ snapshot: SNAPSHOT, own: ABSENT }, probedFiles(MAJORITY));
  const claim = { segment: S0 };
  const exceeded = findExceededSeal(evidence, claim, probedCopies(evidence.files, S0));
  expect(refuseTruncation(evidence, claim, exceeded, [N1, N2])?.reason).toBe('majority');
});

test('finds no exceeded seal in a segment that is not listed', () => {
  const evidence = evidenceOf({ snapshot: SNAPSHOT, own: ABSENT }, probedFiles(MAJORITY));
  const copies = probedCopies(evidence.files, S0);
  expect(findExceededSeal(evidence, { segment: 't-r0-s9' }, copies)).toBeNull();
});

test('accepts a seal that the operator has confirmed, and no other', () => {
  expect(refusalOf(N2, MAJORITY, { trusted: [S0] })).toBeNull();
  expect(refusalOf(N2, MAJORITY, { trusted: ['t-r0-s1'] })).not.toBeNull();
});

const CONTEXT = {
  segment: S0,
  sealedAt: null,
  gapFollows: false,
  successorFollows: false,
  currentAt: null,
};

test.each<[string, Given, string]>([
  ['a snapshot', {}, 'majority'],
  ['complete Raft state', { snapshot: { ...SNAPSHOT, isCurrent: true } }, 'committed_majority'],
  ['a Raft minority', { own: { kind: 'minority', snapshot: SNAPSHOT } }, 'majority'],
  [
    'a snapshot that a Raft majority confirms',
    { own: { kind: 'majority', snapshot: SNAPSHOT } },
    'committed_majority',
  ],
  [
    'a batch from Raft state',
    { snapshot: null, saved: { context: { ...CONTEXT, currentAt: 5n, replicaSet: NODES } } },
    'committed_majority',
  ],
])('chooses the remedy for a seal from %s', (_, given, wayOut) => {
  expect(refusalOf(N2, MAJORITY, given)?.advice?.wayOut).toBe(wayOut);
});

test.each<[string, ProbedCopy, Partial<SavedSeal>, boolean]>([
  ['lists a majority', longer(N2), { majority: 'records' }, true],
  ['lists a majority, and this copy is corrupt', corrupt(N2), { majority: 'records' }, true],
  ['lists a majority, and this copy is blank', blank(N2), { majority: 'records' }, false],
  ['lists a read error', longer(N2), { majority: 'unreadable' }, true],
  ['knew only sizes', longer(N2), { majority: 'sizes_only' }, false],
  ['lists no majority', longer(N2), { context: { ...CONTEXT, replicaSet: NODES } }, false],
  ['lacks the replica set', longer(N2), { context: CONTEXT }, false],
  [
    'knew only the size of the only replica',
    longer(N2),
    { majority: 'sizes_only', context: { ...CONTEXT, replicaSet: [N2] } },
    true,
  ],
])('judges one host by a saved batch that %s', (_, copy, saved, isRefused) => {
  expect(refusalOf(N2, [copy], { snapshot: null, saved }) !== null).toBe(isRefused);
});

describe('a batch from inventories', () => {
  const measured = (storedBytes: bigint, endOffset?: bigint): MeasuredCopy => ({
    storedBytes,
    fenced: false,
    settled: null,
    ...(endOffset !== undefined && {
      recordsEnd: { endOffset, framesEndOffset: endOffset, writtenBytes: null },
    }),
  });
  const [SEALED, LARGER] = [measured(123n), measured(205n)];
  const [OVERRUN, BLANK] = [measured(205n, 5n), measured(205n, 3n)];
  const exceeded = { exceededSeals: [S0] };
  const undecided = (cause: string) => ({ undecidedSeals: [{ segment: S0, cause }] });
  const bySize = (...nodes: string[]) => ({
    undecidedSeals: [{ segment: S0, cause: 'sizes_only', nodes }],
  });

  test.each<[string, (MeasuredCopy | null | 'unlisted' | 'missing')[], object]>([
    ['one larger copy', [LARGER, SEALED, SEALED], {}],
    ['two larger copies', [SEALED, LARGER, LARGER], bySize(N2, N3)],
    ['a larger and a lagging copy', [SEALED, LARGER, measured(41n)], bySize(N2)],
    [
      'a corrupt file of batches',
      [SEALED, LARGER, { ...measured(0n), fileFault: 'rot' }],
      bySize(N2, N3),
    ],
    ['records beside a larger copy', [SEALED, OVERRUN, LARGER], { ...exceeded, ...bySize(N2, N3) }],
    ['only larger copies', [LARGER, LARGER, LARGER], { ...exceeded, ...bySize(N1, N2, N3) }],
    ['one blank tail and two sizes', [BLANK, LARGER, LARGER], bySize(N2, N3)],
    ['the records of blank followers', [OVERRUN, BLANK, BLANK], {}],
    ['the records of a majority', [SEALED, OVERRUN, OVERRUN], exceeded],
    ['a missing copy', [SEALED, OVERRUN, 'missing'], {}],
    ['an unmeasured copy', [SEALED, OVERRUN, null], { ...exceeded, ...undecided('unreadable') }],
    [
      'an incomplete listing',
      [SEALED, OVERRUN, 'unlisted'],
      { ...exceeded, ...undecided('unreadable') },
    ],
  ])('reports %s', (_, copies, findings) => {
    const nodes = copies.map((copy, index): NodeCopies => {
      const node = String(NODES[index]);
      if (copy === 'unlisted') return { node, copies: new Map(), complete: false };
      if (copy === 'missing') return { node, copies: new Map(), complete: true };
      return { node, copies: new Map([[S0, copy]]), complete: true };
    });
    const evidence = evidenceOf({ snapshot: SNAPSHOT, own: ABSENT }, NO_FILES);
    const majorities = new BatchMajorities(evidence, nodes, 'beside_overrun');
    majorities.examine({ segment: S0 });
    expect(majorities.findings()).toEqual(findings);
  });
});

describe('a batch from volumes', () => {
  function findingsOf(copies: readonly ProbedCopy[], saved?: SavedSeal) {
    const nodes = copies.map(({ node = N1, bytes = 0n }): NodeCopies => {
      const copy = { storedBytes: bytes, fenced: false, settled: null };
      return { node, copies: new Map([[S0, copy]]), complete: true };
    });
    const evidence = evidenceOf({ snapshot: SNAPSHOT, own: ABSENT }, probedFiles(copies));
    const majorities = new BatchMajorities(evidence, nodes, 'beside_overrun');
    majorities.examine({ segment: S0, saved });
    return majorities.findings();
  }

  test('judges each copy by its own records', () => {
    expect(findingsOf([longer(N1), blank(N2), blank(N3)])).toEqual({});
    expect(findingsOf(MAJORITY)).toEqual({ exceededSeals: [S0] });
  });

  test('repeats the warning of a saved batch that knew only sizes', () => {
    const seal = { startOffset: 0n, endOffset: 3n, byteSize: 123n, lost: [] };
    const saved = { replica: N1, seal, context: null, majority: 'sizes_only' } as const;
    expect(findingsOf([longer(N1)], saved)).toEqual({
      exceededSeals: [S0],
      undecidedSeals: [{ segment: S0, cause: 'sizes_only', nodes: [N1] }],
    });
  });
});
