import { groupBy, itemAt } from '../../basics/lists.js';
import type { Catalogue, Run } from '../runs/catalogue.js';
import { firstTimestampOf, type FileBytes } from '../runs/run-cursor.js';
import { predates } from './reused-names.js';
import { Witnesses } from './witnesses.js';

/**
 * Returns a test for whether `other` holds a different segment than `source`, as after a reused
 * name. Its records then say nothing about the frames of `source`. Sources are unrelated if their
 * valid prefixes share no record, and either they conflict or only `other` predates the segment.
 */
export function unrelatedSources(
  { files, runs }: Pick<Catalogue, 'files' | 'runs'>,
  bytesOf: FileBytes,
  openedAt: bigint | null,
): (source: number, other: number) => boolean {
  const prefixes = groupBy(
    runs.filter(({ chain }) => chain),
    ({ file }) => itemAt(files, file).source,
  );
  const isOld = ([first]: readonly Run[]): boolean =>
    predates(firstTimestampOf(first, files, bytesOf), openedAt);
  const pairs = new Set<string>();
  for (const [other, otherRuns] of prefixes) {
    const witnesses = new Witnesses(otherRuns, bytesOf);
    for (const [source, ownRuns] of prefixes) {
      if (source === other || ownRuns.some((run) => witnesses.compare(run) === 'same')) continue;
      const conflicts = ownRuns.some((run) => witnesses.compare(run) === 'different');
      if (conflicts || (isOld(otherRuns) && !isOld(ownRuns))) pairs.add(`${source} ${other}`);
    }
  }
  return (source, other) => pairs.has(`${source} ${other}`);
}
