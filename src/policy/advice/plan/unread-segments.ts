/* Decides which sealed segments a diagnosis does not have to read. */
import { larger, smaller } from '../../../basics/bigints.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';

/** What the file system shows about a copy. Times are in nanoseconds, by the host's clock. */
export interface CopyStamp {
  /** `null` if the copy has an intent marker, is misplaced or cannot be measured. */
  readonly bytes: bigint | null;
  /** The creation of the directory, or the oldest file time if that is earlier. `null` if unknown. */
  readonly createdAt: bigint | null;
  readonly modifiedAt: bigint;
  /** Unlike `modifiedAt`, this cannot be set back. `null` if the file system does not record it. */
  readonly changedAt: bigint | null;
}

/** Far longer than a kernel keeps written data in memory. */
const QUIET_PERIOD_NS = 10n * 60n * 1_000_000_000n;

const NS_PER_MS = 1_000_000n;

/**
 * Returns, by node, the time before which a copy's data had reached the disk. Nothing records when a
 * node stopped, so the newest segment that it stored stands in for that time. The newest write cannot,
 * because a repair is a write too. An estimate that is too early only causes more reading.
 *
 * @param now in nanoseconds. Later times are ignored.
 */
export function quickCutoffs(
  { segments }: Pick<Snapshot, 'segments'>,
  nodes: ReadonlyMap<string, ReadonlyMap<string, CopyStamp>>,
  now: bigint,
): Map<string, bigint> {
  const undated = segments.filter((entry) => entry.state === 'active' && timeOf(entry) === null);
  // A repair may have created some of these copies, so only the oldest counts.
  const undatedSince = [...nodes.values()]
    .flatMap((copies) => undated.flatMap(({ name }) => copies.get(name)?.createdAt ?? []))
    .reduce(smaller, now);
  const lastSeen = (copies: ReadonlyMap<string, CopyStamp>): bigint =>
    segments
      .flatMap((entry) => {
        const copy = copies.get(entry.name);
        const time = timeOf(entry) ?? (entry.state === 'active' ? undatedSince : null);
        if (!copy || copy.createdAt === null || time === null) return [];
        if (time > now || copy.modifiedAt > now) return [];
        // A copy that was created much later may come from a repair, while its node was down.
        return copy.createdAt > time + QUIET_PERIOD_NS ? [] : smaller(copy.createdAt, time);
      })
      .reduce(larger, QUIET_PERIOD_NS);
  return new Map([...nodes].map(([node, copies]) => [node, lastSeen(copies) - QUIET_PERIOD_NS]));
}

/** The last time that the metadata records for a segment, in nanoseconds. */
function timeOf(entry: ListedSegment): bigint | null {
  const time = (entry.state === 'sealed' ? entry.sealedAt : null) ?? entry.openedAt ?? null;
  return time === null ? null : time * NS_PER_MS;
}

/**
 * Lists the sealed segments that have a copy of the sealed size on every replica, and on no other node.
 *
 * @param isTrusted the further condition for each copy.
 */
export function segmentsOfSealedSize(
  { segments, positions }: Pick<Snapshot, 'segments' | 'positions'>,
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
