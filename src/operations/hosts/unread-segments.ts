/* Selects the segments that a quick diagnosis, or the verification of a plan, does not read. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import { segmentOptions } from '../../policy/advice/plan/segment-options.js';
import type { ClusterPlan, PlanChoices } from '../../policy/advice/plan/plan.js';
import {
  quickCutoffs,
  segmentsOfSealedSize,
  type CopyStamp,
} from '../../policy/advice/plan/unread-segments.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import type { Responses } from '../../remote/messages.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import { findBackups, type Examination } from '../diagnose/examine.js';
import type { DiagnoseRequest, UnreadSegments } from '../diagnose/survey.js';

export interface ReadingShortcuts {
  readonly quick?: boolean | undefined;
  /** The segments that these name are always read. */
  readonly choices?: PlanChoices;
  /** A plan that has just been applied. What it found intact and has not changed since is not read again. */
  readonly applied?: ClusterPlan | undefined;
  /** By node and segment: when each copy that was just compared with that plan last changed. */
  readonly verified?: ReadonlyMap<string, ReadonlyMap<string, bigint | null>> | undefined;
}

export interface UnreadSelection extends UnreadSegments {
  /** For a quick diagnosis: by node, the time before which a copy counts as old. */
  readonly cutoffs: ReadonlyMap<string, bigint | undefined>;
}

export function selectUnread(
  controller: Controller,
  {
    applied,
    choices = applied?.options,
    verified,
    without = [],
    nodes,
  }: ReadingShortcuts & Pick<DiagnoseRequest, 'without' | 'nodes'>,
  hosts: readonly (Pick<Responses['inventory'], 'measures'> & { readonly host: Host })[],
  snapshot: Snapshot,
): UnreadSelection {
  const stamps = new Map(hosts.map(({ host, measures }) => [host.target.node, new Map(measures)]));
  const planned = new Map(applied?.nodes.map((one) => [one.node, one]));
  const cutoffs = applied
    ? new Map(applied.nodes.map(({ node, quickCutoff }) => [node, quickCutoff]))
    : quickCutoffs(snapshot, stamps, BigInt(Date.now()) * 1_000_000n);
  const isOld = (node: string, { modifiedAt }: CopyStamp): boolean => {
    const cutoff = cutoffs.get(node);
    return cutoff !== undefined && modifiedAt < cutoff;
  };
  const isUnchanged = (node: string, { changedAt }: CopyStamp, segment: string): boolean => {
    if (changedAt !== null && changedAt === verified?.get(node)?.get(segment)) return true;
    const scanned = planned.get(node)?.changedAt;
    return changedAt !== null && scanned !== undefined && changedAt <= scanned;
  };
  // A backup is compared with the records of its segment.
  const localNodes = nodes.filter(({ node }) =>
    hosts.some(({ host }) => host.target.node === node && !host.isRemote),
  );
  const needed = new Set([
    ...findBackups(controller.disk, localNodes, []).keys(),
    ...(applied?.recheck ?? []),
    ...(choices ? segmentOptions(choices) : []).map(({ segment }) => segment),
  ]);
  const select = (isTrusted: typeof isUnchanged): string[] =>
    segmentsOfSealedSize(snapshot, stamps, without, isTrusted).filter((name) => !needed.has(name));
  const names = new Set(select(applied ? isUnchanged : isOld));
  const isQuick = !applied || applied.options.quick === true;
  const sizeOnly = isQuick ? select(isOld).filter((name) => names.has(name)).length : null;
  return { names, sizeOnly, cutoffs };
}

/**
 * The segments that the verification must read even if they are unchanged, so that it reports them again.
 *
 * @param completed segments whose copies all become identical to an intact one.
 */
export function segmentsToRecheck(
  { segments, filled, errors, leftovers = [], notKnown = [] }: Diagnosis,
  { snapshot }: Examination,
  completed: ReadonlySet<string>,
): string[] {
  const names = [
    ...[...segments, ...notKnown].flatMap(({ segment }) => (completed.has(segment) ? [] : segment)),
    ...filled.map(({ segment }) => segment),
    ...leftovers,
    ...errors.flatMap(({ path }) => path.split('/')),
  ];
  return [...new Set(names)].filter((name) => snapshot?.byName.has(name)).sort();
}
