import { resolve } from 'node:path';
import type { InventoryHead } from '../../documents/inventory-head.js';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { HostFailure } from '../../remote/transport/hosts.js';
import type { Disk } from '../../disk/disk.js';
import type { GivenOption } from '../../policy/commands/command-call.js';
import { mergeRanges, type SegmentOffsetRange } from '../../basics/offset-ranges.js';
import { passes } from '../../policy/segment/model/compare-verdict.js';
import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import { isHealthy } from '../../policy/segment/assess/health.js';
import type { SuppliedNode, StepInputs } from '../../policy/advice/steps/step-inputs.js';
import { DEFAULT_RANGE_RULE, type ByteRange } from '../../policy/segment/model/digested-range.js';
import type { RepairPreview } from '../../policy/segment/assess/repair-preview.js';
import { examineStream, type ExaminedEnd, type ExaminedSegment } from '../compare/compare.js';
import type { ListOptions } from '../compare/compared-nodes.js';
import { ruleOf } from '../../engine/inventory/open-inventories.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Donor } from '../../engine/donors/donors.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { readAnswer } from '../../engine/runtime/stream.js';
import type { LocatedSegment } from './located-segment.js';
import { Placement, factsOf, writingNodes } from './observations.js';
import { RangeGaps, type RangeGap } from '../../policy/metadata/range-gaps.js';
import { nodesThatAre, type Activities } from '../../policy/nodes/rejoin/situation.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';
import type { NodeVolume } from '../../policy/nodes/start/assess-volumes.js';
import type { StateSources } from '../../engine/cluster/cluster-state.js';
import { excludedRecordsOf, type ExcludedRecords } from './excluded-records.js';
import { isNewerData } from '../../format/newer-data.js';
import { listingErrorsOf } from '../compare/copy-location.js';

/** What agents found on their hosts, in addition to the inventories. */
export interface HostFacts {
  /** The hash algorithm of the inventories. */
  readonly algorithm: string;
  readonly activities: Activities;
  /** The nodes to which `--sudo` applies. */
  readonly sshNodes: readonly string[];
  readonly volumes: readonly NodeVolume[];
  /** Paths start with `NODE:`. */
  readonly raftNodes: ReadonlyMap<string, RaftNode>;
  /** The hosts that did not answer. */
  readonly failures: readonly HostFailure[];
}

/** Sealed segments that count as healthy without being read. Every replica has a copy of the sealed size. */
export interface UnreadSegments {
  readonly names: ReadonlySet<string>;
  /** How many of them were never read; `null` unless the diagnosis is a quick one. */
  readonly sizeOnly: number | null;
}

/** Limits a repeated survey of the hosts. */
export interface SurveyScope {
  readonly segments: readonly string[];
  /** Asks only this node's host. */
  readonly node?: string;
  /** Whether the hosts also replay their Raft state again. */
  readonly readsRaft: boolean;
  /** `false` reads no segment. */
  readonly records?: boolean;
  /** The offsets that get one digest per record. */
  readonly exact?: readonly SegmentOffsetRange[];
}

export interface CopyBytes extends ByteRange {
  readonly node: string;
  readonly segment: string;
}

