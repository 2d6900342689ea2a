/* How the time of a seal reaches a host in a saved batch or an excerpt, and what an unreadable time needs. */
import { expect, test } from 'vitest';
import type { SealedSegment } from '../../../src/control-plane/listed-segment.js';
import type { SealContext } from '../../../src/documents/overrun-plan-document.js';
import { authorize, evidenceOf } from '../../../src/policy/metadata/authorize.js';
import {
  mergeSealContexts,
  sealContextOf,
  withConfirmation,
  withoutMisleadingTime,
} from '../../../src/policy/metadata/check-seal.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import { NODES, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const S0 = 't-r0-s0';
const [N1, N2] = NODES as [string, string];
const SEAL = { startOffset: 0n, endOffset: 3n, byteSize: 123n, lost: [] };
const SEALED_AT = 1_000_000;
const AN_HOUR_LATER = SEALED_AT + 3_600_000;

const OVERRUN: ProbedCopy = { node: N1, base: 0n, bytes: 205n, time: 5 };
const EXACT: ProbedCopy = { node: N2, base: 0n, bytes: 123n, time: 5 };

function sealedAt(time: unknown) {
  const snapshot = snapshotOf(topicJson('t', [sealedJson(0, { sealed_at: time })]));
  return { snapshot, entry: snapshot.byName.get(S0) as SealedSegment };
}

function contextOf(time: unknown, changes: Partial<SealedSegment> = {}): SealContext {
  const { snapshot, entry } = sealedAt(time);
  return sealContextOf({ ...entry, ...changes }, snapshot, () => []);
}

test('a context has an unreadable time and a legal hold only if its entry does', () => {
  expect(contextOf('soon', { legalHold: true })).toMatchObject({
    sealedAt: null,
    isTimeUnreadable: true,
    legalHold: true,
  });
  expect(contextOf(SEALED_AT)).toStrictEqual({
    segment: S0,
    sealedAt: BigInt(SEALED_AT),
    gapFollows: false,
    successorFollows: false,
    currentAt: null,
    replicaSet: NODES,
  });
});

type Times = [sealedAt: bigint | null, currentAt: bigint | null];

test.each<[string, Times | null, Times, Times]>([
  ['no batch', null, [7n, null], [7n, null]],
  ['an earlier time in the batch', [5n, null], [7n, null], [5n, null]],
  ['an earlier time in the metadata', [7n, null], [5n, null], [5n, null]],
  ['a time only in the batch', [5n, null], [null, null], [5n, null]],
  ['a time only in the metadata', [null, null], [7n, null], [7n, null]],
  ['no time at all', [null, null], [null, null], [null, null]],
  ['a batch from Raft state', [null, 9n], [null, null], [null, 9n]],
  ['complete Raft state', [5n, null], [null, 9n], [null, 9n]],
])('merges the times of a seal with %s', (_, saved, listed, expected) => {
  const withTimes = ([time, currentAt]: Times) => ({
    ...contextOf(null),
    sealedAt: time,
    currentAt,
  });
  const merged = mergeSealContexts(saved && withTimes(saved), withTimes(listed));
  expect([merged.sealedAt, merged.currentAt]).toEqual(expected);
});

function verdictOf(time: unknown, copies: readonly ProbedCopy[], context?: SealContext) {
  const { snapshot } = sealedAt(time);
  const evidence = evidenceOf({ snapshot, own: { kind: 'absent' } }, probedFiles(copies, []));
  const saved = context && { replica: N1, seal: SEAL, context };
  return authorize(evidence, { segment: S0, saved });
}

test('refuses a seal with an unreadable time unless a copy confirms it', () => {
  expect(verdictOf('soon', [OVERRUN])).toMatchObject({
    reason: 'reused',
    message: expect.stringMatching(/is unreadable, and no copy .* confirms the seal/) as string,
  });
  expect(verdictOf('soon', [OVERRUN, EXACT]).kind).not.toBe('refused');
});

test('a batch carries the confirmation of an unreadable time to a host without peers', () => {
  const context = contextOf('soon');
  const confirmed = withConfirmation(context, probedFiles([OVERRUN, EXACT]).copiesOf);
  expect(verdictOf('soon', [OVERRUN], context).kind).toBe('refused');
  expect(verdictOf('soon', [OVERRUN], confirmed).kind).not.toBe('refused');
});

test('metadata without a time does not erase that of a batch', () => {
  const newer = [{ ...OVERRUN, time: AN_HOUR_LATER }];
  expect(verdictOf(null, newer).kind).not.toBe('refused');
  expect(verdictOf(null, newer, contextOf(SEALED_AT))).toMatchObject({ reason: 'reused' });
});

test.each<[string, unknown, ProbedCopy, boolean]>([
  ['a newer copy of the sealed size', SEALED_AT, { ...EXACT, time: AN_HOUR_LATER }, false],
  ['a newer copy of another size', SEALED_AT, { ...OVERRUN, time: AN_HOUR_LATER }, true],
  ['an older copy of the sealed size', SEALED_AT, EXACT, true],
  ['an unreadable time and a copy of the sealed size', 'soon', EXACT, false],
  ['an unreadable time and a copy of another size', 'soon', OVERRUN, true],
  ['no time', null, EXACT, true],
])('decides whether an excerpt keeps the time of a seal, given %s', (_, time, copy, isKept) => {
  const { entry } = sealedAt(time);
  const undated = { ...entry, sealedAt: null, isTimeUnreadable: undefined };
  const excerpted = withoutMisleadingTime(entry, probedFiles([copy]).copiesOf(S0));
  expect(excerpted).toEqual(isKept ? entry : undated);
});
