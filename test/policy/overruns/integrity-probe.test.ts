import { expect, test } from 'vitest';
import type { NodeCopies } from '../../../src/documents/inventory.js';
import type { SettledMarker } from '../../../src/format/layout/markers.js';
import {
  probeIntegrity,
  type MeasuredAgainstSeal,
  type ProbeOptions,
} from '../../../src/policy/overruns/integrity-probe.js';
import { byNode, nodeWith as node, withUncertain } from '../../helpers/clusters/seal-inputs.js';
import {
  activeJson,
  NODES,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

/** Three records in 123 bytes, at offset 10. */
const snapshot = snapshotOf(topicJson('events', [sealedJson(0, { start_offset: 10 })]));

function probe(nodes: NodeCopies[], options: Partial<ProbeOptions> = {}, known = snapshot) {
  const answer = probeIntegrity(known, byNode(nodes), {
    replicationFactor: null,
    partial: false,
    failed: new Set(),
    ...options,
  });
  const show = (copies: readonly MeasuredAgainstSeal[]) =>
    copies.map(({ segment, replica, storedBytes }) => `${segment.name} ${replica} ${storedBytes}`);
  return {
    unsettled: show(answer.unsettled),
    short: show(answer.short),
    confirmed: show(answer.confirmed),
    skipped: answer.skipped.map(
      ({ segment, replica, reason }) => `${segment.name} ${replica} ${reason}`,
    ),
  };
}

const [n1 = '', n2 = '', n3 = ''] = NODES;
const nothing = { unsettled: [], short: [], confirmed: [], skipped: [] };

test('reports oversized copies as unsettled, and undersized or missing copies as short', () => {
  expect(probe([node(n1, { s0: 124 }), node(n2, { s0: 123 }), node(n3, {})])).toEqual({
    ...nothing,
    unsettled: ['events-r0-s0 malachi@n1 124'],
    short: ['events-r0-s0 malachi@n3 0'],
  });
});

test('never reports a copy of an empty segment as short', () => {
  const empty = snapshotOf(topicJson('events', [sealedJson(0, { length: 0, byte_size: 0 })]));
  const answer = probe([node(n1, {}), node(n2, { s0: 0 }), node(n3, { s0: 1 })], {}, empty);
  expect(answer).toEqual({ ...nothing, unsettled: ['events-r0-s0 malachi@n3 1'] });
});

const settled: SettledMarker = { endOffset: 13n, records: 3n, byteSize: 123n };

test.each<[string, Partial<SettledMarker>, boolean]>([
  ['confirms a copy if it matches the seal', {}, true],
  ['is ignored if the end offset differs', { endOffset: 14n }, false],
  ['is ignored if the record count differs', { records: 2n }, false],
  ['is ignored if the size differs', { byteSize: 124n }, false],
])('a SETTLED marker %s', (_, changes, confirms) => {
  const copy = { storedBytes: 200n, fenced: true, settled: { ...settled, ...changes } };
  const { unsettled, confirmed } = probe([
    node(n1, { s0: copy }),
    node(n2, { s0: 123 }),
    node(n3, { s0: 123 }),
  ]);
  const found = ['events-r0-s0 malachi@n1 200'];
  expect({ unsettled, confirmed }).toEqual(
    confirms ? { unsettled: [], confirmed: found } : { unsettled: found, confirmed: [] },
  );
});

test('trusts a SETTLED marker written by the node for an oversized copy', () => {
  const copy = { storedBytes: 200n, fenced: true, settled: null, settledByNode: true };
  const nodes = [node(n1, { s0: copy }), node(n2, { s0: 123 }), node(n3, { s0: 123 })];
  expect(probe(nodes)).toEqual({ ...nothing, confirmed: ['events-r0-s0 malachi@n1 200'] });
});

test('reports a short copy despite a SETTLED marker', () => {
  const copy = { storedBytes: 122n, fenced: true, settled };
  const { short } = probe([node(n1, { s0: copy }), node(n2, { s0: 123 }), node(n3, { s0: 123 })]);
  expect(short).toEqual(['events-r0-s0 malachi@n1 122']);
});

test('reports an interrupted settle even if the copy has the sealed size', () => {
  const copy = { storedBytes: 123n, fenced: false, settled: null, unfinished: 'settle' };
  const { unsettled } = probe([
    node(n1, { s0: copy }),
    node(n2, { s0: { ...copy, unfinished: 'repair' } }),
    node(n3, { s0: 123 }),
  ]);
  expect(unsettled).toEqual(['events-r0-s0 malachi@n1 123']);
});

test('skips active segments', () => {
  const active = snapshotOf(topicJson('events', [activeJson(0)]));
  const nodes = [node(n1, { s0: 999 }), node(n2, {}), node(n3, {})];
  expect(probe(nodes, {}, active)).toEqual({
    ...nothing,
    skipped: ['events-r0-s0 null active'],
  });
});

test('ignores a seal that may not be committed', () => {
  const nodes = [node(n1, { s0: 999 }), node(n2, {}), node(n3, {})];
  expect(probe(nodes, {}, withUncertain(snapshot, 0n))).toEqual(nothing);
});

test('skips under-replicated segments', () => {
  const nodes = [node(n1, { s0: 999 }), node(n2, {}), node(n3, {})];
  expect(probe(nodes, { replicationFactor: 4, partial: true })).toEqual({
    ...nothing,
    skipped: ['events-r0-s0 null under_replicated'],
  });
  expect(probe(nodes, { replicationFactor: 3 }).unsettled).toHaveLength(1);
});

test("skips a segment if a replica's node is not supplied, unless partial is set", () => {
  const nodes = [node(n1, { s0: 124 }), node(n3, { s0: 1 })];
  const skipped = ['events-r0-s0 malachi@n2 replica_not_supplied'];
  expect(probe(nodes)).toEqual({ ...nothing, skipped });
  expect(probe(nodes, { partial: true })).toEqual({
    ...nothing,
    unsettled: ['events-r0-s0 malachi@n1 124'],
    short: ['events-r0-s0 malachi@n3 1'],
    skipped,
  });
});

test('does not treat an unreadable copy as empty', () => {
  const nodes = [node(n1, { s0: null }), node(n2, { s0: 124 }), node(n3, {}, false)];
  const skipped = ['events-r0-s0 malachi@n1 unreadable', 'events-r0-s0 malachi@n3 unreadable'];
  expect(probe(nodes)).toEqual({ ...nothing, skipped });
  expect(probe(nodes, { partial: true })).toEqual({
    ...nothing,
    unsettled: ['events-r0-s0 malachi@n2 124'],
    skipped,
  });
});

test('skips a failed copy but checks the other replicas', () => {
  const nodes = [node(n1, { s0: 124 }), node(n2, { s0: 125 }), node(n3, {})];
  expect(probe(nodes, { failed: new Set(['events-r0-s0/malachi@n1']) })).toEqual({
    ...nothing,
    unsettled: ['events-r0-s0 malachi@n2 125'],
    short: ['events-r0-s0 malachi@n3 0'],
    skipped: ['events-r0-s0 malachi@n1 failed'],
  });
});
