/* Reports which directories a command reads, and which it passes over. */
import { basename, dirname, join } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { pairedRaftName, TEMPLATE_PAIR } from '../../format/layout/volume-names.js';
import { isNamedLikeBackup } from './classify-directory.js';
import { descendedInto, type TargetPlace } from './layout.js';
import type { TargetVolume } from './name-volumes.js';

const MAX_LISTED = 5;

export function ignoredNotes(paths: readonly string[]): string[] {
  const rest = paths.length - MAX_LISTED;
  const listed = rest > 1 ? [...paths.slice(0, MAX_LISTED), `${rest} more`] : paths;
  return paths.length > 0 ? [`Found but not read: ${sentenceList(listed)}.`] : [];
}

export function descentNote({ target, path }: Pick<TargetPlace, 'target' | 'path'>): string {
  return `Reading ${path}, the only volume in ${target}.`;
}

/** The notes about the volumes of all targets, for a command that works on nodes. */
export function layoutNotes(volumes: readonly TargetVolume[]): string[] {
  const on = ({ host }: TargetVolume, path: string) => (host === null ? path : `${host}:${path}`);
  const used = volumes.filter(({ isBlank }) => !isBlank);
  const misplaced = volumes.flatMap((volume) => {
    const { path, root, otherRoots = [], otherRaft = [] } = volume;
    const raft = join(path, pairedRaftName(basename(root)) ?? TEMPLATE_PAIR.raft);
    return [
      ...otherRoots.map(
        (other) =>
          `Warning: ${on(volume, root)} has no copies, and ${other} was not read. ${remedy(other, "If that is the node's log directory, name it as the target.")}`,
      ),
      ...otherRaft.map(
        (other) =>
          `Warning: ${on(volume, path)} has no Raft state where its node will look, and ${other} was not read. ${remedy(other, `If it is the node's MALACHI_RA_DATA_DIR, leave it there, and name each node's Raft directory with --ra-dir or in a cluster file. Otherwise, if that state is current, move the contents of that directory into ${raft}/ before you rebuild anything.`)}`,
      ),
    ];
  });
  const reported = volumes.flatMap(({ otherRoots = [] }) => otherRoots);
  const ignored = volumes.flatMap((volume) =>
    (volume.ignored ?? []).flatMap((path) => (reported.includes(path) ? [] : on(volume, path))),
  );
  // A name never hides the only candidate, but the node may not find its data there.
  const nested = used.filter(({ isNested }) => isNested);
  const hasRival = (volume: TargetVolume) =>
    volume.owner !== null &&
    nested.some((other) => other !== volume && other.owner === volume.owner);
  const suspects = nested.filter(
    (volume) => isNamedLikeBackup({ name: basename(volume.path) }) && !hasRival(volume),
  );
  return [
    ...descendedInto(used).map((one) => descentNote({ ...one, path: on(one, one.path) })),
    ...(suspects.length < nested.length ? suspects : []).map(
      (one) =>
        `Warning: ${on(one, one.path)} is named like a backup. Before you start its node, check that the node uses this directory.`,
    ),
    ...misplaced,
    ...ignoredNotes(ignored),
  ];
}

/** Whether every log directory is empty, although the targets have copies elsewhere. */
export function hasOnlyUnusedCopies(volumes: readonly TargetVolume[]): boolean {
  return (
    volumes.every(({ hasLog }) => hasLog !== true) &&
    volumes.some(({ otherRoots = [], ignored = [] }) => otherRoots.length + ignored.length > 0)
  );
}

/** `cp -r SAVED EXISTING` puts the saved directory inside the existing one. */
function remedy(path: string, otherwise: string): string {
  return basename(path) === basename(dirname(path))
    ? `It seems to have been copied into itself: move its contents up to ${dirname(path)}.`
    : otherwise;
}
