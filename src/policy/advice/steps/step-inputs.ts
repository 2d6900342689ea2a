import type { ClusterFiles } from '../../metadata/cluster-files.js';
import { join } from 'node:path';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import type { CopyDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW, type RepairPreview } from '../../segment/assess/repair-preview.js';
import { optionsOf, type GivenOption } from '../../commands/command-call.js';
import type { SegmentOffsetRange } from '../../../basics/offset-ranges.js';
import { remoteOptions } from '../../segment/digests/export-commands.js';
import type { SealMajority, StalenessReason } from '../../metadata/staleness.js';
import type { Unlisted } from '../../metadata/unlisted.js';
import type { ConsumerGap } from '../../segment/model/consumer-gap.js';
import type { RangeRule } from '../../segment/model/digested-range.js';
import type { SavedReplica } from '../../segment/assess/saved-replicas.js';
import type { LocatedStrayFile } from '../../segment/model/stray-file.js';
import type { NodeRepairCount } from '../../segment/repair/repair-limit.js';
import type { VolumeFix } from '../../nodes/start/assess-volumes.js';
import type { BootFindings } from '../../nodes/start/booted-state.js';
import type { StartDecision } from '../../nodes/start/decide-start.js';
import type { RaftRemains } from '../../nodes/start/offer-rebuild.js';
import type { StartHazard } from '../../nodes/start/start-hazards.js';
import type { BackupLocation, BackupRecords } from './backups.js';
import type { MisplacedCopy, SwappedVolume } from './placement.js';
import type { TargetCopy } from './target-copies.js';
import type { LeftoverProof } from '../../metadata/dangerous-leftovers.js';
import type { Expiry } from '../../metadata/expiry.js';
import type { Situation } from '../../nodes/rejoin/situation.js';

/** The state of the quarantine entry used by an interrupted restore. */
export type InterruptedRestore =
  | { readonly kind: 'there'; readonly entry: string }
  /** The entry is missing, so the restore cannot resume. `note` is the intent marker's path. */
  | { readonly kind: 'gone'; readonly entry: string; readonly note: string }
  | { readonly kind: 'unreadable'; readonly reason: string };

export interface SuppliedNode {
  /** The log directory on the node's host; `null` if the inventory omits it. */
  readonly root: string | null;
  /** The inventory file; `null` for a local log directory. */
  readonly inventory: string | null;
}

