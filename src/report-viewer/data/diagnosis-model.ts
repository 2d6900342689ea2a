/* The parts of a diagnosis that every format shows. `output/diagnosis/view.ts` builds them. */
import type { Tone } from './tone.js';

/** The state of a copy, or the action that it needs. */
export interface State {
  readonly word: string;
  readonly tone: Tone;
  /** A one-sentence explanation. */
  readonly meaning: string;
}

/** A paragraph, and the shell command lines that it introduces. */
export interface Note {
  readonly text: string;
  readonly commands: readonly string[];
  /** Ignoring the note can cost records or metadata, so it must stand out. */
  readonly isWarning?: true;
  /** The commands discard records. The text starts with the label for that. */
  readonly dataLoss?: boolean;
}

/** The records that are lost or at risk. */
export interface Losses {
  /** The first few of each kind. */
  readonly first: readonly Note[];
  /** The others. A format that leaves them out says so. */
  readonly more: readonly Note[];
}

export interface CopyLine {
  readonly segment: string;
  readonly node: string;
  /** The readable records, and the sealed length if there is one: `33/30`. */
  readonly records: string;
  readonly state: State;
  /** What the operator has to do. */
  readonly action: State;
}

export interface ShownStep extends Note {
  /** The start of `text`, which says what to do. The rest explains it. */
  readonly heading: string;
  /** Alternatives for the operator to choose from, each with its condition. */
  readonly choices: readonly Note[];
}

/** Steps in execution order. They refer to each other by their positions, starting at 1. */
export interface Runbook {
  readonly title: string;
  readonly steps: readonly ShownStep[];
  /** The commands that replace all of the steps. */
  readonly offers: readonly Note[];
}

/** What to do now, in this order. Any part can be empty. */
export interface Advice {
  readonly notes: readonly Note[];
  readonly runbook: Runbook | null;
  /** Alternatives, best first. */
  readonly next: readonly Note[];
}
