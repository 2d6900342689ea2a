/*
 * The tail is everything after a file's last valid frame. This module reproduces how the Malachi
 * server classifies a tail and what its recovery does with each class.
 */
import { readBytes, type ByteSource } from './byte-source.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { readU32, startsWithMagic } from '../frame/frame-header.js';
import type { FrameFault, Halt } from './halt.js';

/** Like the server (`classify_tail/2`), examine only this many bytes of the tail. */
export const TAIL_WINDOW_BYTES = 65536;

/** Measurements of a tail, based on its first 65536 bytes (the window). All sizes are in bytes. */
export interface TailShape {
  /** Where the tail starts: the end of the valid bytes. */
  readonly position: number;
  readonly trailingBytes: number;
  /** Length of the window up to its last non-zero byte. */
  readonly writtenBytes: number;
  /** Size of the tail after the written bytes if the window ends in zeros; otherwise 0. */
  readonly blankTailBytes: number;
  /** The zeros begin inside the frame that the window's header describes. */
  readonly zerosStartInsideFrame: boolean;
  readonly zerosReachTheEnd: boolean;
}

/**
 * - `clean`: there is no tail
 * - `blank`: unwritten preallocated space
 * - `torn`: an interrupted write
 * - `rot`: a corrupt frame, which valid frames may follow
 */
export const TAIL_CLASSES = ['clean', 'blank', 'torn', 'rot'] as const;
export type TailClass = (typeof TAIL_CLASSES)[number];

/** Whether a file or copy with this verdict fails verification. */
export function isDamage<T extends string | null | undefined>(
  verdict: T,
): verdict is Extract<T, 'torn' | 'rot'> {
  return verdict === 'torn' || verdict === 'rot';
}

/** Whether a scan stopped at bytes that are neither frames nor blank space. */
export function isDamagedEnd(
  { halt, validBytes }: { readonly halt: Halt; readonly validBytes: number },
  fileBytes: number,
): boolean {
  return halt !== 'blank' && validBytes < fileBytes;
}

/** What recovery may do about a tail. */
export type TailAction = 'none' | 'discard_tail' | 'preserve';

/** What a node makes of a tail. */
export interface TailVerdict {
  readonly halt: Halt;
  readonly tail: TailShape;
  readonly classification: TailClass;
}

/** An integrity error in the form that the server reports. */
export interface IntegrityVerdict {
  readonly reason: 'incomplete' | FrameFault;
  readonly position: number;
  readonly unreadableBytes: number;
  readonly sealed: boolean;
}

/** Returns the size declared by the invalid frame at the start of a tail, or 0 if unknown. */
export type DeclaredSizeRule = (window: Uint8Array, writtenBytes: number) => number;

/** The rule before Malachi 0.26. */
export const legacyDeclaredSize: DeclaredSizeRule = (window) =>
  window.length >= FRAME_HEADER_BYTES && startsWithMagic(window)
    ? FRAME_HEADER_BYTES + readU32(window, 2)
    : 0;

export function readTailShape(
  source: ByteSource,
  validBytes: number,
  declaredSize = legacyDeclaredSize,
): TailShape {
  const trailingBytes = source.size - validBytes;
  const windowBytes = Math.min(TAIL_WINDOW_BYTES, trailingBytes);
  return tailShape(
    readBytes(source, validBytes, windowBytes),
    validBytes,
    trailingBytes,
    declaredSize,
  );
}

/** @param window the first bytes of the tail, at most 65536. */
function tailShape(
  window: Uint8Array,
  position: number,
  trailingBytes: number,
  declaredSize = legacyDeclaredSize,
): TailShape {
  let writtenBytes = window.length;
  while (writtenBytes > 0 && window[writtenBytes - 1] === 0) writtenBytes--;
  const zerosReachTheEnd = writtenBytes < window.length;
  return {
    position,
    trailingBytes,
    writtenBytes,
    blankTailBytes: zerosReachTheEnd ? trailingBytes - writtenBytes : 0,
    zerosStartInsideFrame: writtenBytes < declaredSize(window, writtenBytes),
    zerosReachTheEnd,
  };
}

/**
 * Classifies a tail as the server does (`classify_tail/2`). Like the server, mistakes corruption
 * for a torn write if the record ends in zeros or its length field has increased. Since 0.30, the
 * server's recovery corrects most of these mistakes afterwards, and so does `inspect`.
 */
export function classifyTail(halt: Halt, shape: TailShape): TailClass {
  switch (halt) {
    case 'eof':
      return shape.trailingBytes === 0 ? 'clean' : 'torn';
    case 'blank':
      return 'blank';
    default:
      return shape.zerosStartInsideFrame && shape.zerosReachTheEnd ? 'torn' : 'rot';
  }
}

/** Returns the server's recovery action for a tail (`action_for/2`). */
export function actionFor(tail: TailClass, isSealed: boolean): TailAction {
  if (tail === 'clean' || tail === 'blank') return 'none';
  return tail === 'torn' && !isSealed ? 'discard_tail' : 'preserve';
}

/**
 * Returns the server's verdict on a scanned file, or `null` if the file is intact.
 * @param preallocates with preallocation, trailing zeros do not count as unreadable bytes.
 */
export function integrityVerdict(
  { halt, tail: shape, classification: tail }: TailVerdict,
  isSealed: boolean,
  preallocates: boolean,
): IntegrityVerdict | null {
  if (!isDamage(tail) || halt === 'blank') return null;
  return {
    reason: tail === 'torn' ? 'incomplete' : faultOf(halt),
    position: shape.position,
    unreadableBytes: shape.trailingBytes - (preallocates ? shape.blankTailBytes : 0),
    sealed: isSealed,
  };
}

/** A complete frame that passes the end of the file has a wrong length. */
function faultOf(halt: Exclude<Halt, 'blank'>): FrameFault {
  return halt === 'eof' ? 'bad_length' : halt;
}
