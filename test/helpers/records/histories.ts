/* Outlines of copies that may belong to different segments of one name. */
import { itemAt } from '../../../src/basics/lists.js';
import {
  NO_MARKERS,
  type AssessmentRequest,
} from '../../../src/policy/segment/model/assessment-request.js';
import type { Span, VersionOutline } from '../../../src/policy/segment/model/choice.js';
import type { Evidence } from '../../../src/policy/segment/model/evidence.js';
import {
  runContains,
  type FileOutline,
  type RunOutline,
  type Source,
} from '../../../src/policy/segment/model/outline.js';
import { NO_RECONSTRUCTION } from '../../../src/policy/segment/model/reconstructed-record.js';

export interface Copy extends Partial<FileOutline> {
  /** The first timestamp. Copies of one time have the same records, unless `history` says otherwise. */
  readonly time: bigint | null;
  readonly history?: string;
  readonly fenced?: boolean;
  /** The first record is a placeholder. */
  readonly isFilled?: boolean;
  /** The start of a second file. */
  readonly nextFile?: bigint;
}

const RECORD_BYTES = 50;
export const LIVE: Copy = { time: 2n, validBytes: 50 };
export const OLD: Copy = { time: 1n, validBytes: 100 };
export const SHORT: Copy = { time: 1n, validBytes: 70 };
export const DELETED = { name: 't-r0-s0', startOffset: 0n, replicaSet: ['c', 'x'], byteSize: 100n };

export const sealedAt = (byteSize: bigint, endOffset = 1n) => ({
  activeFrom: null,
  seal: { startOffset: 0n, endOffset, byteSize, lost: [] },
});

const REQUEST: AssessmentRequest = {
  seal: null,
  activeFrom: 0n,
  primary: 'a',
  replicas: 3,
  absent: [],
  without: [],
  unread: [],
  earlier: [DELETED],
  prefer: null,
  reconstruction: NO_RECONSTRUCTION,
};

/** One span for each of the first ten offsets that any copy has. */
function spansOf(
  runs: readonly RunOutline[],
  historyOf: (run: RunOutline) => unknown,
): Span<VersionOutline>[] {
  return Array.from({ length: 10 }, (_, offset) => {
    const first = BigInt(offset);
    const sides = Map.groupBy(
      runs.filter((run) => runContains(run, first)),
      historyOf,
    );
    const versions = [...sides.values()].map((side) => ({ holders: side.map((run) => ({ run })) }));
    return { first, end: first + 1n, versions };
  }).filter(({ versions }) => versions.length > 0);
}

/** The replicas are `a`, `b` and `c`, and the primary is `a`. Any other name but `donor` has a stray copy. */
export function historiesOf(byNode: Record<string, Copy>, changes: Partial<AssessmentRequest>) {
  const names = Object.keys(byNode);
  const copies = Object.values(byNode);
  const request = { ...REQUEST, ...changes };
  const replicaSet = ['a', 'b', 'c'].slice(0, request.replicas);
  const sources = names.map((name): Source => ({
    name,
    role: replicaSet.includes(name) ? 'replica' : name === 'donor' ? 'donor' : 'stray',
  }));
  const files = copies.flatMap((copy, source) => {
    const file = {
      source,
      baseOffset: 0n,
      records: 1,
      validBytes: RECORD_BYTES,
      ...copy,
    } as FileOutline;
    return copy.nextFile ? [file, { ...file, baseOffset: copy.nextFile }] : [file];
  });
  const runs = files
    .map(({ baseOffset, records }, file) => ({
      file,
      chain: true,
      firstOffset: baseOffset ?? 0n,
      records,
    }))
    .filter(({ records }) => records > 0);
  const evidence: Partial<Evidence<VersionOutline>> = {
    outline: { sources, files, runs },
    firstTimestamp: (source) => itemAt(copies, source).time,
    hasPlaceholder: (source, offset) => itemAt(copies, source).isFilled === true && offset === 0n,
    *versions() {
      yield 0;
      return spans;
    },
    sizeOf: ({ length }) => ({ least: length * RECORD_BYTES, most: length * RECORD_BYTES }),
  };
  const replicas = replicaSet
    .filter((name) => !request.absent.includes(name))
    .map((name) => ({
      ...NO_MARKERS,
      fenced: byNode[name]?.fenced === true,
      exists: name in byNode,
      source: name in byNode ? names.indexOf(name) : null,
    }));
  const spans = spansOf(runs, ({ file }) => {
    const { history, time } = itemAt(copies, itemAt(files, file).source);
    return history ?? time;
  });
  const namesOf = (found: Iterable<number>): string =>
    [...found].map((source) => names[source]).join();
  return { evidence: evidence as Evidence<VersionOutline>, replicas, request, spans, namesOf };
}
