import type { ByteSource } from '../scan/byte-source.js';
import {
  DEFAULT_INDEX_INTERVAL,
  SIDECAR_ENTRY_BYTES,
  decodeSidecar,
  verifySidecar,
  type SidecarBuilder,
  type SidecarEntry,
} from './sidecar.js';

/**
 * The state of a sidecar index. Stricter than the server's verification.
 *
 * - `ok`: identical to the index that the server would build with some interval
 * - `bad`: fails verification, or the entries are not ascending
 * - `stale`: all entries are correct, but the entry for the first frame (`first`) or for later
 *   frames (`interval`) is missing
 */
export type SidecarAssessment =
  | { readonly status: 'ok'; readonly entries: number }
  | {
      readonly status: 'bad';
      readonly entries: number | null;
      readonly detail: 'trailing_bytes' | 'entry' | 'order';
      readonly position: bigint;
    }
  | {
      readonly status: 'stale';
      readonly entries: number;
      readonly detail: 'first' | 'interval';
    };

/**
 * Infers the interval that an index was built with. Entries are at least one interval apart, so if
 * any interval reproduces the index, the smallest distance between entries does too. A single entry
 * yields `Infinity`.
 */
export function intervalOf(sidecar: Uint8Array): number {
  let minDistance = Infinity;
  let entries = 0;
  let last: SidecarEntry | null = null;
  for (const entry of decodeSidecar(sidecar)) {
    if (last) minDistance = Math.min(minDistance, Number(entry.position - last.position));
    last = entry;
    entries++;
  }
  return entries === 0 || minDistance < 1 ? DEFAULT_INDEX_INTERVAL : minDistance;
}

/**
 * Assesses the index of a file whose tail is clean or blank.
 * @param rebuilt the index rebuilt from the file with `intervalOf(sidecar)`.
 * @param validBytes end of the last valid frame.
 */
export function assessSidecar(
  sidecar: Uint8Array,
  rebuilt: SidecarBuilder,
  source: ByteSource,
  validBytes: number,
): SidecarAssessment {
  const { entries } = rebuilt;
  if (rebuilt.hasBytes(sidecar)) return { status: 'ok', entries };
  const verdict = verifySidecar(sidecar, source, validBytes);
  if (verdict.status === 'bad') return verdict;
  const ownEntries = verdict.entries;
  const position = firstOutOfOrder(sidecar);
  if (position !== null) return { status: 'bad', entries: ownEntries, detail: 'order', position };
  // The first frame is at position 0 and is always indexed.
  const hasFirst = [...decodeSidecar(sidecar.subarray(0, SIDECAR_ENTRY_BYTES))][0]?.position === 0n;
  return { status: 'stale', entries: ownEntries, detail: hasFirst ? 'interval' : 'first' };
}

/** Returns the position stored in the first entry that is not greater than its predecessor. */
function firstOutOfOrder(sidecar: Uint8Array): bigint | null {
  let last: SidecarEntry | null = null;
  for (const entry of decodeSidecar(sidecar)) {
    if (last && (entry.position <= last.position || entry.offset <= last.offset)) {
      return entry.position;
    }
    last = entry;
  }
  return null;
}
