/* Decides whether a cluster is still serving, so that its stopped nodes can return without a full stop. */
import { isMajority } from '../../basics/majority.js';
import type { OwnState } from '../metadata/contradictions.js';

/** By node. */
export type Activities = ReadonlyMap<string, 'running' | 'stopped' | 'unknown'>;

export interface ServingPeers {
  readonly kind: 'serving';
  readonly running: readonly string[];
  readonly stopped: readonly string[];
}

/** Why the stopped nodes get no verdict, although other nodes run. */
export type NoVerdict =
  | { readonly kind: 'unobserved' | 'not_given'; readonly nodes: readonly string[] }
  | { readonly kind: 'no_raft_state' | 'no_majority' | 'unknown_rules' };

/** `uniform`: all given nodes run, or none is seen to. */
export type Service = ServingPeers | NoVerdict | { readonly kind: 'uniform' };

/** @param groups the Raft groups from which `own` was read. */
export function serviceOf(
  activities: Activities,
  own: OwnState,
  groups: readonly { readonly voters: readonly string[] }[],
): Service {
  const running = nodesThatAre('running', activities);
  if (running.length === 0 || running.length === activities.size) return { kind: 'uniform' };
  const unobserved = nodesThatAre('unknown', activities);
  if (unobserved.length > 0) return { kind: 'unobserved', nodes: unobserved };
  // An idle node has only its Raft WAL open, so without the Raft directories it looks stopped.
  if (own.kind !== 'majority') return { kind: 'no_raft_state' };
  const absent = [...own.snapshot.nodes].filter((node) => !activities.has(node));
  if (absent.length > 0) return { kind: 'not_given', nodes: absent };
  const canCommit = groups.every(({ voters }) =>
    isMajority(voters.filter((node) => running.includes(node)).length, voters.length),
  );
  if (!canCommit) return { kind: 'no_majority' };
  if (own.snapshot.segments.some(({ uncertain }) => uncertain === 'unknown_rules'))
    return { kind: 'unknown_rules' };
  return { kind: 'serving', running, stopped: nodesThatAre('stopped', activities) };
}

export function nodesThatAre(
  activity: 'running' | 'stopped' | 'unknown',
  activities: Activities,
): string[] {
  return [...activities.keys()].filter((node) => activities.get(node) === activity);
}
