import { expect, test } from 'vitest';
import type { Seal } from '../../../../src/control-plane/seal.js';
import type { FileOutline, Source } from '../../../../src/policy/segment/model/outline.js';
import {
  unwrittenOffsets,
  findSealedLeftover,
} from '../../../../src/policy/segment/proof/unwritten-offsets.js';

const RECORD_BYTES = 50;
const SEAL: Seal = { startOffset: 0n, endOffset: 24n, byteSize: 1200n, lost: [] };

/** The number of records of a copy, and how its only file differs from an intact one. `null` is a missing copy. */
type CopySpec = readonly [number, Partial<FileOutline>?] | null;

/** The first copy is a leftover. */
function outlineOf(specs: readonly CopySpec[]) {
  const sources = specs.map((_, at): Source => {
    const source = { name: `n${at}`, role: 'replica' } as const;
    return at === 0 ? { ...source, isLeftover: true, isSealedLeftover: true } : source;
  });
  const files = specs.flatMap((spec, source): FileOutline[] => {
    if (!spec) return [];
    const [records, details] = spec;
    const sizes = { sizeBytes: records * RECORD_BYTES, validBytes: records * RECORD_BYTES };
    const intact = { verdict: 'clean', badIndex: false, namedEnd: null, unfinished: null } as const;
    const file = { source, format: 'record', baseOffset: 0n, records, sealed: true } as const;
    return [{ ...file, ...sizes, ...intact, ...details }];
  });
  // Any corruption is a single record, and the records after it are intact.
  const runs = files.flatMap(({ records, sizeBytes, verdict }, file) => {
    const later = verdict === 'rot' ? sizeBytes / RECORD_BYTES - records - 1 : 0;
    const chain = { file, chain: true, firstOffset: 0n, records };
    const rest = { file, chain: false, firstOffset: BigInt(records + 1), records: later };
    return later > 0 ? [chain, rest] : [chain];
  });
  return { sources, files, runs };
}

function unwrittenIn(specs: readonly CopySpec[], request: object = {}) {
  const copies = specs.map((spec, source) => ({ source: spec ? source : null }));
  return unwrittenOffsets(outlineOf(specs), copies, {
    seal: SEAL,

    absent: [],
    ...request,
  });
}

test.each<[string, bigint | null, CopySpec[], object?]>([
  ['replicas in sync', 10n, [[24], [10], [10]]],
  ['a lagging replica', 10n, [[24], [7], [10]]],
  ['a blank tail', 10n, [[24], [10, { verdict: 'blank' }], [10]]],
  ['a replica that reaches the seal', null, [[24], [24], [10]]],
  ['a corrupt tail', null, [[24], [10], [9, { verdict: 'rot' }]]],
  ['a torn tail', null, [[24], [10], [10, { verdict: 'torn' }]]],
  ['a manifest that counts more records', null, [[24], [10], [10, { namedEnd: 12n }]]],
  ['a missing copy', null, [[24], [10], null]],
  ['a replica that was not given', null, [[24], [10], [10]], { absent: ['n4'] }],
  ['a lost replica', null, [[24], [10], [10]], { lost: ['n4'] }],
  ['an active segment', null, [[24], [10], [10]], { seal: null }],
])('with %s, the unwritten offsets start at %s', (_, first, specs, request) => {
  expect(unwrittenIn(specs, request)).toEqual(first === null ? [] : [{ first, last: 23n }]);
});

test.each<[string, bigint | null, CopySpec]>([
  ['is longer than the replicas', 15n, [15]],
  ['is corrupt', null, [12, { verdict: 'rot' }]],
])('if a donor %s, the unwritten offsets start at %s', (_, first, donor) => {
  const replicas = [0, 1, 2].map((source) => ({ source }));
  const outline = outlineOf([[24], [10], [10], donor]);
  expect(unwrittenOffsets(outline, replicas, { seal: SEAL, absent: [] })).toEqual(
    first === null ? [] : [{ first, last: 23n }],
  );
});

const DELETED = {
  name: 'a-r0-s0',
  startOffset: 0n,
  replicaSet: [],
  byteSize: 1200n,
  sealedAt: 100n,
};

test.each<[string, boolean, CopySpec, bigint | null, object?]>([
  ['is the whole deleted segment', true, [24], 100n],
  ['is corrupt', true, [15, { verdict: 'rot', sizeBytes: 1200 }], 100n],
  ['ends in a corrupt record', false, [23, { verdict: 'rot', sizeBytes: 1200 }], 100n],
  ['has a blank tail', true, [24, { verdict: 'blank', sizeBytes: 4096 }], 100n],
  ['is known only from an inventory', true, [24], null],
  ['has a record from after the deleted seal', false, [24], 101n],
  ['has another size', false, [23], 100n],
  ['is not the primary', false, [24], 100n, { primary: 'n1' }],
  ['was deleted at another size', false, [24], 100n, { earlier: [{ ...DELETED, byteSize: 50n }] }],
  ['is in an active segment', false, [24], 100n, { seal: null }],
])('a leftover that %s was sealed by a failover: %s', (_, isSealed, copy, latest, request) => {
  const evidence = {
    outline: outlineOf([copy, [10], [10]]),
    ...(latest !== null && { latestTimestamp: () => latest }),
  };
  const target = { seal: SEAL, primary: 'n0', earlier: [DELETED], ...request };
  expect(findSealedLeftover(evidence, new Set([0]), target)).toBe(isSealed ? 0 : null);
});
