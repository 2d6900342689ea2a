import { basename, dirname, join } from 'node:path';
import type { Step, StepList } from './step.js';

/** What the Raft directories of stopped nodes mean for the recovery steps. */
export interface RaftFindings {
  /** Raft directories with newer metadata than the supplied file. */
  readonly newerRaftState: readonly string[];
  /** Groups in which no majority of the members has intact Raft state. */
  readonly withoutRaftMajority: readonly string[];
  /** The `ra/<node>` directories with faults, if every group has a majority without them. */
  readonly replaceableRaftState: readonly string[];
}

/** A log directory that must be created, or given to the node's user. */
export interface VolumeFix {
  readonly node: string;
  readonly root: string;
  readonly exists: boolean;
  /** `UID:GID`; `null` if the node runs as root. */
  readonly owner: string | null;
}

export function addVolumeFixes(
  steps: StepList,
  fixes: readonly VolumeFix[],
  isRemote: boolean,
): void {
  for (const { node, root, exists, owner } of fixes) {
    steps.add('volume', {
      host: isRemote ? node : null,
      nodes: [node],
      layout: exists ? 'wrong_owner' : 'no_log_directory',
      commands: [
        ...(exists ? [] : [['mkdir', root]]),
        ...(owner === null ? [] : [['chown', '-R', owner, root]]),
      ],
    });
  }
}

/** The parts of the `start` step that concern lost or corrupt Raft state. */
export function raftStartAdvice(
  {
    withoutRaftMajority,
    replaceableRaftState,
    hasAgents,
  }: RaftFindings & { readonly hasAgents: boolean },
  withoutRaftState: readonly string[],
  run: string,
): Partial<Step> {
  const choices = replaceableRaftState.map((location, index) => {
    const node = basename(location);
    const directory = hasAgents ? location.replace(`${node}:`, '') : location;
    return {
      when:
        `Only if ${node} fails to start because its Raft state is corrupt, move that state aside ` +
        'and start the node once with MALACHI_ADOPT_ORPHANED_LOG_DIR=true. The moved files contain password hashes',
      host: hasAgents ? node : null,
      // A name without "@" is not mistaken for a node's directory.
      commands: [['mv', directory, join(dirname(directory), `corrupt.${run}.${index + 1}`)]],
    };
  });
  return {
    ...(withoutRaftState.length > 0 && { withoutRaftState }),
    ...(withoutRaftMajority.length > 0 && { withoutRaftMajority }),
    ...(choices.length > 0 && { choices }),
  };
}
