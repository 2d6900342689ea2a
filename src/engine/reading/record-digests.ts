/* Digests ranges of a copy's records, so that copies on different hosts can be compared without moving a record. */
import { crc32 } from '../../format/frame/crc32.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { CopyEvidence } from '../../policy/raft/salvage/evidence.js';

export class RecordDigests {
  readonly #intact: { first: bigint; last: bigint }[] = [];
  readonly #digests: (OffsetRange & { digest: number })[];

  constructor(ranges: readonly OffsetRange[]) {
    this.#digests = ranges.map((range) => ({ ...range, digest: 0 }));
  }

  /** Adds an intact record. Records must be added in the order of their offsets. */
  add(offset: bigint, checksum: Uint8Array): void {
    const previous = this.#intact.at(-1);
    if (previous?.last === offset - 1n) previous.last = offset;
    else this.#intact.push({ first: offset, last: offset });

    for (const range of this.#digests)
      if (range.first <= offset && offset <= range.last)
        range.digest = crc32(checksum, range.digest);
  }

  result(): Pick<CopyEvidence, 'intact' | 'digests'> {
    return { intact: this.#intact, digests: this.#digests };
  }
}
