import { join, relative } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { nodeToPrefer } from '../../policy/segment/assess/copy-reason.js';
import { repairPreviewOf, type RepairPreview } from '../../policy/segment/assess/repair-preview.js';
import type { GivenOption } from '../../policy/commands/command-call.js';
import type { SegmentTarget } from '../../policy/segment/model/assessment-request.js';
import {
  NO_RECONSTRUCTION,
  type ReconstructionOptions,
} from '../../policy/segment/model/reconstructed-record.js';
import type { UnprovenChoice } from '../../policy/segment/model/unproven.js';
import { resolveDonors, type Donor } from '../donors/donors.js';
import type { OpenFiles } from '../reading/open-files.js';
import type { CopiesRead } from '../reading/read-copies.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { assessReadCopiesSteps } from './assess-segment.js';
import type { RepairTask, TaskCopy } from './repair-task.js';
import type { SegmentRebuild } from './segment-rebuild.js';
import { assuredRules } from '../../control-plane/assured-rules.js';

/** The inputs of a repair preview, other than the contents of the copies. */
export interface RepairPreviewInput extends SegmentTarget {
  readonly segment: string;
  readonly copies: readonly Pick<
    TaskCopy,
    'node' | 'logRoot' | 'directory' | 'exists' | 'skipped' | 'readError'
  >[];
  /** Directories with earlier backups of this segment. */
  readonly kept: readonly string[];
  /** The operator's donors. Unlike `kept`, they always take part. */
  readonly donors?: readonly Donor[] | undefined;
  readonly prefer?: string | undefined;
  readonly unproven?: UnprovenChoice | undefined;
  readonly reconstruction?: ReconstructionOptions | undefined;
}

/**
 * Previews a repair of copies that have already been read. Also tries `--prefer`, and backups as
 * donors, if either could save more records.
 */
export function* previewRepairSteps(
  disk: Disk,
  input: RepairPreviewInput,
  segmentRead: CopiesRead,
  files: OpenFiles,
): Interruptible<{ readonly repairPreview: RepairPreview; readonly problems: readonly Problem[] }> {
  const copies = input.copies.map((copy) => {
    // A replaced disk may have no log directory yet, and a preview only displays this path.
    const logRoot = orProblem(copy.logRoot, [], () => disk.realPath(copy.logRoot)) ?? copy.logRoot;
    const place = join(logRoot, relative(copy.logRoot, copy.directory));
    return { ...copy, logRoot, place, cachedListing: null, writeError: null, begun: null };
  });
  const task = {
    ...input,
    copies,
    donors: input.donors ?? [],
    prefer: input.prefer ?? null,
    reconstruction: input.reconstruction ?? NO_RECONSTRUCTION,
    out: null,
  };
  let best = {
    ...(yield* assessReadCopiesSteps(disk, task, segmentRead, files)),
    options: [] as GivenOption[],
  };
  for (const [extras, options] of alternativeOptions(disk, best.result, input)) {
    const attempt = yield* assessReadCopiesSteps(disk, { ...task, ...extras }, segmentRead, files);
    // Reject attempts that add conflicts: a backup diverges if a restarted node reused its offsets.
    if (attempt.result.conflictRecords <= best.result.conflictRecords)
      best = { ...attempt, options };
  }
  const { outline, assessment, result, options } = best;
  const givenCopies = copies.map(({ node, place, skipped }) => {
    const { assessment: repair, problem } =
      result.copies.find(({ replica }) => replica === node) ?? {};
    const from = repair ? repair.taken.map((part) => part.from) : [];
    return { node, directory: place, from, skipped, refusal: problem ? problem.message : null };
  });
  const preview = repairPreviewOf(outline, assessment, givenCopies, assuredRules(input));
  const starts = new Set(preview.lost.map(({ first }) => first));
  // Unlike the outline, the plan has the timestamps of the records around each loss.
  const lost = result.missing.filter(({ first }) => starts.has(first));
  const repairPreview = { ...preview, lost, options };
  return { repairPreview, problems: result.problems };
}

function* alternativeOptions(
  disk: Disk,
  { copies, conflictRecords, missing }: SegmentRebuild,
  { segment, kept, donors = [], prefer: chosen }: RepairPreviewInput,
): Generator<[Partial<RepairTask>, GivenOption[]]> {
  const prefer = nodeToPrefer({
    copies: copies.flatMap(({ assessment }) => assessment ?? []),
    conflictRecords,
  });
  if (prefer !== null && chosen === undefined)
    yield [{ prefer }, [{ flag: '--prefer', value: prefer }]];
  if (missing.length === 0 || kept.length === 0) return;
  const backups = kept.flatMap((path) => resolveDonors(disk, path, new Set([segment])));
  yield [{ donors: [...donors, ...backups] }, kept.map((value) => ({ flag: '--donor', value }))];
}
