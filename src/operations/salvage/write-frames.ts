import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FrameRun, FrameRuns } from '../../policy/sequence/frame-runs.js';
import type { AscentPart } from '../../policy/sequence/longest-ascent.js';
import { splitRun, type OffsetFilter, type RunPart } from '../../policy/sequence/split-run.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { framesWithin, spansOf, rawFrames, type SpanWriter } from './frame-span.js';
import type { OutOfSequenceFrame, SalvageLedger } from './ledger.js';
import type { SalvagedFile } from './salvaged-file.js';

/** The output destination. `write` applies backpressure. */
export interface SalvageSink {
  write(bytes: Uint8Array): void | Promise<void>;
  /** The reader has closed, so the salvage can stop. */
  readonly isGone: boolean;
}

/** All frames found, and the selection to write. */
export interface FrameChoice {
  readonly runs: FrameRuns;
  readonly kept: readonly AscentPart[];
  readonly range: OffsetFilter;
  /** Also write the frames outside `kept`. */
  readonly keepAll: boolean;
}

const READ_AHEAD_BYTES = 1024 * 1024;

/**
 * Writes the selected frames in file order, and records written and skipped frames in the ledger.
 *
 * @param reach receives the number of bytes processed.
 * @returns false if the sink closed early.
 */
export async function writeFrames(
  files: readonly SalvagedFile[],
  choice: FrameChoice,
  ledger: SalvageLedger,
  writer: SpanWriter,
  sink: SalvageSink,
  reach: (position: number) => void,
): Promise<boolean> {
  const parts = partsOf(choice);
  let next = parts.next();
  for (const [at, file] of files.entries()) {
    if (next.done === true) break;
    if (next.value.run.file !== at) continue;
    const isWritten = await file.read(async (view) => {
      const source = new BufferedSource(view, READ_AHEAD_BYTES);
      for (; next.done !== true && next.value.run.file === at; next = parts.next()) {
        const { run, part, bytesBefore } = next.value;
        recordInLedger(source, run, part, files.length > 1 ? file.path : null, ledger);
        if (part.reason !== null && !choice.keepAll) continue;
        for (const { source: memory, span } of spansOf(source, run, part)) {
          const bytes = await writeSpan(writer(memory, span, view, file.format.name), sink);
          if (bytes === null) return false;
          ledger.addWritten(
            span.first,
            span.last,
            writer === rawFrames ? bytes : span.end - span.position,
          );
          reach(bytesBefore + span.end - run.position);
        }
      }
      return true;
    });
    if (!isWritten) return false;
  }
  return true;
}

interface Step {
  readonly run: FrameRun;
  readonly part: RunPart;
  /** Total size of the preceding runs. */
  readonly bytesBefore: number;
}

function* partsOf({ runs, kept, range }: FrameChoice): Generator<Step, void> {
  let next = 0;
  let last: bigint | null = null;
  let bytesBefore = 0;
  for (let at = 0; at < runs.length; at++) {
    const run = runs.at(at);
    const nextPiece = kept[next];
    const piece: AscentPart | null = nextPiece?.run === at ? nextPiece : null;
    for (const part of splitRun(run, piece, last, range)) yield { run, part, bytesBefore };
    bytesBefore += run.end - run.position;
    if (piece === null) continue;
    next++;
    last = piece.last;
  }
}

function recordInLedger(
  source: ByteSource,
  run: FrameRun,
  part: RunPart,
  path: string | null,
  ledger: SalvageLedger,
): void {
  const { first, last, reason } = part;
  if (reason === null) {
    ledger.addInSequence(first, last);
    return;
  }
  const listFrames = function* (): Generator<OutOfSequenceFrame> {
    for (const frame of framesWithin(source, run, part)) {
      yield { ...(path !== null && { path }), ...frame, reason };
    }
  };
  ledger.addOutOfSequence(Number(last - first) + 1, listFrames);
}

/** @returns the number of bytes written; `null` if the sink closed early. */
async function writeSpan(pieces: Iterable<Uint8Array>, sink: SalvageSink): Promise<number | null> {
  let bytes = 0;
  for (const piece of pieces) {
    if (sink.isGone) return null;
    bytes += piece.length;
    await sink.write(piece);
    await yieldToEventLoop();
  }
  return bytes;
}
