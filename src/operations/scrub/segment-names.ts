import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { parseSegmentName, segmentName, type SegmentId } from '../../format/layout/names.js';
import type { ExpectedEnd } from '../../policy/findings/sealed-facts.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { copiesBelow } from '../../engine/copies/root-listing.js';

/**
 * Infers seals from segment names when there is no metadata. The control plane opens a segment only
 * after sealing its predecessor, and starts it at the predecessor's end offset.
 */
export class SegmentNames {
  readonly #disk: Disk;
  /** The log directory or its shard directories. */
  readonly #places = new Set<string>();
  /** The last segment of each range. */
  readonly #last = new Map<string, bigint>();

  /** @throws StorageError */
  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    // Listing errors are ignored here because `listSealed` reports them.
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

  /** The next segment's start offset; `null` if the node has no copy of it. @throws StorageError */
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
