import type { GivenOption } from '../common/command-call.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../assess/diagnose-segment.js';
import type { Need } from '../model/need.js';
import type { MetadataDoubt } from '../metadata/doubt.js';
import type { StartLoss } from './start-losses.js';
import type { SwappedVolume } from './placement.js';

/** What there is to do, in the order in which it is done; `malachi explain` tells of each. */
export const STEP_KINDS = [
  'retake',
  'metadata',
  'stop',
  'look',
  'finish',
  'volume',
  'rescue',
  'keep',
  'salvage',
  'copy',
  'unpack',
  'heal',
  'repair',
  'decide',
  'settle',
  'fill',
  'inventory',
  'diagnose',
  'start',
  'seal',
  'check',
] as const;

export type StepKind = (typeof STEP_KINDS)[number];

const BEFORE_CHANGE: readonly StepKind[] = ['retake', 'volume', 'keep', 'copy', 'unpack'];

/** Which of the earlier steps must be done before; for a kind that is not here, all but the same on other hosts. */
const AFTER: Readonly<Partial<Record<StepKind, readonly StepKind[]>>> = {
  retake: [],
  metadata: [],
  look: ['stop'],
  finish: ['retake', 'copy'],
  volume: [],
  rescue: [],
  keep: [],
  salvage: [],
  copy: ['retake', 'salvage'],
  unpack: ['copy'],
  heal: BEFORE_CHANGE,
  repair: [...BEFORE_CHANGE, 'heal'],
  decide: [...BEFORE_CHANGE, 'repair'],
  settle: ['retake', 'copy', 'repair'],
  seal: ['start'],
};

/** Commands that a person decides on: they are never among those that are run as they stand. */
export interface Choice extends Pick<Step, 'host' | 'commands'> {
  /** When to take it, for a person. One that takes commands on several hosts stands once for each. */
  readonly when: string;
}

/** Why a step is due, where its kind has several reasons. */
export type StepCause = 'outdated' | 'unowned' | 'not_known' | 'running';

export interface Step {
  /** From 1. */
  readonly number: number;
  readonly kind: StepKind;
  /** The node on whose host the commands are run; `null` where they are run here. */
  readonly host: string | null;
  /** The words of each command line, to be run as they stand; none where no command does it. */
  readonly commands: readonly (readonly string[])[];
  /** What to copy to the host: files of this one, and `NODE:PATH` of others. */
  readonly files?: readonly string[];
  /** What to copy from the host once its commands have run, and to where on this one. */
  readonly fetch?: { readonly from: string; readonly to: string };
  readonly choices?: readonly Choice[];
  readonly cause?: StepCause;
  /** For a `look` step that corrects the log directory: copies outside their shard, or malformed marker files. */
  readonly layout?: 'misplaced' | 'markers';
  /** For a `volume` step: the log directories that appear to belong to other nodes. */
  readonly swapped?: readonly SwappedVolume[];
  /** For `retake`: why the metadata of these segments may be stale. */
  readonly doubt?: MetadataDoubt;
  /** Of filling: how many records are given up, and how many whole ones behind them can be read again. */
  readonly lostRecords?: bigint;
  readonly keptRecords?: bigint;
  /** Whom it concerns. */
  readonly nodes: readonly string[];
  readonly segments: readonly string[];
  /** What keeps copies that were given from being read or changed, for a person. */
  readonly obstacles?: readonly string[];
  /** What a start costs: whole records that copies hold now. */
  readonly loses?: readonly StartLoss[];
  /** Of a start: nodes whose copies were not given, so that nobody can tell what it costs them. */
  readonly unseen?: readonly string[];
  /** Numbers of the steps that must be done before. */
  readonly after: readonly number[];
}

/** A copy that a step is for. */
export interface DueCopy {
  readonly segment: string;
  readonly copy: CopyDiagnosis;
}

/** Steps as they are added, each behind those that it needs. */
export class StepList {
  readonly all: Step[] = [];

  add(kind: StepKind, step: Partial<Step>): void {
    const lastOther = this.all.findLastIndex((earlier) => earlier.kind !== kind);
    const after = this.all
      .filter((earlier, at) => AFTER[kind]?.includes(earlier.kind) ?? at <= lastOther)
      .map(({ number }) => number);
    this.all.push({
      host: null,
      commands: [],
      nodes: [],
      segments: [],
      after,
      ...step,
      kind,
      number: this.all.length + 1,
    });
  }

  has(...kinds: readonly StepKind[]): boolean {
    return this.all.some(({ kind }) => kinds.includes(kind));
  }

  /** Adds a step for some copies, if there are any. */
  addFor(kind: StepKind, copies: readonly DueCopy[], step: Partial<Step> = {}): void {
    if (copies.length === 0) return;
    const nodes = [...new Set(copies.map(({ copy }) => copy.node))];
    const segments = [...new Set(copies.map(({ segment }) => segment))];
    this.add(kind, { nodes, segments, ...step });
  }
}

/** Those of which no copy is unknown: one that was not given, or could not be read, may have what the others lack. */
export function fullyKnown(segments: readonly SegmentDiagnosis[]): SegmentDiagnosis[] {
  return segments.filter(({ copies }) => copies.every(({ need }) => need !== 'look'));
}

/** Why copies cannot be read or changed, each reason once. */
export function obstaclesTo(copies: readonly DueCopy[]): string[] {
  const reasons = copies.flatMap(({ copy: { directory, reason, swept } }) => {
    if (reason === null || swept) return [];
    // Of a log root that cannot be read, each copy says the same behind its own name.
    const prefix = `${directory}: `;
    return reason.startsWith(`${prefix}/`) ? reason.slice(prefix.length) : reason;
  });
  return [...new Set(reasons)];
}

/** The copies that need something. */
export function copiesThatNeed(segments: readonly SegmentDiagnosis[], need: Need): DueCopy[] {
  return copiesWhere(segments, (copy) => copy.need === need);
}

export function copiesWhere(
  segments: readonly SegmentDiagnosis[],
  isDue: (copy: CopyDiagnosis) => boolean,
): DueCopy[] {
  return segments.flatMap(({ segment, copies }) =>
    copies.filter(isDue).map((copy) => ({ segment, copy })),
  );
}

/** Of more segments than these a command line names none, and works on all. */
const NAMED_SEGMENTS = 20;

/** @param namesEach name them, however many they are: the command would do to others what is not to be done to them. */
export function namedSegments(copies: readonly DueCopy[], namesEach = false): GivenOption[] {
  const names = [...new Set(copies.map(({ segment }) => segment))];
  if (names.length > NAMED_SEGMENTS && !namesEach) return [];
  return names.map((value) => ({ flag: '--segment', value }));
}

/** The copies that their nodes are to have. */
export function replicasOf(segments: readonly SegmentDiagnosis[]): DueCopy[] {
  return copiesWhere(segments, ({ swept }) => !swept);
}
