import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { MetadataCheck } from '../../policy/metadata/check-metadata.js';
import { checkSeal } from '../../policy/metadata/check-seal.js';
import {
  STALENESS_TEXT,
  refusalText,
  isTrusted,
  type StalenessReason,
} from '../../policy/metadata/staleness.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { clusterFiles, metadataProblem } from '../../engine/cluster/cluster-files.js';
import type { CopyToSeal } from './plan-copy.js';
import type { SettleWork } from './settle-work.js';
import type { NodeAccess } from '../../engine/commit/write-session.js';

/**
 * Refuses copies whose recorded seal may be stale, and reports active segments that may have been
 * sealed after the metadata was saved.
 */
export async function guardWork(
  disk: Disk,
  work: SettleWork,
  nodes: Iterable<NodeAccess>,
  trusted: readonly string[] = [],
  onLegalHold?: (topic: string) => void,
): Promise<SettleWork> {
  const listings = new Map<string, RootListing>();
  for (const { node, realRoot, readable } of nodes) {
    if (readable) listings.set(node, await RootListing.of(disk, realRoot, ANY_FORMAT));
  }
  const files = clusterFiles(disk, listings);
  const check = work.metadata && new MetadataCheck(work.metadata, files);
  const planned = new Map(work.plannedSeals.map((context) => [context.segment, context]));
  const doubtAbout = ({ segment, seal }: CopyToSeal): StalenessReason | null => {
    if (isTrusted(segment, trusted, work.metadata)) return null;
    if (check) return check.stalenessOf(segment);
    const context = planned.get(segment);
    return context ? checkSeal(seal, context, files.copiesOf) : null;
  };
  const items = work.items.map((item) => {
    const doubt = item.blocker ? null : doubtAbout(item.copy);
    const entry = work.metadata?.byName.get(item.copy.segment);
    if (entry?.legalHold) onLegalHold?.(entry.topic);
    if (doubt === null) return item;
    return {
      ...item,
      blocker: new RefusedError('EMETADATA', refusalText(item.copy.segment, doubt, work.metadata)),
    };
  });
  const rolled = work.activeSegments
    .filter(
      (name) => !isTrusted(name, trusted, work.metadata) && check?.stalenessOf(name) === 'rolled',
    )
    .map((name) =>
      metadataProblem(
        name,
        `${name} ${STALENESS_TEXT.rolled}. Refresh the metadata with "malachi metadata"`,
      ),
    );
  return { ...work, items, errors: [...work.errors, ...rolled] };
}
