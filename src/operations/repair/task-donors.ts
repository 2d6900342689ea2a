import type { Disk } from '../../disk/disk.js';
import { NO_RECONSTRUCTION } from '../../policy/segment/model/reconstructed-record.js';
import { isUnlisted } from '../../engine/cluster/segment-targets.js';
import { runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { DonorArchives } from '../../engine/donors/donor-archives.js';
import { isPartOfDonor, loadDonors } from '../../engine/donors/load-donors.js';
import { planTasks, chooseNames, type DonorsBySegment, type TaskInputs } from './plan-tasks.js';
import type { RepairedSegment } from './repair-result.js';
import { jobFor, repairJob } from './repair-job.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import { pendingSegmentOf } from './segment-result.js';

interface DonorInputs extends TaskInputs {
  readonly donors: readonly string[];
  readonly donorsBySegment?: DonorsBySegment | undefined;
  readonly ignoreFormat: boolean;
  readonly isMetadataImplicit?: boolean;
}

interface DonorServices {
  readonly archives: DonorArchives;
  readonly runner: JobRunner;
  readonly progress?: Progress | undefined;
  readonly note?: (text: string) => void;
}

/** Finds the donors of each segment. Archives supply only the segments that could need them. */
export async function taskDonors(
  disk: Disk,
  inputs: DonorInputs,
  { archives, runner, progress, note }: DonorServices,
): Promise<DonorsBySegment> {
  const {
    donors: names,
    donorsBySegment: loaded = new Map<string, never>(),
    prefer,
    ignoreFormat,
  } = inputs;
  if (names.length === 0) return loaded;
  const segments = new Set(chooseNames(inputs));
  const isPreferred = prefer !== null && names.some((name) => isPartOfDonor(prefer, name));
  const needsAll = inputs.segments.length > 0 || isPreferred;
  const donors = await loadDonors(disk, {
    names,
    segments,
    clusterSegments: [
      ...chooseNames({ ...inputs, segments: [] }),
      ...(inputs.snapshot?.byName.keys() ?? []),
    ],
    note,
    needed: async () => (needsAll ? segments : await segmentsInNeed(disk, inputs, runner)),
    roots: inputs.nodes.map(({ access }) => ({ root: access.realRoot })),
    prefer,
    ignoreFormat,
    archives,
    progress,
  });
  for (const [segment, more] of loaded)
    donors.set(segment, [...more, ...(donors.get(segment) ?? [])]);
  return donors;
}

/** Assesses the segments without donors. A donor can always extend an active segment. */
async function segmentsInNeed(
  disk: Disk,
  inputs: DonorInputs,
  runner: JobRunner,
): Promise<Set<string>> {
  const needed = new Set<string>();
  function* tasks(): Generator<RepairTask, void> {
    for (const task of planTasks(
      disk,
      { ...inputs, reconstruction: NO_RECONSTRUCTION },
      new Map(),
    )) {
      const isWithheld = inputs.isMetadataImplicit && isUnlisted(task.segment, inputs.snapshot);
      if (task.activeFrom === null && !isWithheld) yield task;
      else needed.add(task.segment);
    }
  }
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, outcome] of runEach(runner, repairJob, tasks(), jobOf)) {
    const entry = inputs.snapshot?.byName.get(task.segment) ?? null;
    if (!hasEveryRecord(pendingSegmentOf(task, entry, outcome).segment)) needed.add(task.segment);
  }
  return needed;
}

/** Without a sealed length, a corrupt tail may hide more records. */
function hasEveryRecord({ control, filled, copies }: RepairedSegment): boolean {
  const outcomes = ['whole', 'skipped', ...(control ? ['mended', 'unsettled'] : [])];
  return filled.length === 0 && copies.every(({ outcome }) => outcomes.includes(outcome));
}
