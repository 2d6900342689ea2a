/* Decides how a repaired batch file is stored: from which replicas, with which codec and flags. */
import { itemAt, sumOf } from '../../basics/lists.js';
import { tombstonesOfBatch, type BatchEncoding } from '../../format/batch/pack.js';
import type { KnownSpan } from '../model/choice.js';
import type { RepairFilePart, FileRebuild } from '../model/rebuild.js';
import type { Catalogue, CatalogueFile } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import type { Holder, Version } from '../runs/span.js';
import { tombstonesInCorruptBatches } from './reconstruct-batches.js';

/** Batches from other sources are recompressed if the file would grow by more than this factor. */
const MAX_GROWTH = 1.5;
/** The default source is kept unless its batches are this many times larger than another's. */
const SIGNIFICANT = 1.25;

type Span = KnownSpan<Version>;

export class BatchLayout {
  readonly #catalogue: Catalogue;
  readonly #numbers: ReadonlyMap<string, number>;
  readonly #bytesOf: FileBytes;

  constructor(catalogue: Catalogue, bytesOf: FileBytes) {
    this.#catalogue = catalogue;
    this.#numbers = new Map(catalogue.files.map(({ path }, number) => [path, number]));
    this.#bytesOf = bytesOf;
  }

  /** The best holders of a span: those with the most tombstone flags, then the smallest batches. */
  bestHolders(span: Span): readonly Holder[] {
    const { holders, bytes } = span.version;
    if (holders.length < 2) return holders;
    const offers = holders.map((holder) => {
      const extent = this.#bytesOf(holder.run.file).batches?.()?.measure(holder.position, bytes);
      // A batch that must be split cannot be copied unchanged.
      const cost = extent ? extent.storedBytes * (extent.isAligned ? 1 : MAX_GROWTH) : bytes;
      return { holder, cost, flags: this.#tombstones(span, holder).length };
    });
    const mostFlags = Math.max(...offers.map(({ flags }) => flags));
    const flagged = offers.filter(({ flags }) => flags === mostFlags);
    const leastCost = Math.min(...flagged.map(({ cost }) => cost));
    return flagged
      .filter(({ cost }) => cost <= leastCost * SIGNIFICANT)
      .map(({ holder }) => holder);
  }

  /** Whether `pieces` need more than `SIGNIFICANT` times the disk space of `others`. */
  isLarger(pieces: readonly RepairFilePart[], others: readonly RepairFilePart[]): boolean {
    return this.#storedBytes(pieces) > SIGNIFICANT * this.#storedBytes(others);
  }

  /**
   * Completes the plan of a batch file that is rewritten.
   *
   * @param source the copy that is repaired; `null` if it is missing.
   */
  encode(file: FileRebuild, spans: readonly Span[], source: number | null): FileRebuild {
    const ownFiles = this.#catalogue.files.filter((one) => one.source === source);
    const ownFile = ownFiles.find(({ baseOffset }) => baseOffset === file.baseOffset);
    const totals = (ownFile ? [ownFile] : ownFiles).flatMap((one) => this.#view(one)?.totals ?? []);
    const logicalBytes = sumOf(totals, (total) => total.logicalBytes);
    // A copy that lacks records is expected to store them as densely as the records that it has.
    const expectedBytes = Math.max(
      ownFile ? ownFile.storedBytes : 0,
      logicalBytes > 0 ? (file.bytes * sumOf(totals, (total) => total.bytes)) / logicalBytes : 0,
    );
    const copiedBytes = this.#storedBytes(file.pieces);
    const isOversized = expectedBytes > 0 && copiedBytes > MAX_GROWTH * expectedBytes;
    const encoding: BatchEncoding = {
      codec: isOversized || totals.some(({ isCompressed }) => isCompressed) ? 'zstd' : 'none',
      tombstones: [
        ...spans.flatMap((span) => this.#allTombstones(span)),
        ...tombstonesInCorruptBatches(spans, this.#catalogue, this.#bytesOf),
      ],
    };
    const ownPaths = new Set(ownFiles.map(({ path }) => path));
    const pieces = file.pieces.map((piece) =>
      isOversized && piece.kind === 'range' && !ownPaths.has(piece.path)
        ? { ...piece, isRepacked: true }
        : piece,
    );
    const storedBytes = Math.ceil(
      isOversized ? Math.min(copiedBytes, 2 * expectedBytes) : copiedBytes,
    );
    return { ...file, pieces, encoding, storedBytes };
  }

  /** The offsets that any source marks as tombstones. A catch-up drops the flags. */
  #allTombstones(span: Span): bigint[] {
    const { holders, made } = span.version;
    if (made && made.kind !== 'filled' && made.isBatch)
      return tombstonesOfBatch(made.frame, span.first, Number(span.end - span.first));
    return [...new Set(holders.flatMap((holder) => this.#tombstones(span, holder)))];
  }

  #tombstones({ first, end }: Span, { run, position }: Holder): bigint[] {
    return this.#bytesOf(run.file).batches?.()?.tombstones(position, first, end) ?? [];
  }

  /** Estimates the size of pieces that are not recompressed. */
  #storedBytes(pieces: readonly RepairFilePart[]): number {
    return sumOf(pieces, (piece) => {
      if (piece.kind !== 'range') return piece.kind === 'filled' ? piece.bytes : piece.bytes.length;
      return this.#view(piece)?.measure(piece.position, piece.bytes).storedBytes ?? piece.bytes;
    });
  }

  #view({ path }: Pick<CatalogueFile, 'path'>) {
    const number = this.#numbers.get(path);
    if (number === undefined || itemAt(this.#catalogue.files, number).format !== 'batch')
      return null;
    return this.#bytesOf(number).batches?.() ?? null;
  }
}
