/* Runs a command once for each selected moment at which the running nodes can begin a roll or an expiry. */
import { rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { FRAME_BYTES, frames, nameOf, type Segment } from '../gate/metadata.js';
import { copyPath } from '../gate/site.js';
import { command } from '../raft/encoder.js';
import { seal, segment } from '../raft/volumes.js';
import { LIST_SEGMENTS, PAUSE, READ_RAFT, atEachMoment, readCopies } from './read-phases.js';
import { ACTIVE, registration, type ServingCluster } from './serving-cluster.js';

export const BLANK = Buffer.alloc(4096);
export const NEXT: Segment = { seq: 3, start: 32, length: null };

/** Routine work of the running nodes, which reaches n1 before the others. */
export interface Change {
  /** The segments whose files change. */
  readonly segments: readonly Segment[];
  readonly stagesOn: (cluster: ServingCluster) => (() => void)[];
}

/**
 * Seals `ACTIVE` after two more records, and writes to `NEXT`. The followers keep their blank tails.
 *
 * @param stalled the followers that store nothing more in `ACTIVE`.
 */
export function rollWithout(...stalled: string[]): Change {
  const entry = seal(ACTIVE.seq, 12, 12 * FRAME_BYTES);
  const stagesOn: Change['stagesOn'] = (cluster) => {
    const { running } = cluster;
    const followers = running.filter((host) => host !== 'n1');
    const current = followers.filter((host) => !stalled.includes(host));
    return [
      () => {
        cluster.store(['n1'], ACTIVE, frames(20, 32));
        cluster.fence(['n1'], ACTIVE);
      },
      () => {
        cluster.store(current, ACTIVE, frames(20, 32), BLANK);
        cluster.propose(entry);
      },
      () => {
        cluster.commit([entry], running);
        cluster.propose(registration(NEXT));
      },
      () => {
        cluster.commit([registration(NEXT)], running);
        cluster.store(['n1'], NEXT, frames(32, 35), BLANK);
      },
      () => cluster.store(followers, NEXT, frames(32, 35), BLANK),
    ];
  };
  return { segments: [ACTIVE, NEXT], stagesOn };
}

export const ROLL = rollWithout();

export function expiryOf(expired: Segment): Change {
  const entry = command('delete_segment', segment(expired.seq));
  return {
    segments: [expired],
    stagesOn: (cluster) => [
      () => cluster.propose(entry),
      () => cluster.commit([entry], cluster.running),
      ...cluster.running.map((host) => () => cluster.remove(copyPath(host, expired))),
    ],
  };
}

/**
 * Calls `onAccess` before each lookup of a matching path, and after each such file is opened.
 * An access has the form `OPERATION PATH`.
 */
export function watchPaths(disk: Disk, pattern: RegExp, onAccess: (access: string) => void): Disk {
  const report = (operation: string, path = ''): void =>
    pattern.test(path) ? onAccess(`${operation} ${path}`) : undefined;
  const before = <T>(operation: string, path: string | undefined, call: () => T): T => {
    report(operation, path);
    return call();
  };
  return overlay(disk, {
    open: (path, ...rest) => {
      const fd = before('open', path, () => disk.open(path, ...rest));
      report('read', path);
      return fd;
    },
    stat: (path) => before('stat', path, () => disk.stat(path)),
    readDirectory: (path) => before('list', path, () => disk.readDirectory(path)),
    whoHolds: (paths, by) => before('probe', paths[0], () => disk.whoHolds(paths, by)),
  });
}

/** Replaces the pauses between two readings with a call of `onPause`, until the test ends. */
export function skipPauses(onPause: () => void = () => undefined): void {
  const { setTimeout: sleep } = timers;
  timers.setTimeout = (ms, value, options) => {
    if (!options) onPause();
    return sleep(options ? ms : 0, value, options);
  };
  syncBuiltinESMExports();
  onTestFinished(() => {
    timers.setTimeout = sleep;
    syncBuiltinESMExports();
  });
}

export interface Sweep {
  readonly create: () => ServingCluster;
  readonly change: Change;
  /** The accesses between two stages of the change. A pause of the command lets the change finish. */
  readonly gap: number;
}

/**
 * Begins the change at each moment that `momentsOf` selects among the accesses to the paths that it affects.
 *
 * @returns for each moment, the result of `run`.
 */
export function sweep<T>(
  { create, change, gap }: Sweep,
  run: (cluster: ServingCluster) => Promise<T>,
): Promise<Map<string, T>> {
  let onPause = (): void => undefined;
  skipPauses(() => onPause());
  const phases = [LIST_SEGMENTS, ...READ_RAFT, ...readCopies(...change.segments)];
  return atEachMoment(phases, async (isNow) => {
    const cluster = create();
    const copies = change.segments.map(nameOf).join('|');
    const paths = `/v/(${cluster.running.join('|')})/(ra/.*(\\.wal|meta\\.dets)$|log($|/(${copies})))`;
    let pending: (() => void)[] = [];
    let elapsed = 0;
    const advance = (count: number) => pending.splice(0, count).forEach((stage) => stage());
    onPause = () => {
      isNow(PAUSE);
      advance(Infinity);
    };
    cluster.disk = watchPaths(cluster.disk, new RegExp(paths), (access) => {
      if (isNow(access)) [pending, elapsed] = [change.stagesOn(cluster), 0];
      if (gap === 0) advance(Infinity);
      else if (elapsed++ % gap === 0) advance(1);
    });
    const result = await run(cluster);
    rmSync(cluster.cwd, { recursive: true });
    return result;
  });
}
