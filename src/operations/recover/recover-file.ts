import { basename, dirname, join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { RECOVERING_MARKER } from '../../format/layout/names.js';
import type { Beyond } from '../../format/scan/resync.js';
import type { TailAction, TailClass } from '../../format/scan/tail.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import {
  decideRecovery,
  type RecoveryOutcome,
  type TailChange,
  type RecoveryOptions,
} from '../../policy/changes/recovery-decision.js';
import { lookAtBegunChange, type BegunWork } from '../../engine/commit/begun-work.js';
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
} from '../../policy/findings/logs/gap.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { findExtentSteps } from '../../engine/reading/find-extent.js';
import type { FileTarget } from '../../engine/copies/file-targets.js';

export type RecoverLookOptions = RecoveryOptions & Pick<InspectFileOptions, 'rules'>;

export type RecoverOptions = RecoverLookOptions & ChangeOptions & WriteOptions;

export type BegunRecovery = Pick<BegunWork, 'entry' | 'outcome'>;

/** What a restart makes of a log's last file, or has been made of it. Sizes in bytes. */
export interface RecoveredFileReport extends Pick<FileReport, 'format' | 'otherRules'> {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  readonly classification: TailClass;
  /** What the node's restart does to the tail. */
  readonly action: TailAction;
  readonly outcome: RecoveryOutcome;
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
export interface RecoveryPlan {
  readonly report: RecoveredFileReport;
  /** What a restart makes of the tail, as far as that may be done. */
  readonly change: CopyChange;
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
): Steps<RecoveryPlan> {
  const place = placeOf(disk, target);
  const { presentFiles, notes } = listPlace(disk, place);
  requireLast(target, presentFiles);
  const { report } = yield* inspectFileSteps(disk, target, options);
  const { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord } = report;
  const { format, records, validBytes, fileBytes, otherRules } = report;
  const { outcome, afterBytes, reason, cut } = decideRecovery(report, options);
  const changes = cut ? toFileChanges(target, presentFiles, cut) : [];
  const change: CopyChange = { ...place, operation: 'recover', node: null, presentFiles, changes };
  const isNoted = outcome !== 'refused' && notes.includes(RECOVERING_MARKER);
  const file = { path, segment, baseOffset, sealed, classification, action, beyond, mayBeRecord };
  const sizes = { format, records, validBytes, fileBytes, ...(otherRules && { otherRules }) };
  const begunWork = tellBegun(isNoted ? lookAtBegunChange(disk, change) : null, outcome);
  return {
    change,
    gaps: yield* gapsBefore(disk, target, presentFiles, report),
    report: { ...file, ...sizes, outcome, afterBytes, reason, ...begunWork },
  };
}

/** A file on its way to where the earlier run was going is told as from the start. */
function tellBegun(
  begunWork: BegunWork | null,
  outcome: RecoveryOutcome,
): Pick<RecoveredFileReport, 'begun' | 'quarantine'> & Partial<RecoveredFileReport> {
  if (!begunWork) return { begun: null, quarantine: null };
  const { entry } = begunWork;
  const files = begunWork.outcome === 'finished' ? begunWork.files : [];
  const [before] = logsBefore(files.filter((file) => !isUntouched(file)));
  if (!before) return { begun: { entry, outcome: 'dropped' }, quarantine: null };
  const isCut = outcome === 'discarded' || before.leftBytes < before.bytes;
  return {
    begun: { entry, outcome: 'finished' },
    quarantine: entry,
    fileBytes: before.bytes,
    outcome: isCut ? 'discarded' : 'extended',
  };
}

/** A file that was named alone has no neighbours. */
function* gapsBefore(
  disk: Disk,
  target: FileTarget,
  presentFiles: readonly PresentFile[],
  report: ScannedExtent,
): Steps<SegmentGap[]> {
  if (target.alone === true) return [];
  const extents: FileExtent[] = [];
  const sidecars = presentFiles.filter(({ kind }) => kind === 'sidecar');
  const withSidecar = new Set(sidecars.map(({ baseOffset }) => baseOffset));
  for (const { kind, name, baseOffset } of presentFiles) {
    if (kind !== 'log' || baseOffset >= target.baseOffset) continue;
    const path = join(dirname(target.path), name);
    const hasIndex = withSidecar.has(baseOffset);
    extents.push(yield* findExtentSteps(disk, { path, baseOffset, indexed: hasIndex }));
  }
  return gapsOf(target.segment, [...extents, extentOf(report)]);
}

/**
 * Does to a log's last file what a node's restart does, in one go, the quarantine first. The log root is locked.
 *
 * @throws RefusedError if the file is in use or has changed since it was looked at; StorageError.
 */
export function recoverAsPlanned(
  disk: Disk,
  { report, change }: RecoveryPlan,
  options: ChangeOptions,
): RecoveredFileReport {
  const { begun } = report;
  if (change.changes.length === 0 && !begun) return report;
  return { ...report, quarantine: changeCopy(disk, { ...change, begun }, options) };
}

function requireLast(target: FileTarget, presentFiles: readonly PresentFile[]): void {
  const later = presentFiles.find(
    ({ kind, baseOffset }) => kind === 'log' && baseOffset > target.baseOffset,
  );
  if (!later) return;
  const reason = `a restart recovers the last file of a log alone, which is ${later.name} or a later one`;
  throw new RefusedError('ENOTLAST', `${target.path}: refused, ${reason}`);
}

/** A node ignores what stands beside a file that is not sealed, and writes it anew when it seals the file. */
function toFileChanges(
  { path, baseOffset }: FileTarget,
  presentFiles: readonly PresentFile[],
  change: TailChange,
): FileChange[] {
  const beside = presentFiles.filter(
    (file) => file.baseOffset === baseOffset && file.kind !== 'log',
  );
  const removals = beside.map(({ name }) => ({ kind: 'remove', name }) as const);
  return [...removals, { ...change, name: basename(path) }];
}
