/**
 * How far the heap may grow beyond its live size. By default V8 allows several times the live size,
 * so a run over 100,000 segments would take memory from a node on the same host.
 */
const HEAP_GROWING_PERCENT = 40;

/**
 * Call this before a command reads anything. V8 applies the limit at its next full collection, so a limit
 * that is set after the first one can stay unused until the heap has quadrupled.
 */
export function boundHeap(): void {
  const v8 = process.getBuiltinModule('node:v8');
  v8.setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
}
