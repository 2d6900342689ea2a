import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { sleep, startTimer } from '../../src/basics/timer.js';

const DAY_MS = 86_400_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([1000, 2 ** 31 - 1, 2 ** 31, 365 * DAY_MS])('sleeps for exactly %i ms', async (ms) => {
  const startedMs = Date.now();
  const elapsed = sleep(ms).then(() => Date.now() - startedMs);
  await vi.runAllTimersAsync();
  expect(await elapsed).toBe(ms);
});

test.each([1, 29])('cancels a timer of 30 days on day %i', (days) => {
  const onExpiry = vi.fn<() => void>();
  const timer = startTimer(onExpiry, 30 * DAY_MS);
  vi.advanceTimersByTime(days * DAY_MS);
  timer.cancel();
  expect(vi.getTimerCount()).toBe(0);
  expect(onExpiry).not.toHaveBeenCalled();
});

test.each([1, 29])('waits another 30 days after a restart on day %i', (days) => {
  const startedMs = Date.now();
  const expiries: number[] = [];
  const timer = startTimer(() => expiries.push(Date.now() - startedMs), 30 * DAY_MS);
  vi.advanceTimersByTime(days * DAY_MS);
  timer.restart();
  vi.runAllTimers();
  expect(expiries).toEqual([(days + 30) * DAY_MS]);
});
