/* A plan only claims to know the seals. It may have been made before `ra/` was mounted, or on other volumes. */
import { groupBy, sumOf } from '../../basics/lists.js';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { parseLogName } from '../../format/layout/names.js';
import {
  authorize,
  evidenceOf,
  type Change,
  type Verdict,
} from '../../policy/metadata/authorize.js';
import { segmentOf } from '../../policy/plan/copy-files.js';
import type { ClusterPlan, CopyPlan } from '../../policy/plan/plan.js';
import type { Controller } from '../../remote/transport/host.js';
import { withHostFiles, type HostCopies } from '../hosts/host-files.js';

/** Returns a verdict for each segment of which one of the `pending` copies is still to change. */
export function authorizePlan(
  controller: Controller,
  { nodes, options }: ClusterPlan,
  state: ClusterState,
  hosts: readonly HostCopies[],
  pending: readonly CopyPlan[],
): Promise<Verdict[]> {
  const planned = groupBy(
    nodes.flatMap(({ copies }) => copies),
    segmentOf,
  );
  const changes = [...groupBy(pending, segmentOf)].map(([segment, copies]): Change => {
    const agree = options.prefer.every((choice) => choice.segment !== segment);
    return {
      segment,
      copiesRecords: copies.some(({ copiedRecords }) => copiedRecords > 0n),
      agreeingSizes: agree ? (planned.get(segment) ?? []).flatMap(sizeBefore) : [],
      // These depend on which copies exist. The plan has checked that, and a partly applied plan changes it.
      ignores: ['rolled', 'fenced', 'expired'],
    };
  });
  return withHostFiles(controller, hosts, (files) => {
    const evidence = evidenceOf(state, files, options.trustMetadata);
    return changes.map((change) => authorize(evidence, change));
  });
}

function sizeBefore({ before }: CopyPlan): number[] {
  const logs = before?.filter(({ name }) => parseLogName(name) !== null);
  return logs ? [sumOf(logs, ({ bytes }) => bytes)] : [];
}
