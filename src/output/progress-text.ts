import { itemAt } from '../basics/lists.js';
import type { ProgressUnit } from '../engine/runtime/progress.js';
import { bytesInUnits, number } from './words.js';

export interface ProgressState {
  readonly done: number;
  /** `null` if the total is unknown. */
  readonly total: number | null;
  readonly unit: ProgressUnit;
  readonly elapsedMs: number;
}

const BAR_WIDTH = 24;

/**
 * Formats a progress line: bar, percentage, amounts, rate and remaining time. Parts that do not fit
 * are dropped. The last column stays empty, because some terminals wrap when it is filled.
 *
 * @param width terminal width in columns.
 */
export function progressText(state: ProgressState, width: number): string {
  const { done, total, unit, elapsedMs } = state;
  const amount = (value: number): string =>
    unit === 'bytes' ? bytesInUnits(value) : number(Math.round(value));
  const unitName = unit === 'bytes' ? '' : ` ${unit}`;
  const perMs = elapsedMs > 0 ? done / elapsedMs : 0;
  const rate = `${amount(perMs * 1000)}/s`;
  if (total === null) return widest([[`${amount(done)}${unitName}`, rate]], width);

  const part = total > 0 ? Math.min(1, done / total) : 1;
  const full = Math.floor(part * BAR_WIDTH);
  const bar = `[${'#'.repeat(full)}${'.'.repeat(BAR_WIDTH - full)}]`;
  const percent = `${Math.floor(part * 100)}%`;
  const amounts = `${amount(Math.min(done, total))} of ${amount(total)}${unitName}`;
  const restText = perMs > 0 ? `${Math.ceil(Math.max(0, total - done) / perMs / 1000)} s left` : '';
  return widest(
    [
      [`${bar} ${percent}`, amounts, rate, restText],
      [percent, amounts, rate, restText],
      [percent, restText],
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
