import { sleepMs } from '../../basics/sleep.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';

/** Time, for a run that paces itself; another one in tests. */
export interface Clock {
  /** Only ever goes forward. */
  nowMs(): number;
  /** Since the Unix epoch. */
  wallMs(): number;
  /** Keeps this thread from doing anything for a while. */
  sleepMs(ms: number): void;
}

export const systemClock: Clock = {
  nowMs: monotonicMs,
  wallMs: () => Date.now(),
  sleepMs,
};
