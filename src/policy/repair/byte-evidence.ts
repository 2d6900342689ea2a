import { itemAt, sumOf } from '../../basics/lists.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { edgesOf } from '../common/offset-ranges.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, runContains, ownerOf, sourceOf } from '../model/outline.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import { bytesWrittenAfter, type Catalogue } from '../runs/catalogue.js';
import {
  insertPlaceholders,
  paddingSpan,
  replacesPlaceholders,
  dropSupersededPlaceholders,
} from './insert-placeholders.js';
import { verifyRuns } from '../membership/verify-runs.js';
import { declaredEnd } from '../runs/corrupt-batch-regions.js';
import { reconstructBatches } from './reconstruct-batches.js';
import { reconstructMissing } from './reconstruct.js';
import {
  RunCursor,
  firstTimestampOf,
  type FileBytes,
  type KnownSource,
} from '../runs/run-cursor.js';
import type { Version } from '../runs/span.js';
import { findVersions } from '../runs/versions.js';

/** A corrupt tail can contain any number of records. The reconstruction has its own limits. */
const MAX_TAIL_RECORDS = 2n ** 40n;

export interface ByteEvidence extends Evidence<Version> {
  readonly outline: Catalogue;
  readonly bytesOf: FileBytes;
}

/** Implements `Evidence` by reading the log files. */
export function byteEvidence(
  sources: Catalogue,
  bytesOf: FileBytes,
  question: Pick<AssessmentRequest, 'seal' | 'activeFrom' | 'prefer' | 'openedAt'>,
): ByteEvidence {
  const { seal, prefer } = question;
  const damagedBytesOf = toleratingReadErrors(bytesOf);
  const catalogue = { ...sources, ...verifyRuns(sources, damagedBytesOf, question) };
  const { files, runs } = catalogue;
  return {
    outline: catalogue,
    bytesOf,

    *versions(start, end, cuts) {
      const fillEdges = files.flatMap(({ filled }) => filled.flatMap(edgesOf));
      const spans = yield* findVersions(runs, start, end, [...cuts, ...fillEdges], bytesOf);
      return dropSupersededPlaceholders(spans, catalogue, bytesOf);
    },

    sizeOf(spans) {
      const bytes = sumOf(spans, ({ version }) => version.bytes);
      return { least: bytes, most: bytes };
    },

    firstTimestamp: (source) =>
      firstTimestampOf(
        runs.find((run) => sourceOf(catalogue, run) === source),
        files,
        bytesOf,
      ),

    corruptTail(file) {
      const ownRuns = runs.filter((run) => run.file === file);
      const bytes = bytesWrittenAfter(ownRuns, damagedBytesOf(file));
      if (bytes === 0) return null;
      return { bytes, end: declaredEnd(ownRuns, itemAt(files, file), damagedBytesOf(file)) };
    },

    // Takes records from the preferred source only, until their sizes cover the corrupt bytes.
    coverCorruptTail(from, { bytes, end: tailEnd }) {
      const offers = runs.filter((run) => ownerOf(catalogue, run).name === prefer);
      let end = from;
      for (let run; bytes !== null && (run = offers.find((one) => runContains(one, end)));) {
        const cursor = new RunCursor(run, bytesOf);
        while (end < endOf(run)) {
          cursor.seekOffset(end++);
          bytes -= cursor.frameBytes();
          if (tailEnd === undefined ? bytes <= 0 : end >= tailEnd) return { end, damage: null };
        }
      }
      return { end, damage: { bytes: bytes !== null && bytes > 0 ? bytes : null, end: tailEnd } };
    },

    pad: (bounds, previous) => paddingSpan(bounds, previous, question.openedAt ?? null, bytesOf),

    *reconstruct(spans, reconstruction, openEnd, owners) {
      const history = { ...catalogue, sources: owners };
      if (reconstruction.healBits || reconstruction.splice) {
        const tailSpan =
          openEnd === null
            ? null
            : ({ kind: 'missing', first: openEnd, end: openEnd + MAX_TAIL_RECORDS } as const);
        if (tailSpan) spans = [...spans, tailSpan];
        spans = yield* reconstructBatches(spans, history, reconstruction, damagedBytesOf);
        spans = yield* reconstructMissing(spans, history, reconstruction, damagedBytesOf);
        // Drop the rest of the speculative span: there is no evidence that those records existed.
        // Records after a gap in the tail are only usable if the gap gets placeholders.
        if (tailSpan) {
          const gap = reconstruction.fillLost
            ? spans.length - 1
            : spans.findIndex(({ kind, first }) => kind === 'missing' && first >= tailSpan.first);
          spans = spans.slice(0, gap);
        }
      }
      return reconstruction.fillLost === true || replacesPlaceholders(spans, catalogue)
        ? insertPlaceholders(spans, {
            catalogue: history,
            byteSize: seal && seal.byteSize,
            bytesOf,
          })
        : spans;
    },
  };
}

/** Tolerates read errors, so that partly unreadable records can still be examined. */
function toleratingReadErrors(bytesOf: FileBytes): FileBytes {
  const sources = new Map<number, KnownSource>();
  return (file) => {
    const bytes = bytesOf(file);
    // The view of a batch file already tolerates read errors.
    const source =
      sources.get(file) ?? (bytes.batches ? { ...bytes, diff: null } : new TolerantSource(bytes));
    sources.set(file, source);
    return source;
  };
}
