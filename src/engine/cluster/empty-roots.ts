import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { MalachiError } from '../../errors.js';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import { holdsCopy } from '../copies/root-listing.js';
import type { NodeRoot } from './nodes.js';

/**
 * Returns the log directories with no format marker and no copy, which suggests a wrong path or an
 * unmounted volume. Unreadable directories are excluded and reported elsewhere.
 */
export function emptyRoots(disk: Disk, nodes: readonly NodeRoot[]): NodeRoot[] {
  return nodes.filter(({ root }) => {
    try {
      return !pathExists(disk, join(root, FORMAT_MARKER)) && !holdsCopy(disk, root);
    } catch (error) {
      if (error instanceof MalachiError) return false;
      throw error;
    }
  });
}

export function emptyRootText({ node, root }: NodeRoot): string {
  return `${node}: no copy was found below ${root}: is this the log directory, and is its volume mounted?`;
}
