/* Reports the files of a directory such as `orders-r0-s0.bak` as stray files of `orders-r0-s0`. */
import { join } from 'node:path';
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

  /**
   * Accepts only the backups of segments that the metadata lists or shows to have expired. Any other directory stays
   * a finding. Example: `old-orders-r0-s0.bak` names an unknown topic, and may be the only copy of `orders-r0-s0`.
   *
   * @param names the directories on all nodes.
   */
  constructor(
    names: Iterable<string>,
    snapshot: Snapshot | null,
    { segments, except }: ListOptions,
  ) {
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

  addSegment(compared: ComparedSegment, preview: RepairPreview): void {
    const { segment, copies } = compared;
    if (!this.#incomplete.has(segment)) return;
    if (isComplete(compared, preview)) this.#incomplete.delete(segment);
    else this.#incomplete.set(segment, copies);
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
    return copies.flatMap(({ node, root, place }, at) => {
      const reading = itemAt(readings, at);
      const { holding, shard = '', strayFiles = [] } = reading;
      // An old inventory does not record its log directory.
      const inventoried = root === null ? join(shard, name) : join(root, shard, name);
      const directory = place.kind === 'directory' ? place.path : inventoried;
      const mayHaveRecords =
        replicas !== undefined && mayAddRecords({ node, ...reading }, replicas);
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
}
