/*
 * Chooses where a command gets its metadata. Operations take one list of paths, each a metadata file
 * or a Raft directory, so this module replaces the value of --metadata when the Raft state is used.
 */
import { basename } from 'node:path';
import type { Command } from 'commander';
import { sentenceList } from '../../basics/counting.js';
import { raftMetadataOf, readMetadata } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { compareWithRaft } from '../../engine/raft/compare-file.js';
import {
  findRaftDirectories,
  isRaftDirectory,
  raftWarnings,
} from '../../engine/raft/raft-sources.js';
import { InvalidInputError, isExpected } from '../../errors.js';
import type { GivenOption } from '../../policy/common/command-call.js';
import type { NewerSource } from '../../policy/metadata/compare-age.js';
import type { Context } from '../context.js';
import { warnOfForeignVolumes } from '../warnings.js';
import type { Disk } from '../../disk/disk.js';

interface SourceOptions {
  readonly metadata: readonly string[];
  readonly raDir: readonly string[];
  readonly node?: readonly NodeRoot[];
  readonly inventory?: readonly string[];
  readonly plan?: string;
}

const COMPARISON: Readonly<Record<Exclude<NewerSource, 'neither'>, string>> = {
  raft: 'The Raft state on disk is newer than the metadata file.',
  file: 'The metadata file is newer than the Raft state on disk.',
  unknown:
    'The metadata file and the Raft state on disk differ, and it is not known which is newer.',
};

/** Unless the Raft state is required, a failure to read it is only a note. */
function readRaftSource(
  { disk, output }: Context,
  locate: () => readonly string[],
  isRequired: boolean,
) {
  try {
    const paths = locate();
    const raft = raftMetadataOf(disk, paths);
    if (!raft) return null;
    if (raft.groups.length > 0 || isRequired)
      return { paths, raft, snapshot: readMetadata(disk, paths) };
    for (const { message } of raft.faults) output.note(`Cannot use the Raft state: ${message}`);
  } catch (error) {
    if (isRequired || !isExpected(error)) throw error;
    output.note(`Cannot use the Raft state: ${error.message}`);
  }
  return null;
}

function raftDirectoriesOf(
  disk: Disk,
  nodes: readonly NodeRoot[],
  directories: readonly string[],
): string[] {
  const inTargets = directories.flatMap((directory) => findRaftDirectories(disk, [], directory));
  return [...new Set([...findRaftDirectories(disk, nodes), ...inTargets])];
}

export function chooseMetadataSource(
  context: Context,
  command: Command,
  directories: readonly string[],
): void {
  const { disk, output } = context;
  const { metadata, raDir, node = [], inventory = [], plan } = command.opts<SourceOptions>();
  const isExplicit = raDir.length > 0;
  // Remote hosts read their own Raft state.
  const isRemote = context.hosts.size > 0;
  if (!isRemote) warnOfForeignVolumes(context, node);
  if (isExplicit && inventory.length > 0) {
    throw new InvalidInputError(
      '--ra-dir: cannot be combined with --inventory, because each host needs the metadata as a file. Save it with "malachi metadata --ra-dir DIR --out FILE"',
    );
  }
  const invalid = raDir.find((path) => !isRaftDirectory(disk, path));
  if (invalid !== undefined)
    throw new InvalidInputError(
      `--ra-dir ${invalid}: expected a readable Raft directory, found no Raft state`,
    );
  if (!isExplicit && (isRemote || inventory.length > 0 || plan !== undefined)) return;
  const locate = () => (isExplicit ? raDir : raftDirectoriesOf(disk, node, directories));
  const source = readRaftSource(context, locate, isExplicit && metadata.length === 0);
  if (!source) return;
  const { paths, raft, snapshot } = source;
  // diagnose and report list the faults in their results.
  const faults = ['diagnose', 'report'].includes(command.name()) ? [] : raft.faults;
  if (metadata.length > 0) {
    const newer = compareWithRaft(disk, metadata, raft, snapshot);
    const usesFile = !isExplicit || newer !== 'raft';
    const action = usesFile
      ? ` Using the file.${newer === 'file' ? '' : ' Omit --metadata to use the Raft state.'}`
      : '';
    if (newer !== 'neither') output.note(COMPARISON[newer] + action);
    if (usesFile) {
      for (const { message } of faults) output.note(`Cannot use the Raft state: ${message}`);
      return;
    }
  }
  const places =
    directories.length > 0 && !isExplicit
      ? `of ${sentenceList(paths.map((path) => basename(path)))}`
      : `at ${sentenceList(paths)}`;
  output.note(`Using the metadata in the Raft state ${places}.`);
  for (const line of raftWarnings(raft)) output.note(line);
  for (const { message } of faults) output.note(`Warning: ${message}`);
  command.setOptionValue('metadata', paths);
  context.isMetadataImplicit = !isExplicit;
  const { options = [] } = context.call;
  const sources: readonly GivenOption[] = isExplicit
    ? options.filter(({ flag }) => flag === '--ra-dir')
    : paths.map((value) => ({ flag: '--ra-dir', value }));
  context.call = {
    ...context.call,
    options: [
      ...options.filter(({ flag }) => flag !== '--metadata' && flag !== '--ra-dir'),
      ...sources.map((option) => ({
        ...option,
        flag: '--metadata',
        spelling: isExplicit ? '--ra-dir' : null,
      })),
    ],
  };
}
