import { expect, test } from 'vitest';
import type { Seal } from '../../../../src/control-plane/seal.js';
import type { FileOutline, Source } from '../../../../src/policy/segment/model/outline.js';
import { unwrittenOffsets } from '../../../../src/policy/segment/proof/unwritten-offsets.js';

const RECORD_BYTES = 50;
const SEAL: Seal = { startOffset: 0n, endOffset: 24n, byteSize: 1200n, lost: [] };

/** The number of records of a copy, and how its only file differs from an intact one. `null` is a missing copy. */
type CopySpec = readonly [number, Partial<FileOutline>?] | null;

/** The first copy is a leftover. */
function unwrittenIn(specs: readonly CopySpec[], request: object = {}) {
  const sources = specs.map((_, at): Source => {
    const source = { name: `n${at}`, role: 'replica' } as const;
    return at === 0 ? { ...source, isLeftover: true } : source;
  });
  const files = specs.flatMap((spec, source): FileOutline[] => {
    if (!spec) return [];
    const [records, details] = spec;
    const sizes = { sizeBytes: records * RECORD_BYTES, validBytes: records * RECORD_BYTES };
    const intact = { verdict: 'clean', badIndex: false, namedEnd: null, unfinished: null } as const;
    const file = { source, format: 'record', baseOffset: 0n, records, sealed: true } as const;
    return [{ ...file, ...sizes, ...intact, ...details }];
  });
  const copies = specs.map((spec, source) => ({ source: spec ? source : null }));
  return unwrittenOffsets({ sources, files }, copies, {
    seal: SEAL,
    primary: 'n0',
    absent: [],
    ...request,
  });
}

test.each<[string, bigint | null, CopySpec[], object?]>([
  ['replicas in sync', 10n, [[24], [10], [10]]],
  ['a lagging replica', 10n, [[24], [7], [10]]],
  ['a blank tail', 10n, [[24], [10, { verdict: 'blank' }], [10]]],
  ['a replica that reaches the seal', null, [[24], [24], [10]]],
  ['a leftover of another size', null, [[23], [10], [10]]],
  ['a leftover that no failover has made the primary', null, [[24], [10], [10]], { primary: 'n1' }],
  ['a corrupt leftover', 10n, [[15, { verdict: 'rot', sizeBytes: 1200 }], [10], [10]]],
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
