/* The phases in which a command reads a node. Each pattern matches the access of `watchPaths` that begins one. */
import { nameOf, type Segment } from '../gate/metadata.js';
import { IS_FULL } from '../selection.js';

export const LIST_SEGMENTS = /^list .*\/log$/;
/** Checking whether the state has changed, reading the applied index, and reading the entries. */
export const READ_RAFT = [/^stat .*meta\.dets$/, /^open .*meta\.dets$/, /^open .*\.wal$/];

/** Listing the files of a copy, and then reading them. */
export function readCopies(...segments: readonly Segment[]): RegExp[] {
  const copy = `/(${segments.map(nameOf).join('|')})`;
  return [new RegExp(`^list .*${copy}$`), new RegExp(`^open .*${copy}/`)];
}

/** Stands between two accesses if the command waits before it reads again. */
export const PAUSE = 'pause';

/** The time just before an access. Each host has its own count, because agents can respond in any order. */
interface Moment {
  readonly host: string | undefined;
  readonly nth: number;
}

const hostOf = (access: string) => /\/v\/(n\d)\//.exec(access)?.[1];

/**
 * Selects the moments at which a sweep changes the files. A full run has one for each access.
 *
 * Otherwise a phase has two moments, just before its first access and just after it. For example, a copy expires
 * before its directory is listed, and between that listing and the `stat` of its first file. The readings between the
 * first pause and the last one repeat their neighbors, so they have no moment.
 *
 * @param trace the accesses and pauses of an undisturbed command.
 */
export function momentsOf(trace: readonly string[], phases: readonly RegExp[]): Moment[] {
  const latest = new Map<Moment['host'], { nth: number; phase?: RegExp; start: number }>();
  return trace.flatMap((access, at) => {
    if (access === PAUSE) return [];
    const host = hostOf(access);
    const previous = latest.get(host) ?? { nth: 0, start: -Infinity };
    const nth = previous.nth + 1;
    const phase = phases.find((one) => one.test(access));
    const current =
      phase && phase !== previous.phase ? { nth, phase, start: nth } : { ...previous, nth };
    latest.set(host, current);
    const isRepeated = trace.indexOf(PAUSE) < at && at < trace.lastIndexOf(PAUSE);
    return IS_FULL || (nth <= current.start + 1 && !isRepeated) ? { host, nth } : [];
  });
}

/**
 * Runs a command undisturbed, and then once for each moment.
 *
 * @param run passes each access and pause to `isNow`, and begins its change when that returns true.
 * @returns the result of each run, by the name of its moment.
 */
export async function atEachMoment<T>(
  phases: readonly RegExp[],
  run: (isNow: (access: string) => boolean) => Promise<T>,
): Promise<Map<string, T>> {
  const trace: string[] = [];
  const undisturbed = await run((access) => {
    trace.push(access);
    return false;
  });
  const results = new Map<string, T>([['undisturbed', undisturbed]]);
  for (const { host, nth } of momentsOf(trace, phases)) {
    let count = 0;
    const result = await run((access) => hostOf(access) === host && ++count === nth);
    results.set(`access ${nth} on ${host}`, result);
  }
  return results;
}
