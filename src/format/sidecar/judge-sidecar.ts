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
 * What a sidecar is worth, by more than verification looks at:
 *
 * - `ok`: it is what a node makes of these frames, with one interval or another
 * - `bad`: verification refuses it, or its entries do not ascend
 * - `stale`: each entry is right, and it is not what any interval makes of the file: it lacks the `first` frame,
 *   or others between or behind its entries (`interval`)
 */
export type SidecarJudgement =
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
 * The interval that made a sidecar, if any did: an entry is followed by the first frame that starts an interval
 * behind it, so every interval that makes these entries is at most the least distance of two, and that one makes
 * them too. Any that is larger than the file makes a single entry.
 */
export function intervalOf(sidecar: Uint8Array): number {
  let least = Infinity;
  let entries = 0;
  let last: SidecarEntry | null = null;
  for (const entry of decodeSidecar(sidecar)) {
    if (last) least = Math.min(least, Number(entry.position - last.position));
    last = entry;
    entries++;
  }
  return entries === 0 || least < 1 ? DEFAULT_INDEX_INTERVAL : least;
}

/**
 * Judges the sidecar of a file whose frames were found clean or blank.
 *
 * @param rebuilt made of these frames with the sidecar's own interval (`intervalOf`).
 * @param validBytes where the last good frame of `source` ends.
 */
export function judgeSidecar(
  sidecar: Uint8Array,
  rebuilt: SidecarBuilder,
  source: ByteSource,
  validBytes: number,
): SidecarJudgement {
  const { entries } = rebuilt;
  if (rebuilt.hasBytes(sidecar)) return { status: 'ok', entries };
  const verdict = verifySidecar(sidecar, source, validBytes);
  if (verdict.status === 'bad') return verdict;
  const ownEntries = verdict.entries;
  const position = firstOutOfOrder(sidecar);
  if (position !== null) return { status: 'bad', entries: ownEntries, detail: 'order', position };
  // The first frame stands at the front of the file, and is always indexed.
  const hasFirst = [...decodeSidecar(sidecar.subarray(0, SIDECAR_ENTRY_BYTES))][0]?.position === 0n;
  return { status: 'stale', entries: ownEntries, detail: hasFirst ? 'interval' : 'first' };
}

/** Position of the first entry that does not stand behind the one before it. */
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
