import type { Steps } from '../../basics/steps.js';
import { monotonicMs } from './monotonic.js';

/** Other threads wait for this one that long at most. */
const BREATH_MS = 5;
let lastBreath = monotonicMs();
/** The turn that is being waited for: by all who work side by side, so that none of them gets ahead. */
let breath: Promise<void> | null = null;

/** One turn of the event loop: whatever waits, such as a signal, is heard. */
export async function turn(): Promise<void> {
  await new Promise<void>((resolve) => setImmediate(resolve));
}

/** Lets signals and the terminal have their turn, if the last one was a while ago. */
export async function breathe(): Promise<void> {
  if (monotonicMs() - lastBreath < BREATH_MS) return;
  breath ??= turn().then(() => {
    lastBreath = monotonicMs();
    breath = null;
  });
  await breath;
}

/**
 * Runs stepwise work to its end and breathes in between.
 *
 * @param onPosition hears each position that the work yields.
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
    // Whoever hears the positions may have stopped it: then files are still open.
    steps.return(undefined as never);
  }
}
