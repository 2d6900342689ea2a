/* Applies the rules of a server release to the end of a scan. Every class of a tail comes from here. */
import { currentDeclaredSize, type FrameFormat } from '../frame-format.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import type { ScanState } from '../kernel/scan-state.js';
import {
  DEFAULT_RULES,
  SERVER_RULES,
  type RulesChoice,
  type ServerRules,
} from '../server-rules.js';
import { isAllZero, readBytes, type ByteSource } from './byte-source.js';
import type { Halt } from './halt.js';
import {
  classifyTail,
  isDamagedEnd,
  legacyDeclaredSize,
  readTailShape,
  type TailClass,
  type TailVerdict,
} from './tail.js';

/** Where and why the scan of a file stopped. */
export interface ScanEnd {
  readonly format: Pick<FrameFormat, 'name'>;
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
  _sealed: boolean,
): TailVerdict {
  const { format, validBytes } = end;
  const halt = rules.knowsBatches ? haltAtShortRest(source, end) : end.halt;
  // Only a release that knows batches can have written a batch file.
  const claim =
    rules.knowsBatches || format.name === 'batch' ? currentDeclaredSize : legacyDeclaredSize;
  const tail = readTailShape(source, validBytes, claim);
  return { halt, tail, classification: classifyTail(halt, tail) };
}

/** A rest that is shorter than a header and starts with a zero is no frame. It is blank, or corrupt if it has other bytes. */
function haltAtShortRest(source: ByteSource, { halt, validBytes }: ScanEnd): Halt {
  const restBytes = source.size - validBytes;
  if (halt !== 'eof' || restBytes >= FRAME_HEADER_BYTES) return halt;

  const rest = readBytes(source, validBytes, restBytes);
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
