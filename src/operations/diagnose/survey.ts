import { resolve } from 'node:path';
import type { InventoryHead } from '../../control-plane/inventory-head.js';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import type { GivenOption } from '../../policy/common/command-call.js';
import { mergeRanges, type SegmentOffsetRange } from '../../policy/common/offset-ranges.js';
import { passes, type ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { ComparedFacts } from '../../policy/assess/copy-state.js';
import { isHealthy, onlyLags } from '../../policy/assess/health.js';
import type { SuppliedNode, StepInputs } from '../../policy/runbook/step-inputs.js';
import type { VolumeFix } from '../../policy/runbook/volume-steps.js';
import { DEFAULT_RANGE_RULE } from '../../policy/model/digested-range.js';
import type { RepairPreview } from '../../policy/assess/repair-preview.js';
import { standingOfSegment } from '../../policy/seal/seal-standing.js';
import { examineStream, type ComparisonEnd, type ExaminedSegment } from '../compare/compare.js';
import type { ListOptions } from '../compare/compared-nodes.js';
import { ruleOf } from '../../engine/inventory/open-inventories.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Donor } from '../../engine/donors/donors.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { readAnswer } from '../../engine/runtime/stream.js';
import { runningNodes, type LocatedSegment } from './recheck.js';
import { Placement, writingNodes } from './observations.js';
import { RangeGaps, type RangeGap } from '../../policy/metadata/range-gaps.js';

/** What agents found on their hosts, in addition to the inventories. */
export interface HostFacts {
  /** The hash algorithm of the inventories. */
  readonly algorithm: string;
  readonly running: readonly string[];
  readonly withoutRaftState: readonly string[];
  /** As `NODE:PATH`. */
  readonly raftDirectories: readonly string[];
  readonly raftNodes: ReadonlyMap<string, RaftNode>;
  readonly volumeFixes: readonly VolumeFix[];
}

export interface DiagnoseRequest extends Pick<ListOptions, 'onInventories' | 'drawn'> {
  readonly nodes: readonly NodeRoot[];
  /** Paths of record-level inventories, for nodes on other hosts. */
  readonly inventories?: readonly string[];
  /** Set if agents took the inventories, so that the operator does not have to. */
  readonly hosts?: HostFacts | undefined;
  /** Paths of metadata files. */
  readonly metadata: readonly string[];
  readonly ignoreFormat: boolean;
  /** Names of the segments to diagnose; all if not given. */
  readonly segments?: readonly string[];
  /** Assume that all nodes are running, even if their processes are not visible. */
  readonly running?: boolean | undefined;
  /** Permanently lost nodes. Recovery proceeds without their replicas. */
  readonly without?: readonly string[] | undefined;
  /** Transfer entire copies between hosts instead of only the missing records. */
  readonly wholeCopies?: boolean | undefined;
  /** Let nodes fetch missing sealed segments from their peers after they start. */
  readonly backfill?: boolean | undefined;
  /** Extra sources of records for local copies. The printed commands do not include them. */
  readonly donorsBySegment?: ReadonlyMap<string, readonly Donor[]>;
  /** Input flags to repeat in the printed commands. Defaults to `--node` and `--metadata`. */
  readonly inputs?: readonly GivenOption[];
  /** Compute the MD5 digests that `onCompared` receives. A diagnosis itself contains none. */
  readonly md5?: boolean;
  /** Called for each compared segment, in segment ID order. */
  readonly onCompared?: (segment: ExaminedSegment, healthy: boolean) => void;
}

/** The result of comparing all copies. Retains almost no data for healthy segments. */
export interface Survey extends Pick<
  StepInputs,
  'nodes' | 'absent' | 'running' | 'emptyNodes' | 'isRemote' | 'repairPreviews' | 'rule'
> {
  readonly placement: Placement;
  readonly rangeGaps: readonly RangeGap[];
  readonly comparison: ComparisonEnd;
  readonly inventoryHeads: readonly InventoryHead[];
  /** Nodes whose log directory contains no Malachi files. */
  readonly bareNodes: readonly { readonly node: string }[];
  /** By node, the number of copies that it has or should have. */
  readonly copyCounts: ReadonlyMap<string, number>;
  readonly unhealthy: readonly ComparedFacts[];
  /** Errors encountered while assessing the unhealthy segments. */
  readonly problems: readonly Problem[];
  /** Active segments on running nodes whose copies differ only in length. */
  readonly lagging: readonly LocatedSegment[];
  /** Segments that have backups and whose replicas agree. */
  readonly backedUp: readonly LocatedSegment[];
  readonly filled: readonly SegmentOffsetRange[];
}

interface SurveyContext {
  readonly snapshot: Snapshot | null;
  readonly kept: ReadonlyMap<string, readonly string[]>;
  readonly runner: JobRunner;
  readonly progress: Progress | undefined;
}

/** Compares the copies of every segment and collects the segments that need attention. */
export async function survey(
  disk: Disk,
  request: DiagnoseRequest,
  { snapshot, kept, runner, progress }: SurveyContext,
): Promise<Survey> {
  const { nodes: roots, inventories = [], without = [], ignoreFormat, segments } = request;
  const seenRunning =
    request.running === true ? [] : [...(request.hosts?.running ?? runningNodes(disk, roots))];
  const isRunning = (node: string): boolean =>
    request.running === true || seenRunning.includes(node);
  const problems: Problem[] = [];
  const heads: InventoryHead[] = [];
  const startedAt = Date.now();
  const placement = new Placement();
  const rangeGaps = new RangeGaps();
  const presence = new Presence();
  const unhealthy: ComparedFacts[] = [];
  const lagging: LocatedSegment[] = [];
  const backedUp: LocatedSegment[] = [];
  const filled: SegmentOffsetRange[] = [];
  const previews = new Map<string, RepairPreview>();
  const options: ListOptions = {
    ignoreFormat,
    inventories,
    algorithm: request.hosts?.algorithm,
    refusesMisnamed: true,
    progress,
    ...(segments && { segments }),
    onInventories: (inventoryHeads) => {
      heads.push(...inventoryHeads);
      request.onInventories?.(inventoryHeads);
    },
    previewOptions: { without, kept, donors: request.donorsBySegment },
    drawn: request.drawn === true,
    md5: request.md5 === true,
  };
  const comparison = await readAnswer(
    examineStream(disk, roots, snapshot, options, runner),
    (examination) => {
      const { segment, readings, repairPreview } = examination;
      const { segment: name, copies } = segment;
      const facts: ComparedFacts = {
        ...withoutReplicas(segment, without),
        strays: new Map(
          [...readings].flatMap(([node, { holding }]) =>
            copies.has(node) ? [] : [[node, holding]],
          ),
        ),
        primary: snapshot?.byName.get(name)?.primary ?? null,
        unowned: snapshot?.unowned?.get(name) ?? null,
      };
      const healthy = isHealthy(facts, repairPreview);
      request.onCompared?.(examination, healthy);
      if (!snapshot && !segments) rangeGaps.add(segment);
      presence.add(facts, healthy);
      const listed = snapshot?.byName.get(name);
      if (listed) placement.add(listed, facts, examination);
      if (!healthy && listed?.state !== 'sealed' && ![...copies.keys()].every(isRunning))
        seenRunning.push(...writingNodes(disk, examination, startedAt));
      const lags =
        !healthy && [...copies.keys()].every(isRunning) && onlyLags(facts, repairPreview);
      if (!healthy) {
        if (lags) lagging.push({ ...facts, locations: examination.copies });
        else unhealthy.push(facts);
        previews.set(name, repairPreview);
        problems.push(...examination.problems);
      }
      if (kept.has(name) && (healthy || lags || passes(facts.verdict)))
        backedUp.push({ ...facts, locations: examination.copies });
      for (const range of mergeRanges([...copies.values()].flatMap((copy) => copy.filled ?? []))) {
        filled.push({ segment: name, ...range });
      }
    },
  );

  const nodes = new Map<string, SuppliedNode>(
    roots.map(({ node, root }) => [node, { root: resolve(root), inventory: null }]),
  );
  for (const { name, nodes: listed } of heads) {
    for (const { node, root } of listed) nodes.set(node, { root, inventory: name });
  }
  const absentNodes = [
    ...unhealthy.flatMap(({ notSupplied }) => notSupplied),
    ...comparison.skipped.flatMap(({ segment }) => snapshot?.byName.get(segment)?.replicaSet ?? []),
  ];
  const bareNodes = [
    ...emptyRoots(disk, roots),
    ...heads.flatMap((head) => head.nodes.filter(({ isEmpty }) => isEmpty)),
  ];
  return {
    comparison,
    inventoryHeads: heads,
    placement,
    rangeGaps: rangeGaps.gaps,
    unhealthy,
    repairPreviews: previews,
    lagging,
    backedUp,
    filled,
    problems,
    isRemote: inventories.length > 0,
    nodes,
    absent: [...new Set(absentNodes)].filter((node) => !without.includes(node)).sort(),
    running: [...nodes.keys()].filter(isRunning),
    bareNodes,
    copyCounts: presence.copyCounts,
    emptyNodes: presence.emptyNodes(bareNodes, segments !== undefined),
    rule: (heads[0] && ruleOf(heads[0])) ?? DEFAULT_RANGE_RULE,
  };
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

/** Tracks which nodes have at least one copy. */
class Presence {
  readonly copyCounts = new Map<string, number>();
  readonly #holding = new Set<string>();
  /** By node, whether any of its missing copies is known to contain records. */
  readonly #lacking = new Map<string, boolean>();

  add({ copies }: ComparedFacts, healthy: boolean): void {
    for (const [node, { status }] of copies) {
      const earlier = this.copyCounts.get(node);
      this.copyCounts.set(node, earlier === undefined ? 1 : earlier + 1);
      if (status === 'missing')
        this.#lacking.set(node, !healthy || this.#lacking.get(node) === true);
      else this.#holding.add(node);
    }
  }

  /** Lists the nodes whose volume may not be mounted. */
  emptyNodes(bare: Survey['bareNodes'], isPart: boolean): string[] {
    const isAllEmpty = this.#holding.size === 0 && !isPart;
    return [...this.#lacking].flatMap(([node, hasRecords]) => {
      const isSuspect =
        isAllEmpty || (hasRecords && !isPart) || bare.some((root) => root.node === node);
      return isSuspect && !this.#holding.has(node) ? node : [];
    });
  }
}
