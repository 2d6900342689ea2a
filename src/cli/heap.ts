/**
 * How far the heap may grow beyond its live size. By default V8 allows several times the live size,
 * so a run over 100,000 segments would take memory from a node on the same host.
 */
const HEAP_GROWING_PERCENT = 40;

/** Runs within both of these limits keep a small heap without tuning. */
const SHORT_RUN_MS = 250;
const SMALL_DOCUMENT_BYTES = 256 * 1024;

/**
 * Limits heap growth once a run proves to be long. Changing a V8 flag invalidates the code cache of
 * Node's built-in modules, which would slow a short run by about 10%.
 *
 * @param documentBytes size of the JSON input. Large input sets the limit immediately, because
 *   timers cannot fire during parsing.
 */
export function boundHeap(documentBytes: number): void {
  if (documentBytes > SMALL_DOCUMENT_BYTES) setGrowth();
  else setTimeout(setGrowth, SHORT_RUN_MS).unref();
}

function setGrowth(): void {
  const v8 = process.getBuiltinModule('node:v8');
  v8.setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
}
