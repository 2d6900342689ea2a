import { partitionPoint } from '../../basics/search.js';
import { readFrameHead, readU64 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { SIDECAR_ENTRY_BYTES, type SidecarEntry } from './sidecar.js';

/*
 * The sidecar index has no checksum, and a corrupt entry may point at a frame embedded in a record
 * value. Every entry is therefore verified before use. Following frames from the start of the file,
 * or from a much earlier entry, must reach the entry's position at the entry's offset.
 */

/** Below this position, reading from the start of the file is as fast as using the index. */
const NEAR_BYTES = 512 * 1024;
/** An entry within this many frames of the start is verified from the start of the file. */
const CHECKED_FRAMES = 16_384n;
/** Later entries are verified from an entry this many bytes earlier. */
const CHECKED_BYTES = 256 * 1024;

/**
 * Returns the position of a frame at or before offset `target`, or 0 if the index does not help or
 * cannot be trusted. Reads at most a few hundred kilobytes.
 * @param baseOffset offset of the file's first record.
 */
export function seekByIndex(
  source: ByteSource,
  sidecar: ByteSource,
  baseOffset: bigint,
  target: bigint,
): number {
  const at = lastEntryUpTo(sidecar, target);
  if (at < 0) return 0;
  const entry = entryAt(sidecar, at);
  if (entry.offset < baseOffset || entry.position > BigInt(source.size)) return 0;
  if (entry.position <= BigInt(NEAR_BYTES)) return 0;
  const start = { offset: baseOffset, position: 0n };
  const isChecked =
    entry.offset - baseOffset <= CHECKED_FRAMES
      ? chainLandsOn(source, start, [entry])
      : entriesAgree(source, entriesBefore(sidecar, at, entry));
  return isChecked ? Number(entry.position) : 0;
}

/**
 * Returns the last entry at or below `offset`. The result is arbitrary if the index is unsorted.
 */
export function findEntry(sidecar: ByteSource, offset: bigint): SidecarEntry | null {
  const at = lastEntryUpTo(sidecar, offset);
  return at < 0 ? null : entryAt(sidecar, at);
}

function lastEntryUpTo(sidecar: ByteSource, offset: bigint): number {
  const entries = Math.floor(sidecar.size / SIDECAR_ENTRY_BYTES);
  return partitionPoint(entries, (at) => entryAt(sidecar, at).offset <= offset) - 1;
}

function entryAt(sidecar: ByteSource, index: number): SidecarEntry {
  const bytes = readBytes(sidecar, index * SIDECAR_ENTRY_BYTES, SIDECAR_ENTRY_BYTES);
  return { offset: readU64(bytes, 0), position: readU64(bytes, 8) };
}

const MAX_ENTRIES_BEFORE = 256;

/** Returns `last` and enough preceding entries to span `CHECKED_BYTES`, if available. */
function entriesBefore(sidecar: ByteSource, lastAt: number, last: SidecarEntry): SidecarEntry[] {
  const entries = [last];
  for (let at = lastAt - 1; at >= 0 && entries.length < MAX_ENTRIES_BEFORE; at--) {
    const entry = entryAt(sidecar, at);

    entries.unshift(entry);
    if (last.position - entry.position >= BigInt(CHECKED_BYTES)) break;
  }
  return entries;
}

function entriesAgree(source: ByteSource, entries: readonly SidecarEntry[]): boolean {
  const [first, ...rest] = entries;
  return first !== undefined && rest.length > 0 && chainLandsOn(source, first, rest);
}

/** Whether following frames from `from` reaches every entry in order, at its stated offset. */
function chainLandsOn(
  source: ByteSource,
  from: SidecarEntry,
  entries: readonly SidecarEntry[],
): boolean {
  if (from.position < 0n || from.position > BigInt(source.size)) return false;
  let position = Number(from.position);
  let offset = from.offset;
  for (const entry of entries) {
    while (BigInt(position) < entry.position && offset < entry.offset) {
      const next = nextFrame(source, position, offset);
      if (next === null) return false;
      position = next;
      offset++;
    }
    if (BigInt(position) !== entry.position || offset !== entry.offset) return false;
  }
  return position < source.size && nextFrame(source, position, offset) !== null;
}

/** Returns the end of the frame at `position` if its header is plausible and has this offset. */
function nextFrame(source: ByteSource, position: number, offset: bigint): number | null {
  const head = readFrameHead(source, position);
  return head?.offset === offset ? head.end : null;
}
