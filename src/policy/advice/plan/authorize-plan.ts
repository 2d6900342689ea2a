/* A plan only claims to know the seals. It may have been made before `ra/` was mounted, or on other volumes. */
import { sumOf } from '../../../basics/lists.js';
import { parseLogName, MANIFEST_SUFFIX } from '../../../format/layout/names.js';
import { authorize, evidenceOf, type KnownState, type Verdict } from '../../metadata/authorize.js';
import type { ClusterFiles } from '../../metadata/cluster-files.js';
import {
  findExceededSeal,
  probedCopies,
  refuseTruncation,
} from '../../metadata/protected-overruns.js';
import { segmentOf } from './copy-files.js';
import type { ClusterPlan, CopyPlan } from './plan.js';
import { mayDeclareHoles } from '../../../format/sidecar/file-manifest.js';

/** Returns a verdict for each segment of which one of the `pending` copies is still to change. */
export function authorizePlan(
  { nodes, options, overruns }: ClusterPlan,
  state: KnownState,
  files: ClusterFiles,
  pending: readonly CopyPlan[],
): Verdict[] {
  const planned = Map.groupBy(
    nodes.flatMap(({ copies }) => copies),
    segmentOf,
  );
  const owners = new Map(nodes.flatMap(({ node, copies }) => copies.map((copy) => [copy, node])));
  const overrunSegments = overruns && new Set(overruns.map(({ segment }) => segment));
  const evidence = evidenceOf(state, files, options.trustMetadata);
  return [...Map.groupBy(pending, segmentOf)].map(([segment, copies]) => {
    const agree = options.prefer.every((choice) => choice.segment !== segment);
    // The plan lists each copy's files, so only a manifest of an unusual size is worth a request to the hosts.
    const mayHaveHoles = (planned.get(segment) ?? []).some(hasUnusualManifest);
    const verdict = authorize(evidence, {
      segment,
      copiesRecords: copies.some(({ copiedRecords }) => copiedRecords > 0n),
      agreeingSizes: agree ? (planned.get(segment) ?? []).flatMap(sizeBefore) : [],
      // These depend on which copies exist. The plan has checked that, and a partly applied plan changes it.
      ignores: ['rolled', 'fenced', 'expired', ...(mayHaveHoles ? [] : ['lost_offsets' as const])],
    });
    if (verdict.kind === 'refused') return verdict;

    const changing = copies
      .filter(({ before }) => before)
      .flatMap((copy) => owners.get(copy) ?? []);
    // Planning has read the same files in full, so the hosts are probed only for the overruns that the plan lists.
    // A copy's `overrunRecords` cannot tell: it may omit the records that follow corruption.
    const mayHaveOverrun = overrunSegments?.has(segment) !== false;
    if (changing.length === 0 || !mayHaveOverrun) return verdict;

    // Any change to a sealed copy also ends it at the seal.
    const replicas = probedCopies(evidence.files, segment);
    const exceeded = findExceededSeal(evidence, { segment }, replicas, 'beside_overrun');
    return refuseTruncation(evidence, { segment }, exceeded, changing) ?? verdict;
  });
}

function hasUnusualManifest({ before }: CopyPlan): boolean {
  return (before ?? []).some(
    ({ name, bytes }) => name.endsWith(MANIFEST_SUFFIX) && mayDeclareHoles(bytes),
  );
}

function sizeBefore({ before }: CopyPlan): number[] {
  const logs = before?.filter(({ name }) => parseLogName(name) !== null);
  return logs ? [sumOf(logs, ({ bytes }) => bytes)] : [];
}
