/*
 * The sequential scan of a record file. The kernel validates one window of frames at a time. This
 * module moves the window, streams frames that are too large for it, and determines why the valid
 * frames end.
 */
import type { Interruptible } from '../../basics/interruptible.js';
import { PLACEHOLDER_PREFIX_BYTES } from '../healing/placeholder.js';
import type { PlaceholderCollector } from '../healing/placeholder-collector.js';
import { isAllZero, readBytes, type ByteSource } from './byte-source.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import {
  classifyFrameStart,
  readU32,
  classifyNewerFrameStart,
  readU64,
} from '../frame/frame-header.js';
import type { FrameKernel, KernelResult } from '../kernel/frame-kernel.js';
import { PayloadParser } from '../frame/payload-parser.js';
import { ScanState } from '../kernel/scan-state.js';
import type { FileContent } from '../sidecar/file-content.js';
import type { SidecarBuilder } from '../sidecar/sidecar.js';
import type { FrameFault, Halt } from './halt.js';
import { SlidingWindow } from './sliding-window.js';

/**
 * A frame with a valid checksum that cannot be decoded. The server counts its records, but
 * consumers cannot read past it.
 */
export interface UnreadableFrame {
  readonly position: number;
  readonly firstOffset: bigint;
  readonly records: number;
}

export interface WalkOptions {
  /** Offset of the first record that is read. */
  readonly baseOffset: bigint;
  /** Start position, which must be a frame boundary. Default 0. */
  readonly from?: number;
  /** Totals for the frames before `from`, to resume an earlier scan. Updated in place. */
  readonly state?: ScanState;
  /**
   * Also stop at a malformed payload with a valid checksum. Recovery does; verification does not.
   */
  readonly parse: boolean;
  /** Require consecutive offsets, as Malachi does since 0.26. */
  readonly placed?: boolean;
  /**
   * Called for every undecodable batch, and the first undecodable record, that the scan accepts.
   */
  readonly onUnreadable?: (frame: UnreadableFrame) => void;
  /** Collects the offsets of placeholders. */
  readonly filled?: PlaceholderCollector;
  /** Stop once this many records of the file have been read. Default: no limit. */
  readonly recordLimit?: number;
  readonly sidecar?: SidecarBuilder;
  /** Accumulates the manifest totals of the valid frames. */
  readonly content?: FileContent | undefined;
  /** Receives the bytes of the valid frames in order, in chunks. */
  readonly onValidBytes?: (bytes: Uint8Array) => void;
  /** Receives valid frames that fit in memory. The buffer is valid until the scan is resumed. */
  readonly onFrames?: (frames: Uint8Array, position: number) => void;
  /** Called periodically with the record count and the end of the last valid frame. */
  readonly onReached?: (records: number, position: number) => void;
}

export interface WalkResult<End = Halt> {
  readonly halt: End;
  /** End of the last valid frame. */
  readonly validBytes: number;
  readonly state: ScanState;
}

/**
 * Scans consecutive frames and stops at the first invalid frame. Yields the current position
 * periodically, so that the caller can report progress or run other work.
 * @throws StorageError if a read fails. Read errors are never reported as corruption.
 */
export function walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions & { readonly recordLimit?: never },
): Interruptible<WalkResult>;
/** With a record limit, halts with `limit` if the limit is reached before the end of the file. */
export function walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Interruptible<WalkResult<Halt | 'limit'>>;
export function* walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Interruptible<WalkResult<Halt | 'limit'>> {
  const { state = new ScanState(options.baseOffset), placed = false } = options;
  let parse = options.parse || options.onUnreadable !== undefined;
  const { sidecar = null, recordLimit = Infinity, from = 0 } = options;
  const { window } = kernel;
  const file = new SlidingWindow(source, window);
  let position = from;
  const endWith = (halt: Halt | 'limit') => ({ halt, validBytes: position, state });

  /** Reports a malformed payload and returns true if the scan should continue past it. */
  const toleratesFault = (fault: Halt): boolean => {
    if (fault !== 'bad_payload' || options.parse) return false;
    options.onUnreadable?.({ position, firstOffset: state.nextOffset, records: 1 });
    parse = false;
    return true;
  };

  while (position < source.size) {
    // The kernel validates every complete frame in the window, and stops at the first other one.
    const remaining = source.size - position;
    const windowLength = file.slideTo(position);
    const job = {
      state,
      windowPosition: position,
      windowLength,
      parse,
      placed,
      recordLimit,
      sidecar,
    };
    const result = kernel.run(job);
    const { stop, consumed } = result;

    // The listeners must see the valid frames now, because the next slide overwrites the window.
    if (consumed > 0) reportFrames(kernel, result, position, options);
    position += consumed;
    options.onReached?.(state.records, position);
    yield position;

    // The record limit ends the scan. So does a complete frame that is invalid, unless its fault is tolerated.
    if (stop === 'limit') return endWith(position < source.size ? 'limit' : 'eof');
    if (stop !== 'not_whole') {
      if (toleratesFault(stop)) continue;
      return endWith(stop);
    }

    const leftBytes = remaining - consumed;
    if (leftBytes === 0) break;

    // No complete frame follows in the window. The next header tells whether the file has one.
    const head = readBytes(file, position, Math.min(FRAME_HEADER_BYTES, leftBytes));
    const front = placed
      ? classifyNewerFrameStart(head, leftBytes)
      : classifyFrameStart(head, leftBytes);
    if (front === 'incomplete') return endWith('eof');
    if (front === 'bad_magic') return endWith('bad_magic');
    if (front === 'zeros') {
      // Zeros up to the end are preallocated space. Zeros before other bytes are corruption.
      return endWith((yield* zerosReachEnd(source, window, position)) ? 'blank' : 'bad_magic');
    }

    // The file has the frame, so slide the window to it. If the window already starts there, the frame is too large for it.
    if (consumed === 0) {
      const end = yield* checkLargeFrame(file, position, { ...options, parse }, state);
      if (typeof end === 'string') {
        if (toleratesFault(end)) continue;
        return endWith(end);
      }
      position = end;
      options.onReached?.(state.records, position);
      yield position;
    }
  }

  return endWith('eof');
}

