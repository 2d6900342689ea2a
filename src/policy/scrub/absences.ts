/*
 * Decides whether a sealed segment without a file on one of its replicas is lost there, or has expired.
 *
 * Retention deletes a segment from the metadata first, and from the nodes afterwards. So only metadata from after the
 * absence can tell. Example: scrub misses s1 at 10:00, with a snapshot of 09:58. s1 may have expired at 09:59.
 * If the snapshot of 10:58 still lists s1, the copy is lost. The node's own Raft state is always that new.
 */
import { count } from '../../basics/counting.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import { recordCount, sealOf } from '../../control-plane/seal.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { isPurged } from '../metadata/check-metadata.js';
import type { OpenFinding } from './open-finding.js';

/** A copy that the metadata lists and the node lacks. Times are epoch milliseconds. */
export interface Absence {
  readonly segment: string;
  /** Tells the segment from a later one that reuses its name. */
  readonly seal: string;
  /** Metadata from after this time shows whether the segment had expired. */
  readonly sinceMs: number;
  readonly lastSeenGood: number | null;
  /** `null` while an expiry can explain the absence. */
  readonly finding: OpenFinding | null;
}

/** One listing of a node that lacks a copy. */
export interface AbsenceFacts {
  readonly node: string;
  readonly entry: SealedSegment;
  /** The directory of the copy, relative to the log directory. */
  readonly path: string;
  readonly lastSeenGood: number | null;
  readonly nowMs: number;
  /** The metadata is at least as new as this time; `null` if its age is unknown. */
  readonly metadataMs: number | null;
  /** Whether the Raft state on the node's volume requires the copy. It is read only for a repeated absence. */
  readonly isInOwnState: () => boolean;
}

/** The sealed segments of which the node must have records. An empty seal needs no directory. */
export function requiredCopies({ segments }: Snapshot, node: string): SealedSegment[] {
  return segments
    .filter((entry) => entry.state === 'sealed')
    .filter((entry) => entry.replicaSet.includes(node))
    .filter((entry) => recordCount(sealOf(entry)) > 0n && !isPurged(entry));
}

/** @param previous what the last run recorded for this node and segment name. */
export function judgeAbsence(facts: AbsenceFacts, previous: Absence | undefined): Absence {
  const { node, entry, path, nowMs, metadataMs } = facts;
  const segment = entry.name;
  const seal = [entry.startOffset, entry.length, entry.byteSize, entry.sealedAt].join(' ');
  const known = previous?.seal === seal ? previous : undefined;
  const lastSeenGood = known?.lastSeenGood ?? facts.lastSeenGood;

  // A snapshot from a fast clock must not confirm the absence that it has raised itself.
  const latestMs = Math.max(nowMs, metadataMs ?? nowMs);
  // A time that was recorded while the clock was ahead must not delay the finding.
  const sinceMs = Math.min(known?.sinceMs ?? latestMs, latestMs);

  const isRefreshed = metadataMs !== null && metadataMs > sinceMs;
  const isLost = known && (known.finding !== null || isRefreshed || facts.isInOwnState());
  if (!isLost) return { segment, seal, sinceMs, lastSeenGood, finding: null };

  const records = count(recordCount(sealOf(entry)), 'record');
  const finding: OpenFinding = {
    node,
    path,
    segment,
    kind: 'short',
    position: null,
    offset: entry.startOffset,
    detail: `the copy is missing: the metadata still lists ${records}, but the node has no log file`,
    firstSeen: known.finding?.firstSeen ?? sinceMs,
    lastSeen: nowMs,
    lastSeenGood,
  };
  return { segment, seal, sinceMs, lastSeenGood, finding };
}

export function findingsOfAbsences(absences: readonly Absence[]): OpenFinding[] {
  return absences.flatMap(({ finding }) => finding ?? []);
}
