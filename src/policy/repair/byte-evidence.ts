import { sumOf } from '../../basics/lists.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { edgesOf } from '../common/offset-ranges.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, holds, ownerOf, sourceOf } from '../model/outline.js';
import type { Question } from '../model/question.js';
import { writtenBehind, type Catalogue } from '../runs/catalogue.js';
import { fillLost, isTakenBack, withoutOutweighed } from './fill-lost.js';
import { verifyRuns } from '../membership/verify-runs.js';
import { remakeLost } from './remake.js';
import { RunCursor, firstTimestampOf, type FileBytes } from '../runs/run-cursor.js';
import type { Version } from '../runs/span.js';
import { findVersions } from '../runs/versions.js';

/** Maximum number of records to reconstruct from a corrupt tail. */
const RECORDS_AT_END = 10_000n;

export interface ByteEvidence extends Evidence<Version> {
  readonly outline: Catalogue;
  readonly bytesOf: FileBytes;
}

/** Implements `Evidence` by reading the log files. */
export function byteEvidence(
  sources: Catalogue,
  bytesOf: FileBytes,
  question: Pick<Question, 'seal' | 'activeFrom' | 'prefer'>,
): ByteEvidence {
  const { seal, prefer } = question;
  const damagedBytesOf = aroundHoles(bytesOf);
  const catalogue = { ...sources, ...verifyRuns(sources, damagedBytesOf, question) };
  const { files, runs } = catalogue;
  return {
    outline: catalogue,
    bytesOf,

    *versions(start, end, cuts) {
      const fillEdges = files.flatMap(({ filled }) => filled.flatMap(edgesOf));
      const spans = yield* findVersions(runs, start, end, [...cuts, ...fillEdges], bytesOf);
      return withoutOutweighed(spans, catalogue, bytesOf);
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

    damageAtEnd(file) {
      const bytes = writtenBehind(
        runs.filter((run) => run.file === file),
        damagedBytesOf(file),
      );
      return bytes > 0 ? { bytes } : null;
    },

    // Takes records from the preferred source only, until their sizes cover the corrupt bytes.
    fillDamage(from, { bytes }) {
      const offers = runs.filter((run) => ownerOf(catalogue, run).name === prefer);
      let end = from;
      for (let run; bytes !== null && (run = offers.find((one) => holds(one, end)));) {
        const cursor = new RunCursor(run, bytesOf);
        while (end < endOf(run)) {
          cursor.seekOffset(end++);
          bytes -= cursor.frameBytes();
          if (bytes <= 0) return { end, damage: null };
        }
      }
      return { end, damage: { bytes } };
    },

    *remake(spans, remaking, openEnd, owners) {
      const history = { ...catalogue, sources: owners };
      if (remaking.healBits || remaking.splice) {
        const room =
          openEnd === null
            ? null
            : ({ kind: 'missing', first: openEnd, end: openEnd + RECORDS_AT_END } as const);
        spans = yield* remakeLost(
          room ? [...spans, room] : spans,
          history,
          remaking,
          damagedBytesOf,
        );
        // Drop the rest of the speculative span: there is no evidence that those records existed.
        if (room && spans.at(-1)?.end === room.end) spans = spans.slice(0, -1);
      }
      return remaking.fillLost === true || isTakenBack(spans, catalogue)
        ? fillLost(spans, { catalogue: history, byteSize: seal && seal.byteSize, bytesOf })
        : spans;
    },
  };
}

/** Tolerates read errors, so that partly unreadable records can still be examined. */
function aroundHoles(bytesOf: FileBytes): FileBytes {
  const sources = new Map<number, TolerantSource>();
  return (file) => {
    const source = sources.get(file) ?? new TolerantSource(bytesOf(file));
    sources.set(file, source);
    return source;
  };
}
