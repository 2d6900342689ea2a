import { attempt } from '../../disk/durable.js';

/** Registers what an interrupt has to clean up; its answer takes that back. */
export type OnInterrupt = (cleanUp: () => void) => () => void;

/** Does work that is to leave nothing behind if it fails or is interrupted. */
export async function orDiscard<T>(
  onInterrupt: OnInterrupt | undefined,
  discard: () => void,
  work: () => T | Promise<T>,
): Promise<T> {
  const release = onInterrupt?.(() => attempt(discard));
  try {
    return await work();
  } catch (error) {
    discard();
    throw error;
  } finally {
    release?.();
  }
}
