/* Finds the quarantines of a command's targets and nodes, and the volumes that their entries may be used on. */
import { dirname, isAbsolute, resolve } from 'node:path';
import * as v from 'valibot';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { requireMountedHere } from '../../disk/mounts.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { findUsedRoots, ownerOfRoot } from '../../engine/cluster/volumes.js';
import { logRootOn } from '../../engine/copies/find-volumes.js';
import type { GivenVolumes } from '../../engine/quarantine/given-roots.js';
import type { NodeNames } from '../../engine/quarantine/present-volumes.js';
import { readHistory, runIdsOf, type History } from '../../engine/quarantine/quarantine-history.js';
import { entriesIn } from '../../engine/quarantine/quarantine-manifest.js';
import { InvalidInputError, isStorageError, orNull } from '../../errors.js';
import { divideEntries, type SeenEntry } from '../../policy/undo/shared-backups.js';
import { ownPath, volumeOf, type Procedure } from '../../remote/agent/agent.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong, valuesAmong } from '../../remote/transport/hosts.js';
import { pathOn, type Place } from './places.js';
import { flag, text, texts } from './schemas.js';
import { describeEntries, seenEntry } from './shared-quarantines.js';

/** For local nodes, an absolute path. On a volume, a relative path starts beside the log directory. */
export type Locations = Readonly<Record<'local' | 'remote', string>>;

export type Action = 'list' | 'prune' | 'restore';

export interface SearchedPlaces {
  readonly places: readonly Place[];
  readonly locations: Locations;
  /** The nodes of `--node` or the cluster file. Those that are not in `places` only supply their names. */
  readonly named: readonly Place[];
}

interface Search {
  readonly locations: readonly string[];
  readonly names: NodeNames;
  /** The path is that of `--node` or the cluster file, so it is a log directory even if it is empty or unreadable. */
  readonly isNode: boolean;
  /** Other hosts may see the same quarantine, so the result must describe each entry. */
  readonly hasOtherHosts: boolean;
  readonly action: Action;
}

interface Found {
  /** The searched path, with links resolved. */
  readonly path: string;
  /** The log directories at the searched path, with links resolved. */
  readonly roots: readonly string[];
  /** The same log directories as they were found. */
  readonly aliases: readonly string[];
  /** The nodes that have their Raft state beside those log directories. */
  readonly owners: readonly string[];
  /** If the path is a quarantine on a volume that has Raft state, the node and its log directory. */
  readonly home: NodeRoot | null;
  readonly quarantines: readonly Quarantine[];
}

export interface Quarantine {
  readonly path: string;
  readonly runs: readonly string[];
  /** Those of `runs` whose undo can remove records. */
  readonly repairs: readonly string[];
  /** The quarantine or one of its entries could not be read, so `runs` may lack some. */
  readonly hasErrors: boolean;
  readonly entries: readonly SeenEntry[];
}

const nodeNames = v.object({
  nodes: v.array(v.object({ node: text, root: text, raftDirectories: v.optional(texts) })),
  elsewhere: texts,
});

/** The keys of every request that works in one quarantine. */
export const inQuarantine = {
  path: text,
  runs: texts,
  names: nodeNames,
  given: v.optional(v.object({ roots: texts, targets: texts })),
  share: v.optional(v.object({ assigned: texts, contested: texts })),
};

/** Finds the quarantines of a volume. Any other directory is itself taken for a quarantine. */
export const findProcedure: Procedure<Search, Found> = {
  name: 'find-quarantines',
  isReadOnly: true,
  request: v.object({
    locations: texts,
    names: nodeNames,
    isNode: flag,
    hasOtherHosts: flag,
    action: v.picklist(['list', 'prune', 'restore']),
  }),
  response: v.object({
    path: text,
    roots: texts,
    aliases: texts,
    owners: texts,
    home: v.nullable(v.object({ node: text, root: text })),
    quarantines: v.array(
      v.object({
        path: text,
        runs: texts,
        repairs: texts,
        hasErrors: flag,
        entries: v.array(seenEntry),
      }),
    ),
  }),
  run: async (agent, { locations, names, isNode, hasOtherHosts, action }) => {
    const { disk } = agent;
    const path = realDirectory(disk, ownPath(agent));
    if (path === null)
      throw new InvalidInputError(`${ownPath(agent)}: no such directory`, 'ENOENT');
    if (action !== 'list') requireMountedHere(disk, path);

    const paths = [...new Set([path, ownPath(agent)])];
    const used = [...new Set(paths.flatMap((one) => findUsedRoots(disk, one)))];
    const roots = used.length === 0 && isNode ? paths : used;
    const realRoots = roots.flatMap((root) => realDirectory(disk, root) ?? []);

    const isQuarantine = roots.length === 0 || hasEntries(disk, path, used.length > 0);
    const candidates = [
      ...(isQuarantine ? [path] : []),
      // If a log directory is a link, the quarantine may be beside either end.
      ...[...roots, ...realRoots].flatMap((root) =>
        locations.map((location) => resolve(dirname(root), location)),
      ),
    ];

    const place = {
      path,
      roots: realRoots,
      aliases: roots.map((root) => resolve(root)),
      owners: roots.flatMap((root) => ownerOfRoot(disk, root) ?? []),
      home: roots.length > 0 ? null : homeOf(disk, path),
    };
    const given = givenVolumes([place]);
    const quarantines: Quarantine[] = [];
    for (const real of new Set(candidates.flatMap((one) => realDirectory(disk, one) ?? []))) {
      const history = await readHistory(disk, [real]);
      const entries = hasOtherHosts
        ? describeEntries(disk, history.entries, { names, given }, action === 'restore')
        : [];
      const hasErrors = history.errors.length > 0;
      quarantines.push({
        path: real,
        runs: [...runIdsOf(history)],
        repairs: repairsIn(history),
        hasErrors,
        entries,
      });
    }
    return { ...place, quarantines };
  },
};

