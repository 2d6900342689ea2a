import { bestEffort } from '../../disk/durable.js';

/** Registers a cleanup to run on interrupt. Returns a function that unregisters it. */
export type OnInterrupt = (cleanUp: () => void) => () => void;

/** Runs `work`, and calls `discard` if it fails or is interrupted. */
export async function orDiscard<T>(
  onInterrupt: OnInterrupt | undefined,
  discard: () => void,
  work: () => T | Promise<T>,
): Promise<T> {
  const release = onInterrupt?.(() => bestEffort(discard));
  try {
    return await work();
  } catch (error) {
    bestEffort(discard);
    throw error;
  } finally {
    release?.();
  }
}
