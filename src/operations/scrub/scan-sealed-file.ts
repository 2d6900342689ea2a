import type { Hash } from 'node:crypto';
import { createHash } from 'node:crypto';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import type { FrameFormat } from '../../format/frame-format.js';
import { DamagedRecords } from '../../format/frame/damaged-record.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { zerosReachEnd } from '../../format/scan/walk.js';
import type { UnreadableFrame } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import type { DamagedStretch, SealedScan } from '../../policy/scrub/judge.js';
import type { SegmentGap } from '../../policy/findings/logs/gap.js';
import { extentOf, gapsOf, unreadExtent } from '../../policy/findings/logs/gap.js';
import { builderLike, findIndex, judgeIndex, endInIndex } from '../reading/check-index.js';
import { findManifest, isBadManifest, endInManifest } from '../reading/check-manifest.js';
import type { SealedFile } from './sealed-files.js';
import { isDamage } from '../../format/scan/tail.js';

/** More damages of one file are counted, and not told one by one. */
const MOST_DAMAGES = 10_000;

/**
 * Reads a sealed file as a node's recovery does, and behind each damage. Yields the position reached, now and then.
 *
 * @param baselineBytes how many valid bytes a digest is wanted of beside that of all; 0 for none.
 * @throws StorageError if it cannot be read.
 */
export function* scanSealedFile(
  disk: Disk,
  source: ByteSource,
  file: SealedFile,
  kernel: FrameKernel,
  baselineBytes: number,
): Steps<SealedScan> {
  const { path, baseOffset } = file;
  const found = file.indexed ? findIndex(disk, path, source.size) : null;
  const builder = found && builderLike(found);
  const manifest = findManifest(disk, { ...file, sealed: file.marked });
  const content = manifest ? new FileContent() : undefined;
  const hash = new PrefixHash(baselineBytes);
  const unreadable: UnreadableFrame[] = [];
  const reading = yield* readLogFile(source, kernel, {
    baseOffset,
    parse: true,
    content,
    onUnreadable: (frame) => void (unreadable.length < MOST_DAMAGES && unreadable.push(frame)),
    onValidBytes: (bytes) => hash.update(bytes),
    ...(builder && { sidecar: builder }),
  });
  const { format, validBytes, classification } = reading;
  const { nextOffset, outOfSequence, firstOutOfSequencePosition } = reading.state;
  const isDamaged = isDamage(classification);
  const behind = isDamaged
    ? yield* findDamages(source, kernel, format, validBytes, nextOffset)
    : null;
  const isManifestBad =
    !isDamaged && content !== undefined && isBadManifest(manifest, content.manifest(source.size));
  const extent = {
    path,
    baseOffset,
    nextOffset,
    fileBytes: source.size,
    validBytes,
    format: format.name,
  };
  return {
    sizeBytes: source.size,
    countsBySize: format.countsBySize,
    unreadable,
    validBytes,
    nextOffset,
    classification,
    damages: behind?.damages ?? [],
    furtherDamages: behind?.furtherDamages ?? 0,
    digest: hash.digest(),
    baselineDigest: hash.prefixDigest,
    outOfSequence,
    firstOutOfSequencePosition,
    namedEnd: endInManifest(manifest, reading.state, validBytes) ?? endInIndex(found, reading),
    badIndex:
      (found && builder && !isDamaged ? badIndexOf(found, builder, source, validBytes) : null) ??
      (isManifestBad ? { detail: 'manifest', position: null } : null),
    gap: gapBehind(file, { ...extent, beyond: behind }),
  };
}

/** An index that lacks what was appended after it was made is no finding: a backfill does that. */
function badIndexOf(
  found: NonNullable<ReturnType<typeof findIndex>>,
  builder: ReturnType<typeof builderLike>,
  source: ByteSource,
  validBytes: number,
): SealedScan['badIndex'] {
  // It was there in the listing, and was deleted or is being replaced.
  if (found instanceof StorageError && found.code === 'ENOENT') return null;
  const verdict = judgeIndex(found, builder, source, validBytes);
  if (verdict.status === 'bad') {
    return { detail: verdict.detail, position: Number(verdict.position) };
  }
  const lacksFirst = verdict.status === 'stale' && verdict.detail === 'first';
  return lacksFirst ? { detail: 'first', position: 0 } : null;
}

function gapBehind(file: SealedFile, scanned: Parameters<typeof extentOf>[0]): SegmentGap | null {
  if (!file.next) return null;
  return gapsOf(file.segment, [extentOf(scanned), unreadExtent(file.next)])[0] ?? null;
}

interface Behind {
  readonly damages: readonly DamagedStretch[];
  readonly furtherDamages: number;
  readonly newFrames: number;
  readonly lastOffset: bigint | null;
  readonly endPosition: number | null;
}

/** The stretches from `from` on that hold no whole record, one for each damaged record where that can be told. */
function* findDamages(
  source: ByteSource,
  kernel: FrameKernel,
  format: FrameFormat,
  from: number,
  nextOffset: bigint,
): Steps<Behind> {
  const records = new DamagedRecords(new BufferedSource(source));
  const damages: DamagedStretch[] = [];
  let furtherDamages = 0;
  let end = from;
  let offset = nextOffset;
  let newFrames = 0;
  const addUpTo = (stop: number): void => {
    while (end < stop) {
      const told = records.endOf(end);
      const stretchEnd = told === null || told > stop ? stop : told;
      const stretch = { position: end, bytes: stretchEnd - end, offset };
      if (damages.length < MOST_DAMAGES) damages.push(stretch);
      else furtherDamages++;
      end = stretchEnd;
      offset++;
    }
  };
  let last: { readonly offset: bigint; readonly end: number } | null = null;
  for (const frame of format.findBehind(source, from, nextOffset, kernel)) {
    if (typeof frame === 'number') {
      yield frame;
      continue;
    }
    addUpTo(frame.position);
    end = frame.position + frame.bytes;
    offset = frame.offset + BigInt(frame.records ?? 1);
    if (frame.offset >= nextOffset) newFrames++;
    last = { offset: offset - 1n, end };
  }
  if (end === from || !(yield* zerosReachEnd(source, kernel.window, end))) addUpTo(source.size);
  return {
    damages,
    furtherDamages,
    newFrames,
    lastOffset: last?.offset ?? null,
    endPosition: last?.end ?? null,
  };
}

/** SHA-256 of all bytes, and of as many of the first ones as were asked for. */
class PrefixHash {
  prefixDigest: Buffer | null;
  readonly #hash: Hash = createHash('sha256');
  readonly #prefixBytes: number;
  #length = 0;

  constructor(prefixBytes: number) {
    this.#prefixBytes = prefixBytes;
    this.prefixDigest = prefixBytes === 0 ? this.#hash.copy().digest() : null;
  }

  update(bytes: Uint8Array): void {
    const left = this.#prefixBytes - this.#length;
    this.#length += bytes.length;
    if (left > 0 && left <= bytes.length) {
      this.#hash.update(bytes.subarray(0, left));
      this.prefixDigest = this.#hash.copy().digest();
      this.#hash.update(bytes.subarray(left));
    } else {
      this.#hash.update(bytes);
    }
  }

  digest(): Buffer {
    return this.#hash.digest();
  }
}
