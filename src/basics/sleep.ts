const cell = new Int32Array(new SharedArrayBuffer(4));

/** Sleeps without yielding to the event loop, so no signal handler can run mid-operation. */
export function sleepMs(ms: number): void {
  Atomics.wait(cell, 0, 0, ms);
}
