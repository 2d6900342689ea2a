import { itemAt } from '../../../basics/lists.js';
import {
  ACTIONS_OF,
  STEP_KINDS,
  type Draft,
  type Step,
  type StepAction,
  type StepKind,
} from './step.js';
import type { TargetCopy } from './target-copies.js';

const BEFORE_CHANGE: readonly StepKind[] = ['retake', 'volume', 'keep', 'copy', 'unpack'];

/**
 * The prerequisites of each kind. An unlisted kind depends on all earlier steps, except the same
 * step on other hosts.
 */
const PREREQUISITES: Readonly<Partial<Record<StepKind, readonly StepKind[]>>> = {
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

/** The actions whose prerequisites differ from those of their kind. */
const EXCEPTIONS: Readonly<Partial<Record<StepAction, readonly StepKind[]>>> = {
  grant_access: [],
  reindex: ['stop'],
  use_stray_files: ['copy'],
  keep_stopped: [],
  remove_stray_files: ['keep'],
  restore_name: ['keep'],
  move_raft_aside: ['keep'],
};

function kindOf(action: StepAction): StepKind {
  const kinds = STEP_KINDS.filter((kind) => ACTIONS_OF[kind].some((one) => one === action));
  return itemAt(kinds, 0);
}

/** Whether a request for metadata concerns only segments that the remaining steps leave unchanged. */
function isSideRequest(step: Step): boolean {
  if (step.action !== 'refresh_metadata') return false;
  return step.cause === 'outdated' || step.doubt === 'uncertain';
}

/** Numbers steps and computes their prerequisites as they are added. */
export class StepList {
  readonly all: Step[] = [];

  add(step: Draft, after: readonly number[] = this.#prerequisitesOf(step.action)): void {
    const place = { after, kind: kindOf(step.action), number: this.all.length + 1 };
    this.all.push({ host: null, commands: [], nodes: [], segments: [], ...step, ...place });
  }

  has(...kinds: readonly StepKind[]): boolean {
    return this.all.some(({ kind }) => kinds.includes(kind));
  }

  /** Adds a step for some copies, if there are any. */
  addFor(copies: readonly TargetCopy[], step: Draft): void {
    if (copies.length === 0) return;
    const nodes = [...new Set(copies.map(({ copy }) => copy.node))];
    const segments = [...new Set(copies.map(({ segment }) => segment))];
    this.add({ nodes, segments, ...step });
  }

  #prerequisitesOf(action: StepAction): number[] {
    const kind = kindOf(action);
    // Consecutive steps of one kind can run in parallel, except `start` steps, which are ordered.
    const lastOther = this.all.findLastIndex((step) => step.kind !== kind || kind === 'start');
    const prerequisites = EXCEPTIONS[action] ?? PREREQUISITES[kind];
    return this.all
      .filter((step, at) => prerequisites?.includes(step.kind) ?? at <= lastOther)
      .filter((step) => kind === 'diagnose' || !isSideRequest(step))
      .map(({ number }) => number);
  }
}

/** Numbers some of the steps again. */
export function renumbered(steps: readonly Draft[]): Step[] {
  const list = new StepList();
  for (const step of steps) list.add(step);
  return list.all;
}
