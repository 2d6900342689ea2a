import type { ByteSource } from '../scan/byte-source.js';
import { runToEnd } from '../scan/walk.js';
import { readBatchHead } from './batch-head.js';
import { isPossible } from './entries.js';
import { BatchSearch } from './find-batches.js';
import type { PlacedBatch } from './find-batches.js';

/**
 * The batches of a file, before and behind damage, at the offsets that they can be believed to have. No checksum covers a
 * batch's offset, so its neighbours have to bear it out: else its records would count as others.
 *
 * @param baseOffset `null` if the file's name tells none: it is a piece then, whose offsets may jump.
 */
export function* placedBatches(
  source: ByteSource,
  baseOffset: bigint | null,
): Generator<PlacedBatch & { readonly isMoved: boolean }> {
  const search = new BatchSearch(source);
  let position = 0;
  /** The offset that is due there, if the batch before tells. */
  let due = baseOffset;
  let lowest = baseOffset ?? 0n;
  let head = readBatchHead(source, 0);
  for (;;) {
    const next = head && readBatchHead(source, position + head.bytes);
    const isLinked = head !== null && next?.offset === head.offset + BigInt(head.records);
    // Between two that it fits, its checksum can wait until its records are asked for.
    if (!head || head.fault || !(isLinked || search.holds(position, head))) {
      // What looks like a batch inside of one whose length is borne out is part of a value.
      const isBounded = head !== null && (next !== null || position + head.bytes === source.size);
      const behind: PlacedBatch | null = runToEnd(
        search.next(position + (head && isBounded ? head.bytes : 1)),
      );
      if (!behind) return;
      [head, position, due] = [behind, behind.position, null];
      continue;
    }
    const isAlone = baseOffset === null || (due === null && next === null && head.offset >= lowest);
    const fitsBetween = due !== null && next?.offset === due + BigInt(head.records);
    const offset: bigint | null =
      head.offset === due || fitsBetween ? due : isLinked || isAlone ? head.offset : null;
    if (offset !== null && isPossible(head))
      yield { ...head, offset, position, isMoved: offset !== head.offset };
    due = offset === null ? null : offset + BigInt(head.records);
    lowest = due ?? lowest;
    position += head.bytes;
    head = next;
  }
}
