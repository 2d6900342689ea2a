import { partitionPoint } from '../../basics/search.js';
import { readFrameHead, readU64 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { SIDECAR_ENTRY_BYTES, type SidecarEntry } from './sidecar.js';

/*
 * A sidecar is a hint without a checksum. An entry that lies may point at a frame all the same: at one that
 * is part of a record's value. So no entry is taken at its word: from a place that is known, or from an
 * entry well before it, the chain of frames must land on it, with as many frames as its offset says.
 */

/** Below this position a file is read from its start: an index saves nothing there. */
const NEAR_BYTES = 512 * 1024;
/** Frames that are stepped over from the file's start to check an entry. */
const CHECKED_FRAMES = 16_384n;
/** Where more frames lie in front, the entries this far before it are checked with it. */
const CHECKED_BYTES = 256 * 1024;

/**
 * Where to start reading for the record with `target`: at a frame whose record comes before it, or is it.
 * 0 where the sidecar is of no help or cannot be believed. Reads a few hundred kilobytes at most.
 *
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

/** The last entry whose offset is at most this one; in a sidecar that is not in order any may come out. */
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

const MOST_ENTRIES_BEFORE = 256;

/** The entries that lie at least `CHECKED_BYTES` before `last`, up to and with it; at least two if there are. */
function entriesBefore(sidecar: ByteSource, lastAt: number, last: SidecarEntry): SidecarEntry[] {
  const entries = [last];
  for (let at = lastAt - 1; at >= 0 && entries.length < MOST_ENTRIES_BEFORE; at--) {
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

/** Whether the frames from `from` on land on each of the entries, in order, at the offset it says. */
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

/** Where the frame at `position` ends, if it looks like one and carries this offset. */
function nextFrame(source: ByteSource, position: number, offset: bigint): number | null {
  const head = readFrameHead(source, position);
  return head?.offset === offset ? head.end : null;
}
