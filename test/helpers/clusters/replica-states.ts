/** `empty` is open without a record, and `fenced empty` was fenced before its first record. */
const REPLICA_STATES = ['open', 'fenced', 'empty', 'fenced empty', 'lost'] as const;
export type ReplicaState = (typeof REPLICA_STATES)[number];

/** Every assignment of a state to each replica. The first replica is the primary. */
export function replicaSets(size: number): ReplicaState[][] {
  if (size === 0) return [[]];
  return replicaSets(size - 1).flatMap((set) => REPLICA_STATES.map((state) => [...set, state]));
}

export const isFenced = (state: ReplicaState | undefined): boolean =>
  state?.startsWith('fenced') === true;

/** The server's rules, written out with its table of quorums instead of a formula. */
export function serverOutlook(states: readonly ReplicaState[]): string {
  const quorum = Number([1, 2, 2, 3, 3][states.length - 1]);
  const stores = (state: ReplicaState | undefined) => state === 'open' || state === 'empty';
  if (stores(states[0]) && states.filter(stores).length >= quorum) return 'writable';
  if (isFenced(states[0])) return 'finishes_seal';
  const alive = states.filter((state) => state !== 'lost');
  return states[0] === 'lost' || alive.length < quorum ? 'fails_over' : 'blocked';
}
