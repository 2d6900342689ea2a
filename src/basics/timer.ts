/*
 * Timers of any length. Use them for every duration that a user can set: Node's own timers fire
 * after 1 ms if the delay exceeds 2^31 - 1 ms, which is less than 25 days.
 */
const MAX_DELAY_MS = 2 ** 31 - 1;

export interface Timer {
  cancel(): void;
  /** Starts the whole delay again. */
  restart(): void;
}

/** Calls `onExpiry` after `ms`. Keeps the process alive until then, unless it is cancelled. */
export function startTimer(onExpiry: () => void, ms: number): Timer {
  let pending: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    pending =
      leftMs > MAX_DELAY_MS
        ? setTimeout(() => wait(leftMs - MAX_DELAY_MS), MAX_DELAY_MS)
        : setTimeout(onExpiry, leftMs);
  };
  wait(ms);
  return {
    cancel: () => clearTimeout(pending),
    restart: () => {
      clearTimeout(pending);
      wait(ms);
    },
  };
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => startTimer(resolve, ms));
}
