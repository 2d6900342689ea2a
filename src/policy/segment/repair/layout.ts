/*
 * Chooses the sources and the codec of a repaired file. The file stays within twice its original size, plus the size
 * of the records that it lacked.
 *
 * `format/batch/libzstd.ts` compresses with a bundled build at level 3, so every host writes the same bytes.
 * The file can exceed its size limit in two cases: the original was compressed far better than level 3 achieves, or
 * WebAssembly is unavailable (`node --jitless`), so that new batches are stored uncompressed.
 */
import { compareBigints } from '../../../basics/bigints.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import { LOG_SUFFIX, fileStem } from '../../../format/layout/names.js';
import { isDamage } from '../../../format/scan/tail.js';
import { filesInRange, type CopyRange } from '../assess/copy-range.js';
import {
  filesOf,
  ownerOf,
  sourceOf,
  segmentFormat,
  type NamedFile,
  isEmptyAndSealed,
} from '../model/outline.js';
import type { Catalogue, CatalogueFile } from '../frame-runs/catalogue.js';
import type { KnownSpan } from '../model/choice.js';
import type { FileRebuild, RepairFilePart } from '../model/rebuild.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import type { Holder, Version } from '../frame-runs/span.js';
import { tombstonesOfBatch, type BatchEncoding } from '../../../format/batch/pack.js';
import { tombstonesInCorruptBatches } from './reconstruct-batches.js';
import { endOfRecords, nextOffsetOf } from '../../common/file-offsets.js';
import { containsOffset, subtractFromRange, skipRanges } from '../../../basics/offset-ranges.js';
import { keptAcrossHoles, soundFilesAcrossHoles } from './files-across-holes.js';

/** An inclusive range of records copied from another source. */
export interface Taken {
  readonly from: string;
  readonly first: bigint;
  readonly last: bigint;
  readonly records: bigint;
}

export interface CopyLayout {
  readonly files: readonly FileRebuild[];
  readonly taken: readonly Taken[];
}

/** A span and its source. `holder` is `null` for reconstructed records and placeholders. */
interface Part {
  readonly span: KnownSpan<Version>;
  readonly holder: Holder | null;
}

/**
 * Plans the files of a repaired copy. Keeps the copy's file boundaries. Where the copy has no
 * files, uses the boundaries of the source that supplies the most records. Like healing, writes one file for each
 * stretch between declared holes, so no new file has corruption to declare.
 *
 * @param spans must cover the copy's range and be split at the base offsets of all copies' files.
 */
export function layOutCopy(
  catalogue: Catalogue,
  copy: CopyRange,
  spans: readonly KnownSpan<Version>[],
  bytesOf: FileBytes,
): CopyLayout {
  const suppliers = new Set(
    spans.flatMap(({ version }) => version.holders.map(({ run }) => run.file)),
  );
  const format = segmentFormat(
    catalogue,
    copy.source,
    catalogue.files.filter((_, file) => suppliers.has(file)),
  );
  const batches = format === 'batch' ? new BatchLayout(catalogue, bytesOf) : null;
  const parts = chooseHolders(catalogue, copy, spans, batches);
  const soundFiles = soundFilesAcrossHoles(catalogue, copy, spans);
  const bases = aroundFiles(boundaries(catalogue, copy, parts), soundFiles, copy);
  const ownFiles = new Map(
    filesOf(catalogue.files, copy.source).map((file) => [file.baseOffset, file]),
  );
  const files: FileRebuild[] = [];
  const taken: Taken[] = [];
  let at = 0;
  for (const [n, base] of bases.entries()) {
    const end = bases[n + 1] ?? copy.end;
    const from = at;
    while ((parts[at]?.span.end ?? end + 1n) <= end) at++;
    const fileParts = parts.slice(from, at);
    const isLast = n === bases.length - 1;
    const soundFile = soundFiles.find(({ baseOffset }) => baseOffset === base);
    const file = {
      ...planFile(catalogue, copy, base, fileParts, isLast, ownFiles.get(base)),
      ...(soundFile && keptAcrossHoles(soundFile)),
      format,
    };
    if (batches && !file.kept) {
      // A copy may end in the middle of its source's batch. The full batch replaces the partial one.
      const oneRun = copy.isActive ? fromOneRun(catalogue, fileParts) : null;
      const pieces = oneRun && !batches.isLarger(oneRun, file.pieces) ? oneRun : file.pieces;
      const fileSpans = fileParts.map(({ span }) => span);
      files.push(batches.encode({ ...file, pieces }, fileSpans, copy.source));
    } else files.push(file);
    if (!file.kept) for (const part of fileParts) addTaken(taken, catalogue, copy, part);
  }
  return { files, taken };
}

