import type { Steps } from '../../basics/steps.js';
import { monotonicMs } from './monotonic.js';

/** How long work may run before it yields to the event loop. */
const BREATH_MS = 5;
let lastBreath = monotonicMs();
/** The pending yield. Concurrent jobs share it so that they advance evenly. */
let breath: Promise<void> | null = null;

/** Waits for one event loop iteration, so that pending signals and I/O are handled. */
export async function turn(): Promise<void> {
  await new Promise<void>((resolve) => setImmediate(resolve));
}

/** Yields to the event loop if the current time slice is used up. */
export async function breathe(): Promise<void> {
  if (monotonicMs() - lastBreath < BREATH_MS) return;
  breath ??= turn().then(() => {
    lastBreath = monotonicMs();
    breath = null;
  });
  await breath;
}

/**
 * Runs a generator to completion, yielding to the event loop between steps.
 *
 * @param onPosition called with each value that the generator yields.
 */
export async function runBreathing<T>(
  steps: Steps<T>,
  onPosition?: (position: number) => void,
): Promise<T> {
  try {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      onPosition?.(step.value);
      await breathe();
    }
  } finally {
    // If onPosition threw, the generator still has to close its files.
    steps.return(undefined as never);
  }
}
