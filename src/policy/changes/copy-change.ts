import { copyFileOf, parseLogName, type CopyFileName } from '../../format/layout/names.js';

/** What is to become of one file of a copy. Sizes in bytes. */
export type FileChange =
  /** A log file keeps its first bytes and has zeros from there to its new size. */
  | {
      readonly kind: 'cut';
      readonly name: string;
      readonly keepBytes: number;
      readonly sizeBytes: number;
    }
  | { readonly kind: 'remove'; readonly name: string }
  /** A file that was made ready under another name takes this one, whether or not it was there. */
  | {
      readonly kind: 'replace';
      readonly name: string;

      readonly bytes: number;
      readonly sha256: string;
    }
  /** A sidecar or a marker gets these bytes, whether or not it was there. */
  | { readonly kind: 'write'; readonly name: string; readonly bytes: Uint8Array };

/** Gives a file back what it had behind its first bytes: a piece of a quarantine entry, then zeros up to its size. */
export interface PutBack {
  readonly kind: 'put_back';
  readonly name: string;
  /** Its first bytes, which were left in place; with none it is made anew. */
  readonly leftBytes: number;
  readonly piecePath: string | null;
  readonly sizeBytes: number;
}

/** What puts one file of a copy back as it was. */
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
 * @returns the changes, plus an early removal of each manifest or index that would be wrong meanwhile.
 */
export function orderChanges(changes: readonly FileChange[]): FileChange[] {
  const cutLogs = logsAmong(changes.filter(({ kind }) => kind === 'cut'));
  const newLogs = logsAmong(changes.filter(({ kind }) => kind === 'replace'));
  return sortedBy([...misleading(changes, newLogs), ...changes], (change) =>
    rankOf(change, cutLogs, newLogs),
  );
}

/**
 * The order for the way back. Unfence first, so that the copy is never fenced above its end; then take away what the fence
 * brought, and log files that were not there, from the highest down; then bring the log back from the lowest file up, and
 * only then what points into it or vouches for it; the manifests, which say most of it, last.
 */
export function orderUndoing<T extends FileUndo>(undoing: readonly T[]): T[] {
  return sortedBy(undoing, ({ kind, name }) => {
    const file = copyFileOf(name);
    if (kind === 'put_back')
      return [UNDO_PHASE.putBack + PUT_BACK.indexOf(file.kind), upwards(file), 0];
    if (file.kind === 'log') return [UNDO_PHASE.removeLogs, -upwards(file), 0];
    return [
      file.baseOffset === null ? UNDO_PHASE.unfence : UNDO_PHASE.unsealFiles,
      upwards(file),
      0,
    ];
  });
}

/** The steps for what is in that order. */
export function undoSteps(undoing: readonly FileUndo[]): FileUndo[] {
  const newLogs = logsAmong(
    undoing.filter((undo) => undo.kind === 'remove' || undo.leftBytes === 0),
  );
  return [...misleading(undoing, newLogs), ...undoing];
}

/** Log files, by their first offsets. */
type Logs = ReadonlySet<bigint | null>;

function logsAmong(steps: readonly ChangeStep[]): Logs {
  return new Set(steps.flatMap(({ name }) => parseLogName(name) ?? []));
}

/** Whether a file would say something else than its log file while that is changed. */
function misleads({ kind, baseOffset }: CopyFileName, newLogs: Logs): boolean {
  return kind === 'manifest' || (kind === 'sidecar' && newLogs.has(baseOffset));
}

/** Such files go before it, and come again behind it. */
function misleading(steps: readonly ChangeStep[], newLogs: Logs): (FileChange & FileUndo)[] {
  return steps
    .filter(({ kind, name }) => kind !== 'remove' && misleads(copyFileOf(name), newLogs))
    .map(({ name }) => ({ kind: 'remove', name }));
}

const PUT_BACK = ['log', 'sidecar', 'sealed', 'settled', 'fence', 'manifest'] as const;
const KINDS = ['sidecar', 'sealed', 'manifest', 'log', 'fence', 'settled'] as const;

/** Phase, then position in it, then the kind of file. */
type Rank = readonly [phase: number, position: bigint, kind: number];

function rankOf(change: FileChange, cutLogs: Logs, newLogs: Logs): Rank {
  const file = copyFileOf(change.name);
  const position = upwards(file);
  const kind = KINDS.indexOf(file.kind);
  const sealing: Rank = [file.baseOffset === null ? PHASE.fence : PHASE.sealFiles, position, kind];
  switch (change.kind) {
    case 'remove':
      return file.kind === 'settled' || misleads(file, newLogs)
        ? [PHASE.invalidate, 0n, 0]
        : [PHASE.removeFiles, -position, kind];
    case 'cut':
      return [PHASE.truncateLogs, -position, 0];
    case 'replace':
      return file.kind === 'log' ? [PHASE.replaceLogs, -position, 0] : sealing;
    case 'write':
      return file.kind === 'sidecar' && cutLogs.has(file.baseOffset)
        ? [PHASE.shortenIndexes, -position, 0]
        : sealing;
  }
}

/** Where the markers of a whole log stand among its files. */
const FRONT = 0n;

function upwards({ baseOffset }: CopyFileName): bigint {
  return baseOffset ?? FRONT;
}

function sortedBy<T>(steps: readonly T[], rank: (step: T) => Rank): T[] {
  return steps
    .map((step) => [rank(step), step] as const)
    .sort(([a], [b]) => a[0] - b[0] || Number(a[1] - b[1]) || a[2] - b[2])
    .map(([, step]) => step);
}
