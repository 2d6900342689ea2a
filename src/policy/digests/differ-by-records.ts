import { larger, smaller } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { Steps } from '../../basics/steps.js';
import type { Span, SpanBounds } from '../model/choice.js';
import { endOf } from '../model/outline.js';
import { minorityOf } from '../common/minority.js';
import type { Run } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import type { Version } from '../runs/span.js';
import { findVersions } from '../runs/versions.js';
import { DifferingRuns, type DifferingRun } from '../model/differing-run.js';

/** What is whole in one copy. Copies that were found to be the same may share their runs. */
export interface CopyRuns {
  readonly node: string;
  readonly runs: readonly Run[];
}

/** Offsets of which something is held: from `first` up to `end`; `null` where nothing is. */
export function extentOfRuns(runs: readonly Run[]): SpanBounds | null {
  if (runs.length === 0) return null;
  return {
    first: runs.map((run) => run.firstOffset).reduce(smaller),
    end: runs.map(endOf).reduce(larger),
  };
}

/** Copies that were read in step share their runs. */
export function areSameRuns(a: readonly Run[], b: readonly Run[]): boolean {
  return a.length === b.length && a.every((run, at) => run === b[at]);
}

/** What a copy holds at the offsets of a span: what its chain has there, or else what was found behind damage. */
export function heldVersions({ versions }: Span<Version>, runs: ReadonlySet<Run>): Version[] {
  const inChain = versions.filter(({ holders }) =>
    holders.some(({ run }) => run.chain && runs.has(run)),
  );
  if (inChain.length > 0) return inChain;
  return versions.filter(({ holders }) => holders.some(({ run }) => runs.has(run)));
}

/**
 * Where copies differ, to the very offset. Only where they are not known to be the same are bytes read. Yields the
 * bytes that were compared, now and then.
 */
export function* differByRecords(
  copies: readonly CopyRuns[],
  bytesOf: FileBytes,
): Steps<DifferingRun[]> {
  const areOne = copies.every(({ runs }) => areSameRuns(runs, itemAt(copies, 0).runs));
  const allRuns = [...new Set(copies.flatMap(({ runs }) => runs))];
  const extent = extentOfRuns(allRuns);
  if (areOne || !extent) return [];
  const differences = new DifferingRuns();
  const sets = copies.map(({ node, runs }) => ({ node, runs: new Set(runs) }));
  for (const span of yield* findVersions(allRuns, extent.first, extent.end, [], bytesOf)) {
    const choices = sets.map(({ node, runs }): [string, string] => {
      const versions = heldVersions(span, runs).map((version) => span.versions.indexOf(version));
      return [node, versions.join(' ')];
    });
    differences.add(span.first, span.end - 1n, minorityOf(new Map(choices)));
  }
  return differences.runs;
}
