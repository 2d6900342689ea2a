import { basename, dirname, join, relative } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import { logRootOfCopy } from '../../engine/copies/log-root.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Manifest } from '../../engine/quarantine/quarantine-manifest.js';

export interface RelocateOptions {
  /** Current log directories. They override the paths that the entries recorded. */
  readonly nodes?: readonly NodeRoot[];
  /** Restore nothing outside `nodes`. A single node also matches entries without a node name. */
  readonly onlyTheseNodes?: boolean;
}

/**
 * Points a manifest at the current location of its copy. The restore verifies the copy by checksum.
 *
 * @throws RefusedError `EOUTDATED` if the recorded log directory is gone, `ENOCOPY` if it is excluded.
 * @throws InvalidInputError if the given log directory does not exist.
 */
export function relocate(disk: Disk, manifest: Manifest, options: RelocateOptions): Manifest {
  const { nodes = [], onlyTheseNodes = false } = options;
  const { node, directory, logRoot } = manifest;
  const takesUnnamed = node === null && onlyTheseNodes && nodes.length === 1;
  const target = nodes.find((candidate) => candidate.node === node || takesUnnamed);
  if (target) return moveTo(disk, manifest, target);
  const advice = `give its current location with ${node === null ? 'a single --node NAME' : `--node ${node}`}=DIR`;
  if (!pathExists(disk, logRoot))
    throw new RefusedError(
      'EOUTDATED',
      `${logRoot}: refused, the log directory does not exist: ${advice}`,
    );
  if (onlyTheseNodes && !nodes.some(({ root }) => realDirectory(disk, root) === logRoot))
    throw new RefusedError(
      'ENOCOPY',
      `${directory}: refused, no --node matches this log directory: ${advice}`,
    );
  return manifest;
}

function moveTo(disk: Disk, manifest: Manifest, { node, root }: NodeRoot): Manifest {
  const realRoot = realDirectory(disk, root);
  if (realRoot === null)
    throw new InvalidInputError(
      `${root}: expected the log directory of ${node}, found no directory`,
      'ENOENT',
    );
  const logRoot = isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
  const pathInRoot = relative(logRootOfCopy(manifest.directory), manifest.directory);
  return { ...manifest, logRoot, directory: join(logRoot, pathInRoot) };
}
