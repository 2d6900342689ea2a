/** Set by `npm run bench -- --tiny`, which only checks that the benchmarks run. Their figures then mean nothing. */
export const IS_TINY = process.env.BENCH_TINY === '1';

export const sized = (full, tiny) => (IS_TINY ? tiny : full);
