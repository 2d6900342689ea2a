import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { isMissing, isThere } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { RefusedError } from '../../errors.js';
import { FORMATS } from '../../format/frame-format.js';
import type { SettlingMarker } from '../../format/layout/markers.js';
import { RESTORING_MARKER, SETTLING_MARKER } from '../../format/layout/names.js';
import type { FileChange } from '../../policy/copy-change.js';
import type { DueSidecars, PresentNames } from '../../policy/seal-changes.js';
import { sealChanges } from '../../policy/seal-changes.js';
import type { Seal, SealDecision } from '../../policy/seal-decision.js';
import { decideSeal } from '../../policy/seal-decision.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { isSameListing, listForChange } from '../copies/copy-directory.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { probeFile } from '../reading/probe.js';
import type { ScannedWithSidecars } from '../reading/scan-log-file.js';
import { scanLogFileSteps } from '../reading/scan-log-file.js';
import { readRestoringNote, readSettlingNote } from '../changes/work-notes.js';
import type { Rewrite } from './rewrite.js';

/** A copy that the control plane's seal is to be held against. */
export interface CopyToSeal {
  readonly replica: string;
  readonly segment: string;
  /** The log root, and the copy's directory in it; the root with links resolved. */
  readonly logRoot: string;
  readonly directory: string;
  readonly seal: Seal;
  /** Bytes of its log files when this was planned; `null` if it was not planned by them. */
  readonly plannedBytes: bigint | null;
}

/** More than any marker has. */
const SMALL_FILE_BYTES = 65536;

/** What was found in a copy, and what is to be done about it. */
export interface LookedAt {
  readonly present: readonly PresentFile[];
  readonly storedBytes: number;
  readonly decision: SealDecision;
  readonly changes: readonly FileChange[];
  /** What stands for the cut of a file among them. */
  readonly rewrite: Rewrite | null;
  /** What an earlier run was doing when it was cut short; `null` if its note is none, or not to be understood. */
  readonly unfinished: SettlingMarker | null;
  /** There is such a note, whatever it says. */
  readonly noted: boolean;
}

/**
 * Reads a copy and decides on it. Changes nothing. Yields the position reached in a file, now and then.
 *
 * @throws RefusedError `EOUTDATED` if the copy has gone, was changed meanwhile, or is not as it was planned.
 */
export function* lookSteps(disk: Disk, copy: CopyToSeal, dropRot: boolean): Steps<LookedAt> {
  const { logRoot, directory, seal } = copy;
  const present = listOrStale(disk, copy);
  const unfinished = readSettlingNote(disk, directory);
  const noted = isThere(disk, join(directory, SETTLING_MARKER));
  const restoredFrom = readRestoringNote(disk, directory);
  if (restoredFrom !== null) {
    throw new RefusedError(
      'EUNFINISHED',
      `${directory}: refused, its restore from ${restoredFrom} was cut short: run that again first, or remove ` +
        `${RESTORING_MARKER} if the entry is gone`,
    );
  }
  const manifested = new Set(
    present.flatMap(({ kind, baseOffset }) => (kind === 'manifest' ? baseOffset : [])),
  );
  const files: ScannedWithSidecars[] = [];
  const isSealable = seal.endOffset >= seal.startOffset;
  for (const { kind, name, baseOffset } of isSealable ? present : []) {
    if (kind !== 'log' || baseOffset === null) continue;
    const path = join(directory, name);
    const { endOffset } = seal;
    const file = { path, name, baseOffset, endOffset, manifested: manifested.has(baseOffset) };
    files.push(yield* scanLogFileSteps(disk, file));
  }
  const decision = decideSeal(files, seal, dropRot);
  const sizes = new Map(decision.keep.map(({ file, sizeBytes }) => [file.baseOffset, sizeBytes]));
  const sidecars = new Map(
    files.map((file) => [file.baseOffset, dueSidecars(file, sizes.get(file.baseOffset))]),
  );
  const sidecarsOf = (baseOffset: bigint): DueSidecars =>
    sidecars.get(baseOffset) ?? { index: new Uint8Array(0), manifest: null };
  requireSame(copy, present, listForChange(disk, logRoot, directory));
  const changes = sealChanges(decision, seal, withBytes(disk, directory, present), sidecarsOf);
  const storedBytes = storedBytesOf(present);
  const inside = decision.outcome === 'trimmed' ? files[decision.keep.length - 1] : undefined;
  const rewrite = inside?.lastBatch
    ? {
        name: inside.name,
        keepBytes: inside.bytesBelowEnd - inside.lastBatch.length,
        lastBatch: inside.lastBatch,
      }
    : null;
  const probedBytes = files.every(({ format }) => FORMATS[format].countsBySize)
    ? storedBytes
    : listCopyFiles(disk, directory).logFiles.reduce((sum, file) => sum + probeFile(disk, file), 0);
  const looked = { rewrite, present, storedBytes, decision, changes, unfinished, noted };
  if (isOutOfDate(copy, looked, probedBytes)) throw planAgain(copy, probedBytes);
  return looked;
}

