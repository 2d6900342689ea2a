/* The quarantines of targets, for `quarantine` and `restore`. */
import { nodesAt } from '../../engine/cluster/volumes.js';
import { isStorageError, orNull } from '../../errors.js';
import type { Context } from '../context.js';
import { hasRemotePath, openPlaces, quarantineLocations, type PlaceOptions } from '../places.js';

/** Whether any operand is a volume, a log directory or a path on another host. */
export function namesNodes(context: Context, operands: readonly string[]): boolean {
  const hasNodes = (path: string): boolean =>
    orNull(() => nodesAt(context.disk, path).length > 0, isStorageError) === true;
  return hasRemotePath(context, operands) || operands.some(hasNodes);
}

export async function hostQuarantines(
  context: Context,
  options: PlaceOptions & { readonly planQuarantine: string },
  operands: readonly string[],
) {
  const { HostQuarantines } = await import('../../operations/hosts/quarantine-hosts.js');
  const { controller, places } = await openPlaces(context, options, operands);
  const locations = quarantineLocations(context, options.planQuarantine);
  return new HostQuarantines(controller, places, locations);
}
