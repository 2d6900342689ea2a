import type { ComparedSegment } from '../model/compare-verdict.js';
import type { LocatedStrayFile, StrayFile } from '../model/stray-file.js';
import type { RepairPreview } from './repair-preview.js';

/** Lists the stray files of a segment. None can add to a sealed segment whose replicas have every record. */
export function strayFilesOf(
  { segment, seal }: ComparedSegment,
  readings: ReadonlyMap<string, { readonly strayFiles?: readonly StrayFile[] }>,
  { copies, lost, unsure }: RepairPreview,
): LocatedStrayFile[] {
  const isComplete =
    seal && (seal.reached || (copies.size > 0 && lost.length + unsure.length === 0));
  return [...readings].flatMap(([node, { strayFiles = [] }]) =>
    strayFiles.map((file) => ({
      node,
      segment,
      ...file,
      ...(isComplete && { mayHaveRecords: false }),
    })),
  );
}
