/*
 * Node.js reads birth times with the system call `statx`. Where that is missing, as before Linux 4.11 and in some
 * sandboxes, Node.js silently reports every file's change time as its birth time.
 */
import { statSync, type BigIntStats } from 'node:fs';

export type FileTimes = Pick<BigIntStats, 'birthtimeNs' | 'ctimeNs'>;

/**
 * With `statx`, at least one of these has two different times. `/proc` has a birth time of 0, and the others
 * changed when they were filled. They serve where `/proc` is not mounted.
 */
const PROBED_PATHS = ['/proc', '/', '/dev', process.execPath];

/**
 * Creates a function that returns a file's birth time, or 0 if the system has none. A new file has equal times on
 * any system, so the first file with equal times makes the function probe the system.
 *
 * @param readTimes returns `null` if the path cannot be read.
 */
export function birthTimeReader(
  readTimes: (path: string) => FileTimes | null,
): (file: FileTimes) => bigint {
  let hasBirthTimes: boolean | undefined;
  const probe = (): boolean =>
    PROBED_PATHS.some((path) => {
      const times = readTimes(path);
      return times !== null && times.birthtimeNs !== times.ctimeNs;
    });

  return ({ birthtimeNs, ctimeNs }) => {
    if (birthtimeNs !== ctimeNs) return birthtimeNs;
    hasBirthTimes ??= probe();
    return hasBirthTimes ? birthtimeNs : 0n;
  };
}

export const birthTimeOf = birthTimeReader((path) => {
  try {
    return statSync(path, { bigint: true });
  } catch {
    // A missing or forbidden path is no evidence, and must not fail the `stat` of another file.
    return null;
  }
});
