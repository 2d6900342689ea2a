import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import type { KnownState, Refusal } from '../../policy/metadata/authorize.js';
import type { ClusterFiles, CopyProbe } from '../../policy/metadata/cluster-files.js';
import { hiddenFindingsText } from '../../policy/metadata/hidden-findings.js';
import { adviceFromOwnState, type RefusalAdvice } from '../../policy/metadata/remedies.js';
import { refusalText } from '../../policy/metadata/remedy-text.js';
import { RootListing } from '../copies/root-listing.js';
import type { Problem } from '../runtime/problem.js';
import type { NodeRoot } from './nodes.js';
import { probeCopy } from './probe-copy.js';
import { LOST_OFFSETS } from '../../policy/metadata/lost-offsets.js';

/** Runs a check on the nodes' files. The check must be pure, because it may be repeated. */
export type WithFiles = <T>(check: (files: ClusterFiles) => T | Promise<T>) => Promise<T>;

/** @param cache the listings that the command has already made, by node. */
export function withLocalFiles(
  disk: Disk,
  nodes: readonly NodeRoot[],
  cache: ReadonlyMap<string, RootListing>,
): WithFiles {
  return async (check) => {
    const listings = new Map(cache);
    for (const { node, root } of nodes)
      if (!cache.get(node)?.complete)
        listings.set(node, await RootListing.of(disk, root, { ignoreFormat: true }));
    return check(withSharedProbes(clusterFiles(disk, listings)));
  };
}

/** Bounds the memory of a check of all segments. It holds a default batch and the successors of its segments. */
const MAX_SHARED_SEGMENTS = 256;

/**
 * Lets the rules of one check share the facts that they read. The result must not outlive that check:
 * a node can append between the preview and the write, and the second check has to see those records.
 */
function withSharedProbes(files: ClusterFiles): ClusterFiles {
  const probes = new Map<string, readonly CopyProbe[]>();
  const copiesOf = (segment: string) => {
    const known = probes.get(segment);
    if (known) return known;
    if (probes.size === MAX_SHARED_SEGMENTS) probes.clear();
    const copies = files.copiesOf(segment);
    probes.set(segment, copies);
    return copies;
  };
  return { ...files, copiesOf };
}

/** Provides the input of the metadata check from the listing of each node. */
export function clusterFiles(disk: Disk, listings: ReadonlyMap<string, RootListing>): ClusterFiles {
  const nodes = [...listings];
  const populated = nodes.filter(([, listing]) => {
    const [first] = listing.segments();
    return listing.complete && first !== undefined;
  });
  return {
    segments: nodes.flatMap(([, listing]) => [...listing.segments()]),
    copiesOf: (segment) =>
      nodes.flatMap(([node, listing]) =>
        listing.has(segment) ? probeCopy(disk, node, listing.directoryOf(segment)) : [],
      ),
    emptyNodes: nodes
      .filter((one) => one[1].complete && !populated.includes(one))
      .map(([node]) => node),
    unmountedNodes: nodes.flatMap(([node, listing]) => (listing.looksUnmounted ? node : [])),
    missingOn: (segment) =>
      populated.flatMap(([node, listing]) => (listing.has(segment) ? [] : node)),
  };
}

export function refusalOf({ reason, message }: Refusal): RefusedError {
  if (reason === 'lost_offsets') return new RefusedError(LOST_OFFSETS, message);
  return new RefusedError(reason === 'outdated' ? 'EOUTDATED' : 'EMETADATA', message);
}

/** Reports work that is left undone because the metadata is stale or missing. */
export function metadataProblem(path: string, message: string, advice?: RefusalAdvice): Problem {
  return { path, code: 'EMETADATA', message, exitCode: 1, ...(advice && { advice }) };
}

/** Like `metadataProblem`. Text output prints the remedy once for all problems that share it. */
export function advisedProblem(advice: RefusalAdvice, snapshot: Snapshot | null): Problem {
  return metadataProblem(advice.segment, refusalText(advice, snapshot), advice);
}

export function hiddenFindingProblems(segments: readonly string[], state: KnownState): Problem[] {
  const [segment] = segments;
  if (segment === undefined) return [];
  return [
    advisedProblem(
      adviceFromOwnState(segment, hiddenFindingsText(segments), state),
      state.snapshot,
    ),
  ];
}
