/* Applies the rules of a server release to the end of a scan. Every class of a tail comes from here. */
import { BATCH_FRONT_BYTES } from '../batch/batch-head.js';
import { FORMATS, type FrameFormat } from '../frame-format.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { withKernel } from '../kernel/kernel-pool.js';
import type { ScanState } from '../kernel/scan-state.js';
import {
  DEFAULT_RULES,
  SERVER_RULES,
  type RulesChoice,
  type ServerRules,
} from '../server-rules.js';
import { isAllZero, prefixSource, readBytes, type ByteSource } from './byte-source.js';
import {
  currentDeclaredSize,
  FORMAT_NAMES,
  formatOfMagic,
  provenFormat,
  type FormatName,
} from './frame-extents.js';
import type { Halt } from './halt.js';
import {
  classifyTail,
  isDamagedEnd,
  legacyDeclaredSize,
  readTailShape,
  TAIL_WINDOW_BYTES,
  type TailClass,
  type TailShape,
  type TailVerdict,
} from './tail.js';
import { proveComplete, type DamagedFrame } from './tail-proof.js';
import { runToEnd } from './walk.js';
import { writtenEnd } from './written-end.js';

/** Where and why the scan of a file stopped. */
export interface ScanEnd {
  readonly format: FrameFormat;
  readonly halt: Halt;
  readonly validBytes: number;
  readonly state: Pick<ScanState, 'nextOffset'>;
}

/** The facts besides its bytes that decide the class of a tail. */
export interface TailContext {
  readonly rules: RulesChoice;
  /** The file has a `.sealed` marker. */
  readonly sealed: boolean;
}

/** Classifies a tail as its node does. Asks for the node's rules only if the releases disagree on this tail. */
export function judgeTail(
  source: ByteSource,
  end: ScanEnd,
  { rules, sealed }: TailContext,
): TailVerdict {
  const verdictBy = (row: ServerRules) => judgeTailBy(source, end, row, sealed);
  const verdict = verdictBy(DEFAULT_RULES);
  if (!isDamagedEnd(end, source.size)) return verdict;

  const isUnanimous = SERVER_RULES.every((row) => isSameVerdict(verdictBy(row), verdict));
  return isUnanimous ? verdict : verdictBy(rules());
}

/** Like `judgeTail`, but returns only the class, and reads nothing of an intact file. */
export function classOfTail(source: ByteSource, end: ScanEnd, context: TailContext): TailClass {
  if (isDamagedEnd(end, source.size)) return judgeTail(source, end, context).classification;
  return end.halt === 'blank' ? 'blank' : 'clean';
}

/** Classifies a tail as the releases of one row do. */
export function judgeTailBy(
  source: ByteSource,
  end: ScanEnd,
  rules: ServerRules,
  sealed: boolean,
): TailVerdict {
  // Only a release that knows batches can have written a batch file.
  const knowsBatches = rules.knowsBatches || end.format.name === 'batch';
  const damaged = firstInvalidFrame(source, end, { ...rules, knowsBatches });
  const { halt, position } = damaged;

  const inWindow = readTailShape(
    source,
    position,
    knowsBatches ? currentDeclaredSize : legacyDeclaredSize,
  );
  const tail = rules.readsLargeFrames ? coverLargeFrame(source, inWindow) : inWindow;
  const classification = classifyTail(halt, tail);

  // A node keeps the tail of a sealed file anyway, so it looks for no proof there.
  const needsProof = rules.provesRot && classification === 'torn' && !sealed;
  const isRot = needsProof && proveComplete(source, damaged) !== null;
  return { halt, tail, classification: isRot ? 'rot' : classification };
}

/**
 * Whether a tail that looks torn may start with a completely written frame. This guards every removal of such a tail,
 * so it does not depend on the release. Example: 0.28 discards a batch with a damaged magic, but the node may have been
 * upgraded to 0.30, which keeps it.
 */
