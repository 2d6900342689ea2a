import { sleepMs } from '../../basics/sleep.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';

/** Time source for rate limiting, replaceable in tests. */
export interface Clock {
  /** Monotonic time. */
  nowMs(): number;
  /** Epoch milliseconds. */
  wallMs(): number;
  /** Blocks the calling thread. */
  sleepMs(ms: number): void;
}

export const systemClock: Clock = {
  nowMs: monotonicMs,
  wallMs: () => Date.now(),
  sleepMs,
};
