import { compareBigints } from '../basics/bigints.js';
import { InvalidInputError } from '../errors.js';
import { parseSegmentName, segmentName, type SegmentId } from '../format/layout/names.js';
import { compareUtf8 } from './utf8-order.js';

/** Identifies one replica of a segment. Written `SEGMENT/NODE`, as in `events-r0-s3/malachi@n1`. */
export interface CopyKey {
  readonly segment: SegmentId;
  /** The node that holds the copy. */
  readonly replica: string;
}

/** Orders by topic (bytewise), then numerically by range and segment, so s2 precedes s10. */
export function compareSegmentIds(a: SegmentId, b: SegmentId): number {
  return (
    compareUtf8(a.topic, b.topic) ||
    compareBigints(a.range, b.range) ||
    compareBigints(a.segment, b.segment)
  );
}

/** Orders by segment, then by node name (bytewise). */
export function compareCopyKeys(a: CopyKey, b: CopyKey): number {
  const bySegment = a.segment === b.segment ? 0 : compareSegmentIds(a.segment, b.segment);
  return bySegment || compareUtf8(a.replica, b.replica);
}

/** Orders names with a parsed ID by `compareSegmentIds`, followed by foreign names bytewise. */
export function compareSegmentNames(a: NamedSegment, b: NamedSegment): number {
  if (a.id && b.id) return compareSegmentIds(a.id, b.id);
  if (a.id) return -1;
  return b.id ? 1 : compareUtf8(a.name, b.name);
}

/** A directory name and its parsed ID, which is `null` for a foreign name. */
export interface NamedSegment {
  readonly name: string;
  readonly id: SegmentId | null;
}

export function renderCopyKey(key: CopyKey): string {
  return copyName({ segment: segmentName(key.segment), replica: key.replica });
}

/**
 * Parses `SEGMENT/NODE`. Neither part may contain a slash.
 * @param origin where the key came from, such as `--after`, for error messages.
 * @throws {InvalidInputError} if the key is malformed.
 */
export function parseCopyKey(text: string, origin: string): CopyKey {
  const slash = text.indexOf('/');
  const segment = slash < 0 ? null : parseSegmentName(text.slice(0, slash));
  const replica = text.slice(slash + 1);
  if (!segment || !isNodeName(replica)) {
    throw new InvalidInputError(
      `${origin}: expected SEGMENT/NODE, such as events-r0-s3/malachi@n1, found ${JSON.stringify(text)}`,
    );
  }
  return { segment, replica };
}

/** Whether a node name can be used in a `SEGMENT/NODE` key. */
export function isNodeName(name: string): boolean {
  return name !== '' && !name.includes('/');
}

/** Formats the `SEGMENT/NODE` key used in output, plans and `--after`. */
export function copyName({
  segment,
  replica,
}: Readonly<Record<'segment' | 'replica', string>>): string {
  return `${segment}/${replica}`;
}

type NamedCopy = Parameters<typeof copyName>[0];

/** The copies that are not among `others`. */
export function exceptCopies<T extends NamedCopy>(
  copies: readonly T[],
  others: readonly NamedCopy[],
): T[] {
  const names = new Set(others.map(copyName));
  return copies.filter((copy) => !names.has(copyName(copy)));
}
