/* The quarantines of targets, for `quarantine` and `restore`. */
import { findUsedRoots } from '../../engine/cluster/volumes.js';
import type { Context } from '../context.js';
import { hasRemotePath, openPlaces, quarantineLocations, type PlaceOptions } from '../places.js';
import type { Cluster } from '../../operations/cluster/cluster.js';

/** Whether any operand is a volume, a log directory or a path on another host. */
export function namesNodes(
  context: Context,
  cluster: Cluster,
  operands: readonly string[],
): boolean {
  return (
    hasRemotePath(context, cluster, operands) ||
    operands.some((path) => findUsedRoots(context.disk, path).length > 0)
  );
}

/** @param searchesNodes whether the cluster's nodes are searched too. Otherwise they only name the operands' volumes. */
export async function hostQuarantines(
  context: Context,
  options: PlaceOptions & { readonly planQuarantine: string },
  operands: readonly string[],
  searchesNodes = true,
) {
  const { HostQuarantines } = await import('../../operations/hosts/quarantine-hosts.js');
  const { controller, places, named } = await openPlaces(context, options, operands);
  const searched = searchesNodes ? places : places.filter((place) => !named.includes(place));
  const locations = quarantineLocations(options.cluster, options.planQuarantine);
  return new HostQuarantines(controller, searched, locations, named);
}
