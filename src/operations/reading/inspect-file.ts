import { dirname } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import type { FileSource } from '../../disk/file-source.js';
import { withFileSteps } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import type { Rules } from '../../format/frame-format.js';
import { formatOf, hasMagic } from '../../format/frame-format.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { FilledRecords } from '../../format/healing/filled-records.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { UnreadableFrame } from '../../format/scan/walk.js';
import { reaching } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import type { SidecarBuilder } from '../../format/sidecar/sidecar.js';
import { actionFor, integrityVerdict } from '../../format/scan/tail.js';
import { readLogFile, beyondOf } from '../../format/scan/read-log-file.js';
import type { FileFacts, IndexReport } from '../../policy/findings/file-facts.js';
import { rulesAround } from '../copies/root-release.js';
import type { FoundIndex } from './check-index.js';
import { builderLike, findIndex, judgeIndex, sidecarPath, endInIndex } from './check-index.js';
import {
  findManifest,
  isBadManifest,
  manifestPath,
  manifestStatus,
  endInManifest,
} from './check-manifest.js';
import type { DamageView } from './damage-view.js';
import { readDamageView } from './damage-view.js';
import type { FileMap } from './file-map.js';
import { FileMapBuilder } from './file-map.js';
import type { FileTarget } from '../copies/file-targets.js';
import type { Problem } from '../work/problem.js';
import { orProblem } from '../work/problem.js';
import { isDamage } from '../../format/scan/tail.js';

/** The node's verdict on one file, and beside it what the bytes still hold, with the pictures that were asked for. */
export interface FileReport extends FileFacts {
  readonly map?: FileMap;
  readonly hex?: DamageView;
}

export interface InspectFileOptions {
  /** Whose rules count; default: the newest that the log root gives away. */
  readonly rules?: Rules | undefined;
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  /** Add the picture of the file. */
  readonly map?: boolean;
  /** Add the bytes around the damage. */
  readonly hex?: boolean;
}

export interface InspectedFile {
  readonly report: FileReport;
  /** What went wrong beside the file: its sidecar could not be read. */
  readonly problems: readonly Problem[];
}

/**
 * Looks at one file as a node's recovery does, and behind the damage. Changes nothing. Yields the
 * position reached, now and then.
 *
 * @throws StorageError if the file cannot be read, or (`ECHANGED`) if it was written to meanwhile and
 *   what was seen is no sound base for calling it damaged.
 */
export function inspectFileSteps(
  disk: Disk,
  target: FileTarget,
  options: InspectFileOptions,
): Steps<InspectedFile> {
  return withFileSteps(disk, target.path, (source) =>
    withKernel(function* (kernel) {
      const byRules = (rules: Rules) =>
        inspectSource(disk, source, kernel, target, { ...options, rules });
      const older = yield* byRules('older');
      if (!rulesMayDiffer(older.report)) return older;
      const newer = yield* reaching(byRules('newer'), () => source.size);
      const isNewer = (options.rules ?? rulesAround(disk, dirname(target.path))) === 'newer';
      return isNewer
        ? withOther(newer, older.report, 'older')
        : withOther(older, newer.report, 'newer');
    }),
  );
}

/** Releases differ on records that do not parse or are out of place, and on tails of less than a header. */
function rulesMayDiffer({ batches, halt, offsets, integrity, tail }: FileReport): boolean {
  const isShortTail = integrity !== null && tail.writtenBytes < FRAME_HEADER_BYTES;
  return batches === 0 && (halt === 'bad_payload' || offsets.outOfSequence > 0 || isShortTail);
}

function withOther(file: InspectedFile, other: FileReport, rules: Rules): InspectedFile {
  const { halt, classification, action, records, validBytes } = other;
  if (classification === file.report.classification && validBytes === file.report.validBytes)
    return file;
  return {
    ...file,
    report: {
      ...file.report,
      otherRules: { rules, halt, classification, action, records, validBytes },
    },
  };
}

