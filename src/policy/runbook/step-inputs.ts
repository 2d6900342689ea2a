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

/** What is known of the quarantine entry from which a copy was being restored. */
export type BegunRestore =
  | { readonly kind: 'there'; readonly entry: string }
  /** Nothing can end that restore: its note, by its path, says what nobody can do any more. */
  | { readonly kind: 'gone'; readonly entry: string; readonly note: string }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** A node whose copies were given. */
export interface GivenNode {
  /** Its log root, on its own host; `null` where an inventory does not tell. */
  readonly root: string | null;
  /** The file that tells of it; `null` where its log root is here. */
  readonly inventory: string | null;
}

/** What the steps are planned from, beside the segments. */
export interface StepInputs extends KeepingPlace {
  /** The options that name the nodes and the metadata, as a command takes them. */
  readonly inputs: readonly GivenOption[];
  /** Paths; none if nobody knows what was recorded. */
  readonly metadata: readonly string[];
  readonly nodes: ReadonlyMap<string, GivenNode>;
  /** How new inventories are to digest records: as the given ones do. */
  readonly rule: RangeRule;
  /** Nodes of replica sets that were not given, and those that the others are to do without. */
  readonly absent: readonly string[];
  readonly without: readonly string[];
  readonly running: readonly string[];
  /** Nodes on which so much is to be mended that it has to be meant. */
  readonly overLimit: readonly NodeNeeds[];
  /** Nodes that should have copies, and have none at all. */
  readonly emptyNodes: readonly string[];
  readonly swapped: readonly SwappedVolume[];
  readonly misplaced: readonly MisplacedCopy[];
  /** A message for each marker file that prevents a node from starting. */
  readonly badMarkers: readonly string[];
  /** Offsets at which the inventories of running nodes do not show that the copies agree. */
  readonly unverifiedEnds: readonly SegmentStretch[];
  /** Given nodes that no replica set has. */
  readonly strangers: readonly string[];
  /** Only some segments were looked at: what a start does to the others is not known. */
  readonly isPart: boolean;
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** By segment. */
  readonly doubts: ReadonlyMap<string, MetadataDoubt>;
  /** Of the copies that were being restored. */
  readonly restoring: ReadonlyMap<CopyDiagnosis, BegunRestore>;
  /** Directories of copies that were kept before, as they are now. */
  readonly keptAlready: ReadonlySet<string>;
  /** Paths of the files with bad sectors. */
  readonly badSectorFiles?: readonly string[];
  readonly kept: readonly KeptRecords[];
  readonly mendings: ReadonlyMap<string, Mending>;
  /** Copies are on other hosts: what is to be done to them, is done there. */
  readonly isApart: boolean;
  /** Hosts get each other's whole copies of every segment to mend, not only the records that they lack. */
  readonly wholeCopies: boolean;
  /** Missing copies of sealed segments are left to their nodes. */
  readonly backfill: boolean;
}

export const APPLY: GivenOption = { flag: '--apply' };

/** Copies by the node on whose host they are changed; `null` for this host, where all log roots are here. */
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

/** What a command that changes copies is given on a host. */
export function optionsOn(host: string | null, plan: StepInputs): GivenOption[] {
  if (host !== null) return optionsThere(host, rootOf(host, plan), sharedOptions(plan));
  const { inputs, outside } = plan;
  const isNamed = inputs.some(({ cluster }) => cluster !== undefined);
  // A quarantine inside a log root is refused.
  const places = outside === '.' || isNamed ? [] : [join(outside, 'malachi-quarantine')];
  return [...inputs, ...optionsOf('--quarantine', places)];
}

/** Where copies are kept on a host. */
export function keepingOn(host: string | null, plan: StepInputs): KeepingPlace {
  return host === null ? plan : { outside: join(rootOf(host, plan) ?? '.', '..'), run: plan.run };
}

/** The same with the nodes written out: once one stands on a command line, those of a cluster's file do not count. */
export function withNodesWritten(options: readonly GivenOption[]): GivenOption[] {
  return options.map((option) => {
    const { flag, value = '' } = option;
    return flag === '--node' || flag === '--inventory' ? { flag, value } : option;
  });
}
