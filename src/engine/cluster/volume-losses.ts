/* Finds a segment's lost offsets for the commands that take paths and no metadata. */
import { basename, dirname, resolve } from 'node:path';
import { sealOf } from '../../control-plane/seal.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { MalachiError, isStorageError, orNull } from '../../errors.js';
import { isSegmentName } from '../../format/layout/names.js';
import {
  explainGap,
  type DeclaredLoss,
  type KnownLoss,
} from '../../policy/segment/findings/declared-loss.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { listCopyFiles, type LogFile } from '../copies/copy-files.js';
import { hasLogName } from '../copies/find-volumes.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { raftDirectoriesBeside } from '../raft/raft-sources.js';
import { readRaft } from '../raft/read-raft.js';
import type { LossInFile } from '../reading/locate-holes.js';
import { snapshotOf } from './metadata.js';

/**
 * Reads the seals from the Raft state on a copy's own volume. The first question about a volume replays its state,
 * which can take seconds, so ask only about a gap or corruption that was found.
 */
export class VolumeLosses {
  readonly #disk: Disk;
  readonly #release: string | undefined;
  readonly #snapshots = new Map<string, Snapshot | null>();

  /** @param release the server's release, if the operator has named it. */
  constructor(disk: Disk, release?: string) {
    this.#disk = disk;
    this.#release = release;
  }

  ofCopy(directory: string): KnownLoss {
    const copy = resolve(directory);
    if (!isSegmentName(basename(copy))) return 'none';
    if (!rulesOfCopy(this.#disk, copy, this.#release)().listsFormatAndLoss) return 'none';

    const snapshot = this.#snapshots.getOrInsertComputed(logRootOfCopy(copy), (root) =>
      this.#read(root),
    );
    // A node need not be a member of the Raft group that stores this topic.
    const segment = snapshot?.byName.get(basename(copy));
    if (!segment) return 'unknown';
    return segment.state === 'sealed' && segment.lost?.length ? sealOf(segment) : 'none';
  }

  ofFile({
    path,
    baseOffset,
  }: Pick<LogFile, 'path' | 'baseOffset'>): LossInFile | 'none' | 'unknown' {
    const seal = this.ofCopy(dirname(path));
    if (typeof seal === 'string') return seal;

    const copy = orNull(() => listCopyFiles(this.#disk, dirname(path)), isStorageError);
    if (!copy) return 'none';
    const next = copy.logFiles.find((file) => file.baseOffset > baseOffset);
    return { seal, nextBaseOffset: next?.baseOffset ?? null };
  }

  /** Separates the gaps that remain findings from the offsets that their seals declare lost. */
  explainGaps(found: readonly SegmentGap[]): { gaps: SegmentGap[]; declared: DeclaredLoss[] } {
    const explained = found.map((gap) => {
      const path = dirname(gap.before);
      const { gaps, declared } = explainGap(gap, this.ofCopy(path));
      return { gaps, declared: declared.map((stretch) => ({ path, ...stretch })) };
    });
    return {
      gaps: explained.flatMap(({ gaps }) => gaps),
      declared: explained.flatMap(({ declared }) => declared),
    };
  }

  /** Raft state that cannot be used counts as absent. `diagnose` reports its faults. */
  #read(root: string): Snapshot | null {
    if (!hasLogName(root)) return null;
    try {
      const directories = raftDirectoriesBeside(this.#disk, root);
      return directories.length > 0 ? snapshotOf(readRaft(this.#disk, directories)) : null;
    } catch (error) {
      if (error instanceof MalachiError) return null;
      throw error;
    }
  }
}