/**
 * Picks a source for each span: the copy itself if possible, otherwise as few others as possible.
 */
function chooseHolders(
  catalogue: Catalogue,
  { source }: CopyRange,
  spans: readonly KnownSpan<Version>[],
  batches: BatchLayout | null,
): Part[] {
  const supplierOf = ({ run }: Holder): number => sourceOf(catalogue, run);
  let lastSupplier: Holder | null = null;
  return spans.flatMap((span): Part[] => {
    const { holders, made } = span.version;
    if (made) return [{ span, holder: null }];
    const last = lastSupplier;
    const ownHolders = holders.filter((one) => supplierOf(one) === source);
    const others = batches && ownHolders.length === 0 ? batches.bestHolders(span) : holders;
    const holder: Holder | undefined =
      latest(ownHolders.filter(({ run }) => run.chain)) ??
      latest(ownHolders) ??
      others.find((one) => one.run === last?.run) ??
      others.find((one) => last !== null && supplierOf(one) === supplierOf(last)) ??
      others.find((one) => one.run.chain) ??
      others[0];
    if (!holder) return [];
    if (supplierOf(holder) !== source) lastSupplier = holder;
    return [{ span, holder }];
  });
}

/** If files overlap, the shared records belong in the later file. */
function latest(holders: readonly Holder[]): Holder | undefined {
  // A copy's files are numbered in the order of their offsets.
  return holders.toSorted((a, b) => b.run.file - a.run.file)[0];
}

/** The base offsets of the repaired copy's files, ascending. */
function boundaries(catalogue: Catalogue, copy: CopyRange, parts: readonly Part[]): bigint[] {
  const { start, end, holes } = copy;
  const stretches = subtractFromRange({ first: start, last: end - 1n }, holes);
  const bases = new Set(stretches.map(({ first }) => first));
  const ownFiles = filesInRange(catalogue.files, copy);
  for (const { baseOffset } of ownFiles) bases.add(baseOffset);
  const sealedEnd = copy.isActive ? endOfSealed(ownFiles) : null;
  // An out-of-sequence frame can put this offset inside a span. A file named after the offset would
  // then start with the wrong record.
  if (sealedEnd !== null && parts.some(({ span }) => span.first === sealedEnd))
    bases.add(sealedEnd);
  const helper = mainSupplier(catalogue, copy, parts);
  let next = 0;
  for (const { baseOffset } of filesOf(catalogue.files, helper)) {
    if (baseOffset <= start || baseOffset >= end) continue;
    while ((ownFiles[next]?.baseOffset ?? end) <= baseOffset) next++;
    const fileBefore = ownFiles[next - 1];
    // A corrupt file extends to the next file's base offset, so do not split it.
    const isFree =
      !fileBefore ||
      (fileBefore.verdict !== 'torn' &&
        fileBefore.verdict !== 'rot' &&
        endOfRecords(fileBefore) <= baseOffset);
    if (isFree) bases.add(baseOffset);
  }

  const outsideHoles = [...bases].filter((base) => !containsOffset(holes, base));
  return outsideHoles.length > 0 ? outsideHoles.sort(compareBigints) : [start];
}

/** Adjusts the base offsets, so that the given files keep exactly their offsets. */
function aroundFiles(bases: bigint[], kept: readonly NamedFile[], copy: CopyRange): bigint[] {
  const extents = kept.map((file) => ({ first: file.baseOffset, last: nextOffsetOf(file) - 1n }));
  const following = extents
    .map(({ last }) => skipRanges(copy.holes, last + 1n))
    .filter((base) => base < copy.end);
  const others = [...bases, ...following].filter((base) => !containsOffset(extents, base));
  return [...new Set([...others, ...extents.map(({ first }) => first)])].sort(compareBigints);
}

/** The end of the last file, if it is sealed and intact. A node starts a new file there. */
function endOfSealed(ownFiles: readonly NamedFile[]): bigint | null {
  const last = ownFiles.at(-1);
  if (last?.sealed !== true || isDamage(last.verdict)) return null;
  return endOfRecords(last);
}