/** Everything the planner needs besides the segment diagnoses. */
export interface StepInputs extends BackupLocation {
  /** The command-line options that specify the nodes and the metadata. */
  readonly inputOptions: readonly GivenOption[];
  /** Paths of the metadata files, if any. */
  readonly metadata: readonly string[];
  /** `metadata` lists Raft directories. */
  readonly usesRaftState: boolean;
  /** Those directories are on the volumes of all nodes. Any other can be an old copy. */
  readonly usesRaftOfVolumes?: boolean;
  readonly snapshot: Snapshot | null;
  /** The nodes' own Raft state is newer than `metadata`, contradicts it, or settles a doubt about it. */
  readonly prefersOwnState: boolean;
  readonly boot: BootFindings;
  /** The leftovers whose names can be listed again. */
  readonly dangerous: ReadonlyMap<string, LeftoverProof>;
  readonly start: StartDecision;
  /** No node may start before a rebuild or salvage, although `start` allows it. */
  readonly isBanned?: true;
  readonly raftRemains: RaftRemains;
  /** How the plan that is being made replaces the Raft state; `null` if it does not. */
  readonly plannedRaft: 'rebuild' | 'salvage' | null;
  /** Why the cluster is not healthy, even if no copy needs attention. */
  readonly otherFindings: readonly string[];
  /** A message for each file that is newer than this malachi. Segments with such a file have no diagnosis. */
  readonly newerData: readonly string[];
  /** What newer Raft state leaves unknown: only the `start`, or the `metadata` too. `start` and `raftRemains` are then empty. */
  readonly newerRaft: 'start' | 'metadata' | null;
  readonly hazards: readonly StartHazard[];
  readonly consumerGroups: readonly ConsumerGap[];
  readonly volumeFixes: readonly VolumeFix[];
  readonly nodes: ReadonlyMap<string, SuppliedNode>;
  /** The digest ranges of the supplied inventories. New inventories use the same ranges. */
  readonly rule: RangeRule;
  /** Replica nodes that were neither supplied nor excluded with --without. */
  readonly absent: readonly string[];
  readonly without: readonly string[];
  readonly running: readonly string[];
  readonly situation: Situation;
  /** `--sudo` would show whether an unobserved node runs. */
  readonly needsSudo: boolean;
  /** Nodes that need more repairs than the default --max-mend allows. */
  readonly overLimit: readonly NodeRepairCount[];
  /** Nodes that exceed that limit even when their healthy copies are counted. */
  readonly mostlyDamagedNodes: readonly string[];
  /** Nodes that should have copies, and have none at all. */
  readonly emptyNodes: readonly string[];
  /** Nodes whose log directory contains no Malachi files. */
  readonly bareNodes: readonly { readonly node: string }[];
  readonly swapped: readonly SwappedVolume[];
  readonly misplaced: readonly MisplacedCopy[];
  /** A message for each marker file that prevents a node from starting. */
  readonly badMarkers: readonly string[];
  /** Offsets at which the inventories of running nodes do not show that the copies agree. */
  readonly unverifiedEnds: readonly SegmentOffsetRange[];
  /** Supplied nodes that are in no replica set. */
  readonly nonReplicaNodes: readonly string[];
  /** Only some segments were checked, so starting the nodes may be unsafe for the others. */
  readonly isPartial: boolean;
  /** Old sealed segments were checked by size only. */
  readonly isQuick: boolean;
  /** Has the unhealthy and the active segments. */
  readonly files: ClusterFiles;
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** Segments that running nodes opened after the metadata was read. */
  readonly opened: ReadonlySet<string>;
  /** By segment. */
  readonly staleness: ReadonlyMap<string, StalenessReason>;
  /** The segments in which a majority exceeds the seal. */
  readonly majorities: ReadonlyMap<string, SealMajority>;
  /** The segments whose overruns wait for a replica that was not given. */
  readonly awaitingReplicas: ReadonlySet<string>;
  /** By segment, the nodes whose records beyond the seal are proven to be on no majority. */
  readonly minorityOverruns: ReadonlyMap<string, readonly string[]>;
  readonly expiries: ReadonlyMap<string, Expiry>;
  /** The interrupted restores. */
  readonly restoring: ReadonlyMap<CopyDiagnosis, InterruptedRestore>;
  /** Directories of the copies that already have an up-to-date backup. */
  readonly alreadyBackedUp: ReadonlySet<string>;
  /** Paths of the files with bad sectors. */
  readonly badSectorFiles?: readonly string[];
  /** The stray files that may have records which the replicas lack. */
  readonly strayFiles?: readonly LocatedStrayFile[];
  readonly savedReplicas?: readonly SavedReplica[];
  readonly kept: readonly BackupRecords[];
  readonly repairPreviews: ReadonlyMap<string, RepairPreview>;
  /** The copies are on other hosts, so commands must run on those hosts. */
  readonly isRemote: boolean;
  /** The hosts are reached through agents, so no step takes an inventory. */
  readonly hasAgents: boolean;
  /** The nodes or SSH destinations that did not answer. */
  readonly failedHosts?: readonly string[];
  /** One of those hosts failed only because it has another version of `malachi`. */
  readonly hasOutdatedAgent?: boolean;
  /** Transfer full copies instead of only the missing records. */
  readonly wholeCopies: boolean;
  /** Let the nodes backfill missing copies of sealed segments. */
  readonly backfill: boolean;
}

export const APPLY: GivenOption = { flag: '--apply' };

/** Groups copies by node, or under `null` if all log directories are local. */
export function byHost(
  copies: readonly TargetCopy[],
  { isRemote }: StepInputs,
): Map<string | null, TargetCopy[]> {
  return Map.groupBy(copies, ({ copy }) => (isRemote ? copy.node : null));
}

export function repairPreviewFor(segment: string, { repairPreviews }: StepInputs): RepairPreview {
  return repairPreviews.get(segment) ?? EMPTY_REPAIR_PREVIEW;
}

export function rootOf(node: string, { nodes }: StepInputs): string | null {
  return nodes.get(node)?.root ?? null;
}

/** Options that commands take on every host. */
export function sharedOptions({ inputOptions, metadata, hasAgents }: StepInputs): GivenOption[] {
  return [
    // With agents, the metadata is on the controller or spread over the hosts.
    ...optionsOf('--metadata', hasAgents ? [] : metadata),
    ...inputOptions.filter(({ flag }) => flag === '--ignore-format'),
  ];
}

/** The input options for a writing command on `host`. */
export function optionsOn(host: string | null, inputs: StepInputs): GivenOption[] {
  if (host !== null) return remoteOptions(host, rootOf(host, inputs), sharedOptions(inputs));
  const { inputOptions, outside } = inputs;
  const isNamed = inputOptions.some(({ cluster }) => cluster !== undefined);
  // A quarantine inside a log directory is refused.
  const places = outside === '.' || isNamed ? [] : [join(outside, 'malachi-quarantine')];
  return [...inputOptions, ...optionsOf('--quarantine', places)];
}

/** The backup location on a host. */
export function backupLocationOn(host: string | null, inputs: StepInputs): BackupLocation {
  return host === null
    ? inputs
    : { outside: join(rootOf(host, inputs) ?? '.', '..'), run: inputs.run };
}

/**
 * Expands the cluster file's nodes into explicit options, because any node on the command line
 * overrides all nodes in that file.
 */
export function withExplicitNodes(options: readonly GivenOption[]): GivenOption[] {
  return options.map((option) => {
    const { flag, value = '' } = option;
    return flag === '--node' || flag === '--inventory' ? { flag, value } : option;
  });
}
