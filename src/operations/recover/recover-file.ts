import { basename, dirname, join } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { RECOVERING_MARKER } from '../../format/layout/names.js';
import type { Beyond } from '../../format/scan/find-frames.js';
import type { TailAction, TailClass } from '../../format/scan/tail.js';
import { DEFAULT_RULES } from '../../format/server-rules.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import {
  decideRecovery,
  type RecoveryOutcome,
  type TailChange,
  type RecoveryOptions,
} from '../../policy/changes/recovery-decision.js';
import {
  checkInterruptedChange,
  type InterruptedChange,
} from '../../engine/commit/interrupted-change.js';
import {
  changeCopy,
  type ChangeOptions,
  type CopyChange,
  type WriteOptions,
} from '../../engine/commit/change-copy.js';
import type { PresentFile } from '../../engine/copies/copy-directory.js';
import { listPlace, placeOf } from '../../engine/copies/copy-targets.js';
import { isUntouched, logsBefore } from '../../engine/quarantine/quarantine-manifest.js';
import {
  inspectFileSteps,
  type FileReport,
  type InspectFileOptions,
} from '../../engine/reading/inspect-file.js';
import {
  extentOf,
  gapsOf,
  type FileExtent,
  type ScannedExtent,
} from '../../policy/segment/findings/logs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { findExtentSteps } from '../../engine/reading/find-extent.js';
import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { LockedVolume } from '../../engine/commit/write-session.js';
import { rulesOfCopy } from '../../store/node-release.js';

export type RecoveryRuleOptions = RecoveryOptions & Pick<InspectFileOptions, 'rules'>;

export type RecoverOptions = RecoveryRuleOptions & ChangeOptions & WriteOptions;

export interface InterruptedRecovery {
  readonly entry: string;
  /** `finished` if this run resumes the recovery, and `dropped` if it abandons it. */
  readonly outcome: 'finished' | 'dropped';
}

/** The planned or applied recovery of a log's last file. Sizes are in bytes. */
export interface RecoveredFileReport extends Pick<FileReport, 'format' | 'otherRules' | 'holes'> {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  readonly classification: TailClass;
  /** The action that a node restart takes on the tail. */
  readonly action: TailAction;
  readonly outcome: RecoveryOutcome;
  readonly records: number;
  readonly validBytes: number;
  readonly fileBytes: number;
  readonly afterBytes: number;
  readonly beyond: Beyond | null;
  /** The torn tail spans a full record, so it may be an acknowledged record that was corrupted. */
  readonly mayBeRecord: boolean;
  /** The quarantine entry that contains the truncated bytes. */
  readonly quarantine: string | null;
  /** Why the recovery was refused. */
  readonly reason: string | null;
  /** An interrupted earlier recovery, and how it is resolved. */
  readonly begun: InterruptedRecovery | null;
}

export interface PendingRecovery {
  readonly report: RecoveredFileReport;
  /** The changes that a restart would make, limited to what the options allow. */
  readonly change: CopyChange & { readonly operation: 'recover' };
  /** Offset discontinuities between the log's files. */
  readonly gaps: readonly SegmentGap[];
}

/**
 * Plans the recovery that a node restart would perform on a log's last file. Read-only.
 * Periodically yields the file position.
 *
 * @throws RefusedError if the copy must not be modified.
 * @throws StorageError
 */
export function* planRecoverySteps(
  disk: Disk,
  target: FileTarget,
  options: RecoveryRuleOptions,
): Interruptible<PendingRecovery> {
  const place = placeOf(disk, target);
  const { presentFiles, intentMarkers } = listPlace(disk, place);
  requireLast(target, presentFiles);
  const { report } = yield* inspectFileSteps(disk, target, options);
  const { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord } = report;
  const { format, records, validBytes, fileBytes, otherRules, holes } = report;
  // Without preallocation, no release extends a file.
  const rules =
    options.preallocBytes > 0 ? rulesOfCopy(disk, dirname(path), options.rules)() : DEFAULT_RULES;
  const { outcome, afterBytes, reason, cut } = decideRecovery(report, options, rules);
  const changes = cut ? toFileChanges(target, presentFiles, cut) : [];
  const change = { ...place, operation: 'recover', node: null, presentFiles, changes } as const;
  const hasIntentMarker = outcome !== 'refused' && intentMarkers.includes(RECOVERING_MARKER);
  const file = { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord };
  const sizes = {
    format,
    records,
    validBytes,
    fileBytes,
    ...(otherRules && { otherRules }),
    ...(holes && { holes }),
  };
  const interrupted = describeInterruptedRecovery(
    hasIntentMarker ? checkInterruptedChange(disk, change) : null,
    outcome,
  );
  return {
    change,
    gaps: yield* gapsBefore(disk, target, presentFiles, report),
    report: { ...file, ...sizes, outcome, afterBytes, reason, ...interrupted },
  };
}

