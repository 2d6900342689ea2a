import { itemAt } from '../../../basics/lists.js';
import type { CorruptRegion } from '../../../format/healing/heal-bits.js';
import { endOf, isRejectedIn } from '../model/outline.js';
import type { Catalogue, Run } from '../frame-runs/catalogue.js';
import type { ChosenSpan, KnownSpan } from '../model/choice.js';
import type { Version } from '../frame-runs/span.js';

/** The bytes of one file where missing records must have been stored. */
export interface LostRecordLocation extends CorruptRegion {
  /** Index into the catalogue's files. */
  readonly file: number;
}

/** Maximum number of known spans between a missing record and the run that locates it. */
export const MAX_SPANS_SEARCHED = 256;
/** Number of runs to examine after corruption. The first ones may be embedded in values. */
const MAX_RUNS_SEARCHED = 4;

/** Locates missing records in each file from the nearest intact runs and known record sizes. */
export class LostRecordLocator {
  readonly #files: Catalogue['files'];
  readonly #sources: Catalogue['sources'];
  readonly #runsOf: Run[][];

  constructor({ sources, files, runs }: Catalogue) {
    this.#sources = sources;
    this.#files = files;
    this.#runsOf = files.map(() => []);
    for (const run of runs) this.#runsOf[run.file]?.push(run);
  }

  /**
   * @param spansBefore the spans before `first`, ascending. May be incomplete.
   * @param spansAfter the spans from `end` onward, ascending. May be incomplete.
   */
  of(
    first: bigint,
    end: bigint,
    spansBefore: readonly ChosenSpan<Version>[],
    spansAfter: Iterable<ChosenSpan<Version>>,
  ): LostRecordLocation[] {
    const knownSpans = [...known(spansAfter, end)];
    return this.#files.flatMap(({ baseOffset, sizeBytes, source, format, resumes }, file) => {
      if (isRejectedIn(itemAt(this.#sources, source), first, end)) return [];
      const runs = itemAt(this.#runsOf, file);
      const at = runs.findLastIndex((run) => endOf(run) <= first);
      const run = runs[at];
      const afterRun = run
        ? { position: run.position + run.bytes, offset: endOf(run) }
        : { position: 0, offset: baseOffset ?? first + 1n };
      // No intact run leads to the record that follows a declared hole.
      const afterHole = resumes?.findLast(
        ({ offset }) => afterRun.offset < offset && offset <= first,
      );
      const anchor = afterHole && format !== 'batch' ? afterHole : afterRun;
      const lead = bytesBetween(knownBackwards(spansBefore, first), anchor.offset, first);
      if (lead === null) return [];
      const position = anchor.position + lead;
      const next = closest(runs.slice(at + 1, at + 1 + MAX_RUNS_SEARCHED), end);
      if (!next) return { file, position, end: sizeBytes, offset: first, records: null };
      const tail = bytesBetween(knownSpans, end, next.firstOffset);
      // If the sizes of the records after the hole are unknown, include those records.
      const [placeEnd, endOffset] =
        tail === null ? [next.position, next.firstOffset] : [next.position - tail, end];
      return { file, position, end: placeEnd, offset: first, records: Number(endOffset - first) };
    });
  }
}

function closest(runs: readonly Run[], end: bigint): Run | null {
  return runs.reduce<Run | null>((best, run) => {
    if (run.firstOffset < end) return best;
    return best === null || run.firstOffset < best.firstOffset ? run : best;
  }, null);
}

function* known(
  spans: Iterable<ChosenSpan<Version>>,
  from: bigint,
): Generator<KnownSpan<Version>, void> {
  let edge = from;
  let count = 0;
  for (const span of spans) {
    if (span.kind !== 'known' || span.first !== edge || count++ === MAX_SPANS_SEARCHED) return;
    edge = span.end;
    yield span;
  }
}

function* knownBackwards(
  spans: readonly ChosenSpan<Version>[],
  to: bigint,
): Generator<KnownSpan<Version>, void> {
  let edge = to;
  for (let at = spans.length - 1; at >= spans.length - MAX_SPANS_SEARCHED; at--) {
    const span = spans[at];
    if (span?.kind !== 'known' || span.end !== edge) return;
    edge = span.first;
    yield span;
  }
}

/** Size of the records in `[from, to)`; `null` unless known spans cover exactly that range. */
function bytesBetween(
  spans: Iterable<KnownSpan<Version>>,
  from: bigint,
  to: bigint,
): number | null {
  if (from >= to) return from === to ? 0 : null;
  let rest = to - from;
  let bytes = 0;
  for (const span of spans) {
    rest -= span.end - span.first;
    bytes += span.version.bytes;
    if (rest <= 0n) return rest === 0n ? bytes : null;
  }
  return null;
}
