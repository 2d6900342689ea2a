import type { Interruptible } from '../../basics/interruptible.js';
import { monotonicMs } from './monotonic.js';

/** How long work may run before it yields to the event loop. */
const TIME_SLICE_MS = 5;
let lastYieldMs = monotonicMs();
/** The pending yield. Concurrent jobs share it so that they advance evenly. */
let pendingYield: Promise<void> | null = null;

/** Waits for one event loop iteration, so that pending signals and I/O are handled. */
export async function nextEventLoopTurn(): Promise<void> {
  await new Promise<void>((resolve) => setImmediate(resolve));
}

/** In a loop over all copies, testing this first saves a promise for each. */
export function isTimeSliceOver(): boolean {
  return monotonicMs() - lastYieldMs >= TIME_SLICE_MS;
}

/** Yields to the event loop if the current time slice is used up. */
export async function yieldToEventLoop(): Promise<void> {
  if (!isTimeSliceOver()) return;
  pendingYield ??= nextEventLoopTurn().then(() => {
    lastYieldMs = monotonicMs();
    pendingYield = null;
  });
  await pendingYield;
}

/**
 * Runs a generator to completion, yielding to the event loop between steps.
 *
 * @param onPosition called with each value that the generator yields.
 */
export async function runCooperatively<T>(
  steps: Interruptible<T>,
  onPosition?: (position: number) => void,
): Promise<T> {
  try {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      onPosition?.(step.value);
      if (isTimeSliceOver()) await yieldToEventLoop();
    }
  } finally {
    // If onPosition threw, the generator still has to close its files.
    steps.return(undefined as never);
  }
}
