import { foreignKindOf } from '../../policy/segment/assess/repair-preview.js';
import { join } from 'node:path';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { hasGrown } from '../../engine/reading/live-file.js';
import { orProblem } from '../../engine/runtime/problem.js';
import { shardName, shardOf } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import {
  hasLogFile,
  type ComparedFacts,
  type StrayOverrun,
} from '../../policy/segment/assess/copy-state.js';
import { unownedAfter } from '../../policy/metadata/check-seal.js';
import { sealIn, type ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import { endOfLongest } from '../../policy/segment/model/copy-holding.js';
import { ShardLayout, VolumeOwners } from '../../policy/advice/steps/placement.js';
import { standingOfSegment } from '../../policy/overruns/seal-standing.js';
import type { LocatedLog } from '../../policy/nodes/start/moved-logs.js';
import { overrunOfStray } from '../../policy/segment/assess/stray-copies.js';
import { standingOf } from '../compare/compared-segment.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { nestedLogsOf } from '../compare/nested-logs.js';
import { isMajority } from '../../basics/majority.js';

interface FactsContext {
  readonly request: {
    readonly without?: readonly string[] | undefined;
    readonly inventories?: readonly string[];
    readonly hosts?: object | undefined;
  };
  readonly isRunning: (node: string) => boolean;
}

/** @param without permanently lost nodes, whose replicas are not expected. */
export function factsOf(
  examined: ExaminedSegment,
  snapshot: Snapshot | null,
  context: FactsContext,
): ComparedFacts {
  const { without = [] } = context.request;
  const { segment, readings, repairPreview } = examined;
  const { segment: name, copies } = segment;
  const sizes = () =>
    [...copies.values()].map(({ bytes }) => (bytes === null ? null : BigInt(bytes)));
  const isStray = (node: string): boolean =>
    !copies.has(node) &&
    (!repairPreview.leftovers.includes(node) || foreignKindOf(repairPreview, node) !== null);
  const facts: ComparedFacts = {
    ...withoutReplicas(segment, without),
    strays: new Map(
      [...readings].flatMap(([node, { holding }]) => (isStray(node) ? [[node, holding]] : [])),
    ),
    primary: snapshot?.byName.get(name)?.primary ?? null,
    unowned: snapshot && unownedAfter(name, snapshot, sizes),
  };
  if (!snapshot || facts.strays.size === 0) return facts;

  const strayOverruns = strayOverrunsOf(facts, examined, snapshot, context);
  return strayOverruns.size > 0 ? { ...facts, strayOverruns } : facts;
}

/**
 * A stray on a running node is left out: the server ignores it, and it is no reason for a stop. Records that a majority
 * has may have been acknowledged, so those strays get a backup, which needs no confirmation.
 */
function strayOverrunsOf(
  { segment, strays, control }: ComparedFacts,
  { readings, repairPreview }: ExaminedSegment,
  snapshot: Snapshot,
  { request, isRunning }: FactsContext,
): Map<string, StrayOverrun> {
  const seal = sealIn(control);
  const replicaSet = snapshot.byName.get(segment)?.replicaSet;
  if (!seal || !replicaSet) return new Map();

  const overruns = [...readings].flatMap(([node, reading]) => {
    if (!strays.has(node) || foreignKindOf(repairPreview, node) !== null) return [];
    const need = overrunOfStray(reading.holding, seal, () => standingOf(reading, seal).standing);
    return need ? { node, need } : [];
  });
  const areMajority = isMajority(overruns.length, replicaSet.length);
  const canSettle = (node: string): boolean =>
    !areMajority && isAcceptedBySettle(node, snapshot, request);
  return new Map(
    overruns
      .filter(({ node }) => !isRunning(node))
      .map(({ node, need }) => [node, canSettle(node) ? need : 'keep']),
  );
}

/** Unless `settle` is given every listed node, it takes a node without any replica for a typo. */
function isAcceptedBySettle(
  node: string,
  { nodes }: Snapshot,
  { without = [], inventories = [], hosts }: FactsContext['request'],
): boolean {
  const reachesAllNodes = without.length === 0 && (hosts !== undefined || inventories.length === 0);
  return reachesAllNodes || nodes.has(node);
}

/** Removes `nodes` from a segment's replica set, unless the segment has no other copies. */
function withoutReplicas(segment: ComparedSegment, nodes: readonly string[]): ComparedSegment {
  const { notSupplied, seal, copies } = segment;
  if (nodes.length === 0 || copies.size === 0) return segment;
  return {
    ...segment,
    notSupplied: notSupplied.filter((node) => !nodes.includes(node)),
    seal:
      seal &&
      standingOfSegment(new Map([...seal.copies].filter(([node]) => !nodes.includes(node)))),
  };
}

/** An active segment with no log file on any replica: it was either never written or deleted. */
export interface FilelessSegment {
  readonly segment: string;
  readonly startOffset: bigint;
  /** Epoch milliseconds; `null` if the metadata does not record it. */
  readonly openedAt: bigint | null;
}

export function asFileless({ name, startOffset, openedAt = null }: ListedSegment): FilelessSegment {
  return { segment: name, startOffset, openedAt };
}

/** Collects the findings that depend on where copies are stored, not on their records. */
export class Placement {
  readonly volumes = new VolumeOwners();
  readonly shards = new ShardLayout();
  readonly fileless: FilelessSegment[] = [];
  /** The log files in subdirectories of copies. */
  readonly nestedLogs: LocatedLog[] = [];
  /** The listed segments for which at least one node has a log file, with the end of each active one. */
  readonly onDisk = new Map<string, bigint | null>();

  add(entry: ListedSegment, facts: ComparedFacts, examined: ExaminedSegment): void {
    const { copies, readings } = examined;
    this.volumes.add(entry, facts);
    for (const { node, place } of copies.filter(({ isStray }) => !isStray)) {
      if (place.kind === 'inventory')
        this.shards.add(entry, node, readings.get(node)?.shard ?? null);
      if (place.kind !== 'directory') continue;
      const shard = shardOf(place.path);
      this.shards.add(entry, node, shard === null ? null : shardName(shard));
    }
    const { name, state } = entry;
    const isOnDisk = [...readings.values()].some(({ holding }) => hasLogFile(holding));
    if (isOnDisk) this.onDisk.set(name, state === 'active' ? endOfLongest(facts.copies) : null);
    else if (state === 'active' && facts.notSupplied.length === 0)
      this.fileless.push(asFileless(entry));

    this.nestedLogs.push(...nestedLogsOf(examined));
  }
}

/**
 * Lists the nodes whose copies grew after they were read. These nodes are running, even if their
 * processes are not visible.
 *
 * @param since epoch milliseconds; files last modified before then are not opened again.
 */
export function writingNodes(
  disk: Disk,
  { copies, readings }: ExaminedSegment,
  since: number,
): string[] {
  return copies.flatMap(({ node, place }) => {
    const last = readings.get(node)?.scanned?.at(-1);
    if (!last || place.kind !== 'directory') return [];
    const path = join(place.path, last.name);
    const isGrowing = (): boolean =>
      disk.stat(path).mtimeNs >= BigInt(since) * 1_000_000n && runToEnd(hasGrown(disk, path, last));
    return orProblem(path, [], isGrowing) ? node : [];
  });
}
