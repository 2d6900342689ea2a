/* Polls for events that the server does not announce. */
import { setTimeout as sleep } from 'node:timers/promises';

const INTERVAL_MS = 200;

/** Only detects a hang. Every event of the drill normally takes a few seconds. */
export const PATIENCE_MS = 45_000;

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/** Repeats the check until it finds no problem or the time is up. Returns the last problems. */
export async function untilClear(
  check: () => Promise<string[]> | string[],
  patienceMs = PATIENCE_MS,
): Promise<string[]> {
  const deadline = performance.now() + patienceMs;
  for (;;) {
    const problems = await check();
    if (problems.length === 0 || performance.now() > deadline) return problems;
    await sleep(INTERVAL_MS);
  }
}

/** Repeats the attempt until it does not throw. */
export async function retry<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (cause) {
      if (performance.now() > deadline)
        throw new Error(`timed out waiting for ${what}: ${messageOf(cause)}`, { cause });
    }
    await sleep(INTERVAL_MS);
  }
}

export async function waitFor(what: string, hasHappened: () => Promise<boolean> | boolean) {
  await retry(what, async () => {
    if (!(await hasHappened())) throw new Error('it did not happen');
  });
}
