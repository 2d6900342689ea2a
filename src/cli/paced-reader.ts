import type { Disk } from '../disk/disk.js';
import type { JobRunner } from '../engine/runtime/jobs.js';
import { LEAST_RATE } from '../policy/scrub/rate-limiter.js';
import type { Context } from './context.js';
import type { RunnerOptions } from './options/common.js';
import { parsedOption, type TypedOption } from './options/kinds.js';
import { parseBytes } from './options/parsers.js';

/** For commands that may scan an entire log directory while its node is running. */
export function maxRateOption(condition = ''): TypedOption<number | null> {
  const description = `${condition}maximum bytes to read per second, such as 50MiB (default: no limit)`;
  return parsedOption('--max-rate <size>', description, parseBytes(LEAST_RATE));
}

/** Returns the disk and runner to read with. With `--max-rate`, files are read sequentially. */
export async function readerFor(
  context: Context,
  options: RunnerOptions & { readonly maxRate: number | null },
): Promise<{ readonly disk: Disk; readonly runner: JobRunner }> {
  const { disk } = context;
  if (options.maxRate === null) return { disk, runner: context.runner(options) };
  const { pacedDisk } = await import('../operations/scrub/paced-disk.js');
  const { systemClock } = await import('../operations/scrub/clock.js');
  const { inProcessRunner } = await import('../engine/runtime/jobs.js');
  const { RateLimiter } = await import('../policy/scrub/rate-limiter.js');
  const slowDisk = pacedDisk(disk, new RateLimiter(options.maxRate), systemClock);
  return { disk: slowDisk, runner: inProcessRunner(slowDisk, context.streamingProgress(options)) };
}
