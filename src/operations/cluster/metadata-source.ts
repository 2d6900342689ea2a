/* Chooses between metadata files and the Raft state. Operations take one list of paths, which can be either. */
import { basename } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { readMetadata, snapshotOf } from '../../engine/cluster/metadata.js';
import {
  findRaftDirectories,
  isRaftDirectory,
  raftDirectoriesBeside,
  raftWarnings,
} from '../../engine/raft/raft-sources.js';
import { InvalidInputError, isExpected } from '../../errors.js';
import { describeAge } from '../../policy/metadata/compare-age.js';
import type { Controller } from '../../remote/transport/host.js';
import type { Cluster } from './cluster.js';
import type { MetadataSearch } from './metadata-search.js';
import type { RaftReplays } from '../../engine/raft/raft-replays.js';
import { dependsOnNewerData } from '../../engine/raft/read-raft.js';
import { isNewer } from '../../control-plane/raft/node-state.js';

type Services = Pick<Controller, 'disk' | 'note'> & { readonly replays: RaftReplays };
export type MetadataChoice = Pick<Cluster, 'metadata' | 'metadataSource' | 'snapshotFault'>;

/** Unless the Raft state is required, a failure to read it is only a note. */
function readRaftSource(
  { disk, note, replays }: Services,
  paths: readonly string[],
  { isRequired, listsFaults }: Readonly<Record<'isRequired' | 'listsFaults', boolean>>,
) {
  if (paths.length === 0) return null;
  try {
    const raft = replays.read(disk, paths);
    if (raft.groups.length > 0 || isRequired) return { raft, snapshot: snapshotOf(raft) };
    if (!listsFaults)
      for (const { message } of raft.faults) note(`Cannot use the Raft state: ${message}`);
  } catch (error) {
    if (isRequired || !isExpected(error)) throw error;
    note(`Cannot use the Raft state: ${error.message}`);
  }
  return null;
}

/**
 * @param volumes those of the targets; `null` if any node is remote, because hosts read their own Raft state.
 * @throws InvalidInputError if a named Raft directory is unusable.
 */
export function chooseMetadata(
  services: Services,
  cluster: Cluster,
  { raDirs, usesVolumes, listsFaults }: MetadataSearch,
  volumes: readonly { readonly root: string }[] | null,
): MetadataChoice {
  const { disk, note, replays } = services;
  const { nodes, metadata: files } = cluster;
  const isExplicit = raDirs.length > 0;
  const invalid = raDirs.find((path) => !isRaftDirectory(disk, path));
  if (invalid !== undefined)
    throw new InvalidInputError(
      `--ra-dir ${invalid}: expected a readable Raft directory, found no Raft state`,
    );
  const onVolumes = (): string[] => [
    ...new Set([
      ...findRaftDirectories(disk, nodes),
      ...(volumes ?? []).flatMap(({ root }) => raftDirectoriesBeside(disk, root)),
    ]),
  ];
  const paths = isExplicit ? raDirs : usesVolumes && volumes ? onVolumes() : [];
  const source = readRaftSource(services, paths, {
    isRequired: isExplicit && files.length === 0,
    listsFaults,
  });
  if (!source) return cluster;
  const { raft, snapshot } = source;
  const faults = listsFaults ? [] : raft.faults;
  if (files.length > 0 && dependsOnNewerData(raft)) {
    for (const { message } of raft.faults) note(`Cannot use the Raft state: ${message}`);
    return cluster;
  }
  if (files.length > 0) {
    const file = readMetadata(disk, files, replays);
    const { newer, isPartial, text } = describeAge(file, snapshot, 'on disk');
    const usesFile = !isExplicit || newer !== 'raft';
    const action = usesFile
      ? ` Using the file.${newer === 'file' || snapshot.isFromMinority ? '' : ' Omit --metadata to use the Raft state.'}`
      : '';
    if (text !== null) note(text + action);
    if (usesFile) {
      for (const { message } of faults) note(`Cannot use the Raft state: ${message}`);
      if (newer !== 'raft') return cluster;
      return { ...cluster, snapshotFault: isPartial ? 'partial' : 'stale' };
    }
  }
  const places =
    volumes?.length && !isExplicit
      ? `of ${sentenceList(paths.map((path) => basename(path)))}`
      : `at ${sentenceList(paths)}`;
  note(`Using the metadata in the Raft state ${places}.`);
  for (const line of raftWarnings(raft)) note(line);
  // The result reports the newer data on which it depends.
  const unreported = dependsOnNewerData(raft) ? faults.filter((one) => !isNewer(one)) : faults;
  for (const { message } of unreported) note(`Warning: ${message}`);
  return { metadata: paths, metadataSource: isExplicit ? 'ra-dir' : 'volumes' };
}
