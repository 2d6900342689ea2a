import type { Interruptible } from '../basics/interruptible.js';
import { replaceFile } from '../disk/durable.js';
import { readSmallFile, withFileSteps } from '../disk/file-source.js';
import { unlessMissing } from '../errors.js';
import { judgeTail } from '../format/scan/judge-tail.js';
import { mapPositions } from '../format/scan/walk.js';
import { SidecarBuilder, verifySidecar, type SidecarVerdict } from '../format/sidecar/sidecar.js';
import { integrityVerdict, type IntegrityVerdict } from '../format/scan/tail.js';
import { dependsOnChecks, readLogFile } from '../format/scan/read-log-file.js';
import { isSealed } from './sealing.js';
import type { SegmentFiles } from './segment-files.js';
import type { StoreSettings } from './settings.js';
import { NO_HOLES } from '../format/sidecar/holes.js';
import { holesOfSegment } from './declared-holes.js';

/** Four million entries, more than in any index that the server writes. */
const MAX_SIDECAR_BYTES = 64 * 1024 * 1024;

/** The result of verifying a file. The index is checked only if the frames are intact. */
export type VerifyResult =
  | {
      readonly kind: 'ok';
      readonly records: number;
      /** The end of the last frame or declared hole. */
      readonly bytes: number;
      /** `null` if there is no index, which is not an error. */
      readonly indexEntries: number | null;
    }
  | { readonly kind: 'damaged'; readonly verdict: IntegrityVerdict }
  | { readonly kind: 'bad_index'; readonly verdict: BadSidecar };

type BadSidecar = Extract<SidecarVerdict, { status: 'bad' }>;

/** The part of a store's settings that scanning a closed file needs. */
export type ScanSettings = Pick<
  StoreSettings,
  'disk' | 'kernel' | 'preallocBytes' | 'indexInterval' | 'rulesIn'
>;

/**
 * Checks framing and checksums without parsing, then the sidecar. Yields positions.
 *
 * @throws StorageError
 */
export function* verifySteps(
  files: SegmentFiles,
  settings: ScanSettings,
): Interruptible<VerifyResult> {
  const { disk, preallocBytes } = settings;
  const hasSeal = isSealed(disk, files);
  return yield* withFileSteps(disk, files.logPath, function* (source) {
    const { baseOffset } = files;
    const rules = settings.rulesIn(files.directory);
    const holes = hasSeal ? holesOfSegment(disk, files, source.size) : NO_HOLES;
    const scan = (placed: boolean) =>
      readLogFile(source, settings.kernel(), { baseOffset, holes, parse: false, placed });
    const lenient = yield* scan(false);
    const needsStrictScan = dependsOnChecks(lenient) && rules().checksOffsets;
    const reading = needsStrictScan ? yield* mapPositions(scan(true), () => source.size) : lenient;
    const { validBytes, state } = reading;
    // Verification classifies a tail as the recovery of a sealed file does.
    const tail = judgeTail(source, reading, { rules, sealed: true });
    const damage = integrityVerdict(tail, hasSeal, preallocBytes > 0);
    if (damage) return { kind: 'damaged', verdict: damage };
    const bytes = unlessMissing(() => readSmallFile(disk, files.sidecarPath, MAX_SIDECAR_BYTES));
    const verdict = bytes && verifySidecar(bytes, source, validBytes);
    if (verdict?.status === 'bad') return { kind: 'bad_index', verdict };
    const indexEntries = verdict?.entries ?? null;
    return { kind: 'ok', records: state.records, bytes: validBytes, indexEntries };
  });
}

/**
 * Rebuilds the index from the frames before any corruption. Yields scan positions.
 * @returns the number of index entries.
 * @throws StorageError
 */
export function* rebuildIndexSteps(
  files: SegmentFiles,
  settings: ScanSettings,
): Interruptible<number> {
  const { disk } = settings;
  const sidecar = yield* buildSidecarSteps(files, settings);
  replaceFile(disk, files.sidecarPath, sidecar.bytes());
  return sidecar.entries;
}

/** Indexes the frames before any corruption. Yields scan positions. @throws StorageError */
export function* buildSidecarSteps(
  files: SegmentFiles,
  settings: ScanSettings,
): Interruptible<SidecarBuilder> {
  const sidecar = new SidecarBuilder(settings.indexInterval);
  return yield* withFileSteps(settings.disk, files.logPath, function* (source) {
    const { baseOffset } = files;
    const holes = holesOfSegment(settings.disk, files, source.size);
    yield* readLogFile(source, settings.kernel(), { baseOffset, holes, parse: true, sidecar });
    return sidecar;
  });
}
