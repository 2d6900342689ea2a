import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { parseSegmentName, segmentName, type SegmentId } from '../../format/layout/names.js';
import type { ExpectedEnd } from '../../policy/findings/sealed-facts.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { copiesBelow } from '../../engine/copies/root-listing.js';

/**
 * What the names of a node's segments tell of each other without metadata: the control plane begins a segment only once it
 * has sealed the one before, and begins it where that ended.
 */
export class SegmentNames {
  readonly #disk: Disk;
  /** The log root, or the shards in it. */
  readonly #places = new Set<string>();
  /** The last segment of each range. */
  readonly #last = new Map<string, bigint>();

  /** @throws StorageError */
  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    // What cannot be listed is told by whoever goes through the copies.
    for (const { parent, name } of copiesBelow(disk, root, [])) {
      this.#places.add(parent);
      const id = parseSegmentName(name);
      if (id && !this.#hasLater(id)) this.#last.set(rangeOf(id), id.segment);
    }
  }

  /** Whether the node has a later segment of the same range. */
  hasLater(segment: string): boolean {
    const id = parseSegmentName(segment);
    return id !== null && this.#hasLater(id);
  }

  /** Where the segment behind this one begins, as far as the node has a copy of it; else `null`. @throws StorageError */
  endOf(segment: string): ExpectedEnd | null {
    const id = parseSegmentName(segment);
    if (!id || !this.#hasLater(id)) return null;
    const name = segmentName({ ...id, segment: id.segment + 1n });
    for (const place of this.#places) {
      const first = unlessMissing(() => listCopyFiles(this.#disk, join(place, name)))?.logFiles[0];
      if (first) return { kind: 'next_segment', endOffset: first.baseOffset };
    }
    return null;
  }

  #hasLater(id: SegmentId): boolean {
    const last = this.#last.get(rangeOf(id));
    return last !== undefined && last > id.segment;
  }
}

function rangeOf({ topic, range }: SegmentId): string {
  return `${topic} ${range}`;
}
