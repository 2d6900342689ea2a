import type { Steps } from '../../basics/steps.js';
import { FILLED_FRONT_BYTES } from '../healing/filled-record.js';
import type { FilledRecords } from '../healing/filled-records.js';
import { isAllZero, readBytes, type ByteSource } from './byte-source.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { judgeFront, readU32, judgeNewerFront, readU64 } from '../frame/frame-header.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { PayloadParser } from '../frame/payload-parser.js';
import { ScanState } from '../kernel/scan-state.js';
import type { FileContent } from '../sidecar/file-manifest.js';
import type { SidecarBuilder } from '../sidecar/sidecar.js';
import type { FrameFault, Halt } from './halt.js';
import { SlidingWindow } from './sliding-window.js';

/** A frame whose checksum holds, so that a node counts its records, and at which every reader stops. */
export interface UnreadableFrame {
  readonly position: number;
  readonly firstOffset: bigint;
  readonly records: number;
}

export interface WalkOptions {
  /** Offset of the first record that is read. */
  readonly baseOffset: bigint;
  /** Where to begin, in bytes: at a frame's start; default 0. */
  readonly from?: number;
  /** What the frames in front of `from` add up to, to go on where another walk ended; it is advanced. */
  readonly state?: ScanState;
  /** Recovery parses a payload whose checksum holds; verification does not. */
  readonly parse: boolean;
  /** A frame has to carry the offset that is due, as for nodes since 0.26. */
  readonly placed?: boolean;
  /** Hears of frames that the walk takes and no reader does: of each such batch, and of the first such record. */
  readonly onUnreadable?: (frame: UnreadableFrame) => void;
  /** Is shown the frames that may be empty records in the places of lost ones. */
  readonly filled?: FilledRecords;
  /** Stop in front of the record with this number in the file; default: none. */
  readonly recordLimit?: number;
  readonly sidecar?: SidecarBuilder;
  /** Is told of every good frame. */
  readonly content?: FileContent | undefined;
  /** Sees the bytes of the good frames, in order and in pieces. */
  readonly onValidBytes?: (bytes: Uint8Array) => void;
  /** Sees good frames that lie in memory whole, with their position; the memory holds until the next step. */
  readonly onFrames?: (frames: Uint8Array, position: number) => void;
  /** Hears now and then how many good frames there were so far, and where the last of them ended. */
  readonly onReached?: (records: number, position: number) => void;
}

export interface WalkResult<End = Halt> {
  readonly halt: End;
  /** Where the last good frame ended. */
  readonly validBytes: number;
  readonly state: ScanState;
}

/**
 * Reads frames one after another until the first answer that is no frame. Yields the position reached, now
 * and then, so that the caller can show progress or let others run.
 *
 * @throws StorageError if the source cannot be read: that is a storage failure, never damage.
 */
export function walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions & { readonly recordLimit?: never },
): Steps<WalkResult>;
/** The same, to a record limit: `limit` if that ended the walk before the file did. */
export function walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Steps<WalkResult<Halt | 'limit'>>;
export function* walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Steps<WalkResult<Halt | 'limit'>> {
  const { state = new ScanState(options.baseOffset), placed = false, onValidBytes } = options;
  let parse = options.parse || options.onUnreadable !== undefined;
  const { sidecar = null, recordLimit = Infinity, from = 0 } = options;
  const { window } = kernel;
  const file = new SlidingWindow(source, window);
  let position = from;
  const endWith = (halt: Halt | 'limit'): WalkResult<Halt | 'limit'> => {
    return { halt, validBytes: position, state };
  };

  /** Whether the walk goes on at a frame that was refused, for it only does not parse. */
  const passes = (fault: Halt): boolean => {
    if (fault !== 'bad_payload' || options.parse) return false;
    options.onUnreadable?.({ position, firstOffset: state.nextOffset, records: 1 });
    parse = false;
    return true;
  };
  while (position < source.size) {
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
    const { stop, consumed, hasEmpty = true } = kernel.run(job);
    if (consumed > 0) {
      const frames = window.subarray(0, consumed);
      onValidBytes?.(frames);
      options.onFrames?.(frames, position);
      options.content?.addFrames(frames);
      if (hasEmpty) options.filled?.look(frames);
    }
    position += consumed;
    options.onReached?.(state.records, position);
    yield position;
    if (stop === 'limit') return endWith(position < source.size ? 'limit' : 'eof');
    if (stop !== 'not_whole') {
      if (passes(stop)) continue;
      return endWith(stop);
    }

    const leftBytes = remaining - consumed;
    if (leftBytes === 0) break;
    const head = readBytes(file, position, Math.min(FRAME_HEADER_BYTES, leftBytes));
    const front = placed ? judgeNewerFront(head, leftBytes) : judgeFront(head, leftBytes);
    if (front === 'incomplete') return endWith('eof');
    if (front === 'bad_magic') return endWith('bad_magic');
    if (front === 'zeros') {
      return endWith((yield* zerosReachEnd(source, window, position)) ? 'blank' : 'bad_magic');
    }
    if (consumed === 0) {
      const answer = yield* checkLargeFrame(file, position, { ...options, parse }, state);
      if (typeof answer === 'string') {
        if (passes(answer)) continue;
        return endWith(answer);
      }
      position = answer;
      options.onReached?.(state.records, position);
      yield position;
    }
  }
  return endWith('eof');
}

/** Runs a walk, or any other stepwise work, to its end. */
export function runToEnd<T>(steps: Generator<unknown, T>): T {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Does stepwise work, and tells other positions than it does itself. */
export function* reaching<T>(steps: Steps<T>, positionOf: (position: number) => number): Steps<T> {
  try {
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) yield positionOf(step.value);
    return step.value;
  } finally {
    // Work that is ended half way closes its files.
    steps.return(undefined as T);
  }
}

/** Whether nothing but zeros stands from a position to the end of the file; reads through `window`. */
export function* zerosReachEnd(
  source: ByteSource,
  window: Uint8Array,
  from: number,
): Steps<boolean> {
  for (let at = from; at < source.size; at += window.length) {
    const piece = window.subarray(0, Math.min(window.length, source.size - at));
    source.readInto(piece, at);
    if (!isAllZero(piece)) return false;
    yield at + piece.length;
  }
  return true;
}

/** Checks a frame that does not fit in the window, piece by piece; answers where it ends if it is good. */
function* checkLargeFrame(
  file: SlidingWindow,
  position: number,
  options: WalkOptions,
  state: ScanState,
): Steps<FrameFault | number> {
  const head = readBytes(file, position, Math.min(FILLED_FRONT_BYTES, file.size - position));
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
  if (options.placed === true && readU64(head, FRAME_HEADER_BYTES) !== state.nextOffset)
    return 'bad_offset';
  if (parser?.parses === false) return 'bad_payload';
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
  options.filled?.look(head);
  return end;
}
