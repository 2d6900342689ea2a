/*
 * Decides whether an undo would go beneath a newer run that is still applied.
 *
 * The digests of an entry cannot decide that alone. Two repairs of one copy can leave the same bytes. And a plan
 * that fills n3 from n1 has no entry for n1, although its own undo is refused once n1 has changed.
 *
 * Clocks can be wrong, so a later time never suffices: the digests must also show that both changes are in effect.
 */

/** What the quarantine alone records about an entry. */
export interface ListedChange {
  readonly segment: string;
  /** The start of the run that made the change, in Unix milliseconds. */
  readonly startedMs: number;
  /** The command undoes this entry. */
  readonly isSelected: boolean;
  readonly hasUndoRecord: boolean;
}

export interface CopyPlace {
  readonly directory: string;
  /** The paths of its log directory. */
  readonly roots: readonly string[];
}

/** An entry, compared with its copy. */
export interface Change extends ListedChange {
  readonly entry: string;
  readonly runId: string;
  /** `null` unless a plan made the change. `roots` has the log directories of all its nodes. */
  readonly plan: { readonly id: string; readonly roots: readonly string[] } | null;
  /** Distinguishes equal paths on different hosts. */
  readonly machine: string;
  /** Where the change was made. */
  readonly recorded: CopyPlace;
  /** Where the command would undo it. */
  readonly present: CopyPlace;
  /**
   * - `applied`: the copy is as the change left it, so an undo would change it
   * - `restoring`: the same, but an undo was interrupted
   * - `other`: the copy is restored, or has changed since
   */
  readonly state: 'applied' | 'restoring' | 'other';
}

export interface OrderConflict {
  /** A selected entry. */
  readonly older: Change;
  readonly newer: Change;
  /** `segment` if a plan changed another replica of the segment. */
  readonly shared: 'copy' | 'segment';
}

/** Selects the segments whose copies must be read. There are none for the undo of the newest run. */
export function segmentsToCompare(changes: readonly ListedChange[]): string[] {
  return [...Map.groupBy(changes, ({ segment }) => segment)].flatMap(([segment, ofSegment]) => {
    const oldest = oldestOf(ofSegment.filter(({ isSelected }) => isSelected));
    const isNewer = (change: ListedChange): boolean =>
      oldest !== undefined && remainsApplied(change) && change.startedMs > oldest.startedMs;
    return ofSegment.some(isNewer) ? segment : [];
  });
}

/** Returns one conflict for each run that must be undone first, newest run first. */
export function findOrderConflicts(changes: readonly Change[]): OrderConflict[] {
  const byRun = new Map<string, OrderConflict>();
  for (const ofSegment of Map.groupBy(changes, ({ segment }) => segment).values()) {
    const inEffect = [...Map.groupBy(ofSegment, copyOf).values()].flatMap(changesInEffect);
    const selected = oldestOfEachCopy(inEffect.filter(({ isSelected }) => isSelected));

    for (const newer of inEffect.filter(remainsApplied)) {
      const [conflict] = selected.flatMap((older) => conflictBetween(older, newer) ?? []);
      if (conflict && !byRun.has(newer.runId)) byRun.set(newer.runId, conflict);
    }
  }
  return [...byRun.values()].sort((a, b) => b.newer.startedMs - a.newer.startedMs);
}

function remainsApplied({ isSelected, hasUndoRecord }: ListedChange): boolean {
  return !isSelected && !hasUndoRecord;
}

/**
 * A change is in effect if its copy matches it, or matches a later change that covers it. Any other change was
 * undone, or can no longer be undone. An interrupted undo must be allowed to finish, because it blocks its copy.
 */
function changesInEffect(ofCopy: readonly Change[]): Change[] {
  const latestMs = ofCopy
    .filter(({ state }) => state !== 'other')
    .reduce((latest, { startedMs }) => Math.max(latest, startedMs), -Infinity);

  return ofCopy.filter(({ state, isSelected, hasUndoRecord, startedMs }) => {
    if (state === 'other') return !hasUndoRecord && startedMs < latestMs;
    return state === 'applied' || !isSelected;
  });
}

function conflictBetween(older: Change, newer: Change): OrderConflict | null {
  if (newer.startedMs <= older.startedMs) return null;

  // A backup from another path counts only if both were made on the same volumes, which have moved or were cloned
  // since. Otherwise it is that of a rehearsal, and merely fits this volume too.
  const isRelocated = newer.present.directory !== newer.recorded.directory;
  const { directory, roots } = isRelocated ? older.recorded : older.present;

  if (copyOf(older) === copyOf(newer)) {
    return directory === newer.recorded.directory ? { older, newer, shared: 'copy' } : null;
  }

  const { plan } = newer;
  // A resumed plan has several runs.
  if (plan === null || plan.id === older.plan?.id) return null;
  return roots.some((root) => plan.roots.includes(root))
    ? { older, newer, shared: 'segment' }
    : null;
}

/** Keeps the search linear, however many entries a copy has. */
function oldestOfEachCopy(changes: readonly Change[]): Change[] {
  const byOrigin = Map.groupBy(
    changes,
    (change) => `${copyOf(change)}\0${change.recorded.directory}`,
  );
  return [...byOrigin.values()].flatMap((ofCopy) => oldestOf(ofCopy) ?? []);
}

function oldestOf<T extends ListedChange>(changes: readonly T[]): T | undefined {
  return changes.reduce<T | undefined>(
    (oldest, change) => (oldest && oldest.startedMs <= change.startedMs ? oldest : change),
    undefined,
  );
}

function copyOf({ machine, present }: Change): string {
  return `${machine}\0${present.directory}`;
}
