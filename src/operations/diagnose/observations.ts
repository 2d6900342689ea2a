import { join } from 'node:path';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Disk } from '../../disk/disk.js';
import { shardName, shardOf } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import { ShardLayout, VolumeOwners } from '../../policy/runbook/placement.js';
import { hasLogFile, type ComparedFacts } from '../../policy/assess/copy-state.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { hasGrown } from '../../engine/reading/live-file.js';
import { orProblem } from '../../engine/runtime/problem.js';

/** An active segment with no log file on any replica: it was either never written or deleted. */
export interface FilelessSegment {
  readonly segment: string;
  readonly startOffset: bigint;
  /** Epoch milliseconds; `null` if the metadata does not record it. */
  readonly openedAt: bigint | null;
}

/** Collects the findings that depend on where copies are stored, not on their records. */
export class Placement {
  readonly volumes = new VolumeOwners();
  readonly shards = new ShardLayout();
  readonly fileless: FilelessSegment[] = [];

  add(entry: ListedSegment, facts: ComparedFacts, { copies, readings }: ExaminedSegment): void {
    this.volumes.add(entry, facts);
    for (const { node, place } of copies.filter(({ isStray }) => !isStray)) {
      if (place.kind === 'inventory')
        this.shards.add(entry, node, readings.get(node)?.shard ?? null);
      if (place.kind !== 'directory') continue;
      const shard = shardOf(place.path);
      this.shards.add(entry, node, shard === null ? null : shardName(shard));
    }
    const { name, state, startOffset, openedAt = null } = entry;
    if (state !== 'active' || facts.notSupplied.length > 0) return;
    if (![...readings.values()].some(({ holding }) => hasLogFile(holding)))
      this.fileless.push({ segment: name, startOffset, openedAt });
  }
}

/**
 * Lists the nodes whose copies grew after they were read. These nodes are running, even if their
 * processes are not visible.
 *
 * @param since epoch milliseconds; files last modified before then are not opened again.
 */
export function writingNodes(
  disk: Disk,
  { copies, readings }: ExaminedSegment,
  since: number,
): string[] {
  return copies.flatMap(({ node, place }) => {
    const last = readings.get(node)?.scanned?.at(-1);
    if (!last || place.kind !== 'directory') return [];
    const path = join(place.path, last.name);
    const isGrowing = (): boolean =>
      disk.stat(path).mtimeNs >= BigInt(since) * 1_000_000n && runToEnd(hasGrown(disk, path, last));
    return orProblem(path, [], isGrowing) ? node : [];
  });
}
