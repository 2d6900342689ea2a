/* Loads a plan's donors on the controller, once for all batches. */
import { InvalidInputError } from '../../errors.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { Examination } from '../diagnose/examine.js';
import { extensibleSegments, mayNeedDonor } from '../../policy/advice/plan/plan-steps.js';
import type { Controller } from '../../remote/transport/host.js';
import type { PlanInvocation } from './plan-commands.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import type { Donor } from '../../engine/donors/donors.js';
import { loadDonors } from '../../engine/donors/load-donors.js';
import { splitDonors } from '../../engine/donors/run-donors.js';

/** The segments whose removed records a `QUARANTINE:RUN` donor has. */
export async function segmentsToPutBack(
  { disk }: Controller,
  { donors = [] }: PlanInvocation,
): Promise<Set<string>> {
  const { entries } = await splitDonors(disk, donors);
  return new Set(entries.map(({ segment }) => segment));
}

/**
 * Returns the donors of the segments that may lack records.
 *
 * @param scratch receives the extracted files. The caller removes it, also on an interrupt.
 * @throws InvalidInputError for an unusable donor; RefusedError for one of another cluster or format.
 */
export async function planDonors(
  { disk, progress, note }: Controller,
  { donors: names = [], ignoreFormat }: PlanInvocation,
  { snapshot, nodes, cluster }: Examination,
  diagnosis: Diagnosis,
  scratch: string,
): Promise<ReadonlyMap<string, readonly Donor[]>> {
  if (names.length === 0) return new Map();
  const needed = new Set([
    ...diagnosis.segments.filter(mayNeedDonor).map(({ segment }) => segment),
    ...extensibleSegments(diagnosis.filled, snapshot),
  ]);
  const segments = new Set([...needed, ...(snapshot?.byName.keys() ?? [])]);
  if (!snapshot && diagnosis.summary.segments === 0)
    throw new InvalidInputError(
      '--donor: the nodes have neither segments nor metadata, so it is not known what to restore. Check the mounts, or restore log/ and ra/ of every node from the backup',
    );
  if (segments.size === 0) {
    note('--donor: not used, because no metadata lists a segment. A salvage can use it.');
    return new Map();
  }
  const donors = await loadDonors(disk, {
    names,
    segments,
    clusterSegments: segments,
    note,
    needed: () => Promise.resolve(needed),
    roots: nodes,
    clusters: cluster.inventoryHeads.flatMap((head) =>
      head.nodes.map(({ node }) => ({ name: node, cluster: head.cluster })),
    ),
    prefer: null,
    ignoreFormat,
    archives: new DonorArchives(disk, () => () => undefined, scratch),
    progress,
  });
  return new Map([...donors].filter(([segment]) => needed.has(segment)));
}
