import { dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isThere, replaceFileWith, writeFully } from '../../disk/durable.js';
import { InvalidInputError, RefusedError, unlessMissing } from '../../errors.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { logRootAround } from '../../engine/copies/log-root.js';

/**
 * Checks where a file is to be that a scrub writes and replaces.
 *
 * @throws RefusedError `EINSIDE` for a place in a log root: the toolkit only reads there.
 * @throws InvalidInputError if its directory is not there.
 */
export function checkOutputFile(disk: Disk, path: string, nodes: readonly NodeRoot[]): void {
  const directory = unlessMissing(() => disk.realPath(dirname(resolve(path))));
  if (directory === null) {
    throw new InvalidInputError(`${path}: expected a place in a directory that is there`, 'ENOENT');
  }
  const root = logRootAround(
    disk,
    directory,
    nodes.map((node) => node.root),
  );
  if (root === null) return;
  throw new RefusedError(
    'EINSIDE',
    `${path}: refused, it lies inside the log root ${root}: give a place outside`,
  );
}

/** Anybody may read new ones: the exporter that collects them runs as another user. */
const METRICS_MODE = 0o644;

/** Puts metrics in place whole; the name that they are first written under is none that is collected. */
export function writeMetrics(disk: Disk, path: string, text: string): void {
  const isNew = !isThere(disk, path);
  replaceFileWith(disk, path, (fd) => {
    writeFully(disk, fd, Buffer.from(text), 0);
    if (isNew) disk.changeMode(fd, METRICS_MODE);
  });
}
