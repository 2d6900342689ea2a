/* `malachi metadata --every`: when the next refresh starts, and which failures end the loop. */
import type { Disk } from '../../disk/disk.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError, MalachiError } from '../../errors.js';
import { LOGIN_WINDOW_MS, type Clock } from './login-limiter.js';
import { saveMetadata, type MetadataResult, type SaveRequest } from './save-metadata.js';
import { Session } from './session.js';

export interface RefreshRequest extends SaveRequest, Clock {
  readonly everyMs: number;
}

/** A failed refresh leaves the file unchanged. */
export type Refresh = MetadataResult | MalachiError;

/** Errors that a retry cannot fix. `ELOGIN` is among them only without a password, as when a token has expired. */
const FATAL_CODES = ['ELOGIN', 'EROLE', 'EINSIDE', 'EEXIST'];

/**
 * A node that cannot read its user store answers like one that got a wrong password, for example just after a reboot.
 * A password that has never worked therefore counts as wrong only after this long. One that has worked is retried
 * indefinitely, because the store can be unreadable for a whole outage, and snapshots must resume afterwards.
 */
const GRACE_MINUTES = 10;
const MINUTE_MS = 60_000;

/**
 * Saves the metadata at each interval, and yields each outcome.
 *
 * @throws MalachiError if further attempts are pointless.
 */
export async function* refreshMetadata(
  disk: Disk,
  request: RefreshRequest,
  progress?: Progress,
): AsyncGenerator<Refresh, never> {
  const { access, everyMs, monotonicMs, sleep } = request;
  let session = new Session(request);
  let hasPasswordWorked = false;
  let refusedSinceMs: number | null = null;

  for (;;) {
    const startedMs = monotonicMs();
    const refresh = await saveMetadata(disk, { ...request, session }, progress).catch(asFailure);
    const hasFailed = refresh instanceof MalachiError;
    // Short intervals reuse the session, because one login per refresh would hit the rate limit.
    if (hasFailed || everyMs >= LOGIN_WINDOW_MS) {
      await session.close();
      session = new Session(request);
    }

    const isRefused = hasFailed && refresh.code === 'ELOGIN' && access.kind === 'login';
    hasPasswordWorked ||= !hasFailed;
    refusedSinceMs = isRefused ? (refusedSinceMs ?? startedMs) : null;
    const refusedMs = startedMs - (refusedSinceMs ?? startedMs);
    if (isRefused && !hasPasswordWorked && refusedMs >= GRACE_MINUTES * MINUTE_MS)
      throw new InvalidInputError(
        `${refresh.message}. Giving up after ${GRACE_MINUTES} minutes`,
        refresh.code,
      );
    if (hasFailed && !isRefused && FATAL_CODES.includes(refresh.code)) throw refresh;
    yield refresh;

    const pauseMs = isRefused ? Math.min(everyMs, MINUTE_MS) : everyMs;
    await sleep(Math.max(0, startedMs + pauseMs - monotonicMs()));
  }
}

function asFailure(error: unknown): MalachiError {
  if (error instanceof MalachiError) return error;
  throw error;
}
