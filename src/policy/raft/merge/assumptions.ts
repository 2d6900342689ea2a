/*
 * A salvage without survivors assumes the name of the metadata group, and that the given volumes are the
 * whole cluster. This module detects a later request that contradicts such a state, and leads out of it.
 */
import { dirname, join } from 'node:path';
import { sentenceList } from '../../../basics/counting.js';
import type { NextCommand } from '../../../basics/next-command.js';
import { storesTopics } from '../../../format/raft/groups.js';
import {
  withOptions,
  withoutOptions,
  type Command,
  type CommandCall,
} from '../../commands/command-call.js';
import { rank } from '../../advice/next/candidates.js';
import { hasCommands } from './histories.js';
import type { MergeRequest } from './merge-cluster.js';
import type { RaftVolume } from './rename-nodes.js';

export interface Contradiction {
  readonly finding: string;
  /** What a salvage must have done, for the state to be wrong. */
  readonly mistake: string;
  /** The surviving name of the metadata group, if `--raft-group` differs. */
  readonly group?: string;
}

/**
 * @param groupName the value of `--raft-group`.
 * @param allowsStrangers a single node may be rebuilt beside volumes without Raft state.
 */
export function contradictionOf(
  { members, nodes }: MergeRequest,
  groupName: string | null,
  allowsStrangers: boolean,
): Contradiction | null {
  const alone = nodes.filter((node) => members.some((one) => one.node === node && one.config));
  const hasPeers = members.some(
    ({ node, config, log }) =>
      config?.voters.some((voter) => voter !== node) === true || log.runs.some((run) => run.change),
  );
  if (nodes.length > 1 && alone.length > (allowsStrangers ? 1 : 0) && !hasPeers)
    return {
      finding:
        `${nodes.length} volumes were given, but the Raft state of ${sentenceList(alone)} is that of a single-node cluster. ` +
        'New nodes of Malachi 0.30 need no Raft state: diagnose without --rebuild-raft. ' +
        'If the volumes do not belong together, give one at a time',
      mistake: 'took one node for the whole cluster',
    };
  const metadata = members.filter(({ group }) => group !== undefined && storesTopics(group));
  const others = groupName === null ? [] : metadata.filter(({ group }) => group !== groupName);
  const group = others.find(
    (one) => others.length === metadata.length || hasCommands([one]),
  )?.group;
  if (group === undefined) return null;
  return {
    finding: `the surviving metadata group is not called ${groupName}, but ${group}`,
    mistake: `assumed the name ${group}`,
    group,
  };
}

interface Places {
  /** The diagnosis that was refused. */
  readonly diagnose: CommandCall;
  readonly volumes: readonly RaftVolume[];
  readonly onHost: (node: string, command: Command) => Command;
  /** Makes the names of the moved directories unique. */
  readonly stamp: string;
}

/** The commands work whether or not a node has started since the salvage. */
export function correctingCommands(
  { mistake, group }: Contradiction,
  { diagnose, volumes, onHost, stamp }: Places,
): NextCommand[] {
  const moves = volumes
    .filter(({ digest }) => digest !== null)
    .map(({ node, directory }, at) => {
      const destination = join(dirname(directory), `assumed-${at + 1}.${stamp}`);
      return onHost(node, { sources: [directory], destination });
    });
  const plan = withoutOptions(diagnose, ['--rebuild-raft', '--salvage-raft', '--raft-history']);
  const keeping = {
    commands: [withoutOptions(diagnose, ['--raft-group'])],
    dataLoss: false,
    reason: `Keep the name: omit --raft-group, and start the nodes with MALACHI_LOG_CLUSTER=${group}.`,
  };
  const startingOver = {
    commands: [...moves, withOptions(plan, [{ flag: '--salvage-raft' }])],
    dataLoss: true,
    reason:
      `Only if a salvage ${mistake}, move the Raft state aside and salvage again. ` +
      'This discards its users, API tokens, rights and consumer positions. ' +
      'Delete ra/assumed-* once the cluster runs, because it contains password hashes.',
  };
  return rank([...(group === undefined ? [] : [keeping]), startingOver], null);
}
