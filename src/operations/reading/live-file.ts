import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { withFileSteps } from '../../disk/file-source.js';
import { FORMATS } from '../../format/frame-format.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { isDamage } from '../../format/scan/tail.js';
import type { CopyFileReading } from './read-copy-file.js';

/**
 * What stood in a file that its node wrote to while it was read. A node only appends: what looked damaged behind the
 * last record is where it was writing, if a record is whole there by now.
 *
 * @returns `null` if that cannot be told yet.
 */
export function* asItStood(
  disk: Disk,
  path: string,
  reading: CopyFileReading,
): Steps<CopyFileReading | null> {
  const { scanned, readable, digests, runs } = reading;
  if (!isDamage(scanned.classification)) return reading;
  const next = {
    baseOffset: scanned.baseOffset + BigInt(scanned.records),
    from: scanned.validBytes,
    parse: false,
  };
  const { validBytes } = yield* withFileSteps(disk, path, (source) =>
    withKernel((kernel) => FORMATS[scanned.format].walk(source, kernel, next)),
  );
  if (validBytes === scanned.validBytes) return null;
  return {
    ...reading,
    damage: null,
    digests: digests && { ...digests, trailing: 0 },
    readable: { ...readable, verdict: 'blank', unfinished: null },
    scanned: { ...scanned, classification: 'blank', framesBeyond: 0 },
    runs: runs.filter(({ chain }) => chain),
  };
}
