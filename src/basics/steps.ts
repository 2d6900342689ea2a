/** Long work that yields the position reached, now and then, so that it can show progress and be interrupted. */
export type Steps<Result> = Generator<number, Result>;
