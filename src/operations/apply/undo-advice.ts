/* Uses the records beside a plan to find the undo that the operator means. They only ever yield advice. */
import { dirname, relative, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { realPathOf } from '../../engine/raft/read-raft.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { REPLACED_PLAN } from '../../policy/commands/plan-defaults.js';
import type { PlanAtPath } from '../../policy/advice/plan/earlier-salvage.js';
import { readAppliedPlaces, type AppliedPlace } from '../plan/applied-file.js';
import { keptPlans } from '../plan/plan-file.js';
import { placesHere, viaOf, type CheckedHost, type PlanRunRequest } from './check-hosts.js';

type Request = Omit<PlanRunRequest, 'apply'>;

export interface AppliedPlan extends PlanAtPath {
  /** The quarantines that have the plan's backups, if this run looks elsewhere. */
  readonly otherQuarantines: readonly string[];
  /** The value of `--quarantine` that reaches them on every host; `null` if none is needed or none does. */
  readonly quarantineOption: string | null;
}

/** Returns `null` if the plan is not recorded as applied to the volumes of this run. */
export function findApplied(disk: Disk, request: Request, stored: PlanAtPath): AppliedPlan | null {
  const places = placesOf(disk, request, stored);
  if (places.length === 0) return null;
  const isAt = (location: string, { via, root, quarantine }: AppliedPlace): boolean =>
    dirname(quarantine) ===
    (via.length > 0 ? resolve(dirname(root), location) : realPathOf(disk, resolve(location)));
  const missed = places.filter(
    (place) => !isAt(request.quarantine[place.via.length > 0 ? 'remote' : 'local'], place),
  );
  const otherQuarantines = [...new Set(missed.map(({ quarantine }) => dirname(quarantine)))];
  const candidates = [
    ...otherQuarantines,
    ...missed.map(({ root, quarantine }) => relative(dirname(root), dirname(quarantine))),
  ];
  const option = candidates.find((location) => places.every((place) => isAt(location, place)));
  return { ...stored, otherQuarantines, quarantineOption: option ?? null };
}

/** The volumes may have been moved or renamed, so those that the current plan was made for count too. */
function placesOf(disk: Disk, request: Request, stored: PlanAtPath): AppliedPlace[] {
  const here = placesHere(disk, request, stored);
  if (here.length > 0) return here;
  return (readAppliedPlaces(disk, stored.path, stored.plan.id) ?? []).filter((place) =>
    request.plan.nodes.some(
      ({ node, root }) =>
        root === place.root &&
        (node === place.node || viaOf(request, node).join('\0') === place.via.join('\0')),
    ),
  );
}

/** The plans that the current one has replaced at its path, and that are still applied. Newest first. */
export function findAppliedEarlier(disk: Disk, request: Request): AppliedPlan[] {
  return keptPlans(disk, request.path)
    .filter(({ plan }) => plan.id !== request.plan.id)
    .flatMap((kept) => findApplied(disk, request, kept) ?? [])
    .toSorted((a, b) => Date.parse(b.plan.createdAt) - Date.parse(a.plan.createdAt));
}

/**
 * Fails the undo of a plan that is not applied, if it has replaced one that is. The command may have
 * been printed for that earlier plan, and must not seem to have undone it. Example: two plans are applied
 * as plan.json, and each prints `restore plan.json`. The second undo finds the later plan already undone.
 */
export function checkReplacedPlan(
  disk: Disk,
  request: Request,
  hosts: readonly CheckedHost[],
): Problem[] {
  const { path } = request;
  if (hosts.some(({ hasBegun }) => hasBegun)) return [];
  if (placesHere(disk, request, request).length > 0) return [];
  const [earlier] = findAppliedEarlier(disk, request);
  if (!earlier) return [];
  const message = `${path}: nothing was undone, because a later diagnosis replaced the applied plan ${earlier.plan.id}. Restore ${earlier.path} instead`;
  return [{ path, code: REPLACED_PLAN, message, exitCode: 1 }];
}