function* inspectSource(
  disk: Disk,
  source: FileSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: InspectFileOptions,
): Steps<InspectedFile> {
  const { baseOffset, sealed } = target;
  const problems: Problem[] = [];
  const found = target.indexed ? findIndex(disk, target.path, source.size) : null;
  const builder = found && builderLike(found);
  const manifest = orProblem(manifestPath(target.path), problems, () => findManifest(disk, target));
  const content = manifest ? new FileContent() : undefined;
  const format = formatOf(source, options.rules);
  const unreadable: UnreadableFrame[] = [];
  const filled = new FilledRecords();
  const reading = yield* readLogFile(source, kernel, {
    format,
    filled,
    onUnreadable: (frame) => void unreadable.push(frame),
    baseOffset,
    parse: true,
    content,
    ...(builder && { sidecar: builder }),
  });
  const { halt, validBytes, state, tail, classification } = reading;
  const damaged = isDamage(classification);
  const map = options.map === true ? new FileMapBuilder(source.size, validBytes) : null;
  const beyond = damaged
    ? yield* beyondOf(source, kernel, reading, (frame) => map?.recoverable(frame))
    : null;
  const namedEnd =
    sealed && !damaged
      ? (endInManifest(manifest, state, validBytes) ?? endInIndex(found, reading))
      : null;
  const index =
    builder && !damaged ? indexOf(target.path, found, builder, source, validBytes, problems) : null;
  const isManifestBad =
    !damaged && content !== undefined && isBadManifest(manifest, content.manifest(source.size));
  const hasBadSidecar = index?.status === 'bad' || index?.status === 'stale' || isManifestBad;
  const isSuspect = damaged || hasBadSidecar;
  if (isSuspect && source.changed()) throw changed(target.path);

  const report: FileReport = {
    path: target.path,
    segment: target.segment,
    baseOffset,
    sealed,
    fenced: target.fenced,
    settled: isSettled(target, state.nextOffset, reading.logicalBytes),
    format:
      validBytes > 0 || (beyond !== null && (beyond.frames > 0 || hasMagic(source)))
        ? format.name
        : null,
    batches: state.batches,
    logicalBytes: reading.logicalBytes,
    fileBytes: source.size,
    validBytes,
    records: state.records,
    nextOffset: state.nextOffset,
    halt,
    classification,
    action: actionFor(classification, sealed),
    tail,
    mayBeRecord: classification === 'torn' && format.mayBeRecord(source, validBytes),
    integrity: integrityVerdict(halt, tail, sealed, options.preallocBytes > 0),
    beyond,
    offsets: {
      first: state.firstOffset,
      last: state.lastOffset,
      outOfSequence: state.outOfSequence,
      firstOutOfSequencePosition: state.firstOutOfSequencePosition,
    },
    index: index ?? indexReport(target.indexed ? 'unchecked' : 'absent', null),
    manifest: { status: manifestStatus(target, manifest !== null && !damaged, isManifestBad) },
    unreadableBatches: unreadable,
    ...(namedEnd !== null && { lostEnd: { first: state.nextOffset, last: namedEnd - 1n } }),
    ...(filled.stretches.length > 0 && { filled: filled.stretches }),
    ...(map && { map: map.finish(classification, source) }),
    ...(options.hex === true && damaged && { hex: readDamageView(source, validBytes) }),
  };
  return { report, problems };
}

function indexOf(
  path: string,
  found: FoundIndex,
  builder: SidecarBuilder,
  source: FileSource,
  validBytes: number,
  problems: Problem[],
): IndexReport | null {
  const verdict = orProblem(sidecarPath(path), problems, () =>
    judgeIndex(found, builder, source, validBytes),
  );
  // It leads no read astray, as one that is absent does not: verification passes it.
  if (verdict?.status === 'stale' && verdict.entries === 0) return indexReport('ok', 0);
  return verdict && { detail: null, position: null, ...verdict };
}

function indexReport(status: IndexReport['status'], entries: number | null): IndexReport {
  return { status, entries, detail: null, position: null };
}

function changed(path: string): StorageError {
  const message = `${path} was written to while it was read: stop the node, or look at a copy of the file`;
  return new StorageError('ECHANGED', path, message);
}

/** Whether the copy's `SETTLED` marker still vouches for the file: it ends where the marker says. */
function isSettled(
  { settled = null, baseOffset }: FileTarget,
  nextOffset: bigint,
  validBytes: number,
): boolean {
  if (settled?.endOffset !== nextOffset) return false;
  const isWholeLog = baseOffset === settled.endOffset - settled.records;
  const bytes = BigInt(validBytes);
  return isWholeLog ? bytes === settled.byteSize : bytes < settled.byteSize;
}
