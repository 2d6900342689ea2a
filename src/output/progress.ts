import type { SingleBar } from 'cli-progress';
import { monotonicMs } from '../engine/runtime/monotonic.js';
import type { Progress, ProgressUnit } from '../engine/runtime/progress.js';
import { itemAt } from '../basics/lists.js';
import { safeText } from '../basics/safe-text.js';
import { bytesInUnits, number } from './words.js';

const SHOWN_AFTER_MS = 500;
const REDRAW_PER_SECOND = 10;

/**
 * A terminal progress line that appears once the work, summed over all phases, has taken half a
 * second. The line is cleared when the work ends and while the process is suspended (Ctrl-Z).
 */
export class ProgressLine implements Progress {
  readonly #stream: NodeJS.WriteStream;
  #depth = 0;
  #pauses = 0;
  #total: number | null = 0;
  #unit: ProgressUnit = 'bytes';
  #done = 0;
  #label = '';
  #startedAt = 0;
  /** Time spent in completed phases. */
  #spentMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #bar: SingleBar | undefined;

  /** @param stream must be a terminal. */
  constructor(stream: NodeJS.WriteStream) {
    this.#stream = stream;
  }

  /** Starts a phase. Nested phases share the outer phase's progress line. */
  begin(total: number | null, unit: ProgressUnit): void {
    if (this.#depth++ > 0) return;
    this.#total = total;
    this.#unit = unit;
    this.#done = 0;
    this.#label = '';
    this.#startedAt = monotonicMs();
    this.#schedule();
  }

  pause(): () => void {
    this.#pauses++;
    this.clear();
    return () => {
      this.#pauses--;
      this.#schedule();
    };
  }

  #schedule(): void {
    if (this.#pauses > 0 || this.#depth === 0) return;
    this.#timer = setTimeout(() => void this.#show(), Math.max(0, SHOWN_AFTER_MS - this.#spentMs));
  }

  know(total: number): void {
    if (this.#depth === 1) this.#total = total;
  }

  describe(text: string): void {
    if (this.#depth === 1) this.#label = safeText(text);
  }

  advance(amount: number): void {
    this.#done += amount;
  }

  end(): void {
    if (--this.#depth > 0) return;
    this.#spentMs += monotonicMs() - this.#startedAt;
    this.clear();
  }

  /** Removes the line, even if work is still in progress. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#bar?.stop();
    this.#bar = undefined;
    process.off('SIGTSTP', this.#stop);
  }

  /** Prints above the line. Otherwise clearing the line would move the cursor back into the text. */
  printAbove(print: () => void): void {
    this.#bar?.stop();
    print();
    this.#bar?.start(1, 0);
  }

  /** Handles Ctrl-Z: clears the line, suspends the process, and redraws on resume. */
  readonly #stop = (): void => {
    this.#bar?.stop();
    process.off('SIGTSTP', this.#stop);
    const stoppedAt = monotonicMs();
    process.kill(process.pid, 'SIGTSTP');
    this.#startedAt += monotonicMs() - stoppedAt;
    process.on('SIGTSTP', this.#stop);
    this.#bar?.start(1, 0);
  };

  async #show(): Promise<void> {
    const { SingleBar } = await import('cli-progress');
    if (this.#timer === undefined || this.#bar) return;
    this.#bar = new SingleBar({
      stream: this.#stream,
      // Called on every redraw, so the line follows terminal resizes.
      format: (_, { maxWidth }) => this.#text(maxWidth),
      fps: REDRAW_PER_SECOND,
      clearOnComplete: true,
      // Leave the cursor and line wrapping alone: a killed process could not restore them.
      hideCursor: null,
      linewrap: true,
    });
    process.on('SIGTSTP', this.#stop);
    this.#bar.start(1, 0);
  }

  #text(width: number): string {
    const elapsedMs = monotonicMs() - this.#startedAt;
    const state = { done: this.#done, total: this.#total, unit: this.#unit, elapsedMs };
    return progressText({ ...state, label: this.#label }, width);
  }
}

interface ProgressState {
  readonly done: number;
  /** `null` if the total is unknown. */
  readonly total: number | null;
  readonly unit: ProgressUnit;
  readonly elapsedMs: number;
  /** The phase, and the hosts that are still working. */
  readonly label?: string;
}

const BAR_WIDTH = 24;

/**
 * Formats a progress line: bar, percentage, amounts, rate and remaining time. Parts that do not fit
 * are dropped. The last column stays empty, because some terminals wrap when it is filled.
 *
 * @param width terminal width in columns.
 */
export function progressText(state: ProgressState, width: number): string {
  const { done, total, unit, elapsedMs, label = '' } = state;
  const amount = (value: number): string =>
    unit === 'bytes' ? bytesInUnits(value) : number(Math.round(value));
  const unitName = unit === 'bytes' ? '' : ` ${unit}`;
  const perMs = elapsedMs > 0 ? done / elapsedMs : 0;
  const rate = `${amount(perMs * 1000)}/s`;
  if (total === null)
    return widest(
      done === 0 && label !== ''
        ? [[label, `${Math.floor(elapsedMs / 1000)} s`]]
        : [[label, `${amount(done)}${unitName}`, rate]],
      width,
    );

  const part = total > 0 ? Math.min(1, done / total) : 1;
  const full = Math.floor(part * BAR_WIDTH);
  const bar = `[${'#'.repeat(full)}${'.'.repeat(BAR_WIDTH - full)}]`;
  const percent = `${Math.floor(part * 100)}%`;
  const amounts = `${amount(Math.min(done, total))} of ${amount(total)}${unitName}`;
  const restText =
    perMs > 0 && done < total ? `${Math.ceil((total - done) / perMs / 1000)} s left` : '';
  return widest(
    [
      [label, `${bar} ${percent}`, amounts, rate, restText],
      [label, percent, amounts, rate, restText],
      [label, percent, amounts, restText],
      [label, percent, restText],
      [percent],
    ],
    width,
  );
}

/** Returns the first line that fits, or the last line truncated to fit. */
function widest(lines: readonly (readonly string[])[], width: number): string {
  const texts = lines.map((parts) => parts.filter((part) => part !== '').join('  '));
  const line = texts.find((text) => text.length < width) ?? itemAt(texts, texts.length - 1);
  return line.slice(0, width - 1);
}
