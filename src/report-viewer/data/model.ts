/*
 * The report's view model. The viewer only displays labels and severities; all assessment happens
 * before the report is written.
 */
import type { Advice, CopyLine, Losses, Note, Runbook, State } from './diagnosis-model.js';
import type { FileDetails } from './file-model.js';
import type { Tone } from './tone.js';

/** An integer of up to 64 bits. In the browser, values outside the safe range are strings. */
export type Integer = bigint | number | string;

/** The data for the static part of the page. */
export interface Overview {
  readonly headline: string;
  readonly tone: Tone;
  /** Milliseconds since the Unix epoch. */
  readonly takenAt: number;
  readonly toolVersion: string;
  readonly withRecords: boolean;
  readonly cluster: string | null;
  /** The report's sources: cluster, hosts and metadata. */
  readonly origin: readonly Fact[];
  readonly losses: Losses;
  /** The number of unrecoverable records in each affected segment. */
  readonly lostRecords: readonly { readonly segment: string; readonly records: Integer }[];
  readonly nodes: readonly ReportNode[];
  /** What the most severely affected copy of a segment can need. Most severe first. */
  readonly segmentStates: readonly State[];
  /** Most severe first. */
  readonly copyStates: readonly State[];
  /** The number of segments in each state, indexed like `segmentStates`. */
  readonly counts: readonly number[];
  /** The states used in this report, for the legend. */
  readonly words: readonly State[];
  readonly remarks: readonly Note[];
  readonly advice: Advice;
  /** Every recovery step, if the advice has commands that replace them. */
  readonly alternative: Runbook | null;
  /** The copies that need attention, most severe first. Long lists are truncated. */
  readonly findings: readonly CopyLine[];
  /** The length of the complete list. */
  readonly affectedCopies: number;
}

export interface Fact {
  readonly name: string;
  readonly text: string;
}

/** Where a node's files were read. Fields that its inventory omits are `null`. */
export interface NodeSource {
  readonly host: string | null;
  readonly root: string | null;
  /** When the inventory was taken; `null` if the log directory was read directly. */
  readonly takenAt: Integer | null;
}

export interface ReportNode {
  readonly name: string;
  /** `null` if the node was not supplied. */
  readonly source: NodeSource | null;
  /** The number of copies that exist, even if they are unreadable. */
  readonly copies: number;
  /** The number of copies in any state other than `good`, including missing copies. */
  readonly unsound: number;
}

/** One segment in the matrix. */
export interface SegmentRow {
  readonly name: string;
  readonly topic: string;
  /** Index into `Overview.segmentStates`. */
  readonly state: number;
  /** The position in the diagnosis, most severe first; `null` if the diagnosis does not list it. */
  readonly rank: number | null;
  readonly control: 'sealed' | 'active' | null;
  readonly start: Integer | null;
  /** The lost offsets before the last sealed record. Absent if there are none. */
  readonly holes?: readonly OffsetRun[];
  /** The number of sealed records and their size; `null` if no seal is recorded. */
  readonly length: Integer | null;
  readonly bytes: Integer | null;
  readonly copies: readonly CopyCell[];
  /** Index of the data block that contains the segment's details. */
  readonly details: number | null;
}

export interface CopySize {
  /** The readable records, including those of an overrun. */
  readonly records: Integer | null;
  readonly bytes: Integer | null;
}

export interface CopyCell extends CopySize {
  /** Index into `Overview.nodes`. */
  readonly node: number;
  /** Index into `Overview.copyStates`. */
  readonly state: number;
}

/** The details panel's data for a segment that needs attention. */
export interface SegmentDetails {
  readonly name: string;
  /** Descriptions of the problems and their consequences. */
  readonly sentences: readonly string[];
  /** Numbers of the steps that repair the segment, starting at 1. */
  readonly steps: readonly number[];
  readonly differs: readonly DisputedRun[];
  /** Records that are not intact on any replica. */
  readonly lost: readonly LostRun[];
  readonly copies: readonly CopyDetails[];
}

/** An inclusive offset range. */
export interface OffsetRun {
  readonly first: Integer;
  readonly last: Integer;
}

export interface LostRun extends OffsetRun {
  /** The approximate write time, inferred from the neighbouring records. */
  readonly written: string | null;
}

export interface DisputedRun extends OffsetRun {
  readonly nodes: readonly string[];
}

export interface CopyDetails {
  readonly node: string;
  readonly path: string | null;
  readonly fenced: boolean | null;
  /** Records that the node can read. */
  readonly readable: readonly OffsetRun[];
  /** Intact records that the node cannot reach because they follow the corruption. */
  readonly behindDamage: readonly OffsetRun[];
  /** The action that the copy needs, as a sentence. */
  readonly need: string | null;
  /** A digest of the records in order. Set only when the copies differ. */
  readonly digest: string | null;
  readonly files: readonly FileDetails[];
}
