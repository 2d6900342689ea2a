import { basename, dirname, join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { RECOVERING_MARKER } from '../../format/layout/names.js';
import type { Beyond } from '../../format/scan/resync.js';
import type { TailAction, TailClass } from '../../format/scan/tail.js';
import type { FileChange } from '../../policy/copy-change.js';
import type { RecoveryOutcome, TailChange } from '../../policy/recovery-decision.js';
import { decideRecovery } from '../../policy/recovery-decision.js';
import { applyChanges } from '../changes/apply-changes.js';
import type { ChangeOptions, CopyWork, KeptEntry } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import type { PresentFile } from '../copies/copy-directory.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import { listPlace, placeOf } from '../copies/copy-targets.js';
import type { FileReport, InspectFileOptions } from '../reading/inspect-file.js';
import type { Begun, BegunRecovery } from './begun-recovery.js';
import { judgeBegun } from './begun-recovery.js';
import type { FileExtent, ScannedExtent, SegmentGap } from '../../policy/findings/logs/gap.js';
import { extentOf, gapsOf } from '../../policy/findings/logs/gap.js';
import { findExtentSteps } from '../reading/find-extent.js';
import { inspectFileSteps } from '../reading/inspect-file.js';
import type { FileTarget } from '../copies/file-targets.js';
import { quarantineCopy } from '../quarantine/quarantine-entry.js';
import { writeRecoveringNote } from '../changes/work-notes.js';

export interface RecoverLookOptions extends Pick<InspectFileOptions, 'rules'> {
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  readonly discardRecoverable: boolean;
}

export interface RecoverOptions extends RecoverLookOptions, ChangeOptions {
  readonly apply: boolean;
  /** The quarantine's directory, as `resolveQuarantine` gives it; `null` to keep nothing. */
  readonly quarantine: string | null;
}

/** What a restart makes of a log's last file, or has been made of it. Sizes in bytes. */
export interface RecoveredFileReport extends Pick<FileReport, 'format' | 'otherRules'> {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  readonly classification: TailClass;
  /** What the node's restart does to the tail. */
  readonly action: TailAction;
  readonly outcome: RecoveryOutcome | 'refused';
  readonly records: number;
  readonly validBytes: number;
  readonly fileBytes: number;
  readonly afterBytes: number;
  readonly beyond: Beyond | null;
  /** The torn tail is written to the end of its record, which may have rotted since it was acknowledged. */
  readonly mayBeRecord: boolean;
  /** The entry that keeps what was cut. */
  readonly quarantine: string | null;
  /** Why it is refused. */
  readonly reason: string | null;
  /** What a run that was cut short has begun, and what becomes of that. */
  readonly begun: BegunRecovery | null;
}

/** What a look at a last file found, and what is to be done about it. */
export interface LookedAtLast {
  readonly place: CopyPlace;
  readonly present: readonly PresentFile[];
  readonly report: RecoveredFileReport;
  /** What a restart makes of the tail; `null` if nothing, or nothing that may be done. */
  readonly change: TailChange | null;
  /** Where the files of the log do not follow each other. */
  readonly gaps: readonly SegmentGap[];
}

/**
 * Tells what a node's restart does to a log's last file. Changes nothing. Yields the position reached, now
 * and then.
 *
 * @throws RefusedError if the copy is not to be touched; StorageError.
 */
export function* lookAtLastFileSteps(
  disk: Disk,
  target: FileTarget,
  options: RecoverLookOptions,
): Steps<LookedAtLast> {
  const place = placeOf(disk, target);
  const { present, notes } = listPlace(disk, place);
  requireLast(target, present);
  const { report } = yield* inspectFileSteps(disk, target, options);
  const { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord } = report;
  const { records, validBytes, fileBytes, otherRules } = report;
  const decision = decideRecovery(
    {
      sealed,
      fileBytes,
      validBytes,
      action,
      newFramesBeyond: beyond?.newFrames ?? 0,
    },
    options,
  );
  const known = { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord };
  const sizes = {
    format: report.format,
    records,
    validBytes,
    fileBytes,
    ...(otherRules && { otherRules }),
  };
  const looked = { place, present, gaps: yield* gapsBefore(disk, target, present, report) };
  if (decision.kind === 'refused') {
    const refused = { outcome: 'refused', afterBytes: fileBytes, reason: decision.reason } as const;
    const nothing = { quarantine: null, begun: null };
    return { ...looked, report: { ...known, ...sizes, ...refused, ...nothing }, change: null };
  }
  const { change, outcome, afterBytes } = decision;
  const begun = notes.includes(RECOVERING_MARKER)
    ? judgeBegun(disk, place, present, change ? toFileChanges(target, present, change) : [])
    : null;
  return {
    ...looked,
    report: { ...known, ...sizes, outcome, afterBytes, reason: null, ...tellBegun(begun, outcome) },
    change,
  };
}

/** A file that was named alone has no neighbours. */
function* gapsBefore(
  disk: Disk,
  target: FileTarget,
  present: readonly PresentFile[],
  report: ScannedExtent,
): Steps<SegmentGap[]> {
  if (target.alone === true) return [];
  const extents: FileExtent[] = [];
  const sidecars = present.filter(({ kind }) => kind === 'sidecar');
  const withSidecar = new Set(sidecars.map(({ baseOffset }) => baseOffset));
  for (const { kind, name, baseOffset } of present) {
    if (kind !== 'log' || baseOffset === null || baseOffset >= target.baseOffset) continue;
    const path = join(dirname(target.path), name);
    const indexed = withSidecar.has(baseOffset);
    extents.push(yield* findExtentSteps(disk, { path, baseOffset, indexed }));
  }
  return gapsOf(target.segment, [...extents, extentOf(report)]);
}

/** A file on its way to where the earlier run was going is told as from the start. */
function tellBegun(
  begun: Begun | null,
  judged: RecoveryOutcome,
): Pick<RecoveredFileReport, 'begun' | 'quarantine'> & Partial<RecoveredFileReport> {
  if (!begun?.before) return { begun: begun?.recovery ?? null, quarantine: null };
  const { recovery, before } = begun;
  const isCut = judged === 'discarded' || before.leftBytes < before.bytes;
  return {
    begun: recovery,
    quarantine: recovery.entry,
    fileBytes: before.bytes,
    outcome: isCut ? 'discarded' : 'extended',
  };
}

/**
 * Does to a log's last file what a node's restart does, in one go, the quarantine first. The log root is locked.
 *
 * @throws RefusedError if the file is in use or has changed since it was looked at; StorageError.
 */
export function recoverLookedAt(
  disk: Disk,
  target: FileTarget,
  { place, present, report, change }: LookedAtLast,
  options: RecoverOptions,
): RecoveredFileReport {
  if (!change && !report.begun) return report;
  const { directory } = place;
  const changes = change ? toFileChanges(target, present, change) : [];
  const endangered = { ...place, operation: 'recover', node: null, present, changes };
  const keep = (): KeptEntry | null => {
    if (report.quarantine !== null) return { entry: report.quarantine, isNew: false };
    if (!change || options.quarantine === null) return null;
    const entry = quarantineCopy(disk, options.quarantine, endangered, new Date());
    return { entry, isNew: true };
  };
  const work: CopyWork = {
    keep,
    note: (quarantine) => {
      if (change && quarantine !== null) writeRecoveringNote(disk, directory, quarantine);
    },
    change: () => applyChanges(disk, directory, changes),
  };
  const quarantine = changeCopy(disk, { ...place, present }, work, options);
  return { ...report, quarantine };
}

function requireLast(target: FileTarget, present: readonly PresentFile[]): void {
  const later = present.find(
    ({ kind, baseOffset }) => kind === 'log' && (baseOffset ?? 0n) > target.baseOffset,
  );
  if (!later) return;
  const reason = `a restart recovers the last file of a log alone, which is ${later.name} or a later one`;
  throw new RefusedError('ENOTLAST', `${target.path}: refused, ${reason}`);
}

/** A node ignores what stands beside a file that is not sealed, and writes it anew when it seals the file. */
function toFileChanges(
  { path, baseOffset }: FileTarget,
  present: readonly PresentFile[],
  change: TailChange,
): FileChange[] {
  const beside = present.filter((file) => file.baseOffset === baseOffset && file.kind !== 'log');
  const removals = beside.map(({ name }) => ({ kind: 'remove', name }) as const);
  return [...removals, { ...change, name: basename(path) }];
}
