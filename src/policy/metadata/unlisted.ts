import { compareSegmentIds } from '../../control-plane/copy-key.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, rangeKey } from '../../format/layout/names.js';
import type { Unlisted } from './staleness.js';

/** Relates the names of segments on disk to the segments that the metadata lists. */
export class ListedSegments {
  readonly #snapshot: Snapshot;
  /** By range and by topic. */
  readonly #newest = new Map<string, ListedSegment>();

  constructor(snapshot: Snapshot) {
    this.#snapshot = snapshot;
    for (const entry of snapshot.segments)
      this.#newest.set(rangeKey(entry), entry).set(entry.topic, entry);
  }

  hasRange(range: string): boolean {
    return this.#newest.has(range);
  }

  /** Returns `null` for a listed segment and for an invalid name. */
  whyUnlisted(segment: string): Unlisted | null {
    const id = this.#snapshot.byName.has(segment) ? null : parseSegmentName(segment);
    if (!id) return null;
    const { retiredRanges } = this.#snapshot;
    const newestInRange = this.#newest.get(rangeKey(id));
    if (!newestInRange && retiredRanges?.has(rangeKey(id))) return 'older';
    const newest = newestInRange ?? this.#newest.get(id.topic);
    if (!newest) return 'topic';
    // Raft state lists every retired range, so this range is active or new.
    if (!newestInRange && retiredRanges) return 'newer';
    return compareSegmentIds(id, newest) > 0 ? 'newer' : 'older';
  }
}
