import { expect, test } from 'vitest';
import type { CatalogueFile, Run } from '../../../../src/policy/segment/frame-runs/catalogue.js';
import type { KnownSpan } from '../../../../src/policy/segment/model/choice.js';
import { layOutCopy } from '../../../../src/policy/segment/repair/layout.js';
import type { Version } from '../../../../src/policy/segment/frame-runs/span.js';

const FRAME_BYTES = 45;

/** Counts the file list accesses of `layOutCopy` for two copies of `count` one-record files. */
function countAccesses(count: number): number {
  const offsets = Array.from({ length: count }, (_, at) => BigInt(at));
  const files = [0, 1].flatMap((source) =>
    offsets.map((baseOffset): CatalogueFile => {
      const path = `/n${source}/${baseOffset}`;
      const sizes = { sizeBytes: FRAME_BYTES, validBytes: FRAME_BYTES, records: 1 };
      const facts = {
        verdict: 'clean',
        sealed: true,
        badIndex: false,
        format: 'record',
        storedBytes: 0,
        filled: [],
        namedEnd: null,
        firstTimestamp: null,
        unfinished: null,
      } as const;
      const seen = { mtimeNs: 0n, identity: path };
      return { path, source, baseOffset, ...sizes, ...facts, ...seen };
    }),
  );
  let accesses = 0;
  const counted = new Proxy(files, {
    get: (target, key): unknown => {
      accesses++;
      return Reflect.get(target, key);
    },
  });
  const runs = files.map(({ baseOffset }, file): Run => {
    const place = { position: 0, bytes: FRAME_BYTES, marks: [] };
    return { file, chain: true, firstOffset: baseOffset ?? 0n, records: 1, ...place };
  });
  const spans = offsets.map((first, at): KnownSpan<Version> => {
    // The copy lacks the last record.
    const holding = at === count - 1 ? [runs[count + at]] : [runs[at], runs[count + at]];
    const holders = holding.flatMap((run) => (run ? { run, position: 0 } : []));
    return {
      kind: 'known',
      first,
      end: first + 1n,
      version: { bytes: FRAME_BYTES, holders },
    };
  });
  const sealed = { holes: [], damage: null, isSeal: true, fence: true, isActive: false };
  const range = { source: 0, start: 0n, end: BigInt(count) };
  const copy = { ...range, ...sealed, isShort: false, leavesUnfinished: false };
  const sources = [0, 1].map((number) => ({ name: `n${number}`, role: 'replica' as const }));
  const { files: planned } = layOutCopy({ sources, files: counted, runs }, copy, spans, () =>
    expect.unreachable('record files are not read'),
  );
  expect(planned.filter(({ kept }) => !kept).map(({ baseOffset }) => baseOffset)).toEqual([
    BigInt(count - 1),
  ]);
  return accesses;
}

test('plans a copy layout in time linear in the number of files', () => {
  expect(countAccesses(400)).toBeLessThan(2.2 * countAccesses(200));
});