export interface DiagnoseRequest
  extends StateSources, Pick<ListOptions, 'onInventories' | 'drawn'> {
  readonly nodes: readonly NodeRoot[];
  /** Paths of record-level inventories, for nodes on other hosts. */
  readonly inventories?: readonly string[];
  /** Set if agents took the inventories, so that the operator does not have to. */
  readonly hosts?: HostFacts | undefined;
  /**
   * Takes new inventories of some segments and runs `use` on the request that describes them. Without
   * this callback, inventories count as stored files that cannot be refreshed.
   */
  readonly resurvey?: <T>(
    scope: SurveyScope,
    use: (request: DiagnoseRequest) => Promise<T>,
  ) => Promise<T>;
  /** Hashes parts of remote copies. Set together with `resurvey`. */
  readonly digestOnHosts?: (parts: readonly CopyBytes[]) => Promise<readonly (string | null)[]>;
  /** By node, the Raft state to assume instead of that on disk, because a plan installs it. */
  readonly plannedRaft?: ReadonlyMap<string, RaftNode>;
  /** `plannedRaft` is the result of a salvage. */
  readonly salvagesRaft?: boolean;
  readonly unread?: UnreadSegments | undefined;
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
  /** The choices of a plan, which the repair previews of local copies assume. The printed commands do not include them. */
  readonly assumed?: {
    /** The preferred node, by segment. */
    readonly prefer?: ReadonlyMap<string, string>;
    readonly discardUnproven?: readonly string[] | undefined;
    readonly reconstruction?: ReconstructionOptions;
  };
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
  | 'nodes'
  | 'absent'
  | 'running'
  | 'emptyNodes'
  | 'bareNodes'
  | 'isRemote'
  | 'repairPreviews'
  | 'rule'
> {
  /** When the first copy may have been read, in epoch milliseconds. */
  readonly startedAt: bigint;
  /** The nodes with an open Raft WAL, an open log file or a growing copy. */
  readonly seenRunning: ReadonlySet<string>;
  readonly placement: Omit<Placement, 'add'>;
  readonly rangeGaps: readonly RangeGap[];
  readonly comparison: ExaminedEnd;
  readonly inventoryHeads: readonly InventoryHead[];
  /** By node, the number of copies that it has or should have. */
  readonly copyCounts: ReadonlyMap<string, number>;
  readonly unhealthy: readonly LocatedSegment[];
  /** Errors encountered while assessing the unhealthy segments. */
  readonly problems: readonly Problem[];
  /** By unhealthy segment, its entries in `problems` and in the errors of `comparison`. */
  readonly problemsBySegment: ReadonlyMap<string, readonly Problem[]>;
  /** Segments that have backups and whose replicas agree. */
  readonly backedUp: readonly LocatedSegment[];
  /** Segments that would need attention, but have newer data. They are not in `unhealthy`, so no step changes them. */
  readonly newerSegments: readonly string[];
  readonly filled: readonly SegmentOffsetRange[];
  /** The copies of healthy segments that end in a torn write. */
  readonly tornCopies: readonly TornCopy[];
  readonly excludedRecords: readonly ExcludedRecords[];
}

interface TornCopy {
  readonly segment: string;
  readonly node: string;
}

interface SurveyContext {
  /** As of the start of the survey. */
  readonly activities: Activities;
  /** The stopped nodes whose peers serve. Their stray copies are judged too, even if an offline repair would leave them. */
  readonly returning: readonly string[];
  /** For a repeated survey, which has no `activities`: the nodes that the first one found running. */
  readonly running?: readonly string[];
  readonly snapshot: Snapshot | null;
  readonly kept: ReadonlyMap<string, readonly string[]>;
  readonly runner: JobRunner;
  readonly progress: Progress | undefined;
}

/** Compares the copies of every segment and collects the segments that need attention. */
export async function survey(
  disk: Disk,
  request: DiagnoseRequest,
  { activities, returning, running = [], snapshot, kept, runner, progress }: SurveyContext,
): Promise<Survey> {
  const { nodes: roots, inventories = [], without = [], segments } = request;
  const seenRunning = new Set(nodesThatAre('running', activities));
  const isRunning = (node: string): boolean =>
    request.running === true || seenRunning.has(node) || running.includes(node);

  const heads: InventoryHead[] = [];
  const startedAt = Date.now();
  const placement = new Placement();
  const rangeGaps = new RangeGaps();
  const presence = new Presence();
  const findings = new SegmentFindings(kept);
  const options = {
    ...listOptions(request, heads, kept),
    progress,
    readsOnce: returning.length > 0,
    running: returning.length > 0 || seenRunning.size === activities.size ? [...seenRunning] : [],
  };
  const comparison = await readAnswer(
    examineStream(disk, roots, snapshot, options, runner),
    (examination) => {
      const { segment, repairPreview } = examination;
      const facts = factsOf(examination, snapshot, { request, isRunning });
      const healthy =
        isHealthy(facts, repairPreview) && !returning.some((node) => facts.strays.has(node));
      request.onCompared?.(examination, healthy);
      if (!snapshot && !segments) rangeGaps.add(segment);
      presence.add(facts, healthy);
      const listed = snapshot?.byName.get(segment.segment);
      if (listed) placement.add(listed, facts, examination);
      if (listed?.state !== 'sealed' && (!healthy || request.running === true))
        for (const node of writingNodes(disk, examination, startedAt)) seenRunning.add(node);
      findings.add(examination, facts, healthy);
    },
  );

  const nodes = suppliedNodes(roots, heads);
  for (const name of request.unread?.names ?? [])
    presence.addUnread(
      snapshot?.byName.get(name)?.replicaSet.filter((node) => nodes.has(node)) ?? [],
    );
  const bareNodes = [
    ...emptyRoots(disk, roots),
    ...heads.flatMap((head) => head.nodes.filter(({ isEmpty }) => isEmpty)),
  ];
  return {
    comparison,
    inventoryHeads: heads,
    placement,
    rangeGaps: rangeGaps.gaps,
    ...findings,
    isRemote: inventories.length > 0,
    nodes,
    absent: absentNodes(findings.unhealthy, comparison, snapshot).filter(
      (node) => !without.includes(node),
    ),
    startedAt: comparison.takenAt ?? BigInt(startedAt),
    seenRunning,
    running: [...nodes.keys()].filter((node) => request.running === true || seenRunning.has(node)),
    bareNodes,
    copyCounts: presence.copyCounts,
    emptyNodes: presence.emptyNodes(bareNodes, segments !== undefined),
    rule: (heads[0] && ruleOf(heads[0])) ?? DEFAULT_RANGE_RULE,
  };
}

/** @param heads receives the heads of the inventories. */
function listOptions(
  request: DiagnoseRequest,
  heads: InventoryHead[],
  kept: SurveyContext['kept'],
): ListOptions {
  const { inventories = [], without = [], ignoreFormat, segments } = request;
  return {
    ignoreFormat,
    inventories,
    algorithm: request.hosts?.algorithm,
    refusesMisnamed: true,
    except: request.unread?.names,
    ...(segments && { segments }),
    onInventories: (inventoryHeads) => {
      heads.push(...inventoryHeads);
      request.onInventories?.(inventoryHeads);
    },
    previewOptions: { without, kept, donors: request.donorsBySegment, ...request.assumed },
    drawn: request.drawn === true,
    md5: request.md5 === true,
  };
}

/** Retains the segments that need attention, have backups or contain placeholders. */
class SegmentFindings {
  readonly unhealthy: LocatedSegment[] = [];
  readonly repairPreviews = new Map<string, RepairPreview>();
  readonly problems: Problem[] = [];
  readonly problemsBySegment = new Map<string, readonly Problem[]>();
  readonly backedUp: LocatedSegment[] = [];
  readonly newerSegments: string[] = [];
  readonly filled: SegmentOffsetRange[] = [];
  readonly tornCopies: TornCopy[] = [];
  readonly excludedRecords: ExcludedRecords[] = [];
  readonly #backups: SurveyContext['kept'];

  constructor(backups: SurveyContext['kept']) {
    this.#backups = backups;
  }

  add(examination: ExaminedSegment, facts: ComparedFacts, healthy: boolean): void {
    const { readings, repairPreview } = examination;
    const { segment: name, copies } = examination.segment;
    if (!healthy) {
      const readErrors = [...readings.values()].flatMap((reading) => reading.problems);
      if ([...readErrors, ...listingErrorsOf(examination.copies)].some(isNewerData)) {
        this.newerSegments.push(name);
        return;
      }

      this.unhealthy.push({ ...facts, locations: examination.copies });
      this.repairPreviews.set(name, repairPreview);
      this.problems.push(...examination.problems);
      this.problemsBySegment.set(name, [...readErrors, ...examination.problems]);
    }
    for (const [node, { status }] of copies)
      if (healthy && status === 'torn') this.tornCopies.push({ segment: name, node });
    this.excludedRecords.push(...excludedRecordsOf(facts, examination));
    if (this.#backups.has(name) && (healthy || passes(facts.verdict))) {
      const [firstTimestamp] = [...copies.keys()].flatMap(
        (node) => readings.get(node)?.firstTimestamp ?? [],
      );
      this.backedUp.push({ ...facts, locations: examination.copies, firstTimestamp });
    }
    for (const range of mergeRanges([...copies.values()].flatMap((copy) => copy.filled ?? []))) {
      this.filled.push({ segment: name, ...range });
    }
  }
}

function suppliedNodes(
  roots: readonly NodeRoot[],
  heads: readonly InventoryHead[],
): Survey['nodes'] {
  const nodes = new Map<string, SuppliedNode>(
    roots.map(({ node, root }) => [node, { root: resolve(root), inventory: null }]),
  );
  for (const { name, nodes: listed } of heads) {
    for (const { node, root } of listed) nodes.set(node, { root, inventory: name });
  }
  return nodes;
}

function absentNodes(
  unhealthy: readonly LocatedSegment[],
  comparison: ExaminedEnd,
  snapshot: Snapshot | null,
): string[] {
  const nodes = [
    ...unhealthy.flatMap(({ notSupplied }) => notSupplied),
    ...comparison.skipped.flatMap(({ segment }) => snapshot?.byName.get(segment)?.replicaSet ?? []),
  ];
  return [...new Set(nodes)].sort();
}

/** Tracks which nodes have at least one copy. */
class Presence {
  readonly copyCounts = new Map<string, number>();
  readonly #holding = new Set<string>();
  /** By node, whether any of its missing copies is known to contain records. */
  readonly #lacking = new Map<string, boolean>();

  add({ copies, unlisted }: ComparedFacts, healthy: boolean): void {
    for (const [node, { status }] of copies) {
      this.#count(node);
      if (status === 'missing')
        this.#lacking.set(node, (!healthy && !unlisted) || this.#lacking.get(node) === true);
      else this.#holding.add(node);
    }
  }

  addUnread(nodes: readonly string[]): void {
    for (const node of nodes) {
      this.#count(node);
      this.#holding.add(node);
    }
  }

  #count(node: string): void {
    const earlier = this.copyCounts.get(node);
    this.copyCounts.set(node, earlier === undefined ? 1 : earlier + 1);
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
