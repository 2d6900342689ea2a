import { expect, test } from 'vitest';
import { copyName } from '../../../src/control-plane/copy-key.js';
import type { MeasuredCopy, NodeCopies } from '../../../src/documents/inventory.js';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import {
  interruptedCopies,
  otherInterruptedChanges,
  selectSaved,
} from '../../../src/policy/overruns/select-copies.js';

const [SEALED, ACTIVE] = ['t-r0-s0', 't-r0-s1'];
const SEAL = { startOffset: 2n, endOffset: 7n, byteSize: 50n, lost: [] };
const segments = [
  { seq: 0, state: 'sealed', start_offset: 2, length: 5, byte_size: 50, replica_set: ['a', 'b'] },
  { seq: 1, state: 'active', start_offset: 7, replica_set: ['a', 'b'] },
];
const snapshot = readSnapshot([
  { name: 'm', text: JSON.stringify({ name: 't', ranges: [{ seq: 0, segments }] }) },
]);

test.each<[string, string, bigint | null, string[], boolean]>([
  ['the sealed end', SEALED, 7n, [], true],
  ['an unreadable marker', SEALED, null, [], true],
  ['another end', SEALED, 8n, [], false],
  ['a failed copy', SEALED, 7n, [`${SEALED}/a`], false],
  ['another failed copy', SEALED, 7n, [`${SEALED}/b`], true],
  ['an active segment', ACTIVE, null, [], false],
  ['an unlisted segment', 't-r0-s9', null, [], false],
])('an interrupted settle with %s', (...[, segment, endOffset, failed, resumes]) => {
  const nodes = [{ node: 'a', settling: [{ segment, endOffset }] }, { node: 'b' }];
  expect(interruptedCopies(snapshot, nodes, new Set(failed))).toEqual(
    resumes ? [{ replica: 'a', segment, seal: SEAL, plannedBytes: null }] : [],
  );
});

const actionOn = (replica: string) => ({
  replica,
  segment: SEALED,
  startOffset: 2n,
  endOffset: 7n,
  recordedBytes: 50n,
  storedBytes: 60n,
  surplusBytes: 10n,
});
const sized = (storedBytes: bigint): MeasuredCopy => ({
  storedBytes,
  fenced: false,
  settled: null,
});
const nodeWith = (copy: MeasuredCopy | null | undefined, complete = true): NodeCopies => ({
  node: 'a',
  complete,
  copies: new Map(copy === undefined ? [] : [[SEALED, copy]]),
});

test.each<[string | undefined, string, string, boolean]>([
  [undefined, SEALED, 'a', false],
  ['settle', SEALED, 'a', false],
  ['settle', ACTIVE, 'a', true],
  ['restore', SEALED, 'a', true],
  ['recover', ACTIVE, 'a', true],
  ['repair', SEALED, 'not a replica', false],
  ['repair', 't-r0-s9', 'a', false],
])('an interrupted %s of %s on %s is a finding outside the batch: %s', (...row) => {
  const [command, segment, node, isFinding] = row;
  const copies = new Map([[segment, { ...sized(50n), ...(command && { unfinished: command }) }]]);
  expect(otherInterruptedChanges(snapshot, [{ node, complete: true, copies }])).toEqual(
    isFinding ? [{ replica: node, segment, command }] : [],
  );
});

const EMPTY = { actions: [], refused: [], unsettled: 1n, remaining: 0n };
const untrusted = (): boolean => false;

test.each<[string, NodeCopies[], number]>([
  ['is still overrun', [nodeWith(sized(51n))], 1],
  ['has been settled', [{ ...nodeWith(sized(60n)), node: 'b' }, nodeWith(sized(50n))], 0],
  ['has an interrupted settle', [nodeWith({ ...sized(50n), unfinished: 'settle' })], 1],
  ['cannot be measured', [nodeWith(null)], 1],
  ['is gone', [nodeWith(undefined)], 0],
  ['may not have been listed', [nodeWith(undefined, false)], 1],
  ['is on another host', [], 1],
])('an overrun outside a saved batch %s', (_, nodes, remaining) => {
  expect(selectSaved({ ...EMPTY, overruns: [actionOn('a')] }, nodes, null, untrusted)).toEqual({
    copies: [],
    withoutSeal: [],
    remaining,
  });
});

test('selects the actions on the given nodes, and counts none as remaining', () => {
  const actions = [actionOn('a'), actionOn('b')];
  const nodes = [nodeWith(sized(60n)), { ...nodeWith(null), node: 'c' }];
  expect(selectSaved({ ...EMPTY, actions, overruns: actions }, nodes, null, untrusted)).toEqual({
    copies: [{ copy: { replica: 'a', segment: SEALED, seal: SEAL, plannedBytes: 60n } }],
    withoutSeal: [],
    remaining: 0,
  });
});

test.each([
  [5n, 3n, 3],
  [5n, 1n, 3],
  [2n, 4n, 4],
])('a batch with only the counts %i and %i leaves %i', (unsettled, remaining, expected) => {
  const refused = [{ replica: 'b', segment: SEALED, message: 'why', action: null }];
  const batch = { actions: [actionOn('a')], refused, unsettled, remaining };
  expect(selectSaved(batch, [], null, untrusted)).toEqual({
    copies: [],
    withoutSeal: [],
    remaining: expected,
  });
});

test.each<[string, Partial<Record<'old' | 'metadata' | 'trusted' | 'settled', true>>, string[]]>([
  ['stands', {}, ['refused: why']],
  ['yields to trust', { trusted: true }, ['planned at 60']],
  ['ends with the overrun', { settled: true }, []],
  ['of 0.4.0 needs a seal', { old: true, trusted: true }, [`no seal: ${SEALED}/a`]],
  ['of 0.4.0 stands', { old: true, metadata: true }, ['refused: why']],
  ['of 0.4.0 yields to trust', { old: true, metadata: true, trusted: true }, ['planned at null']],
])('a saved refusal %s', (_, { old, metadata, trusted, settled }, expected) => {
  const refused = [
    { replica: 'a', segment: SEALED, message: 'why', action: old ? null : actionOn('a') },
  ];
  const { copies, withoutSeal } = selectSaved(
    { ...EMPTY, refused },
    [nodeWith(sized(settled ? 50n : 60n))],
    metadata ? snapshot : null,
    (segment) => trusted === true && segment === SEALED,
  );
  expect([
    ...copies.map(({ copy, refusal }) =>
      refusal ? `refused: ${refusal}` : `planned at ${copy.plannedBytes}`,
    ),
    ...withoutSeal.map((copy) => `no seal: ${copyName(copy)}`),
  ]).toEqual(expected);
});
