/*
 * Compares local copies without hashing them. Reading in lockstep shows which copies are identical,
 * and copies whose records differ in total size cannot have the same records.
 */
import { sumOf } from '../../basics/lists.js';
import { matchesLogGlob } from '../../format/layout/names.js';
import { hasInvalidFrames } from '../../policy/model/copy-holding.js';
import type { CachedListing } from '../../engine/copies/copy-files.js';
import type { ReadCopy } from '../../engine/reading/read-copies.js';

/** Whether the listings allow the copies to be identical, so that labels are likely to suffice. */
export function mayBeIdentical(listings: readonly (CachedListing | null)[]): boolean {
  const layouts = listings.flatMap((listing) => {
    const names = listing?.entries.map(({ name }) => name).filter(matchesLogGlob) ?? [];
    return listing && names.length > 0 ? `${listing.bytes} ${names.sort().join()}` : [];
  });
  return new Set(layouts).size <= 1;
}

/**
 * Labels the copies of a segment. Readable copies with the same label have identical log files, and
 * those with different labels have different records.
 *
 * @returns `null` if only digests can tell whether two copies have the same records.
 */
export function labelCopies(copies: readonly ReadCopy[]): string[] | null {
  const originals: ReadCopy[] = [];
  const labels: string[] = [];
  for (const copy of copies) {
    if (copy.failures.length > 0 || copy.files.length === 0) {
      labels.push('none');
      continue;
    }
    let index = originals.findIndex((original) => areIdentical(original, copy));
    if (index < 0) {
      if (!originals.every((original) => mustDiffer(original, copy))) return null;
      index = originals.push(copy) - 1;
    }
    labels.push(`copy${index}`);
  }
  return labels;
}

/** Identical files share one scan result. */
function areIdentical(a: ReadCopy, b: ReadCopy): boolean {
  return (
    a.files.length === b.files.length &&
    a.files.every(({ scanned }, at) => scanned === b.files[at]?.scanned)
  );
}

function mustDiffer(a: ReadCopy, b: ReadCopy): boolean {
  // The size includes undecodable batches, which a digest omits.
  if ([...a.files, ...b.files].some(({ scanned }) => hasInvalidFrames(scanned))) return false;
  return recordBytes(a) !== recordBytes(b);
}

function recordBytes({ files }: ReadCopy): number {
  return sumOf(files, ({ scanned }) => scanned.logicalBytes);
}
