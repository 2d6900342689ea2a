import { larger, smaller } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import type { Span, SpanBounds } from '../model/choice.js';
import { endOf } from '../model/outline.js';
import { minorityOf } from '../../common/minority.js';
import type { Run } from '../frame-runs/catalogue.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import type { Version } from '../frame-runs/span.js';
import { findVersions } from '../frame-runs/versions.js';
import { DifferingRuns, type DifferingRun } from '../model/differing-run.js';

/** The intact runs of one copy. Identical copies may share run objects. */
export interface CopyRuns {
  readonly node: string;
  readonly runs: readonly Run[];
}

/** The smallest range that covers all runs; `null` if there are none. */
export function extentOfRuns(runs: readonly Run[]): SpanBounds | null {
  if (runs.length === 0) return null;
  return {
    first: runs.map((run) => run.firstOffset).reduce(smaller),
    end: runs.map(endOf).reduce(larger),
  };
}

/** Compares by identity: identical copies that were read in lockstep share run objects. */
export function areSameRuns(a: readonly Run[], b: readonly Run[]): boolean {
  return a.length === b.length && a.every((run, at) => run === b[at]);
}

/** A copy's versions of a span: from its chain if possible, otherwise from after the corruption. */
export function versionsInCopy({ versions }: Span<Version>, runs: ReadonlySet<Run>): Version[] {
  const inChain = versions.filter(({ holders }) =>
    holders.some(({ run }) => run.chain && runs.has(run)),
  );
  if (inChain.length > 0) return inChain;
  return versions.filter(({ holders }) => holders.some(({ run }) => runs.has(run)));
}

/**
 * Finds the exact offsets at which copies differ. Skips bytes that are already known to be equal.
 * Periodically yields the number of bytes compared.
 */
export function* differByRecords(
  copies: readonly CopyRuns[],
  bytesOf: FileBytes,
): Interruptible<DifferingRun[]> {
  const areIdentical = copies.every(({ runs }) => areSameRuns(runs, itemAt(copies, 0).runs));
  const allRuns = [...new Set(copies.flatMap(({ runs }) => runs))];
  const extent = extentOfRuns(allRuns);
  if (areIdentical || !extent) return [];
  const differences = new DifferingRuns();
  const sets = copies.map(({ node, runs }) => ({ node, runs: new Set(runs) }));
  for (const span of yield* findVersions(allRuns, extent.first, extent.end, [], bytesOf)) {
    const choices = sets.map(({ node, runs }): [string, string] => {
      const versions = versionsInCopy(span, runs).map((version) => span.versions.indexOf(version));
      return [node, versions.join(' ')];
    });
    differences.add(span.first, span.end - 1n, minorityOf(new Map(choices)));
  }
  return differences.runs;
}
