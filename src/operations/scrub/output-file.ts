import { dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists, replaceFileWith, writeFully } from '../../disk/durable.js';
import { InvalidInputError, RefusedError, unlessMissing } from '../../errors.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { enclosingLogRoot } from '../../engine/copies/log-root.js';

/**
 * Validates the path of a state or metrics file.
 *
 * @throws RefusedError `EINSIDE` if the path is inside a log directory, where scrub never writes.
 * @throws InvalidInputError if the parent directory does not exist.
 */
export function checkOutputFile(disk: Disk, path: string, nodes: readonly NodeRoot[]): void {
  const directory = unlessMissing(() => disk.realPath(dirname(resolve(path))));
  if (directory === null) {
    throw new InvalidInputError(`${path}: expected a path in an existing directory`, 'ENOENT');
  }
  const root = enclosingLogRoot(
    disk,
    directory,
    nodes.map((node) => node.root),
  );
  if (root === null) return;
  throw new RefusedError(
    'EINSIDE',
    `${path}: refused, the path is inside the log directory ${root}: choose a path outside it`,
  );
}

/** New metrics files are world-readable, because the exporter runs as another user. */
const METRICS_MODE = 0o644;

/** Atomically replaces the metrics file. The exporter ignores the temporary file's name. */
export function writeMetrics(disk: Disk, path: string, text: string): void {
  const isNew = !pathExists(disk, path);
  replaceFileWith(disk, path, (fd) => {
    writeFully(disk, fd, Buffer.from(text), 0);
    if (isNew) disk.changeMode(fd, METRICS_MODE);
  });
}