function repairsIn(history: History): string[] {
  const entries = history.entries.filter(({ operation }) => operation === 'repair');
  return [...runIdsOf({ ...history, entries, undos: [] })];
}

/** @param isVolume otherwise the path is a node's log directory, which matters only if a backup is from there. */
function hasEntries(disk: Disk, path: string, isVolume: boolean): boolean {
  const entries = orNull(
    () => entriesIn(disk, path),
    (error) => !isVolume && isStorageError(error),
  );
  return entries !== null && entries.length > 0;
}

function homeOf(disk: Disk, quarantine: string): NodeRoot | null {
  const root = logRootOn(disk, dirname(quarantine));
  const node = ownerOfRoot(disk, root);
  return node === null ? null : { node, root };
}

/**
 * Returns `undefined` if all the searched paths are quarantines. Beside a target, a quarantine stands only for the
 * volume that it is on, and only if that is another node's: `restore QUARANTINE CLONE` must not reach the original.
 */
function givenVolumes(found: readonly Omit<Found, 'quarantines'>[]): GivenVolumes | undefined {
  const volumes = found.filter(({ roots }) => roots.length > 0);
  if (volumes.length === 0) return undefined;

  const roots = volumes.flatMap(({ roots, aliases }) => [...roots, ...aliases]);
  const owners = volumes.flatMap(({ owners }) => owners);
  for (const { home } of found) {
    if (home && !owners.includes(home.node)) roots.push(home.root);
  }
  return { roots: [...new Set(roots)], targets: volumes.map(({ path }) => path) };
}

/** Several volumes of one host can share a quarantine, and so can several hosts. */
export async function findQuarantines(
  controller: Controller,
  { places, locations, named }: SearchedPlaces,
  action: Action,
) {
  const { local, remote } = locations;
  const hasOtherHosts = new Set(places.map(({ host }) => machineOf(host))).size > 1;
  const search = async (place: Place) => {
    const { host } = place;
    const request = {
      locations: host.isRemote ? [remote] : [local, remote],
      names: namesOn(host, named),
      isNode: named.includes(place),
      hasOtherHosts,
      action,
    };
    return { host, ...(await host.call(findProcedure, request)) };
  };
  const outcomes = await onEachHost(controller, { label: 'Listing' }, places, search);
  const [found, failures] = [valuesAmong(outcomes), problemsAmong(outcomes)];
  const searchedNodes = named.filter((place) => places.includes(place));
  if (action === 'restore') requireDistinctNodes(found, searchedNodes);

  const seen = found.flatMap(({ host, quarantines }) => {
    const machine = machineOf(host);
    const given = givenVolumes(found.filter((one) => machineOf(one.host) === machine));
    const targets = given?.roots ?? [];
    return quarantines.map((quarantine) => ({ ...quarantine, host, machine, given, targets }));
  });
  const distinct = [...Map.groupBy(seen, (one) => pathOn(one.host, one.path)).values()].map(
    mergeViews,
  );

  const shares = divideEntries(distinct, {
    // A relative location is on each host's own volume.
    hasUnreadHost: failures.length > 0 && isAbsolute(remote),
    separatesCopies: action !== 'restore',
  });
  return { quarantines: distinct.map((one, at) => ({ ...one, share: shares[at] })), failures };
}

/**
 * Targets can add nodes to the hosts of a cluster file. But `restore CLONE --cluster FILE` must not change the
 * live hosts, and for every other command the targets would replace them.
 *
 * @param searched the nodes of the file that the command applies to.
 * @throws InvalidInputError if a target has the volume of one of the file's nodes.
 */
function requireDistinctNodes(found: readonly (Found & Place)[], searched: readonly Place[]): void {
  if (!searched.some(({ host }) => host.isRemote)) return;

  const names = searched.map(({ host }) => host.target.node);
  for (const { host, path, owners } of found) {
    const isTarget = !searched.some((place) => place.host === host);
    const node = owners.find((owner) => names.includes(owner));
    if (!isTarget || node === undefined) continue;
    throw new InvalidInputError(
      `${pathOn(host, path)}: expected a node that the cluster file lacks, found the volume of ${node}. Give either the targets or --cluster`,
    );
  }
}

export function namesOn(host: Host, namedPlaces: readonly Place[]): NodeNames {
  const nodes: NodeRoot[] = [];
  const elsewhere: string[] = [];
  for (const named of namedPlaces) {
    if (machineOf(named.host) === machineOf(host)) nodes.push(volumeOf(named.host));
    else elsewhere.push(named.host.target.node);
  }
  return { nodes, elsewhere };
}

/**
 * Several targets on one host can lead to one quarantine. Each search has looked for the entries' volumes
 * only in its own target, so the view that found an entry's volume counts.
 */
function mergeViews<T extends Quarantine & { readonly targets: readonly string[] }>(
  views: readonly T[],
): T {
  const last = itemAt(views, views.length - 1);
  const isOnTarget = ({ logRoot }: SeenEntry): boolean => last.targets.includes(logRoot);
  const byEntry = Map.groupBy(
    views.flatMap(({ entries }) => entries),
    ({ entry }) => entry,
  );
  const entries = [...byEntry.values()].map((seen) => seen.find(isOnTarget) ?? itemAt(seen, 0));
  return { ...last, entries };
}

/** All local nodes are on one machine. */
export function machineOf(host: Host): string {
  return pathOn(host, '');
}
