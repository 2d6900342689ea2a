/** Limits each read, because other disk users must wait for it to finish. */
export const MAX_READ_BYTES = 1024 * 1024;
/** The lowest rate, in bytes per second, that reads a tail window within one second. */
export const LEAST_RATE = 65536;

/** One read uses at most this many seconds of the budget. */
const READ_SECONDS = 0.03;
/** How far reads may fall behind and still catch up. Compensates for late timers. */
const SLACK_SECONDS = 0.02;

/**
 * A token bucket. Callers wait for `waitMs` before each read and read at most `pieceBytes`. The
 * reads started in any second total at most 1.05 times the rate, including the slack and one read.
 */
export class RateLimiter {
  readonly pieceBytes: number;
  readonly #bytesPerMs: number;
  /** The earliest time at which the next read may start. */
  #dueMs = -Infinity;

  /** @param bytesPerSecond `LEAST_RATE` or more. */
  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.pieceBytes = Math.min(MAX_READ_BYTES, Math.floor(bytesPerSecond * READ_SECONDS));
  }

  /** How long the next read has to wait. */
  waitMs(nowMs: number): number {
    return Math.max(0, this.#dueMs - nowMs);
  }

  /** Accounts for a read that begins now. */
  take(bytes: number, nowMs: number): void {
    const from = Math.max(this.#dueMs, nowMs - SLACK_SECONDS * 1000);
    this.#dueMs = from + bytes / this.#bytesPerMs;
  }
}