/** Passes the valid frames at the start of the kernel's window to the listeners. */
function reportFrames(
  kernel: FrameKernel,
  { consumed, hasEmpty = true, mayHaveStamps = true }: KernelResult,
  position: number,
  { onValidBytes, onFrames, content, filled }: WalkOptions,
): void {
  const frames = kernel.window.subarray(0, consumed);
  onValidBytes?.(frames);
  onFrames?.(frames, position);
  content?.addFrames(frames);

  if (content && mayHaveStamps) {
    if (kernel.countStamps) content.stamps.add(kernel.countStamps('record', 0, consumed));
    else content.stamps.addFrames(frames);
  }

  // A placeholder is a tiny record, so a window without one needs no search.
  if (hasEmpty) filled?.look(frames);
}

/** Runs a generator to completion and returns its result. */
export function runToEnd<T>(steps: Generator<unknown, T>): T {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Runs a generator and maps the progress positions that it yields. */
export function* mapPositions<T>(
  steps: Interruptible<T>,
  positionOf: (position: number) => number,
): Interruptible<T> {
  try {
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) yield positionOf(step.value);
    return step.value;
  } finally {
    // On early exit, let the inner generator close its files.
    steps.return(undefined as T);
  }
}

/** Whether the file contains only zeros after `from`. Overwrites `window`. */
export function* zerosReachEnd(
  source: ByteSource,
  window: Uint8Array,
  from: number,
): Interruptible<boolean> {
  for (let at = from; at < source.size; at += window.length) {
    const piece = window.subarray(0, Math.min(window.length, source.size - at));
    source.readInto(piece, at);
    if (!isAllZero(piece)) return false;
    yield at + piece.length;
  }
  return true;
}

/** Validates a frame larger than the window, in chunks. Returns its end position or its fault. */
function* checkLargeFrame(
  file: SlidingWindow,
  position: number,
  options: WalkOptions,
  state: ScanState,
): Interruptible<FrameFault | number> {
  const head = readBytes(file, position, Math.min(PLACEHOLDER_PREFIX_BYTES, file.size - position));
  const length = readU32(head, 2);
  const parser = options.parse ? new PayloadParser(length) : null;
  const end = position + FRAME_HEADER_BYTES + length;

  let checksum = 0;
  let at = position;
  let wholeFrame: Uint8Array | null = null;
  for (const piece of file.pieces(position, end - position)) {
    const payloadPart = piece.subarray(Math.max(0, position + FRAME_HEADER_BYTES - at));
    checksum = crc32(payloadPart, checksum);
    parser?.push(payloadPart);
    if (piece.length === end - position) wholeFrame = piece;
    yield (at += piece.length);
  }

  if (checksum !== readU32(head, 6)) return 'bad_crc';
  if (options.placed === true && readU64(head, FRAME_HEADER_BYTES) !== state.nextOffset) {
    return 'bad_offset';
  }
  if (parser?.parses === false) return 'bad_payload';

  // Listeners receive only valid bytes, so a frame of several pieces is read a second time for them.
  if (wholeFrame) {
    options.onValidBytes?.(wholeFrame);
    options.onFrames?.(wholeFrame, position);
  } else if (options.onValidBytes) {
    for (const piece of file.pieces(position, end - position)) {
      options.onValidBytes(piece);
      yield end;
    }
  }

  const payload = head.subarray(FRAME_HEADER_BYTES);
  options.sidecar?.offer(payload, position);
  state.account(payload, position);
  options.content?.addFrame(length, checksum);
  options.content?.stamps.addLargeFrame(file, position, end);
  options.filled?.look(head);
  return end;
}
