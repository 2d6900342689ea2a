import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, rangeKey } from '../../format/layout/names.js';
import type { ClusterFiles, CopyProbe } from './cluster-files.js';
import { UnlistedSegments, type Unlisted } from './unlisted.js';
import { duplicatesListedSegment } from './manual-copies.js';
import { isMajority } from '../../basics/majority.js';

/** Relates saved metadata to the segments on disk. */
export class MetadataCheck {
  readonly #snapshot: Snapshot;
  readonly #files: ClusterFiles;
  readonly #unlisted: UnlistedSegments;
  /** Ranges with an unlisted new segment, and topics with an unlisted new range (split or merge). */
  #advanced: ReadonlySet<string> | undefined;
  #lacksTopic: boolean | undefined;
  #lacksWrites: boolean | undefined;

  constructor(snapshot: Snapshot, files: ClusterFiles) {
    this.#snapshot = snapshot;
    this.#files = files;
    this.#unlisted = new UnlistedSegments(snapshot, files);
  }

  /**
   * Whether the disks have a newer segment than one that is listed as active. Example: s1 is listed as
   * active, n1 has it up to offset 17, and an unlisted s2 starts at 15. Then s1 has been sealed at 15, and a
   * resync would give n2 and n3 a second version of offsets 15 and 16.
   */
  hasRolled(entry: ListedSegment): boolean {
    const advanced = this.#findAdvanced();
    return advanced.has(rangeKey(entry)) || advanced.has(entry.topic);
  }

  /** Whether the disks have a segment that is newer than the metadata, in any range. */
  isOutdated(): boolean {
    // A snapshot may omit a topic on purpose, but complete Raft state has them all.
    this.#lacksTopic ??=
      this.#snapshot.isCurrent === true &&
      this.#files.segments.some(
        (name) =>
          this.classify(name) === 'topic' &&
          !this.#unlisted.isOnMinority(name) &&
          !duplicatesListedSegment(name, this.#snapshot, this.#files),
      );
    return this.#lacksTopic || this.#findAdvanced().size > 0;
  }

  /**
   * Like `isOutdated`, but a write quorum must have the newer segment. If only one stopped node is given, its
   * expired segment can look newer than a current snapshot, and no refresh would change that.
   */
  lacksAcknowledgedSegment(): boolean {
    this.#lacksWrites ??=
      !this.#snapshot.isExcerpt &&
      this.#files.segments.some(
        (name) => this.classify(name) === 'newer' && this.#unlisted.isOnMajority(name),
      );
    return this.#lacksWrites;
  }

  /** Like `lacksAcknowledgedSegment`, but also if nodes that were not read could have completed the write quorum. */
  mayLackAcknowledgedSegment(): boolean {
    return this.#files.segments.some(
      (name) => this.classify(name) === 'newer' && this.#unlisted.mayBeOnMajority(name),
    );
  }

  /** Whether a write quorum may have a segment that contradicts the recorded deletion of its name. */
  lacksReusedName(): boolean {
    return this.#files.segments.some(
      (name) =>
        this.#snapshot.deleted?.has(name) === true &&
        this.classify(name) === 'newer' &&
        !this.#unlisted.fitsDeletion(name) &&
        this.#unlisted.mayBeOnMajority(name),
    );
  }

  #findAdvanced(): ReadonlySet<string> {
    this.#advanced ??= new Set(
      this.#files.segments.flatMap((name) => {
        const id = this.classify(name) === 'newer' ? parseSegmentName(name) : null;
        if (!id) return [];
        if (this.#unlisted.listedIn(rangeKey(id))) return rangeKey(id);
        // An excerpt omits ranges.
        return this.#snapshot.isExcerpt ? [] : id.topic;
      }),
    );
    return this.#advanced;
  }

  /** A purged segment is a leftover too. Returns `null` for other listed segments and for an invalid name. */
  classify(segment: string): Unlisted | null {
    return isPurged(this.#snapshot.byName.get(segment))
      ? 'leftover'
      : this.#unlisted.classify(segment);
  }
}

/** Whether every record is below the range's purge point. The nodes delete such a segment. */
export function isPurged(entry: ListedSegment | undefined): boolean {
  if (entry?.state !== 'sealed' || entry.uncertain || entry.legalHold) return false;
  return entry.logicalStart !== undefined && entry.logicalStart >= entry.startOffset + entry.length;
}

/**
 * Whether most copies of a purged segment have records beyond the purge point. Example: a salvage seals s0
 * at offset 3, the range is purged below 5, and the only replica has offsets 0 to 5. Nothing settles a purged
 * segment, so the node would delete offset 5 with the directory, although it may have been acknowledged.
 */
export function outlastsPurge(
  entry: ListedSegment | undefined,
  copies: readonly CopyProbe[],
): boolean {
  const start = entry?.logicalStart;
  if (start === undefined || !isPurged(entry)) return false;
  const longer = copies.filter((copy) => (copy.endOffset() ?? start) > start);
  return isMajority(longer.length, copies.length);
}
