import type { Unlisted, MetadataDoubt } from '../metadata/doubt.js';
import { join } from 'node:path';
import { optionsOf, type GivenOption } from '../common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import type { RangeRule } from '../model/held-range.js';
import { optionsThere } from '../digests/piece-calls.js';
import { NO_MENDING, type Mending } from '../assess/mending.js';
import type { NodeNeeds } from '../repair/mend-limit.js';
import type { CopyDiagnosis } from '../assess/diagnose-segment.js';
import type { KeepingPlace, KeptRecords } from './keeping.js';
import type { DueCopy } from './step.js';
import type { SegmentStretch } from '../common/offset-ranges.js';
import type { MisplacedCopy, SwappedVolume } from './placement.js';

/** The state of the quarantine entry used by an interrupted restore. */
export type BegunRestore =
  | { readonly kind: 'there'; readonly entry: string }
  /** The entry is missing, so the restore cannot resume. `note` is the intent marker's path. */
  | { readonly kind: 'gone'; readonly entry: string; readonly note: string }
  | { readonly kind: 'unreadable'; readonly reason: string };

export interface GivenNode {
  /** The log directory on the node's host; `null` if the inventory omits it. */
  readonly root: string | null;
  /** The inventory file; `null` for a local log directory. */
  readonly inventory: string | null;
}

/** Everything the planner needs besides the segment diagnoses. */
export interface StepInputs extends KeepingPlace {
  /** The command-line options that specify the nodes and the metadata. */
  readonly inputs: readonly GivenOption[];
  /** Paths of the metadata files, if any. */
  readonly metadata: readonly string[];
  readonly nodes: ReadonlyMap<string, GivenNode>;
  /** The digest ranges of the supplied inventories. New inventories use the same ranges. */
  readonly rule: RangeRule;
  /** Replica nodes that were neither supplied nor excluded with --without. */
  readonly absent: readonly string[];
  readonly without: readonly string[];
  readonly running: readonly string[];
  /** Nodes that need more repairs than the default --max-mend allows. */
  readonly overLimit: readonly NodeNeeds[];
  /** Nodes that should have copies, and have none at all. */
  readonly emptyNodes: readonly string[];
  readonly swapped: readonly SwappedVolume[];
  readonly misplaced: readonly MisplacedCopy[];
  /** A message for each marker file that prevents a node from starting. */
  readonly badMarkers: readonly string[];
  /** Offsets at which the inventories of running nodes do not show that the copies agree. */
  readonly unverifiedEnds: readonly SegmentStretch[];
  /** Supplied nodes that are in no replica set. */
  readonly strangers: readonly string[];
  /** Only some segments were checked, so starting the nodes may be unsafe for the others. */
  readonly isPart: boolean;
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** By segment. */
  readonly doubts: ReadonlyMap<string, MetadataDoubt>;
  /** The interrupted restores. */
  readonly restoring: ReadonlyMap<CopyDiagnosis, BegunRestore>;
  /** Directories of the copies that already have an up-to-date backup. */
  readonly keptAlready: ReadonlySet<string>;
  /** Paths of the files with bad sectors. */
  readonly badSectorFiles?: readonly string[];
  readonly kept: readonly KeptRecords[];
  readonly mendings: ReadonlyMap<string, Mending>;
  /** The copies are on other hosts, so commands must run on those hosts. */
  readonly isApart: boolean;
  /** Transfer full copies instead of only the missing records. */
  readonly wholeCopies: boolean;
  /** Let the nodes backfill missing copies of sealed segments. */
  readonly backfill: boolean;
}

export const APPLY: GivenOption = { flag: '--apply' };

/** Groups copies by node, or under `null` if all log directories are local. */
export function byHost(
  copies: readonly DueCopy[],
  { isApart }: StepInputs,
): Map<string | null, DueCopy[]> {
  return groupBy(copies, ({ copy }) => (isApart ? copy.node : null));
}

export function mendingFor(segment: string, { mendings }: StepInputs): Mending {
  return mendings.get(segment) ?? NO_MENDING;
}

export function rootOf(node: string, { nodes }: StepInputs): string | null {
  return nodes.get(node)?.root ?? null;
}

/** Options that commands take on every host. */
export function sharedOptions({ inputs, metadata }: StepInputs): GivenOption[] {
  return [
    ...optionsOf('--metadata', metadata),
    ...inputs.filter(({ flag }) => flag === '--ignore-format'),
  ];
}

/** The input options for a writing command on `host`. */
export function optionsOn(host: string | null, plan: StepInputs): GivenOption[] {
  if (host !== null) return optionsThere(host, rootOf(host, plan), sharedOptions(plan));
  const { inputs, outside } = plan;
  const isNamed = inputs.some(({ cluster }) => cluster !== undefined);
  // A quarantine inside a log directory is refused.
  const places = outside === '.' || isNamed ? [] : [join(outside, 'malachi-quarantine')];
  return [...inputs, ...optionsOf('--quarantine', places)];
}

/** The backup location on a host. */
export function keepingOn(host: string | null, plan: StepInputs): KeepingPlace {
  return host === null ? plan : { outside: join(rootOf(host, plan) ?? '.', '..'), run: plan.run };
}

/**
 * Expands the cluster file's nodes into explicit options, because any node on the command line
 * overrides all nodes in that file.
 */
export function withNodesWritten(options: readonly GivenOption[]): GivenOption[] {
  return options.map((option) => {
    const { flag, value = '' } = option;
    return flag === '--node' || flag === '--inventory' ? { flag, value } : option;
  });
}
