import { basename } from 'node:path';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { ruleFor } from '../../policy/model/digested-range.js';
import { segmentTargetOf } from '../../policy/model/assessment-request.js';
import { isUnlisted, segmentNames } from '../../engine/cluster/segment-targets.js';
import type { CopiesToCompare } from './compare-copies.js';
import type { ComparedNode, ListOptions, ComparedNodes } from './compared-nodes.js';
import type { CopyLocation } from './copy-location.js';

/**
 * A segment that was not compared.
 *
 * - `replica_not_supplied`: no node of its replica set was given.
 * - `foreign_id`: its directory name cannot be derived from its ID in the metadata.
 */
export interface UncomparedSegment {
  readonly segment: string;
  readonly reason: 'replica_not_supplied' | 'foreign_id';
  readonly stray: readonly string[];
}

export interface ChosenSegment {
  readonly entry: ListedSegment | null;
  /** Nodes that have a copy but are not in the replica set. */
  readonly stray: readonly string[];
  readonly input: CopiesToCompare;
}

/** Yields the segments that have a replica on a given node, and passes the rest to `skip`. */
export function* chooseSegments(
  nodes: ComparedNodes,
  snapshot: Snapshot | null,
  { segments, previewOptions, drawn = false, md5 = true }: ListOptions,
  skip: (segment: UncomparedSegment) => void,
): Generator<ChosenSegment> {
  const selection = segments && new Set(segments);
  for (const segment of segmentNames(nodes.segments(), snapshot)) {
    if (selection?.has(segment) === false) continue;
    const entry = snapshot?.byName.get(segment) ?? null;
    const replicas = nodes.expected(segment, entry, snapshot);
    const others = nodes.holders(segment).filter((node) => !replicas.includes(node));
    const stray = others.map(({ node }) => node);
    const copies = (previewOptions ? [...replicas, ...others] : replicas).map((holder) => {
      const { node, root } = holder;
      return {
        node,
        root,
        place: locate(nodes, holder, segment),
        isStray: others.includes(holder),
      };
    });
    if (copies.length === 0) {
      skip({ segment, reason: 'replica_not_supplied', stray });
      continue;
    }
    const target = segmentTargetOf(
      entry,
      replicas.map(({ node }) => node),
      previewOptions ? previewOptions.without : [],
      previewOptions && snapshot?.positions?.get(segment),
    );
    const input: CopiesToCompare = {
      segment,
      copies,
      live: true,
      drawn,
      md5,
      rule: nodes.rule && ruleFor(nodes.rule, segment, entry?.state !== 'sealed'),
      // A plain comparison does not plan to resync active segments: the nodes may be running.
      target: previewOptions ? target : { ...target, activeFrom: null },
      ...(previewOptions && {
        previewOptions: {
          kept: previewOptions.kept.get(segment) ?? [],
          donors: previewOptions.donors?.get(segment),
          isUnlisted: isUnlisted(segment, snapshot),
        },
      }),
    };
    yield { entry, stray, input };
  }
}

function locate(
  nodes: ComparedNodes,
  { node, copies, complete, problems }: ComparedNode,
  segment: string,
): CopyLocation {
  const place = copies.get(segment);
  if (typeof place === 'string') return { kind: 'directory', path: place };
  if (place) return { kind: 'inventory', entry: place };
  if (complete && !copies.has(segment))
    return { kind: 'missing', path: nodes.placeFor(node, segment) };
  const readError = problems.find(({ path }) => basename(path) === segment) ?? problems[0] ?? null;
  return { kind: 'unreadable', readError };
}
