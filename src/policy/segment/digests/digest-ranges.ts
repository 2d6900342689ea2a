import { compareBigints } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import type { SpanBounds } from '../model/choice.js';
import type { Run } from '../frame-runs/catalogue.js';
import { RunCursor, type FileBytes } from '../frame-runs/run-cursor.js';
import type { Version } from '../frame-runs/span.js';
import { findVersions } from '../frame-runs/versions.js';
import { extentOfRuns, versionsInCopy } from './differ-by-records.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';
import { digestRange, rangeStreamFor } from './range-hash.js';

/** Digests a copy range by range. Periodically yields the number of bytes read. */
export function* digestRanges(
  runs: readonly Run[],
  bytesOf: FileBytes,
  rule: RangeRule,
): Interruptible<DigestedRange[]> {
  const extent = extentOfRuns(runs);
  if (!extent) return [];
  const stream = rangeStreamFor(rule);
  const ambiguities: DigestedRange[] = [];
  const ownRuns = new Set(runs);
  for (const span of yield* findVersions(runs, extent.first, extent.end, [], bytesOf)) {
    const versions = versionsInCopy(span, ownRuns);
    if (versions.length > 1) {
      for (const range of rangesOfVersions(span, versions, bytesOf, rule)) {
        ambiguities.push(range);
        yield range.bytes;
      }
    } else if (versions[0]) {
      const { holders, bytes } = versions[0];
      const { run, position } = itemAt(holders, 0);
      stream.begin(span.first);
      for (let at = 0; at < bytes;) {
        const chunk = buffer.subarray(0, Math.min(buffer.length, bytes - at));
        bytesOf(run.file).readInto(chunk, position + at);
        // Always advance: after a concurrent change, a chunk can be shorter than a header.
        at += Math.max(1, stream.push(chunk));
        yield chunk.length;
      }
    }
  }
  return [...stream.finish(), ...ambiguities].sort((a, b) => compareBigints(a.first, b.first));
}

const buffer = Buffer.allocUnsafe(1024 * 1024);

/** Yields a separate range for each offset that has several versions in one copy. */
function* rangesOfVersions(
  { first, end }: SpanBounds,
  versions: readonly Version[],
  bytesOf: FileBytes,
  rule: RangeRule,
): Generator<DigestedRange> {
  const cursors = versions.map(({ holders }) => new RunCursor(itemAt(holders, 0).run, bytesOf));
  for (let offset = first; offset < end; offset++) {
    const frames = cursors.map((cursor) => {
      cursor.seekOffset(offset);
      return Buffer.from(readBytes(cursor.source, cursor.position, cursor.frameBytes()));
    });
    const bytes = Buffer.concat(frames.sort((a, b) => a.compare(b)));
    yield {
      first: offset,
      last: offset,
      records: frames.length,
      bytes: bytes.length,
      sha256: digestRange(rule, bytes),
    };
  }
}
