import { join } from 'node:path';
import { sumOf, countsOf } from '../../basics/lists.js';
import { SCRUB_KINDS } from '../../policy/segment/findings/in-sealed-file.js';
import { findingsOfAbsences } from '../../policy/scrub/absences.js';
import type { FileRow, FileTable } from '../../policy/scrub/file-table.js';
import type { OpenFinding } from '../../policy/scrub/open-finding.js';
import { estimatePass, type PassEstimate } from '../../policy/scrub/pass-estimate.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { FileSkipReason } from './check-sealed-file.js';
import type { NodeTally } from './node-tally.js';
import type { PreservedState, StateStore } from './state-store.js';

/** An RFC 3339 timestamp. */
type Time = string;

export interface ScrubFindingResult extends Omit<
  OpenFinding,
  'firstSeen' | 'lastSeen' | 'lastSeenGood'
> {
  readonly firstSeen: Time;
  readonly lastSeen: Time;
  readonly lastSeenGood: Time | null;
}

export interface SkippedFile {
  readonly path: string;
  readonly reason: FileSkipReason;
}

interface Extent {
  readonly filesKnown: number;
  readonly bytesKnown: number;
  /** Unsealed files, which are not checked; `null` until the listing finishes. */
  readonly filesUnsealed: number | null;
  readonly bytesUnsealed: number | null;
  /** Unsealed files that the metadata does not confirm as active. They may actually be sealed. */
  readonly filesDoubtful: number | null;
  /** Expected copies with no file; `null` without metadata or until the listing finishes. */
  readonly copiesAbsent: number | null;
  readonly filesChecked: number;
  readonly bytesChecked: number;
  readonly neverChecked: number;
  /**
   * Last check time of the least recently checked file; `null` if no file has been checked.
   * Timestamps in the future are ignored.
   */
  readonly oldestCheck: Time | null;
}

interface ScrubNodeResult extends Extent {
  readonly node: string;
  readonly root: string;
  /** Whether every directory was listed. Otherwise `filesKnown` is a lower bound. */
  readonly listed: boolean;
}

export interface ScrubResult extends Extent {
  readonly startedAt: Time;
  readonly elapsedMs: number;
  /** Whether this run visited every sealed file. */
  readonly complete: boolean;
  readonly pass: PassEstimate;
  readonly nodes: readonly ScrubNodeResult[];
  readonly findings: readonly ScrubFindingResult[];
  readonly skipped: readonly SkippedFile[];
  readonly errors: readonly Problem[];
  readonly summary: Readonly<Record<string, number>> & { readonly open: number };
  readonly state: { readonly path: string; readonly keptAside: PreservedState | null };
}

/** Details of a run that are not stored in the state file. */
export interface RunFacts {
  readonly startedMs: number;
  readonly elapsedMs: number;
  readonly endedMs: number;
  readonly complete: boolean;
  readonly tallies: readonly NodeTally[];
  readonly skipped: readonly SkippedFile[];
  readonly statePath: string;
  readonly bytesPerSecond: number;
  readonly goalSeconds: number;
}

export function buildScrubResult(store: StateStore, run: RunFacts): ScrubResult {
  const nodes = run.tallies.map((tally) => nodeResult(store.state.table, tally, run.endedMs));
  const findings = openFindings(store, run.tallies);
  const total = (
    key: 'filesKnown' | 'bytesKnown' | 'filesChecked' | 'bytesChecked' | 'neverChecked',
  ) => sumOf(nodes, (node) => node[key]);
  const totalIfKnown = (
    key: 'filesUnsealed' | 'bytesUnsealed' | 'filesDoubtful' | 'copiesAbsent',
  ) =>
    nodes.reduce<number | null>((sum, { [key]: value }) => {
      return sum === null || value === null ? null : sum + value;
    }, 0);
  const counts = countsOf(
    SCRUB_KINDS,
    findings.map(({ kind }) => kind),
  );
  return {
    startedAt: time(run.startedMs),
    elapsedMs: Math.round(run.elapsedMs),
    complete: run.complete,
    filesChecked: total('filesChecked'),
    bytesChecked: total('bytesChecked'),
    filesKnown: total('filesKnown'),
    bytesKnown: total('bytesKnown'),
    filesUnsealed: totalIfKnown('filesUnsealed'),
    bytesUnsealed: totalIfKnown('bytesUnsealed'),
    filesDoubtful: totalIfKnown('filesDoubtful'),
    copiesAbsent: totalIfKnown('copiesAbsent'),
    neverChecked: total('neverChecked'),
    oldestCheck: nodes.reduce<Time | null>(
      (oldest, node) =>
        !oldest || (node.oldestCheck ?? oldest) < oldest ? node.oldestCheck : oldest,
      null,
    ),
    pass: estimatePass(total('bytesKnown'), run.bytesPerSecond, run.goalSeconds),
    nodes,
    findings,
    skipped: run.skipped,
    errors: run.tallies.flatMap(({ problems }) => problems),
    summary: { ...counts, open: findings.length },
    state: { path: run.statePath, keptAside: store.keptAside },
  };
}

function nodeResult(table: FileTable, tally: NodeTally, nowMs: number): ScrubNodeResult {
  let oldest: FileRow | null = null;
  let checks = 0;
  for (let row = 0; row < table.count; row++) {
    if (!table.isSeen(row)) continue;
    const file = table.get(row);
    if (file.node !== tally.id || file.checkedMs === null) continue;
    checks++;
    if (file.checkedMs <= nowMs && file.turn < (oldest?.turn ?? Infinity)) oldest = file;
  }
  const { node, filesKnown, bytesKnown, filesChecked, bytesChecked } = tally;
  const { unsealed, copiesAbsent } = tally;
  const oldestMs = oldest?.checkedMs ?? null;
  return {
    node: node.node,
    root: node.root,
    listed: tally.complete,
    filesKnown,
    bytesKnown,
    filesUnsealed: unsealed?.files ?? null,
    bytesUnsealed: unsealed?.bytes ?? null,
    filesDoubtful: unsealed?.doubtful ?? null,
    copiesAbsent,
    filesChecked,
    bytesChecked,
    neverChecked: Math.max(0, filesKnown - checks),
    oldestCheck: oldestMs === null ? null : time(oldestMs),
  };
}

/** A finding without a position comes first. */
const WHOLE_FILE = -1;

/** Sorted by path, then by position. */
function openFindings(store: StateStore, tallies: readonly NodeTally[]): ScrubFindingResult[] {
  const roots = new Map(tallies.map(({ node }) => [node.node, node.root]));
  const results: ScrubFindingResult[] = [];
  const { findings, absences } = store.state;
  for (const ofFile of [...findings.values(), ...absences.values().map(findingsOfAbsences)]) {
    for (const finding of ofFile) {
      const root = roots.get(finding.node);
      if (root === undefined) continue;
      const { firstSeen, lastSeen, lastSeenGood } = finding;
      results.push({
        ...finding,
        path: join(root, finding.path),
        firstSeen: time(firstSeen),
        lastSeen: time(lastSeen),
        lastSeenGood: lastSeenGood === null ? null : time(lastSeenGood),
      });
    }
  }
  return results.sort((a, b) =>
    a.path < b.path
      ? -1
      : a.path > b.path
        ? 1
        : (a.position ?? WHOLE_FILE) - (b.position ?? WHOLE_FILE),
  );
}

function time(ms: number): Time {
  return new Date(ms).toISOString();
}
