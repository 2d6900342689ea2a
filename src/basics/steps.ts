/**
 * Long-running work that periodically yields its position, so that the caller can show progress or
 * interrupt it.
 */
export type Steps<Result> = Generator<number, Result>;