/** What a file is due once it has this size. */
function dueSidecars(file: ScannedWithSidecars, sizeBytes = file.sizeBytes): DueSidecars {
  if (sizeBytes === file.bytesBelowEnd) {
    return { index: file.sidecarBelowEnd, manifest: file.manifestBelowEnd };
  }
  return { index: file.sidecar, manifest: sizeBytes === file.validBytes ? file.manifest : null };
}

function storedBytesOf(present: readonly PresentFile[]): number {
  return sumOf(present, (file) => (file.kind === 'log' ? file.sizeBytes : 0));
}

function listOrStale(
  disk: Disk,
  { logRoot, directory, segment }: CopyToSeal,
): readonly PresentFile[] {
  try {
    return listForChange(disk, logRoot, directory);
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new RefusedError('EOUTDATED', `${segment}: the copy is not there any more`);
  }
}

/** Sidecars are compared with what they should be, as is `SETTLED`; the other markers only need to be there. */
function withBytes(disk: Disk, directory: string, present: readonly PresentFile[]): PresentNames {
  // An entry is smaller than the smallest frame.
  const mostBytes = storedBytesOf(present) + SMALL_FILE_BYTES;
  return new Map(
    present.map((file) => {
      const isCompared = ['sidecar', 'manifest', 'settled'].includes(file.kind);
      if (!isCompared) return [file.name, file];
      const path = join(directory, file.name);
      const bytes = file.sizeBytes > mostBytes ? null : readSmallFile(disk, path, mostBytes);
      return [file.name, { ...file, bytes }];
    }),
  );
}

/** @throws RefusedError if the copy's files are not those that were looked at. */
export function requireSame(
  { segment }: CopyToSeal,
  then: readonly PresentFile[],
  now: readonly PresentFile[],
): void {
  if (isSameListing(then, now)) return;
  throw new RefusedError('EOUTDATED', `${segment}: the copy was changed while it was looked at`);
}

/**
 * Whether the copy is not as it was when this was planned. One that needs nothing, or that an earlier run of
 * this very plan has left half done, is no reason to stop.
 */
function isOutOfDate(
  { plannedBytes, seal }: CopyToSeal,
  looked: LookedAt,
  probedBytes: number,
): boolean {
  if (plannedBytes === null || plannedBytes === BigInt(probedBytes)) return false;
  const { unfinished, changes } = looked;
  const isGoingOn =
    unfinished?.endOffset === seal.endOffset && unfinished.startOffset === seal.startOffset;
  return changes.length > 0 && !isGoingOn;
}

function planAgain({ segment, plannedBytes }: CopyToSeal, storedBytes: number): RefusedError {
  return new RefusedError(
    'EOUTDATED',
    `${segment}: the copy has ${storedBytes} bytes, it had ${plannedBytes} when this was planned: plan again`,
  );
}
