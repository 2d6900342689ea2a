import { PassThrough } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ProgressLine } from '../../src/output/progress.js';

const MIB = 1024 * 1024;

/** Creates a progress line on a fake 80-column terminal and captures its output. */
function onTerminal(): { line: ProgressLine; written: () => string } {
  let text = '';
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 80, rows: 24 });
  stream.on('data', (piece) => (text += String(piece)));
  const line = new ProgressLine(stream as unknown as NodeJS.WriteStream);
  return { line, written: () => text };
}

/** The cursor movement that starts each redraw. */
const LINE_START = '\u001b[1G';

/** The text currently visible on the line. */
const shown = (text: string): string =>
  stripVTControlCharacters(text.slice(text.lastIndexOf(LINE_START))).trim();

/** Advances the fake clock and waits for the progress bar module to load. */
async function advanceTime(milliseconds: number): Promise<void> {
  await vi.advanceTimersByTimeAsync(milliseconds);
  await vi.dynamicImportSettled();
}

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test('shows nothing for the first 500 ms', async () => {
  const { line, written } = onTerminal();
  line.begin(100 * MIB, 'bytes');
  line.advance(10 * MIB);
  await advanceTime(499);
  line.end();
  await advanceTime(5000);
  expect(written()).toBe('');
});

test('clears the line during a pause, and draws nothing until the last pause ends', async () => {
  const { line, written } = onTerminal();
  line.begin(100 * MIB, 'bytes');
  await advanceTime(1000);
  const [first, second] = [line.pause(), line.pause()];
  const cleared = written();
  expect(shown(cleared)).toBe('');
  first();
  await advanceTime(5000);
  expect(written()).toBe(cleared);
  second();
  await advanceTime(1000);
  expect(shown(written())).toContain('0%');
  line.end();
});

test('shows completed and total bytes, rate and remaining time', async () => {
  const { line, written } = onTerminal();
  line.begin(100 * MIB, 'bytes');
  await advanceTime(1000);
  line.advance(25 * MIB);
  await advanceTime(200);
  expect(shown(written())).toMatch(
    /^\[#{6}\.{18}\] 25% {2}25\.0 MiB of 100\.0 MiB {2}2\d\.\d MiB\/s {2}[34] s left$/,
  );
  line.end();
});

test('makes way for a message, and never returns to a position before it', async () => {
  const [save, restore] = ['\u001b7', '\u001b8'];
  const { line, written } = onTerminal();
  line.begin(100, 'copies');
  await advanceTime(1000);
  let before = '';
  line.printAbove(() => (before = written()));
  line.end();
  const after = written().slice(before.length);
  expect(shown(before)).toBe('');
  expect([after.startsWith(save), after.includes(restore)]).toEqual([true, true]);
});

test('counts copies with and without a known total', async () => {
  const { line, written } = onTerminal();
  line.begin(null, 'copies');
  await advanceTime(1000);
  line.advance(2000);
  await advanceTime(200);
  expect(shown(written())).toMatch(/^2,000 copies {2}[\d,]+\/s$/);
  line.end();
  line.begin(4000, 'copies');
  await advanceTime(500);
  line.advance(2000);
  await advanceTime(200);
  expect(shown(written())).toMatch(/50% {2}2,000 of 4,000 copies {2}[\d,]+\/s {2}\d s left$/);
  line.end();
});

test('accumulates the initial delay across phases', async () => {
  const { line, written } = onTerminal();
  line.begin(10, 'cases');
  await advanceTime(400);
  line.end();
  await advanceTime(60_000);
  line.begin(10, 'cases');
  await advanceTime(99);
  expect(written()).toBe('');
  await advanceTime(200);
  expect(shown(written())).toMatch(/0 of 10 cases/);
  line.end();
});

test('shows a later phase immediately, without a negative timeout', async () => {
  const delays = vi.spyOn(globalThis, 'setTimeout');
  const { line, written } = onTerminal();
  line.begin(10, 'cases');
  await advanceTime(3000);
  line.end();
  const before = written().length;
  line.begin(10, 'cases');
  await advanceTime(10);
  expect(shown(written().slice(before))).toMatch(/0 of 10 cases/);
  line.end();
  // Node prints a warning for negative timeouts.
  expect(delays.mock.calls.filter(([, delay = 0]) => delay < 0)).toEqual([]);
});

test('caps progress at the total', async () => {
  const { line, written } = onTerminal();
  line.begin(1000, 'bytes');
  await advanceTime(1000);
  line.advance(5000);
  await advanceTime(200);
  expect(shown(written())).toMatch(/100% {2}1000 B of 1000 B {2}[^ ]+ KiB\/s$/);
  line.end();
});

test('adds nested progress to the outer line', async () => {
  const { line, written } = onTerminal();
  line.begin(100 * MIB, 'bytes');
  line.begin(1 * MIB, 'bytes');
  await advanceTime(1000);
  line.advance(MIB);
  line.end();
  await advanceTime(200);
  expect(shown(written())).toContain('1.0 MiB of 100.0 MiB');
  line.end();
});

test('clears the line at the end and leaves terminal modes unchanged', async () => {
  const { line, written } = onTerminal();
  line.begin(MIB, 'bytes');
  await advanceTime(1000);
  line.end();
  const drawn = written();

  expect(drawn).toContain('0 B of 1.0 MiB');
  expect(shown(drawn)).toBe('');
  // Cursor visibility and line wrapping are never changed, so they need no restoring.
  expect(drawn).not.toMatch(/\[\?\d+[hl]/);
  await advanceTime(5000);
  expect(written()).toBe(drawn);
});

test('clears the line on suspend and redraws it on resume', async () => {
  const { line, written } = onTerminal();
  const stoppedWith: string[] = [];
  const listeners = process.listenerCount('SIGTSTP');
  const kill = vi.spyOn(process, 'kill').mockImplementation(() => {
    stoppedWith.push(shown(written()));
    expect(process.listenerCount('SIGTSTP')).toBe(listeners);
    vi.advanceTimersByTime(3_600_000);
    return true;
  });
  line.begin(100 * MIB, 'bytes');
  await advanceTime(1000);
  line.advance(25 * MIB);
  for (let times = 1; times <= 2; times++) {
    await advanceTime(200);
    process.emit('SIGTSTP');
    expect(kill).toHaveBeenCalledTimes(times);
    expect(kill).toHaveBeenLastCalledWith(process.pid, 'SIGTSTP');
    // The hour spent suspended must not affect the estimate.
    expect(shown(written())).toMatch(/25% .* \d s left$/);
  }
  expect(stoppedWith).toEqual(['', '']);
  line.end();
  expect(shown(written())).toBe('');
  expect(process.listenerCount('SIGTSTP')).toBe(listeners);
  kill.mockRestore();
});
