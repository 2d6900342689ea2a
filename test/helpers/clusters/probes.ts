import type { ClusterFiles } from '../../../src/policy/metadata/cluster-files.js';
import { coversHole, type LostStretch } from '../../../src/control-plane/lost-offsets.js';
import { NODES } from './snapshots.js';

/** The facts about one copy. Omitted facts are unknown. */
export interface ProbedCopy {
  readonly segment?: string;
  readonly node?: string;
  readonly base?: bigint;
  readonly end?: bigint;
  readonly time?: number;
  readonly bytes?: bigint;
  /** The size of the file, if it is preallocated. */
  readonly allocated?: bigint;
  readonly fenced?: boolean;
  readonly corrupt?: 'first record' | 'tail';
  /** The holes that its manifests declare. */
  readonly holes?: readonly LostStretch[];
}

/** @param nodes the given nodes that have any segment. */
export function probedFiles(
  copies: readonly ProbedCopy[],
  nodes: readonly string[] = NODES,
): ClusterFiles {
  const nameOf = ({ segment = 't-r0-s0' }: ProbedCopy): string => segment;
  const copiesOf = (name: string) =>
    copies
      .filter((copy) => nameOf(copy) === name)
      .map(
        ({
          node = 'malachi@n1',
          base,
          end,
          time,
          bytes,
          allocated,
          fenced,
          corrupt,
          holes = [],
        }) => ({
          node,
          baseOffset: () => base ?? null,
          corruptTailOffset: () => (corrupt === 'tail' ? (end ?? null) : null),
          endOffset: () => end ?? null,
          fencedBytes: () => (fenced ? (bytes ?? 0n) : null),
          firstIntactTimestamp: () => (time === undefined ? null : BigInt(time)),
          firstTimestamp: () =>
            time === undefined || corrupt === 'first record' ? null : BigInt(time),
          framesEndOffset: () => (end === undefined ? null : end + (corrupt === 'tail' ? 1n : 0n)),
          hasHoleOutside: (lost: readonly LostStretch[]) =>
            holes.some((hole) => !coversHole(lost, hole)),
          logicalBytes: () => allocated ?? bytes ?? null,
          recordBytes: () => bytes ?? null,
          sampleSeal: () => 'undecided' as const,
        }),
      );
  return {
    segments: copies.map(nameOf),
    copiesOf,
    emptyNodes: [],
    missingOn: (name) => nodes.filter((node) => copiesOf(name).every((copy) => copy.node !== node)),
  };
}