export function mayBeComplete(source: ByteSource, end: ScanEnd): boolean {
  return end.format.mayBeRecord(source, end.validBytes) || isProvenComplete(source, end);
}

/** Whether the proof of 0.30 holds for the first invalid frame. If that is the file's first frame, either format counts. */
export function isProvenComplete(source: ByteSource, end: ScanEnd): boolean {
  const { halt, validBytes: position, state } = end;
  const formats = position === 0 ? FORMAT_NAMES : [end.format.name];
  return formats.some(
    (format) =>
      proveComplete(source, { format, position, halt, expectedOffset: state.nextOffset }) !== null,
  );
}

/** Translates the end of a scan into the format and the halt that the server's scan has there. */
function firstInvalidFrame(source: ByteSource, end: ScanEnd, rules: ServerRules): DamagedFrame {
  const format = serverFormat(source, end, rules);
  const halt = format === end.format.name ? end.halt : haltAtStart(source, format, end);
  const frame = { format, position: end.validBytes, expectedOffset: end.state.nextOffset, halt };
  return rules.knowsShortBlanks ? { ...frame, halt: haltAtShortRest(source, frame) } : frame;
}

/** `formatOf` also weighs the frames after a damaged start. The server looks only at the start. */
function serverFormat(source: ByteSource, end: ScanEnd, rules: ServerRules): FormatName {
  if (end.validBytes > 0 || !isDamagedEnd(end, source.size)) return end.format.name;
  if (!rules.knowsBatches) return 'record';
  return (rules.provesFormat ? provenFormat(source) : formatOfMagic(source, 0)) ?? 'record';
}

function haltAtStart(source: ByteSource, format: FormatName, end: ScanEnd): Halt {
  const options = { baseOffset: end.state.nextOffset, parse: false, placed: true, recordLimit: 1 };
  const { halt } = runToEnd(withKernel((kernel) => FORMATS[format].walk(source, kernel, options)));
  return halt === 'limit' ? end.halt : halt;
}

/**
 * Extends the shape of a tail to the end of a frame that fills the window and ends in a zero. Example: a write of 1 MB
 * into preallocated space stops after 200 KB. The window shows no zero, so the tail would pass for rot.
 */
function coverLargeFrame(source: ByteSource, shape: TailShape): TailShape {
  const { position, trailingBytes } = shape;
  if (shape.writtenBytes < TAIL_WINDOW_BYTES) return shape;

  const front = readBytes(source, position, BATCH_FRONT_BYTES);
  const frameBytes = currentDeclaredSize(front, front.length);
  if (frameBytes <= TAIL_WINDOW_BYTES || frameBytes > trailingBytes) return shape;

  const frameEnd = position + frameBytes;
  const writtenBytes = writtenEnd(prefixSource(source, frameEnd), position) - position;
  if (writtenBytes === frameBytes) return shape;

  const after = readBytes(source, frameEnd, Math.min(TAIL_WINDOW_BYTES, source.size - frameEnd));
  const zerosReachTheEnd = isAllZero(after);
  return {
    ...shape,
    writtenBytes,
    blankTailBytes: zerosReachTheEnd ? trailingBytes - writtenBytes : 0,
    zerosStartInsideFrame: true,
    zerosReachTheEnd,
  };
}

/** A rest that is shorter than a header and starts with a zero is no frame. It is blank, or corrupt if it has other bytes. */
function haltAtShortRest(source: ByteSource, { halt, position }: DamagedFrame): Halt {
  const restBytes = source.size - position;
  if (halt !== 'eof' || restBytes >= FRAME_HEADER_BYTES) return halt;

  const rest = readBytes(source, position, restBytes);
  if (rest[0] !== 0) return halt;
  return isAllZero(rest) ? 'blank' : 'bad_magic';
}

function isSameVerdict(one: TailVerdict, other: TailVerdict): boolean {
  return (
    one.classification === other.classification &&
    one.halt === other.halt &&
    one.tail.writtenBytes === other.tail.writtenBytes
  );
}