/** Reports a resumed recovery as if this run had performed all of it. */
function describeInterruptedRecovery(
  interrupted: InterruptedChange | null,
  outcome: RecoveryOutcome,
): Pick<RecoveredFileReport, 'begun' | 'quarantine'> & Partial<RecoveredFileReport> {
  if (!interrupted) return { begun: null, quarantine: null };
  const { entry } = interrupted;
  const files = interrupted.action === 'resume' ? interrupted.files : [];
  const [before] = logsBefore(files.filter((file) => !isUntouched(file)));
  if (!before) return { begun: { entry, outcome: 'dropped' }, quarantine: null };
  const isTruncated = outcome === 'discarded' || before.leftBytes < before.bytes;
  return {
    begun: { entry, outcome: 'finished' },
    quarantine: entry,
    fileBytes: before.bytes,
    outcome: isTruncated ? 'discarded' : 'extended',
  };
}

/** Files passed individually are not checked for gaps. */
function* gapsBefore(
  disk: Disk,
  target: FileTarget,
  presentFiles: readonly PresentFile[],
  report: ScannedExtent,
): Interruptible<SegmentGap[]> {
  if (target.alone === true) return [];
  const extents: FileExtent[] = [];
  const byBaseOffset = Map.groupBy(presentFiles, ({ baseOffset }) => baseOffset);
  for (const { kind, name, baseOffset } of presentFiles) {
    if (kind !== 'log' || baseOffset >= target.baseOffset) continue;

    const has = (sought: PresentFile['kind']): boolean =>
      byBaseOffset.get(baseOffset)?.some((file) => file.kind === sought) === true;
    const path = join(dirname(target.path), name);
    const sidecars = {
      indexed: has('sidecar'),
      sealed: has('sealed'),
      manifested: has('manifest'),
    };
    extents.push(yield* findExtentSteps(disk, { path, baseOffset, ...sidecars }));
  }
  return gapsOf(target.segment, [...extents, extentOf(report)]);
}

/**
 * Synchronously quarantines the tail and applies the plan.
 *
 * @throws RefusedError if the file is in use or changed after planning.
 * @throws StorageError
 */
export function recoverAsPlanned(
  disk: Disk,
  volume: LockedVolume,
  { report, change }: PendingRecovery,
  options: ChangeOptions,
): RecoveredFileReport {
  if (change.changes.length === 0 && !report.begun) return report;

  // A planned recovery has a quarantine entry only if it resumes an interrupted one.
  const resumedEntry = report.quarantine;
  const quarantine = changeCopy(disk, volume, { ...change, resumedEntry }, options);
  return { ...report, quarantine };
}

function requireLast(target: FileTarget, presentFiles: readonly PresentFile[]): void {
  const later = presentFiles.find(
    ({ kind, baseOffset }) => kind === 'log' && baseOffset > target.baseOffset,
  );
  if (!later) return;
  const reason = `only the last file of a log can be recovered, and ${later.name} follows this file. Pass the segment directory instead`;
  throw new RefusedError('ENOTLAST', `${target.path}: refused, ${reason}`);
}

/** Also removes the sidecars: a node ignores them on an unsealed file and rewrites them on seal. */
function toFileChanges(
  { path, baseOffset }: FileTarget,
  presentFiles: readonly PresentFile[],
  change: TailChange,
): FileChange[] {
  const sidecars = presentFiles.filter(
    (file) => file.baseOffset === baseOffset && file.kind !== 'log',
  );
  const removals = sidecars.map(({ name }) => ({ kind: 'remove', name }) as const);
  return [...removals, { ...change, name: basename(path) }];
}
