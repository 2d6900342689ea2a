/* Decides which newer data in the nodes' own Raft state rules out any advice about that state. */
import { NEWEST_MACHINE_VERSION } from '../../../control-plane/raft/command-shapes.js';
import { newerAt, type RaftFault, type RaftNode } from '../../../control-plane/raft/node-state.js';
import { METADATA_MACHINE } from '../../../format/raft/config.js';
import { isRaftHealthy, type StartDecision } from './decide-start.js';

interface Replayed {
  readonly faults: readonly RaftFault[];
  /** The groups that could be replayed. */
  readonly groups: readonly { readonly name: string }[];
}

/**
 * A newer file always counts. Newer commands count only beside a fault: intact files can start as they are,
 * but advice for a fault would move, rebuild or salvage the commands.
 */
export function newerInOwnState(
  start: StartDecision,
  directories: readonly RaftNode[],
  replayed: Replayed | null,
): RaftFault[] {
  const faults = [...directories.flatMap((node) => node.faults), ...(replayed?.faults ?? [])];
  const files = faults.filter(({ newer }) => newer === 'file');
  if (isRaftHealthy(start)) return files;

  const commands = faults.filter(({ newer }) => newer === 'command');
  return [...files, ...commands, ...unreplayedVersions(directories, replayed)];
}

/** Only a replay shows that a log of a higher machine version has no newer command. */
function unreplayedVersions(
  directories: readonly RaftNode[],
  replayed: Replayed | null,
): RaftFault[] {
  const replayedGroups = new Set(replayed?.groups.map(({ name }) => name));
  return directories
    .flatMap(({ members }) => members)
    .filter(({ machine, group }) => machine === METADATA_MACHINE && !replayedGroups.has(group))
    .filter(({ machineVersion }) => machineVersion > NEWEST_MACHINE_VERSION)
    .map(({ directory, machineVersion }) =>
      newerAt(directory, `the log has machine version ${machineVersion}`, 'command'),
    );
}
