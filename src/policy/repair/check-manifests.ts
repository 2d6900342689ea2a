/* Compares the chosen records with the hashes in the manifests of sealed files. */
import { framesOfBatch, packBatches } from '../../format/batch/pack.js';
import { readBatchHead } from '../../format/batch/batch-head.js';
import { memorySource, readBytes } from '../../format/scan/byte-source.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import { isDamage } from '../../format/scan/tail.js';
import { mergeRanges, subtractRanges, type OffsetRange } from '../common/offset-ranges.js';
import { isUnprovenSpan, offsetsOf, type ChosenSpan, type KnownSpan } from '../model/choice.js';
import type { ManifestVerdicts } from '../model/evidence.js';
import type { Catalogue } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import { cursorAt } from '../runs/span-records.js';
import type { Version } from '../runs/span.js';

/** @param spans must be split at the base offset and the end of every file. */
export function checkManifests(
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): ManifestVerdicts {
  const confirmed: OffsetRange[] = [];
  const refuted: OffsetRange[] = [];
  for (const [number, { manifest, baseOffset, verdict }] of catalogue.files.entries()) {
    if (!manifest || baseOffset === null) continue;
    const end = baseOffset + manifest.records;
    const parts = spans.filter((span) => span.first >= baseOffset && span.first < end);
    const knownSpans = parts.filter((span) => span.kind === 'known');
    if (
      knownSpans.length === 0 ||
      knownSpans.length < parts.length ||
      knownSpans.some(({ version }) => version.isFilled)
    )
      continue;
    const isOwn = knownSpans.every(({ version }) =>
      version.holders.some(({ run }) => run.file === number && run.firstOffset === baseOffset),
    );
    const unproven = knownSpans.filter((span) => isUnprovenSpan(catalogue, span));
    if (isOwn && !isDamage(verdict)) {
      (manifest.isChanged ? refuted : confirmed).push(...offsetsOf(knownSpans));
    } else if (
      unproven.length > 0 &&
      knownSpans[0]?.first === baseOffset &&
      knownSpans.at(-1)?.end === end
    ) {
      if (hashOf(knownSpans, manifest.isBatch, bytesOf) === manifest.hash)
        confirmed.push(...offsetsOf(knownSpans));
      // The hash of batches also covers tombstone flags, which record frames lack.
      else if (!manifest.isBatch) refuted.push(...offsetsOf(unproven));
    }
  }
  return {
    confirmed: mergeRanges(confirmed),
    refuted: subtractRanges(mergeRanges(refuted), mergeRanges(confirmed)),
  };
}

function hashOf(
  spans: readonly KnownSpan<Version>[],
  isBatch: boolean,
  bytesOf: FileBytes,
): number {
  const content = new FileContent();
  const frames = framesOf(spans, bytesOf);
  if (isBatch) {
    for (const batch of packBatches(frames)) {
      const head = readBatchHead(memorySource(batch), 0);
      if (head) content.addBatch(head);
    }
  } else for (const frame of frames) content.addFrames(frame);
  return content.hash;
}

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
