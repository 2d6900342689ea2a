import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isMissing } from '../../disk/durable.js';
import { parseSegmentName, segmentName } from '../../format/layout/names.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { copiesBelow } from '../copies/root-listing.js';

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
      this.#take(name);
    }
  }

  /** Whether the node has a later segment of the same range. */
  hasLater(segment: string): boolean {
    const id = parseSegmentName(segment);
    return id !== null && (this.#last.get(`${id.topic} ${id.range}`) ?? 0n) > id.segment;
  }

  /** The first offset of the segment behind this one, as far as the node has a copy of it; else `null`. @throws StorageError */
  startOfNext(segment: string): bigint | null {
    if (!this.hasLater(segment)) return null;
    const id = parseSegmentName(segment);
    if (!id) return null;
    const name = segmentName({ ...id, segment: id.segment + 1n });
    for (const place of this.#places) {
      try {
        const [first] = listCopyFiles(this.#disk, join(place, name)).logFiles;
        if (first) return first.baseOffset;
      } catch (error) {
        if (!isMissing(error)) throw error;
      }
    }
    return null;
  }

  #take(name: string): void {
    const id = parseSegmentName(name);
    if (!id) return;
    const range = `${id.topic} ${id.range}`;
    if (id.segment > (this.#last.get(range) ?? -1n)) this.#last.set(range, id.segment);
  }
}
