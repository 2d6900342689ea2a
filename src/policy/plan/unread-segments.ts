/* Decides which sealed segments a diagnosis does not have to read. */
import type { Snapshot } from '../../control-plane/snapshot.js';

/** What the file system shows about a copy. Times are in nanoseconds, by the host's clock. */
export interface CopyStamp {
  /** `null` if the copy has an intent marker, is misplaced or cannot be measured. */
  readonly bytes: bigint | null;
  readonly modifiedAt: bigint;
  /** Unlike `modifiedAt`, this cannot be set back. `null` if the file system does not record it. */
  readonly changedAt: bigint | null;
}

/** Far longer than a kernel keeps written data in memory. */
const QUIET_PERIOD_NS = 10n * 60n * 1_000_000_000n;

/** The files do not record the time of the outage, so the host's last write stands in for it. */
export function quickCutoff(copies: Iterable<CopyStamp>): bigint {
  let newest = QUIET_PERIOD_NS;
  for (const { modifiedAt } of copies) if (modifiedAt > newest) newest = modifiedAt;
  return newest - QUIET_PERIOD_NS;
}

/**
 * Lists the sealed segments that have a copy of the sealed size on every replica, and on no other node.
 *
 * @param isTrusted the further condition for each copy.
 */
export function segmentsOfSealedSize(
  { segments, positions }: Snapshot,
  nodes: ReadonlyMap<string, ReadonlyMap<string, CopyStamp>>,
  without: readonly string[],
  isTrusted: (node: string, copy: CopyStamp, segment: string) => boolean,
): string[] {
  return segments.flatMap((entry) => {
    const { name, replicaSet, uncertain } = entry;
    // A consumer's position is compared with the records themselves.
    if (entry.state !== 'sealed' || uncertain || positions?.has(name)) return [];
    const holders = [...nodes].flatMap(([node, copies]) => {
      const copy = copies.get(name);
      return copy ? { node, copy } : [];
    });
    const replicas = replicaSet.filter((node) => !without.includes(node));
    const isComplete = holders.length > 0 && holders.length === replicas.length;
    const areSound = holders.every(
      ({ node, copy }) =>
        replicas.includes(node) && copy.bytes === entry.byteSize && isTrusted(node, copy, name),
    );
    return isComplete && areSound ? name : [];
  });
}
