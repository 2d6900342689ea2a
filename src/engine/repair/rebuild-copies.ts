/*
 * Repairs run in two phases. First, new files are written next to the old files and verified. Then
 * they are renamed into place through commit/. All copies of a segment are prepared before any is
 * changed, because the copies take records from each other.
 */
import type { Disk } from '../../disk/disk.js';
import { hasBatches, type CopyRebuild } from '../../policy/segment/model/rebuild.js';
import {
  failureOf,
  changeCopy,
  type ChangeOptions,
  type Clearance,
} from '../commit/change-copy.js';
import { runCooperatively } from '../runtime/event-loop.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import { toProblem, type Problem } from '../runtime/problem.js';
import {
  discardPrepared,
  prepareRepairSteps,
  removeIfMade,
  type PreparedRepair,
} from './prepare.js';
import { sumOf } from '../../basics/lists.js';
import { bestEffort } from '../../disk/durable.js';
import { StorageError, isExpected } from '../../errors.js';
import { listForChange } from '../copies/copy-directory.js';

export interface RebuildOptions extends ChangeOptions {
  readonly onInterrupt: OnInterrupt;
  /** Called with the number of bytes written or read back. */
  readonly onBytes?: (bytes: number) => void;
}

/** The result for one copy: the quarantine entry with its backup, or the error. */
export type RebuildOutcome =
  | { readonly kind: 'mended'; readonly quarantine: string | null }
  | { readonly kind: 'refused' | 'stale' | 'failed'; readonly problem: Problem };

/**
 * Repairs a set of copies. An interrupt during preparation leaves all copies unchanged; a later
 * interrupt is deferred until the renames finish. A failure on one copy does not stop the others.
 *
 * @returns one outcome per plan, in order.
 */
export async function rebuildCopies(
  disk: Disk,
  clearanceOf: (rebuild: CopyRebuild) => Clearance,
  rebuilds: readonly CopyRebuild[],
  options: RebuildOptions,
): Promise<RebuildOutcome[]> {
  const startedRebuilds: CopyRebuild[] = [];
  const preparations: (PreparedRepair | RebuildOutcome)[] = [];
  const release = options.onInterrupt(() => {
    for (const rebuild of startedRebuilds) discardPrepared(disk, rebuild);
  });
  for (const rebuild of rebuilds) {
    startedRebuilds.push(rebuild);
    try {
      preparations.push(
        await runCooperatively(prepareRepairSteps(disk, rebuild, options), options.onBytes),
      );
    } catch (error) {
      preparations.push(outcomeOf(rebuild, error));
    }
  }
  release();
  return preparations.map((prepared) => {
    if ('kind' in prepared) return prepared;
    try {
      return {
        kind: 'mended',
        quarantine: applyRepair(disk, clearanceOf(prepared.rebuild), prepared, options),
      };
    } catch (error) {
      return outcomeOf(prepared.rebuild, error);
    }
  });
}

/** Rethrows unexpected errors. */
function outcomeOf({ directory }: CopyRebuild, error: unknown): RebuildOutcome {
  const problem = toProblem(directory, error);
  return { kind: failureOf(problem), problem };
}

/**
 * Renames the prepared files into place: logs, then indexes and seals, then the fence.
 *
 * @returns the quarantine entry; `null` if there was no change or no backup.
 * @throws RefusedError if the copy is in use or has changed; StorageError. A failure before the
 *   first rename leaves the copy unchanged. After that, `resumeInterruptedRepair` can continue.
 */
export function applyRepair(
  disk: Disk,
  { volume, permit }: Clearance,
  prepared: PreparedRepair,
  options: ChangeOptions,
): string | null {
  const { rebuild, changes } = prepared;
  if (changes.length === 0) return null;
  const change = {
    ...rebuild,
    ...prepared,
    permit,
    operation: 'repair',
    bringsBatches: hasBatches(rebuild),
  } as const;
  try {
    return changeCopy(disk, volume, change, options, () => requireRepaired(disk, prepared));
  } catch (error) {
    if (isExpected(error)) bestEffort(() => removeIfMade(disk, rebuild));
    throw error;
  }
}

/** @throws StorageError if the names or sizes of the log files differ from the plan. */
function requireRepaired(disk: Disk, { rebuild, presentFiles, changes }: PreparedRepair): void {
  const { directory, logRoot, files, byteSize } = rebuild;
  const sizes = new Map(presentFiles.map(({ name, sizeBytes }) => [name, sizeBytes]));
  for (const change of changes) if (change.kind === 'replace') sizes.set(change.name, change.bytes);
  const logs = listForChange(disk, logRoot, directory).filter(({ kind }) => kind === 'log');
  const isAsPlanned =
    logs.length === files.length &&
    files.every(
      ({ name }, at) => logs[at]?.name === name && logs[at].sizeBytes === sizes.get(name),
    );
  const logicalBytes = files.reduce((sum, { bytes }) => sum + BigInt(bytes), 0n);
  if (isAsPlanned && (byteSize === null || logicalBytes === byteSize)) return;
  const storedBytes = sumOf(logs, ({ sizeBytes }) => sizeBytes);
  const message = `${directory} does not match the repair plan after writing: found ${logs.length} log files of ${storedBytes} bytes`;
  throw new StorageError('ECHANGED', directory, message);
}
