import { copyFileOf, parseLogName, type CopyFileName } from '../../format/layout/names.js';

/** A planned change to one file of a copy. Sizes are in bytes. */
export type FileChange =
  /** Truncate a log file to `keepBytes`, then pad it with zeros to `sizeBytes`. */
  | {
      readonly kind: 'cut';
      readonly name: string;
      readonly keepBytes: number;
      readonly sizeBytes: number;
    }
  /** Continue a log file that has only zeros after `keepBytes` with the same range of a prepared file. */
  | {
      readonly kind: 'append';
      readonly name: string;
      readonly keepBytes: number;
      readonly keptSha256: string;
      readonly bytes: number;
      readonly sha256: string;
    }
  | { readonly kind: 'remove'; readonly name: string }
  /** Rename a prepared file to `name`, replacing any existing file. */
  | {
      readonly kind: 'replace';
      readonly name: string;

      readonly bytes: number;
      readonly sha256: string;
    }
  /** Create or overwrite a sidecar index or a marker. */
  | { readonly kind: 'write'; readonly name: string; readonly bytes: Uint8Array };

/** Restores a file's tail from a quarantine entry, then pads with zeros to `sizeBytes`. */
export interface PutBack {
  readonly kind: 'put_back';
  readonly name: string;
  /** Length of the prefix that was left in place. If 0, the file is recreated. */
  readonly leftBytes: number;
  /** The change appended bytes after the prefix. They are removed. */
  readonly isAppended?: boolean;
  readonly piecePath: string | null;
  readonly sizeBytes: number;
}

/** A step that rolls back the change to one file. */
export type FileUndo = PutBack | Extract<FileChange, { kind: 'remove' }>;

export type ChangeStep = FileChange | PutBack;

/** The phases of a change, in the order in which they run. */
const PHASE = {
  /** Remove `SETTLED`, manifests and the indexes of replaced logs before they become wrong. */
  invalidate: 0,
  /** Shorten an index before its log, so that it never points past the end of the file. */
  shortenIndexes: 1,
  /** Highest first: a lower file can hold the only copy of a record that moves to a higher file. */
  replaceLogs: 2,
  /** Highest first, each log after its index and markers. */
  removeFiles: 3,
  truncateLogs: 4,
  /** Write the index, seal marker and manifest of each remaining log. */
  sealFiles: 5,
  /** Last, so that an overrun is never fenced. `SETTLED` follows the fence. */
  fence: 6,
} as const;

/** The phases of an undo. `putBack` is the first of one phase per entry of `PUT_BACK`. */
const UNDO_PHASE = { unfence: 0, unsealFiles: 1, removeLogs: 2, putBack: 3 } as const;

/**
 * Orders changes by `PHASE` for crash safety. After every step the copy holds all records that it
 * must keep, and no index, manifest or marker contradicts its log file.
 *
 * @returns the changes, plus an early removal of each manifest or index that would become stale.
 */
export function orderChanges(changes: readonly FileChange[]): FileChange[] {
  const truncatedLogs = logsAmong(changes.filter(({ kind }) => kind === 'cut'));
  // A prepared index is installed after its log has changed, so the old index must go first.
  const newLogs = new Set(
    changes.flatMap(({ kind, name }) => {
      const file = copyFileOf(name);
      const isNew =
        file.kind === 'log' || (file.kind === 'sidecar' && truncatedLogs.has(file.baseOffset));
      return isNew && (kind === 'replace' || kind === 'append') ? [file.baseOffset] : [];
    }),
  );
  return sortedBy([...staleFileRemovals(changes, newLogs), ...changes], (change) =>
    rankOf(change, truncatedLogs, newLogs),
  );
}

/**
 * Orders rollback steps for crash safety:
 *
 * 1. Remove the fence, so that an overrun is never fenced.
 * 2. Remove the files that the change added.
 * 3. Remove added log files, highest first.
 * 4. Restore log files, lowest first, then indexes and markers, and finally manifests.
 */
export function orderUndoing<T extends FileUndo>(undoing: readonly T[]): T[] {
  return sortedBy(undoing, ({ kind, name }) => {
    const file = copyFileOf(name);
    if (kind === 'put_back')
      return [UNDO_PHASE.putBack + PUT_BACK.indexOf(file.kind), sortPosition(file), 0];
    if (file.kind === 'log') return [UNDO_PHASE.removeLogs, -sortPosition(file), 0];
    return [
      file.baseOffset === null ? UNDO_PHASE.unfence : UNDO_PHASE.unsealFiles,
      sortPosition(file),
      0,
    ];
  });
}

/** Prepends the removal of stale manifests and indexes to steps sorted by `orderUndoing`. */
export function undoSteps(undoing: readonly FileUndo[]): FileUndo[] {
  const newLogs = logsAmong(
    undoing.filter((undo) => undo.kind === 'remove' || undo.leftBytes === 0 || undo.isAppended),
  );
  return [...staleFileRemovals(undoing, newLogs), ...undoing];
}

/** The base offsets of a set of log files. */
type Logs = ReadonlySet<bigint | null>;

function logsAmong(steps: readonly ChangeStep[]): Logs {
  return new Set(steps.flatMap(({ name }) => parseLogName(name) ?? []));
}

/** Whether a file would contradict its log file while the log file is being changed. */
function becomesStale({ kind, baseOffset }: CopyFileName, newLogs: Logs): boolean {
  return kind === 'manifest' || (kind === 'sidecar' && newLogs.has(baseOffset));
}

/** Removes the files that would become stale. Later steps recreate them. */
function staleFileRemovals(steps: readonly ChangeStep[], newLogs: Logs): (FileChange & FileUndo)[] {
  return steps
    .filter(({ kind, name }) => kind !== 'remove' && becomesStale(copyFileOf(name), newLogs))
    .map(({ name }) => ({ kind: 'remove', name }));
}

const PUT_BACK = ['log', 'sidecar', 'sealed', 'settled', 'fence', 'manifest'] as const;
const KINDS = ['sidecar', 'sealed', 'manifest', 'log', 'fence', 'settled'] as const;

/** Sort key, compared element by element. */
type Rank = readonly [phase: number, position: bigint, kind: number];

function rankOf(change: FileChange, truncatedLogs: Logs, newLogs: Logs): Rank {
  const file = copyFileOf(change.name);
  const position = sortPosition(file);
  const kind = KINDS.indexOf(file.kind);
  const sealing: Rank = [file.baseOffset === null ? PHASE.fence : PHASE.sealFiles, position, kind];
  switch (change.kind) {
    case 'remove':
      return file.kind === 'settled' || becomesStale(file, newLogs)
        ? [PHASE.invalidate, 0n, 0]
        : [PHASE.removeFiles, -position, kind];
    case 'cut':
      return [PHASE.truncateLogs, -position, 0];
    case 'append':
    case 'replace':
      return file.kind === 'log' ? [PHASE.replaceLogs, -position, 0] : sealing;
    case 'write':
      return file.kind === 'sidecar' && truncatedLogs.has(file.baseOffset)
        ? [PHASE.shortenIndexes, -position, 0]
        : sealing;
  }
}

/** Sort position of the markers that apply to the entire log and have no base offset. */
const MARKER_POSITION = 0n;

function sortPosition({ baseOffset }: CopyFileName): bigint {
  return baseOffset ?? MARKER_POSITION;
}

function sortedBy<T>(steps: readonly T[], rank: (step: T) => Rank): T[] {
  return steps
    .map((step) => [rank(step), step] as const)
    .sort(([a], [b]) => a[0] - b[0] || Number(a[1] - b[1]) || a[2] - b[2])
    .map(([, step]) => step);
}
