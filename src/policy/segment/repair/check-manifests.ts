/* Compares the chosen records with the hashes in the manifests of sealed files. */
import { framesOfBatch, packBatches } from '../../../format/batch/pack.js';
import { readBatchHead } from '../../../format/batch/batch-head.js';
import { memorySource, readBytes } from '../../../format/scan/byte-source.js';
import { FileContent } from '../../../format/sidecar/file-content.js';
import { isDamage } from '../../../format/scan/tail.js';
import { mergeRanges, subtractRanges } from '../../../basics/offset-ranges.js';
import { isUnprovenSpan, offsetsOf, type ChosenSpan, type KnownSpan } from '../model/choice.js';
import type { ManifestVerdicts } from '../model/evidence.js';
import type { Catalogue, CatalogueFile } from '../frame-runs/catalogue.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import { cursorAt } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';
import { declaresHoles } from '../../../format/sidecar/file-manifest.js';

/** A sealed file that has an intact manifest. */
interface SealedFile {
  /** Index into `Catalogue.files`. */
  readonly index: number;
  readonly baseOffset: bigint;
  /** The offset after the last record that the manifest counts. */
  readonly endOffset: bigint;
  readonly manifest: NonNullable<CatalogueFile['manifest']>;
  readonly isCorrupt: boolean;
}

const NO_VERDICT: ManifestVerdicts = { confirmed: [], refuted: [] };

/**
 * Finds the offsets whose chosen records a manifest confirms or refutes. Reads records only if a run is
 * unproven: found after corruption, with nothing to show that it belongs to this log.
 * If the manifests of two copies disagree, the confirmation wins.
 *
 * @param spans must be split at the base offset and the end of every file.
 */
export function checkManifests(
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): ManifestVerdicts {
  const verdicts = sealedFilesOf(catalogue).map((file) =>
    checkFile(file, spans, catalogue, bytesOf),
  );

  const confirmed = mergeRanges(verdicts.flatMap((verdict) => verdict.confirmed));
  const refuted = mergeRanges(verdicts.flatMap((verdict) => verdict.refuted));
  return { confirmed, refuted: subtractRanges(refuted, confirmed) };
}

function sealedFilesOf({ files }: Catalogue): SealedFile[] {
  return files.flatMap(({ manifest, baseOffset, verdict }, index) => {
    // The count in a manifest with holes gives no offset.
    if (!manifest || declaresHoles(manifest) || baseOffset === null) return [];
    const endOffset = baseOffset + manifest.records;
    return { index, baseOffset, endOffset, manifest, isCorrupt: isDamage(verdict) };
  });
}

/** Compares one manifest with the records that were chosen for its offsets, from any source. */
function checkFile(
  file: SealedFile,
  allSpans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): ManifestVerdicts {
  const { baseOffset, endOffset, manifest } = file;
  const spans = allSpans.filter(({ first }) => first >= baseOffset && first < endOffset);

  // One hash covers the whole file, so a missing record or an unresolved conflict leaves nothing to compare.
  if (!spans.every((span) => span.kind === 'known')) return NO_VERDICT;
  // A placeholder stands for a lost record, so a mismatch would say nothing about the other records.
  if (spans.some(({ version }) => version.isFilled)) return NO_VERDICT;

  // The chosen records are those of the intact file itself, which the scan has already hashed. Another hash refutes
  // them only if the file has the size in its manifest. A file of any other size is trusted for its intact frames.
  if (!file.isCorrupt && spans.every((span) => isInFirstRun(span, file))) {
    if (manifest.isChanged) return { confirmed: [], refuted: offsetsOf(spans) };
    return { confirmed: offsetsOf(spans), refuted: [] };
  }

  return checkUnprovenRecords(file, spans, catalogue, bytesOf);
}

/** Hashes the chosen records of a file, if the hash can confirm or refute an unproven run among them. */
function checkUnprovenRecords(
  { baseOffset, endOffset, manifest }: SealedFile,
  spans: readonly KnownSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): ManifestVerdicts {
  // Hashing reads the records again, and proven records need no confirmation.
  const unproven = spans.filter((span) => isUnprovenSpan(catalogue, span));
  if (unproven.length === 0) return NO_VERDICT;
  // The hash covers the whole file, so skip a partial range. Example: the manifest counts 100 records, and the segment is sealed at 90.
  if (spans[0]?.first !== baseOffset || spans.at(-1)?.end !== endOffset) return NO_VERDICT;

  const hash = manifest.isBatch ? hashAsBatches(spans, bytesOf) : hashAsRecords(spans, bytesOf);
  if (hash === manifest.hash) return { confirmed: offsetsOf(spans), refuted: [] };
  // The hash of batches also covers tombstone flags, which record frames lack. The right records can therefore mismatch.
  if (manifest.isBatch) return NO_VERDICT;
  // The hash does not show which record differs, so only the records without other proof are refuted.
  return { confirmed: [], refuted: offsetsOf(unproven) };
}

/** Whether the file has the chosen records of a span in a run that starts at its base offset. */
function isInFirstRun({ version }: KnownSpan<Version>, { index, baseOffset }: SealedFile): boolean {
  return version.holders.some(({ run }) => run.file === index && run.firstOffset === baseOffset);
}

function hashAsRecords(spans: readonly KnownSpan<Version>[], bytesOf: FileBytes): number {
  const content = new FileContent();
  for (const frames of framesOf(spans, bytesOf)) content.addFrames(frames);
  return content.hash;
}

function hashAsBatches(spans: readonly KnownSpan<Version>[], bytesOf: FileBytes): number {
  const content = new FileContent();
  for (const batch of packBatches(framesOf(spans, bytesOf))) {
    const head = readBatchHead(memorySource(batch), 0);
    if (head) content.addBatch(head);
  }
  return content.hash;
}

/** Yields the chosen records as record frames. A span is either reconstructed (`made`) or stored in a file. */
function* framesOf(
  spans: readonly KnownSpan<Version>[],
  bytesOf: FileBytes,
): Generator<Uint8Array> {
  for (const { first, end, version } of spans) {
    const { made } = version;
    if (made && made.kind !== 'filled')
      yield made.isBatch ? framesOfBatch(made.frame, first, Number(end - first)) : made.frame;

    const cursor = cursorAt(version, first, bytesOf);
    for (let offset = first; cursor && offset < end; offset++) {
      cursor.seekOffset(offset);
      yield readBytes(cursor.source, cursor.position, cursor.frameBytes());
    }
  }
}
