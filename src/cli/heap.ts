import { createRequire } from 'node:module';
import type * as V8 from 'node:v8';

/**
 * How much more than it holds the heap may take, in percent. V8 alone lets it grow to several times that where the
 * machine has memory to spare, and an answer for 100,000 segments is to leave it to the node beside it.
 */
const HEAP_GROWING_PERCENT = 40;

/** Of a run that takes no longer, and reads no larger document, the heap stays small by itself. */
const SHORT_RUN_MS = 250;
const SMALL_DOCUMENT_BYTES = 256 * 1024;

/**
 * Keeps the heap near what it holds, as soon as a run turns out to be long. Not before: once a flag of V8 is changed,
 * Node compiles its own modules anew instead of taking them from its cache, which is a tenth of a short run.
 *
 * @param documentBytes of the JSON that is to be read: no timer fires while it is parsed.
 */
export function boundHeap(documentBytes: number): void {
  if (documentBytes > SMALL_DOCUMENT_BYTES) setGrowth();
  else setTimeout(setGrowth, SHORT_RUN_MS).unref();
}

function setGrowth(): void {
  const v8 = createRequire(import.meta.url)('node:v8') as typeof V8;
  v8.setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
}
