const cell = new Int32Array(new SharedArrayBuffer(4));

/** Waits without a turn of the event loop, in which an interrupt could end a run between its steps. */
export function sleepMs(ms: number): void {
  Atomics.wait(cell, 0, 0, ms);
}
