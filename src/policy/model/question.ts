import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Remaking } from './made-record.js';
import { sealOf, type Seal } from '../seal/seal-decision.js';
import type { Source } from './outline.js';

/** What the metadata asks of the copies of a segment; without metadata, each keeps its own bounds. */
export interface Aim {
  readonly seal: Seal | null;
  /** The first offset of a segment that goes on, whose copies are to end level; else `null`. */
  readonly activeFrom: bigint | null;
  /** When the segment was opened, in epoch milliseconds. */
  readonly openedAt?: bigint | null;
  readonly primary?: string | null;
  /** Nodes of its replica set that are not given. */
  readonly absent: readonly string[];
  /** Nodes without whose copies the others are to do, as far as these are not at hand. */
  readonly without: readonly string[];
}

/** @param nodes those that are given. */
export function aimOf(
  entry: ListedSegment | null,
  nodes: readonly string[],
  without: readonly string[],
): Aim {
  return {
    seal: entry?.state === 'sealed' ? sealOf(entry) : null,
    activeFrom: entry?.state === 'active' ? entry.startOffset : null,
    openedAt: entry?.openedAt ?? null,
    primary: entry && entry.primary,
    absent: entry ? entry.replicaSet.filter((node) => !nodes.includes(node)) : [],
    without,
  };
}

export interface Question extends Aim {
  /** Copies that are given and could not be read: they may have records that nobody knows of. */
  readonly unread: readonly Source[];
  /** The source whose word counts first; `null` for none. */
  readonly prefer: string | null;
  readonly remaking: Remaking;
}

/** The markers in a copy's directory. */
export interface CopyMarkers {
  /** `SEALED` is there. */
  readonly fenced: boolean;
  /** `SETTLED` is there. */
  readonly settled: boolean;
  /** A node settled it, and believes that: what it holds past its recorded end stays. */
  readonly settledByNode: boolean;
}

export const NO_MARKERS: CopyMarkers = { fenced: false, settled: false, settledByNode: false };

/** A copy that is held against what it should hold. */
export interface CopyToJudge extends CopyMarkers {
  readonly exists: boolean;
  /** Its number among the sources; `null` if it is missing. */
  readonly source: number | null;
}

/** Why a copy is only read and not judged; `null` if it is to be repaired. */
export function whySkipped(isUnlisted: boolean, isStray: boolean): string | null {
  if (isUnlisted) return 'the metadata does not list it';
  return isStray ? 'the node is not of its replica set' : null;
}

export function sourceFor({
  node,
  skipped,
}: {
  readonly node: string;
  readonly skipped: string | null;
}): Source {
  return { name: node, role: skipped === null ? 'replica' : 'stray' };
}
