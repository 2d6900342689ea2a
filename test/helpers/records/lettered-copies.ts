/*
 * Evidence for a sealed segment, from one string for each copy and one character for each record. Equal letters at an
 * offset are equal records. A lower-case one is older than the seal of the deleted segment, and an upper-case one is
 * newer. `?` is a corrupt record, and `_` a placeholder. The first three copies are replicas, and n0 is the primary.
 */
import type { Seal } from '../../../src/control-plane/seal.js';
import type { SpanBounds } from '../../../src/policy/segment/model/choice.js';
import { runContains, type Outline } from '../../../src/policy/segment/model/outline.js';

const RECORD_BYTES = 50;
const RECORDS = 6;
const SEALED_AT = 100n;

const byteSize = BigInt(RECORDS * RECORD_BYTES);
const seal: Seal = { startOffset: 0n, endOffset: BigInt(RECORDS), byteSize, lost: [] };

export const DELETED = {
  name: 'a-r0-s0',
  startOffset: 0n,
  replicaSet: [],
  byteSize,
  sealedAt: SEALED_AT,
};
export const TARGET = { seal, primary: 'n0', earlier: [DELETED], absent: [] };

function outlineOf(copies: readonly string[]): Outline {
  const intact = { verdict: 'clean', badIndex: false, namedEnd: null, unfinished: null } as const;
  return {
    sources: copies.map((_, at) => ({ name: `n${at}`, role: at < 3 ? 'replica' : 'donor' })),
    files: copies.map((copy, source) => {
      const records = copy.replace(/\?.*/, '').length;
      const sizes = { sizeBytes: copy.length * RECORD_BYTES, validBytes: records * RECORD_BYTES };
      const file = { source, format: 'record', baseOffset: 0n, records, sealed: true } as const;
      return { ...file, ...sizes, ...intact };
    }),
    runs: copies.flatMap((copy, file) =>
      [...copy.matchAll(/[^?]+/g)].map(({ index, 0: letters }) => ({
        file,
        chain: index === 0,
        firstOffset: BigInt(index),
        records: letters.length,
      })),
    ),
  };
}

export function evidenceOf(text: string) {
  const copies = text.split(' ');
  const outline = outlineOf(copies);
  const letterAt = (source: number, offset: bigint) => copies[source]?.[Number(offset)] ?? '?';
  const isNewer = (source: number, offset: bigint) => /[A-Z]/.test(letterAt(source, offset));
  const offsets = Array.from({ length: RECORDS }, (_, offset) => BigInt(offset));
  const spanAt = (first: bigint) => {
    const runs = outline.runs.filter((run) => runContains(run, first));
    const versions = [...Map.groupBy(runs, ({ file }) => letterAt(file, first))].map(
      ([letter, side]) => ({ holders: side.map((run) => ({ run })), isFilled: letter === '_' }),
    );
    return { first, end: first + 1n, versions };
  };
  return {
    outline,
    *versions() {
      yield 0;
      return offsets.map(spanAt);
    },
    firstTimestamp(source: number) {
      if (outline.runs.every(({ file }) => file !== source)) return null;
      return isNewer(source, 0n) ? SEALED_AT + 1n : SEALED_AT;
    },
    hasPlaceholder: (source: number, offset: bigint) => letterAt(source, offset) === '_',
    lastNewerOffset: (source: number, _time: bigint, within?: SpanBounds) =>
      offsets
        .filter((offset) => !within || (within.first <= offset && offset < within.end))
        .findLast((offset) => isNewer(source, offset)) ?? null,
  };
}
