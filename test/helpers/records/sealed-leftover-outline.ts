/* Outlines of a segment that a failover has sealed at the end of a leftover. */
import type { Seal } from '../../../src/control-plane/seal.js';
import type { FileOutline, Source } from '../../../src/policy/segment/model/outline.js';

const RECORD_BYTES = 50;
export const SEAL: Seal = { startOffset: 0n, endOffset: 24n, byteSize: 1200n, lost: [] };

/** The number of records of a copy, and how its only file differs from an intact one. `null` is a missing copy. */
export type CopySpec = readonly [number, Partial<FileOutline>?] | null;

/** The first of three replicas is a leftover. Any further copy is a donor. */
export function outlineOf(specs: readonly CopySpec[]) {
  const sources = specs.map((_, at): Source => {
    const source = { name: `n${at}`, role: at < 3 ? 'replica' : 'donor' } as const;
    return at === 0 ? { ...source, isLeftover: true, endsExpiredAtSeal: true } : source;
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
