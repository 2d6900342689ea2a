/* Reports the files of a directory such as `orders-r0-s0.bak` as stray files of `orders-r0-s0`. */
import { basename, dirname, join } from 'node:path';
import type { ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { LocatedStrayFile } from '../../policy/model/stray-file.js';
import type { RepairPreview } from '../../policy/assess/repair-preview.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import type { ListOptions } from './compared-nodes.js';
import { itemAt } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { UnlistedSegments } from '../../policy/metadata/unlisted.js';
import {
  originalSegmentOf,
  fileStem,
  LOG_SUFFIX,
  parseSegmentName,
  rangeKey,
} from '../../format/layout/names.js';
import { mayAddRecords, isComplete, startsLikeAnother } from '../../policy/assess/stray-files.js';
import type { CopiesToCompare } from './compare-copies.js';
import type { Disk } from '../../disk/disk.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { probeReading } from '../../engine/reading/probe-reading.js';
import {
  roleOfSavedCopy,
  type ProbedCopy,
  type SavedReplica,
} from '../../policy/assess/saved-replicas.js';
import type { SegmentTarget } from '../../policy/model/assessment-request.js';
import type { CopyToCompare } from './copy-location.js';

interface Original {
  readonly segment: string;
  /** The listed segments in the same range. */
  readonly range: readonly ListedSegment[];
}

/** Relies on the order of a comparison: every segment is read before any saved copy. */
export class SavedCopies {
  /** Maps the name of each saved copy to its original segment. */
  readonly #originals = new Map<string, Original>();
  /** Maps each original segment to its replicas. A complete sealed segment is removed. */
  readonly #incomplete = new Map<string, ComparedSegment['copies']>();
  /** The original segments that are active. */
  readonly #active = new Map<string, { target: SegmentTarget; replicas: ProbedCopy[] }>();
  readonly #disk: Disk;
  /** The saved copies that should get their names back. At most one for each node and segment. */
  readonly replicas: SavedReplica[] = [];

  /**
   * Accepts only the backups of segments that the metadata lists or shows to have expired. Any other directory stays
   * a finding. Example: `old-orders-r0-s0.bak` names an unknown topic, and may be the only copy of `orders-r0-s0`.
   *
   * @param names the directories on all nodes.
   */
  constructor(
    disk: Disk,
    names: Iterable<string>,
    snapshot: Snapshot | null,
    { segments, except }: ListOptions,
  ) {
    this.#disk = disk;
    if (!snapshot) return;
    let unlisted: UnlistedSegments | undefined;
    for (const name of names) {
      const segment = originalSegmentOf(name);
      if (segment === null || segments?.includes(segment) === false) continue;
      unlisted ??= new UnlistedSegments(snapshot);
      const isListed = snapshot.byName.has(segment);
      const kind = unlisted.classify(segment);
      if (!isListed && kind !== 'leftover' && kind !== 'older') continue;
      const id = parseSegmentName(segment);
      this.#originals.set(name, { segment, range: (id && unlisted.listedIn(rangeKey(id))) ?? [] });
      // A segment is left out only if every replica has the sealed size.
      if (isListed && !except?.has(segment)) this.#incomplete.set(segment, new Map());
    }
  }

  /** Extends a selection of segments to their saved copies. */
  including(options: ListOptions): ListOptions {
    const { segments } = options;
    return segments ? { ...options, segments: [...segments, ...this.#originals.keys()] } : options;
  }

  addSegment(
    compared: ComparedSegment,
    preview: RepairPreview,
    input: CopiesToCompare,
    readings: readonly CopyReading[],
  ): void {
    const { segment, copies } = compared;
    if (!this.#incomplete.has(segment)) return;
    if (isComplete(compared, preview)) this.#incomplete.delete(segment);
    else this.#incomplete.set(segment, copies);
    if (input.target.activeFrom === null) return;
    const replicas = input.copies.flatMap((copy, at) =>
      copy.isStray ? [] : this.#probed(copy, itemAt(readings, at)),
    );
    this.#active.set(segment, { target: input.target, replicas });
  }

  /** Returns `null` if the directories are not saved copies, or if a copy that may be needed is unreadable. */
  strayFilesIn(
    { segment: name, copies }: CopiesToCompare,
    readings: readonly CopyReading[],
  ): LocatedStrayFile[] | null {
    const original = this.#originals.get(name);
    if (!original) return null;
    const { segment, range } = original;
    if (readings.some(({ holding }) => startsLikeAnother(holding, segment, range))) return null;
    const replicas = this.#incomplete.get(segment);
    if (replicas && readings.some(({ holding }) => holding.status === 'unreadable')) return null;
    return copies.flatMap((copy, at) => {
      const { node, root, place } = copy;
      const reading = itemAt(readings, at);
      const { holding, shard = '', strayFiles = [] } = reading;
      // An old inventory does not record its log directory.
      const inventoried = root === null ? join(shard, name) : join(root, shard, name);
      const directory = place.kind === 'directory' ? place.path : inventoried;
      const corruptTailOffset = probeReading(node, reading).corruptTailOffset();
      const mayHaveRecords =
        replicas !== undefined && mayAddRecords({ node, ...reading, corruptTailOffset }, replicas);
      // Under the segment's name, a nested backup would no longer be found.
      if (mayHaveRecords && !strayFiles.some(({ path }) => basename(dirname(path)) === segment))
        this.#addIfReplica(segment, directory, this.#probed(copy, reading));
      const logs = holding.files
        .filter(({ size }) => size > 0)
        .map(({ baseOffset }) => ({
          path: join(directory, fileStem(baseOffset) + LOG_SUFFIX),
          mayHaveRecords,
        }));
      const others = strayFiles.map((file) =>
        replicas ? file : { ...file, mayHaveRecords: false },
      );
      return [...logs, ...others].map((file) => ({ node, segment, ...file }));
    });
  }

  #addIfReplica(segment: string, directory: string, saved: ProbedCopy): void {
    const { node } = saved;
    const active = this.#active.get(segment);
    if (!active || this.replicas.some((one) => one.node === node && one.segment === segment))
      return;
    const role = roleOfSavedCopy(saved, active.replicas, active.target);
    const hasLiveCopy = active.replicas.some(
      (one) => one.node === node && one.holding.status !== 'missing',
    );
    if (role !== 'donor')
      this.replicas.push({
        node,
        segment,
        directory,
        hasLiveCopy,
        mayBeExpired: role === 'unknown',
      });
  }

  /** The reading of a local copy has no timestamp. Its probe reads one on demand. */
  #probed({ node, place }: CopyToCompare, reading: CopyReading): ProbedCopy {
    const probe =
      place.kind === 'directory'
        ? probeCopy(this.#disk, node, place.path)
        : probeReading(node, reading);
    return { node, ...reading, probe };
  }
}
