/**
 * Long-running work that periodically yields its position, so that the caller can show progress or
 * interrupt it.
 */
export type Interruptible<Result> = Generator<number, Result>;
