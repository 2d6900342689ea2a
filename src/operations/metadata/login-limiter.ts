/** The server allows each address 10 logins a minute. Half of them are left to the host's other clients. */
const MAX_LOGINS = 5;
export const LOGIN_WINDOW_MS = 60_000;

/** Injectable so that tests do not wait. */
export interface Clock {
  readonly monotonicMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
}

/** Keeps logins below the server's rate limit. All sessions of a process must share one limiter. */
export class LoginLimiter {
  readonly #clock: Clock;
  /** The times of the latest attempts, oldest first. */
  readonly #attempts: number[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Waits until another attempt is allowed, and counts it whatever the reply will be. */
  async admit(): Promise<void> {
    const { monotonicMs, sleep } = this.#clock;
    const oldest = this.#attempts.length < MAX_LOGINS ? undefined : this.#attempts.shift();
    if (oldest !== undefined) await sleep(Math.max(0, oldest + LOGIN_WINDOW_MS - monotonicMs()));
    this.#attempts.push(monotonicMs());
  }
}
