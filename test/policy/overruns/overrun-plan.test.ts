import { expect, test } from 'vitest';
import { parseCopyKey } from '../../../src/control-plane/copy-key.js';
import { InvalidInputError } from '../../../src/errors.js';
import {
  planBySize,
  unknownNodeText,
  type OverrunPlanOptions,
} from '../../../src/policy/overruns/overrun-plan.js';
import { nodeWith as node } from '../../helpers/clusters/seal-inputs.js';
import { NODES, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const [n1 = '', n2 = '', n3 = ''] = NODES;
const options: OverrunPlanOptions = {
  replicationFactor: null,
  partial: false,
  failed: new Set(),
  batchSize: 64,
  after: null,
};

const snapshot = snapshotOf(
  topicJson('events', [sealedJson(10), sealedJson(2, { start_offset: 3 })]),
  topicJson('büro', [sealedJson(0)]),
);

test('returns a batch with sizes, the next cursor and the remaining count', () => {
  const nodes = [
    node(n1, { s2: 200, s10: 201 }),
    node(n2, { s2: 123, s10: 123 }),
    node(n3, { s2: 123, s10: 300 }),
  ];
  const after = parseCopyKey('events-r0-s2/malachi@n1', '--after');
  expect(planBySize(snapshot, nodes, { ...options, batchSize: 2, after })).toEqual({
    unreached: [],
    batchSize: 2,
    after: 'events-r0-s2/malachi@n1',
    isLast: true,
    actions: [
      {
        replica: n1,
        segment: 'events-r0-s10',
        startOffset: 0n,
        endOffset: 3n,
        recordedBytes: 123n,
        storedBytes: 201n,
        surplusBytes: 78n,
      },
      {
        replica: n3,
        segment: 'events-r0-s10',
        startOffset: 0n,
        endOffset: 3n,
        recordedBytes: 123n,
        storedBytes: 300n,
        surplusBytes: 177n,
      },
    ],
    nextAfter: 'events-r0-s10/malachi@n3',
    measured: 6,
    unsettled: 3,
    remaining: 1,
    short: [],
    confirmed: [],
    skipped: [{ segment: 'büro-r0-s0', replica: null, reason: 'foreign_id' }],
    skippedByReason: { foreign_id: 1 },
    skippedOverruns: 0,
    orphanedFences: [],
  });
});

test('an empty batch has no cursor and is the last', () => {
  const batch = planBySize(snapshot, [node(n1, {})], options);
  expect(batch).toMatchObject({ nextAfter: null, actions: [], isLast: true });
});

test.each<[string | null, number, string[], boolean]>([
  [null, 2, ['n1', 'n2'], false],
  [n1, 1, ['n2'], false],
  [n1, 2, ['n2', 'n3'], true],
  [n2, 2, ['n3', 'n1'], true],
  [n2, 3, ['n3', 'n1', 'n2'], true],
  [null, 3, ['n1', 'n2', 'n3'], true],
  [n3, 1, ['n1'], true],
])('after %s, a batch of %i has %j, and isLast is %s', (replica, batchSize, replicas, isLast) => {
  const nodes = NODES.map((name) => node(name, { s2: 200, s10: 123 }));
  const after = replica === null ? null : parseCopyKey(`events-r0-s2/${replica}`, '--after');
  const batch = planBySize(snapshot, nodes, { ...options, batchSize, after });
  expect(batch.actions.map((action) => action.replica.slice(-2))).toEqual(replicas);
  expect(batch.nextAfter).toBe(`events-r0-s2/malachi@${replicas.at(-1)}`);
  expect(batch.isLast).toBe(isLast);
});

test.each<[string, Partial<OverrunPlanOptions>, string[], number]>([
  ['a replica is missing', {}, [n1, n2], 2],
  ['a replica is missing, with --partial', { partial: true }, [n1, n2], 0],
  ['the segment is under-replicated', { replicationFactor: 4 }, [n1, n2, n3], 3],
  ['only one node can be settled', { selects: ({ replica }) => replica === n1 }, [n1, n2], 1],
  ['the operator excludes a copy', { failed: new Set([`events-r0-s2/${n1}`]) }, [n1, n2, n3], 0],
])('counts the overruns that no batch covers if %s', (_, more, names, expected) => {
  const nodes = names.map((name) => node(name, { s2: 200, s10: 123 }));
  expect(planBySize(snapshot, nodes, { ...options, ...more }).skippedOverruns).toBe(expected);
});

test('lists short and confirmed copies without planning an action', () => {
  const confirmed = { storedBytes: 200n, fenced: true, settled: null, settledByNode: true };
  const nodes = [node(n1, { s2: 100, s10: confirmed })];
  expect(planBySize(snapshot, nodes, { ...options, partial: true })).toMatchObject({
    actions: [],
    short: [{ replica: n1, segment: 'events-r0-s2', recordedBytes: 123n, storedBytes: 100n }],
    confirmed: [{ replica: n1, segment: 'events-r0-s10' }],
    unreached: [{ segment: 'events-r0-s2' }],
  });
});

test('rejects unknown and duplicate nodes', () => {
  const nodes = (...names: string[]) => names.map((name) => node(name, {}));
  expect(() => planBySize(snapshot, nodes(n1, 'malachi@n9'), options)).toThrow(
    new InvalidInputError(
      'node "malachi@n9" is in no replica set of the metadata: its nodes are malachi@n1, malachi@n2, malachi@n3. If the name is wrong, correct it with --node NAME=DIR or in the cluster file',
    ),
  );
  expect(() => planBySize(snapshot, nodes(n1, n1), options)).toThrow(
    new InvalidInputError('node "malachi@n1": expected each node once, found it again'),
  );
});

test('lists the valid node names in order, or says that there are none', () => {
  const unsorted = snapshotOf(topicJson('events', [sealedJson(0, { replica_set: [n1, n3, n2] })]));
  expect(unknownNodeText(unsorted, 'x')).toContain(`its nodes are ${n1}, ${n2}, ${n3}`);
  expect(unknownNodeText({ ...unsorted, nodes: new Set() }, 'x')).toContain('it lists no segment');
});

test('plans only the selected copies, but reports every overrun to the caller', () => {
  const nodes = [node(n1, { s2: 200 }), node(n2, { s2: 123 }), node(n3, { s2: 300 })];
  const reported: string[] = [];
  const { actions } = planBySize(snapshot, nodes, {
    ...options,
    selects: ({ replica }) => replica === n3,
    onUnsettled: ({ replica }) => reported.push(replica),
  });
  expect(actions.map(({ replica }) => replica)).toEqual([n3]);
  expect(reported).toEqual([n1, n3]);
});
