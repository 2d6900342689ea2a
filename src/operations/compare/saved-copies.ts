/* Reports the files of a directory such as `orders-r0-s0.bak` as stray files of `orders-r0-s0`. */
import { basename, dirname, join } from 'node:path';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { SegmentTarget } from '../../policy/segment/model/assessment-request.js';
import type { ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import { isCorrupt, type CopyHolding } from '../../policy/segment/model/copy-holding.js';
import type { LocatedStrayFile } from '../../policy/segment/model/stray-file.js';
import type { RepairPreview } from '../../policy/segment/assess/repair-preview.js';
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
import {
  mayAddRecords,
  isComplete,
  startsLikeAnother,
  strayFilesOf,
  type SavedCopy,
} from '../../policy/segment/assess/stray-files.js';
import { removedTailOf, tailMayAddRecords } from '../../policy/segment/assess/saved-tails.js';
import {
  hasReplacedRecords,
  offsetsToCompare,
  type ComparedSavedCopy,
} from '../../policy/advice/steps/sealed-backups.js';
import type { CopiesToCompare } from './compare-copies.js';
import type { Disk } from '../../disk/disk.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { probeReading } from '../../engine/reading/probe-reading.js';
import {
  savedReplicasOf,
  type CopiesOfSegment,
  type SavedReplica,
} from '../../policy/segment/assess/saved-replicas.js';
import { pathOfCopy, type CopyToCompare } from './copy-location.js';

interface Original {
  readonly segment: string;
  /** The listed segments in the same range. */
  readonly range: readonly ListedSegment[];
}

interface LiveCopies {
  readonly segment: ComparedSegment;
  /** By node. */
  readonly readings: ReadonlyMap<string, CopyReading>;
  readonly copies: readonly CopyToCompare[];
  readonly repairPreview: RepairPreview;
}

interface CompleteSegment extends Pick<CopiesOfSegment, 'target' | 'replicas'> {
  /** See `offsetsToCompare`. */
  readonly offsets: readonly OffsetRange[];
}

/** Relies on the order of a comparison: every segment is read before any saved copy. */
export class SavedCopies {
  /** Maps the name of each saved copy to its original segment. */
  readonly #originals = new Map<string, Original>();
  /** The original segments. A complete sealed segment moves to `#complete`, and one that was not read is `null`. */
  readonly #incomplete = new Map<string, CopiesOfSegment | null>();
  readonly #complete = new Map<string, CompleteSegment>();
  readonly #disk: Disk;
  readonly #snapshot: Snapshot | null;
  readonly #running: readonly string[];
  /** By segment, the nodes whose live copy does not show where the segment ended. */
  readonly #unknownEnds = new Map<string, Set<string>>();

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
    { segments, except, running = [] }: ListOptions,
  ) {
    this.#disk = disk;
    this.#snapshot = snapshot;
    this.#running = running;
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
      if (isListed && !except?.has(segment)) this.#incomplete.set(segment, null);
    }
  }

  /** Extends a selection of segments to their saved copies. */
  including(options: ListOptions): ListOptions {
    const { segments } = options;
    return segments ? { ...options, segments: [...segments, ...this.#originals.keys()] } : options;
  }

  /** Remembers a segment for its saved copies. Returns the stray files in its live copies. */
  addSegment(
    { segment: compared, readings, copies, repairPreview }: LiveCopies,
    target: SegmentTarget,
  ): LocatedStrayFile[] {
    const { segment } = compared;
    const offsets = isComplete(compared, repairPreview)
      ? offsetsToCompare(segment, target, repairPreview, this.#snapshot)
      : null;
    if (this.#incomplete.has(segment)) {
      const replicas = copies.flatMap((copy) => {
        const reading = readings.get(copy.node);
        return copy.isStray || !reading ? [] : this.#probed(segment, copy, reading);
      });
      if (offsets) {
        this.#incomplete.delete(segment);
        this.#complete.set(segment, { target, replicas, offsets });
      } else this.#incomplete.set(segment, { target, replicas, saved: [] });
    }
    return strayFilesOf(segment, readings, offsets);
  }

  /** The saved copies that should get their names back. */
  get replicas(): SavedReplica[] {
    return [...this.#incomplete].flatMap(([name, copies]) =>
      copies ? savedReplicasOf(name, copies) : [],
    );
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
    const isIncomplete = this.#incomplete.has(segment);
    if (isIncomplete && readings.some(({ holding }) => holding.status === 'unreadable'))
      return null;
    const live = this.#incomplete.get(segment);
    const replicas = new Map(live?.replicas.map(({ node, holding }) => [node, holding]));
    const probed = copies.map((copy, at) => this.#probed(name, copy, itemAt(readings, at)));
    const unknownEndCount = this.#countUnknownEnds(segment, replicas, probed);
    const isPrimaryServing = this.#running.some((node) => node === live?.target.primary);
    return probed.flatMap((saved) => {
      const { node, directory, holding, strayFiles = [] } = saved;
      const target = live?.target ?? { seal: null };
      const mayHaveRecords = isIncomplete
        ? mayAddRecords(saved, replicas) ||
          tailMayAddRecords(saved, { replicas, target, unknownEndCount, isPrimaryServing })
        : this.#hasReplacedRecords(segment, saved);
      const hasNestedCopy = strayFiles.some(({ path }) => basename(dirname(path)) === segment);
      if (mayHaveRecords) live?.saved.push({ ...saved, hasNestedCopy });
      const logs = holding.files
        .filter(({ size }) => size > 0)
        .map(({ baseOffset }) => ({
          path: join(directory, fileStem(baseOffset) + LOG_SUFFIX),
          mayHaveRecords,
        }));
      const others = strayFiles.map((file) =>
        isIncomplete || mayHaveRecords ? file : { ...file, mayHaveRecords: false },
      );
      return [...logs, ...others].map((file) => ({ node, segment, ...file }));
    });
  }

  #hasReplacedRecords(segment: string, saved: ComparedSavedCopy): boolean {
    const complete = this.#complete.get(segment);
    if (!complete || !saved.replacedOffsets) return false;
    const { target, replicas, offsets } = complete;
    const [firstTimestamp = null] = replicas.flatMap(({ probe }) => probe.firstTimestamp() ?? []);
    // The target of a plain comparison lacks the deleted segments.
    const earlier = this.#snapshot?.deleted?.get(segment) ?? [];
    const startedAt = target.openedAt ?? firstTimestamp;
    return hasReplacedRecords(saved, offsets, { ...target, earlier }, startedAt);
  }

  /** Includes the saved copies of earlier calls, because each node may have its own suffix. */
  #countUnknownEnds(
    segment: string,
    replicas: ReadonlyMap<string, CopyHolding>,
    saved: readonly SavedCopy[],
  ): number {
    const nodes = this.#unknownEnds.get(segment) ?? new Set();
    for (const [node, live] of replicas) {
      const wasCut = saved.some((one) => one.node === node && removedTailOf(one));
      if (wasCut || live.files.length === 0 || isCorrupt(live)) nodes.add(node);
    }
    if (nodes.size > 0) this.#unknownEnds.set(segment, nodes);
    return nodes.size;
  }

  #probed(name: string, copy: CopyToCompare, reading: CopyReading) {
    const { node, place } = copy;
    const directory = pathOfCopy(name, copy, reading);
    // The reading of a local copy has no timestamp.
    const probe =
      place.kind === 'directory'
        ? probeCopy(this.#disk, node, place.path)
        : probeReading(node, reading);
    return { node, directory, ...reading, probe };
  }
}
