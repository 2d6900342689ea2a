/*
 * Flow control for the blocks of one call. The sender stops after a window of blocks that the receiver
 * has not consumed. A slow call therefore buffers little, and never stalls the others on its connection.
 */
import { releaseBuffer } from './block-buffers.js';

const WINDOW_BYTES = 8 * 1024 * 1024;
/** Charged for each frame, so that empty frames are bounded too. */
const FRAME_COST = 1024;

export function costOf(block: Uint8Array): number {
  return block.length + FRAME_COST;
}

/** Lets tasks wait for a condition that other tasks change. */
class Condition {
  #waiters: (() => void)[] = [];

  notify(): void {
    for (const wake of this.#waiters.splice(0)) wake();
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await new Promise<void>((wake) => this.#waiters.push(wake));
  }
}

/** The blocks in both directions of one call, at one end of the connection. */
export class BlockFlow {
  readonly #changed = new Condition();
  readonly #window: number;
  readonly #queue: Buffer[] = [];
  #lastTaken: Buffer | null = null;
  #queued = 0;
  #unconsumed = 0;
  #hasEnded = false;

  /** @param hasCredits `false` if the peer cannot report what it has consumed. */
  constructor({ hasCredits }: { readonly hasCredits: boolean }) {
    this.#window = hasCredits ? WINDOW_BYTES : Infinity;
  }

  /** Waits until the block may be sent. Returns `false` if the flow has ended. */
  async reserve(block: Uint8Array): Promise<boolean> {
    await this.#changed.until(() => this.#hasEnded || this.#unconsumed < this.#window);
    this.#unconsumed += costOf(block);
    return !this.#hasEnded;
  }

  /** Waits for a write, or until the flow ends: on a dead connection, a write blocks forever. */
  async flush(write: Promise<void>): Promise<void> {
    let isDone = false;
    void Promise.allSettled([write]).then(() => {
      isDone = true;
      this.#changed.notify();
    });
    await this.#changed.until(() => this.#hasEnded || isDone);
    if (!this.#hasEnded) await write;
  }

  /** The peer has consumed blocks of this cost. */
  credit(cost: number): void {
    this.#unconsumed -= cost;
    this.#changed.notify();
  }

  /** Queues a block from the peer. Waits only if the peer exceeds the window. */
  async put(block: Buffer): Promise<void> {
    await this.#changed.until(() => this.#hasEnded || this.#queued < WINDOW_BYTES);
    if (this.#hasEnded) return;
    this.#queue.push(block);
    this.#queued += costOf(block);
    this.#changed.notify();
  }

  /** A block is valid until the next call. Returns `null` once the flow has ended and its queue is empty. */
  async take(): Promise<Buffer | null> {
    if (this.#lastTaken) releaseBuffer(this.#lastTaken);
    await this.#changed.until(() => this.#hasEnded || this.#queue.length > 0);
    const block = this.#queue.shift() ?? null;
    this.#lastTaken = block;
    if (block) this.#queued -= costOf(block);
    this.#changed.notify();
    return block;
  }

  end(): void {
    this.#hasEnded = true;
    this.#changed.notify();
  }
}
