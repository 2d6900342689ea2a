/* Says why a stopped node cannot start yet, or why every node must stop. */
import { listOrCount, sentenceList } from '../../../basics/counting.js';
import type { Cause, Obstacle } from './verdicts.js';
import type { OfflineReason, StopReason } from './situation.js';
import { isMisnamed } from '../../../format/layout/names.js';

const REASONS: Readonly<Record<Cause | 'misnamed', (nodes: string, segments: string) => string>> = {
  stale_metadata: () => 'The supplied metadata differs from the Raft state of the running nodes',
  changing: (_, segments) =>
    segments === ''
      ? 'A node started or stopped during the diagnosis, or its Raft state became unreadable'
      : `The running nodes were changing ${segments} during the diagnosis`,
  volume: () => 'A volume needs attention first',
  unwritable: (nodes) => `After a start, ${nodes} could not write to the volume`,
  unreadable: (_, segments) => `A copy of ${segments} could not be read`,
  interrupted: (nodes, segments) => `A command was interrupted in ${segments} on ${nodes}`,
  failover: (nodes, segments) =>
    `The primary of ${segments} is still ${nodes}. A start would cancel the failover, which can block writes or lose acknowledged records`,
  unfit_primary: (nodes, segments) =>
    `Too few replicas of ${segments} run for a failover, and the primary, ${nodes}, lacks records or has fenced followers`,
  ahead: (nodes, segments) =>
    `The primary of ${segments} lacks records that are on ${nodes}. After a start, the next failover could lose acknowledged records`,
  no_source: (nodes, segments) =>
    `No running replica of ${segments} is complete and intact, so the cluster cannot restore the copy on ${nodes}`,
  disagreement: (_, segments) =>
    `The replicas of ${segments} have different records, and the running nodes do not show which are right`,
  not_compared: (nodes, segments) =>
    `Some records of ${segments} on ${nodes} could not be compared with the other replicas`,
  doubted_seal: (nodes, segments) =>
    `The files of ${segments} contradict the seal, which ${nodes} would enforce without a backup`,
  exceeded_seal: (nodes, segments) =>
    `After a start of ${nodes}, the server would truncate the records that a majority has beyond the seal of ${segments}, without a backup`,
  unlisted: (nodes, segments) =>
    `The metadata does not list ${segments} on ${nodes}, so a start would delete the files. Nothing shows that their records have expired`,
  misnamed: (nodes, segments) =>
    `After a start, ${nodes} would ignore ${segments}, because no segment has such a name. A renamed copy may have records that the cluster needs`,
  stray_files: (nodes, segments) =>
    `After a start, ${nodes} would ignore saved or rotated files of ${segments}, which may have records that the replicas lack`,
  vnode_member: (nodes) =>
    `The Raft state of ${nodes} is unusable, and only a rebuild restores a member of a vnode group`,
  diverged: (nodes, segments) =>
    `Readers of ${segments} could get other records from ${nodes} than from the running nodes`,
  corrupt: (nodes, segments) => `A start would leave the corruption in ${segments} on ${nodes}`,
  expired: (nodes, segments) =>
    `Readers could get the expired records of ${segments} from ${nodes}, because segment names are reused`,
  fenced: (nodes, segments) => `A fence would keep ${nodes} from catching up in ${segments}`,
  unfillable: (nodes, segments) =>
    `An empty file or blank space would keep ${nodes} from storing the records of ${segments}`,
  stray_overrun: (nodes, segments) =>
    `After a start, healing can add ${nodes} to ${segments} again, and would then truncate the records beyond the seal without a backup`,
  overrun: (nodes, segments) =>
    `After a start, ${nodes} would truncate ${segments} without a backup`,
  lasting_overrun: (nodes, segments) =>
    `A start may leave the overrun of ${segments} on ${nodes}, because it is corrupt or marked as settled`,
};

/** One text for each cause, without a final period. */
export function reasonsFor(obstacles: readonly Obstacle[]): string[] {
  const reasonOf = ({ cause, segment }: Obstacle) =>
    cause === 'unlisted' && segment !== null && isMisnamed(segment) ? 'misnamed' : cause;
  return [...Map.groupBy(obstacles, reasonOf)].map(([cause, group]) => {
    const nodes = [...new Set(group.map(({ node }) => node))];
    const segments = group.some(({ segment }) => segment === null)
      ? []
      : [...new Set(group.flatMap(({ segment }) => segment ?? []))];
    return REASONS[cause](sentenceList(nodes), listOrCount(segments, 'segment'));
  });
}

/** Without a final period. `null` if no node is left to stop. */
export const FULL_STOP_REASONS: Readonly<Record<OfflineReason | StopReason, string | null>> = {
  partial:
    'To find out first whether one node is enough, run malachi diagnose on the volumes of all nodes',
  none_running: null,
  no_raft_state: 'A repair without a full stop requires the Raft directories of the running nodes',
  unknown_rules: 'The Raft log has commands that this malachi cannot replay exactly',
  no_majority: 'The running nodes do not form a Raft majority',
  no_source: 'The repair involves several replicas, or records that they cannot supply',
  several_nodes: 'More than one node has a fault',
  last_majority: 'Without the faulty node, the others do not form a Raft majority',
  sole_holder:
    'The faulty node is a primary whose last records no follower has, and a failover would discard them',
  assumed: 'A repair without a full stop requires that the nodes are seen running',
};
