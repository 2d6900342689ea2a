/*
 * What the report shows. It was judged elsewhere: the page knows words and their tones, not what makes a copy good.
 */

/** A whole number of up to 64 bits; in the page, one that a double cannot hold is text. */
export type Integer = bigint | number | string;

/** How much a state asks of an operator: it chooses the sign and the colour beside the word. */
export type Tone = 'lost' | 'bad' | 'work' | 'unknown' | 'good';

export interface State {
  readonly word: string;
  readonly tone: Tone;
  /** One sentence. */
  readonly meaning: string;
}

/** What stands at the top, in plain HTML. */
export interface Overview {
  readonly headline: string;
  readonly tone: Tone;
  /** Milliseconds since the Unix epoch. */
  readonly takenAt: number;
  readonly toolVersion: string;
  readonly withRecords: boolean;
  readonly cluster: string | null;
  /** What the report rests on. */
  readonly origin: readonly Fact[];
  /** Which records cannot be had any more, one sentence each. */
  readonly losses: readonly string[];
  /** How many records are whole in no copy, of the segments that have such. */
  readonly lostRecords: readonly { readonly segment: string; readonly records: Integer }[];
  readonly nodes: readonly ReportNode[];
  /** Of segments, the worst first. */
  readonly segmentStates: readonly State[];
  /** Of copies, the worst first. */
  readonly copyStates: readonly State[];
  /** How many segments are in each state, in the order of the states. */
  readonly counts: readonly number[];
  /** The states that occur, to be explained. */
  readonly words: readonly State[];
  readonly stepsTitle: string;
  readonly steps: readonly ShownStep[];
  /** The segments that need attention, the worst first: the first of very many. */
  readonly findings: readonly SegmentRow[];
  /** What the judgement does not cover, one sentence each. */
  readonly remarks: readonly string[];
}

export interface Fact {
  readonly name: string;
  readonly text: string;
}

/** Where a node's files were read; `null` for what an inventory does not tell. */
export interface NodeSource {
  readonly host: string | null;
  readonly root: string | null;
  /** When its inventory was taken; `null` for a log root that was read for the report. */
  readonly takenAt: Integer | null;
}

export interface ReportNode {
  readonly name: string;
  /** `null` for one that was not given. */
  readonly source: NodeSource | null;
  readonly copies: number;
  /** Of these, copies that are not good. */
  readonly unsound: number;
}

/** A step as a person is shown it. */
export interface ShownStep {
  readonly text: string;
  /** As they are typed, in order. */
  readonly commands: readonly string[];
  /** Commands that a person decides on, and when to take each. */
  readonly choices: readonly Pick<ShownStep, 'text' | 'commands'>[];
  /** Numbers of the steps that must be done before, from 1. */
  readonly after: readonly number[];
}

/** One segment in the matrix. */
export interface SegmentRow {
  readonly name: string;
  readonly topic: string;
  /** Place among the segments' states. */
  readonly state: number;
  readonly control: 'sealed' | 'active' | null;
  readonly start: Integer | null;
  /** Records and bytes of the seal; `null` where none is recorded. */
  readonly length: Integer | null;
  readonly bytes: Integer | null;
  readonly copies: readonly CopyCell[];
  /** Number of the block that has its details. */
  readonly details: number | null;
}

export interface CopySize {
  readonly records: Integer | null;
  readonly bytes: Integer | null;
}

export interface CopyCell extends CopySize {
  /** Place among the nodes. */
  readonly node: number;
  /** Place among the copies' states. */
  readonly state: number;
}

/** What is known beside its row of a segment that needs attention. */
export interface SegmentDetails {
  readonly name: string;
  /** What is wrong with it, and what comes of it. */
  readonly sentences: readonly string[];
  /** Numbers of the steps that mend it, from 1. */
  readonly steps: readonly number[];
  readonly differs: readonly DisputedRun[];
  /** Records that no copy holds whole. */
  readonly lost: readonly LostRun[];
  readonly copies: readonly CopyDetails[];
}

/** Both ends included. */
export interface OffsetRun {
  readonly first: Integer;
  readonly last: Integer;
}

export interface LostRun extends OffsetRun {
  /** When, as far as the records around it tell. */
  readonly written: string | null;
}

export interface DisputedRun extends OffsetRun {
  readonly nodes: readonly string[];
}

export interface CopyDetails {
  readonly node: string;
  readonly path: string | null;
  readonly fenced: boolean | null;
  /** The records that its node reads, and the whole ones that it does not get to. */
  readonly readable: readonly OffsetRun[];
  readonly behindDamage: readonly OffsetRun[];
  /** What it needs, in a sentence. */
  readonly need: string | null;
  /** Where copies disagree: over their records in order. */
  readonly digest: string | null;
  readonly files: readonly FileDetails[];
}

export interface FileDetails {
  readonly name: string;
  readonly bytes: number;
  readonly records: number;
  readonly state: string;
  readonly tone: Tone;
  readonly damage: DamageDetails | null;
}

export interface DamageDetails {
  readonly position: number;
  readonly reason: string;
  readonly goodBytes: number;
  readonly damagedBytes: number;
  readonly recoverableBytes: number;
  readonly blankBytes: number;
  /** A character for each equal part of the file: `#` good, `!` damaged, `+` recoverable, `*` both, `.` blank. */
  readonly picture: string;
  /** Bytes around the damage. */
  readonly hex: HexView | null;
}

export interface HexView {
  /** Position of the first byte. */
  readonly start: number;
  /** Two hexadecimal digits a byte; `··` for one that is not shown. */
  readonly bytes: string;
}
