/** File size at which the server rolls a log to a new file. */
export const NODE_SEGMENT_BYTES = 64 * 1024 * 1024;
/** Age at which the library rolls a log to a new file, in milliseconds. */
export const DEFAULT_SEGMENT_AGE_MS = 60 * 60 * 1000;
/** Buffered bytes that trigger an automatic write and fsync. */
export const DEFAULT_FLUSH_BYTES = 10 * 1024 * 1024;
/** Buffered records that trigger an automatic write and fsync. */
export const DEFAULT_FLUSH_COUNT = 20_000;
/** Default limit on the total frame size of one page of records. */
export const DEFAULT_PAGE_BYTES = 1024 * 1024;