/** The other source that most of the records come from. */
function mainSupplier(
  catalogue: Catalogue,
  { source }: CopyRange,
  parts: readonly Part[],
): number | null {
  const shares = [...Map.groupBy(parts, ({ holder }) => holder && sourceOf(catalogue, holder.run))]
    .filter(([giver]) => giver !== null && giver !== source)
    .map(([giver, share]) => ({
      giver,
      records: sumOf(share, ({ span }) => Number(span.end - span.first)),
    }));
  return shares.sort((a, b) => b.records - a.records)[0]?.giver ?? null;
}

function planFile(
  catalogue: Catalogue,
  copy: CopyRange,
  base: bigint,
  parts: readonly Part[],
  isLast: boolean,
  ownFile: CatalogueFile | undefined,
): Omit<FileRebuild, 'format'> {
  const pieces: RepairFilePart[] = [];
  let bytes = 0;
  let records = 0;
  for (const { span, holder } of parts) {
    addPiece(pieces, catalogue, span, holder);
    bytes += span.version.bytes;
    records += Number(span.end - span.first);
  }
  const name = fileStem(base) + LOG_SUFFIX;
  const file = { name, baseOffset: base, bytes, records, pieces };
  // A single range from the start of the existing file is that file's valid prefix.
  const [piece] = pieces;
  const isOwn =
    ownFile !== undefined &&
    (pieces.length === 0 ||
      (pieces.length === 1 &&
        piece?.kind === 'range' &&
        piece.path === ownFile.path &&
        piece.position === 0));
  const badIndex = ownFile?.badIndex === true;
  const isUnchanged = isOwn && ownFile.validBytes === bytes && ownFile.sizeBytes === bytes;
  // Replacing an empty sealed file removes its marker, so that every release can append to it.
  const kept =
    isUnchanged && !(isLast && copy.isActive && !copy.fence && isEmptyAndSealed(ownFile));
  // A node appends to the last file of an unfenced log, unless the file was already sealed.
  const isSealed = ownFile?.sealed === true && (kept || !copy.isActive);
  const sealed = !isLast || copy.fence || isSealed;
  return { ...file, sealed, badIndex, kept };
}

/** Takes all parts from a single run; `null` if the last part's run does not cover them. */
function fromOneRun(catalogue: Catalogue, parts: readonly Part[]): RepairFilePart[] | null {
  const run = parts.at(-1)?.holder?.run;
  const pieces: RepairFilePart[] = [];
  for (const { span } of parts) {
    const holder = span.version.holders.find((one) => one.run === run);
    if (!holder) return null;
    addPiece(pieces, catalogue, span, holder);
  }
  return pieces;
}

function addPiece(
  pieces: RepairFilePart[],
  { files }: Catalogue,
  { first, end, version: { bytes, made } }: KnownSpan<Version>,
  holder: Holder | null,
): void {
  const records = Number(end - first);
  if (made?.kind === 'filled') pieces.push(made);
  else if (made)
    pieces.push({
      kind: made.isBatch ? 'batch' : 'bytes',
      bytes: made.frame,
      firstOffset: first,
      records,
    });
  if (!holder) return;
  const { run, position } = holder;
  const path = itemAt(files, run.file).path;
  const last = pieces.at(-1);
  if (last?.kind === 'range' && last.path === path && last.position + last.bytes === position) {
    const sizes = { bytes: last.bytes + bytes, records: last.records + records };
    pieces[pieces.length - 1] = { ...last, ...sizes };
    return;
  }
  pieces.push({ kind: 'range', path, position, bytes, firstOffset: first, records });
}

function addTaken(
  taken: Taken[],
  catalogue: Catalogue,
  { source }: CopyRange,
  { span, holder }: Part,
): void {
  if (!holder || sourceOf(catalogue, holder.run) === source) return;
  const from = ownerOf(catalogue, holder.run).name;
  const last = taken.at(-1);
  if (last?.from === from && last.last + 1n === span.first) taken.pop();
  const first = last?.from === from && last.last + 1n === span.first ? last.first : span.first;
  taken.push({ from, first, last: span.end - 1n, records: span.end - first });
}

/* Decides how a repaired batch file is stored: from which replicas, with which codec and flags. */

/** Batches from other sources are recompressed if the file would grow by more than this factor. */
const MAX_GROWTH = 1.5;
/** The default source is kept unless its batches are this many times larger than another's. */
const SIGNIFICANT = 1.25;

type Span = KnownSpan<Version>;

class BatchLayout {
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
