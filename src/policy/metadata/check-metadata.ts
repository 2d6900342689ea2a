import type { ListedSegment, SealedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, rangeKey } from '../../format/layout/names.js';
import type { Unlisted } from './staleness.js';
import type { CopyProbe } from './check-seal.js';
import { ListedSegments } from './unlisted.js';

/** The segment directories of the given nodes. */
export interface ClusterFiles {
  /** Includes every segment on disk that the metadata does not list. May contain duplicates. */
  readonly segments: Iterable<string>;
  readonly copiesOf: (segment: string) => readonly CopyProbe[];
  /** Nodes that have other segments but not this one. An empty volume is no sign of retention. */
  readonly missingOn: (segment: string) => readonly string[];
}

export const NO_FILES: ClusterFiles = { segments: [], copiesOf: () => [], missingOn: () => [] };

/** Relates saved metadata to the segments on disk. */
export class MetadataCheck {
  readonly #snapshot: Snapshot;
  readonly #files: ClusterFiles;
  /** By range. */
  readonly #oldest = new Map<string, ListedSegment>();
  readonly #listed: ListedSegments;
  /**
   * Ranges with an unlisted new segment, and topics with an unlisted new range (split or merge).
   */
  readonly #advanced = new Set<string>();
  readonly #expired = new Set<string>();

  constructor(snapshot: Snapshot, files: ClusterFiles) {
    this.#snapshot = snapshot;
    this.#files = files;
    this.#listed = new ListedSegments(snapshot);
    // An excerpt shows neither the oldest segment of a range nor the ranges of a topic.
    const isComplete = snapshot.isExcerpt !== true;
    // Retention removes the segments of a range in order, so only a prefix can have expired.
    let isPrefix = false;
    for (const entry of snapshot.segments) {
      const range = rangeKey(entry);
      if (isComplete && !this.#oldest.has(range)) {
        this.#oldest.set(range, entry);
        isPrefix = snapshot.isCurrent !== true;
      }
      if (entry.state === 'sealed' && entry.length === 0n) continue;
      isPrefix &&= entry.state === 'sealed' && this.#isMostlyMissing(entry);
      if (isPrefix) this.#expired.add(entry.name);
    }
    for (const name of files.segments) {
      const id = this.whyUnlisted(name) === 'newer' ? parseSegmentName(name) : null;
      if (!id) continue;
      if (this.#listed.hasRange(rangeKey(id))) this.#advanced.add(rangeKey(id));
      else if (isComplete) this.#advanced.add(id.topic);
    }
  }

  /** Whether the disks have a newer segment than one that is listed as active. */
  hasRolled(segment: string): boolean {
    const entry = this.#snapshot.byName.get(segment);
    if (entry?.state !== 'active') return false;
    return this.#advanced.has(rangeKey(entry)) || this.#advanced.has(entry.topic);
  }

  /** Whether a sealed segment is among the oldest of its range, and missing on most replicas. */
  mayHaveExpired(segment: string): boolean {
    return this.#expired.has(segment);
  }

  /** Returns `null` for a listed segment and for an invalid name. */
  whyUnlisted(segment: string): Unlisted | null {
    return this.#listed.whyUnlisted(segment);
  }

  /**
   * Whether retention or a purge removed the segment from the metadata. The oldest listed segment
   * must be on disk: otherwise the range may have expired completely and restarted at segment 0.
   * If the metadata is current, an active segment is exempt, because it may have no files yet.
   */
  isLeftover(segment: string): boolean {
    if (isPurged(this.#snapshot.byName.get(segment))) return true;
    const { isCurrent, retiredRanges } = this.#snapshot;
    const id = parseSegmentName(segment);
    if (isCurrent === false || !id) return false;
    const oldest = this.#oldest.get(rangeKey(id));
    // A retired range gets no new segment.
    if (!oldest) return retiredRanges?.has(rangeKey(id)) === true;
    if (id.segment >= oldest.segment) return false;
    if (isCurrent && oldest.state === 'active') return true;
    return this.#files.copiesOf(oldest.name).length > 0 && !this.#expired.has(oldest.name);
  }

  #isMostlyMissing({ name, replicaSet }: SealedSegment): boolean {
    const missing = this.#files.missingOn(name).filter((node) => replicaSet.includes(node));
    return missing.length * 2 > replicaSet.length;
  }
}

/** Whether every record is below the range's purge point. The nodes delete such a segment. */
export function isPurged(entry: ListedSegment | undefined): boolean {
  if (entry?.state !== 'sealed' || entry.uncertain || entry.legalHold) return false;
  return entry.logicalStart !== undefined && entry.logicalStart >= entry.startOffset + entry.length;
}
