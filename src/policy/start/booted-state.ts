/*
 * Compares the segments on disk with the Raft state that the nodes would boot from. The orphan sweep
 * deletes every segment that this state does not list, whatever a metadata file says.
 */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { isPurged } from '../metadata/check-metadata.js';
import { gapsAfter } from '../metadata/consumer-gaps.js';
import type { Unlisted } from '../metadata/staleness.js';
import { ListedSegments } from '../metadata/unlisted.js';

export interface BootedState {
  readonly snapshot: Snapshot;
  /** By group, the segments whose registration is not known to be committed. */
  readonly uncommitted: ReadonlyMap<string, readonly string[]>;
}

export interface SegmentsOnDisk {
  /** The segments that the metadata of the diagnosis lists. */
  readonly listed: ReadonlySet<string>;
  readonly unlisted: ReadonlySet<string>;
}

export interface BootFindings {
  /** The segments on disk that the state does not list. */
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** The `unlisted` segments that are in the supplied metadata and cannot have expired. */
  readonly forgotten: readonly string[];
  /** Groups whose majority may not list a segment on disk. */
  readonly groupsBehind: readonly string[];
  /** A segment that the state omits is known not to exist. */
  readonly isComplete: boolean;
}

export const NO_BOOT_FINDINGS: BootFindings = {
  unlisted: new Map(),
  forgotten: [],
  groupsBehind: [],
  isComplete: false,
};

export function checkBootedState(
  { snapshot, uncommitted }: BootedState,
  onDisk: SegmentsOnDisk,
): BootFindings {
  const listing = new ListedSegments(snapshot);
  const unlisted = new Map<string, Unlisted>();
  for (const segment of [...onDisk.listed, ...onDisk.unlisted]) {
    const reason = listing.whyUnlisted(segment);
    if (reason) unlisted.set(segment, reason);
  }
  return {
    unlisted,
    forgotten: [...unlisted].flatMap(([segment, reason]) =>
      reason !== 'older' && onDisk.listed.has(segment) ? segment : [],
    ),
    // A node writes a segment only after its registration was committed. If no majority is known to
    // store that entry, some members have lost it, and a leader without it would omit the segment.
    groupsBehind: [...uncommitted].flatMap(([group, segments]) =>
      segments.some((one) => onDisk.listed.has(one) || onDisk.unlisted.has(one)) ? group : [],
    ),
    isComplete: snapshot.isCurrent !== false,
  };
}

export interface OmittedSegments {
  /** At least one omitted segment is known to have had records. */
  readonly hasRecords: boolean;
  /** Active segments of which no record is known. They were never written, or are lost. */
  readonly active: readonly ListedSegment[];
}

/**
 * Finds the segments on `nodes` that only the nodes' own state lists: they are neither in the supplied
 * metadata nor among the `unlisted` segments on disk.
 */
export function omittedSegments(
  supplied: Snapshot,
  own: Snapshot,
  { nodes, unlisted }: { readonly nodes: readonly string[]; readonly unlisted: readonly string[] },
): OmittedSegments {
  const [listing, onDisk] = [new ListedSegments(supplied), new Set(unlisted)];
  const omitted = own.segments.filter(
    (entry) =>
      !entry.uncertain &&
      !onDisk.has(entry.name) &&
      (listing.whyUnlisted(entry.name) ?? 'older') !== 'older' &&
      entry.replicaSet.some((node) => nodes.includes(node)),
  );
  const hasRecords = (entry: ListedSegment): boolean =>
    entry.state === 'sealed'
      ? entry.length > 0n && !isPurged(entry)
      : gapsAfter(entry.name, entry.startOffset, own).length > 0;
  return {
    hasRecords: omitted.some(hasRecords),
    active: omitted.filter((entry) => entry.state === 'active' && !hasRecords(entry)),
  };
}
