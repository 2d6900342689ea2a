/*
 * The metadata and the copies are read at different times, so a roll or an expiry on the serving nodes can
 * look like a fault. Example: the Raft state lists s0, and n1 then deletes its copy, which appears short.
 */
import { copyName } from '../../control-plane/copy-key.js';
import type { CopyName } from './orphaned-fence.js';
import type { UnresolvedCopy } from './unresolved-copies.js';

export interface BatchReading {
  /** The serving nodes. */
  readonly peers: readonly string[];
  readonly selected: readonly CopyName[];
  readonly refused: readonly CopyName[];
  readonly unresolved: readonly UnresolvedCopy[];
  readonly errors: readonly { readonly path: string; readonly code: string }[];
}

/** Identifies each finding that the routine work of the serving nodes may have caused. */
export function batchAlarms({
  peers,
  selected,
  refused,
  unresolved,
  errors,
}: BatchReading): string[] {
  if (peers.length === 0) return [];
  const isOnPeer = ({ replica }: CopyName): boolean => peers.includes(replica);
  return [
    ...selected.filter(isOnPeer).map((copy) => `selected ${copyName(copy)}`),
    ...refused.map((copy) => `refused ${copyName(copy)}`),
    ...unresolved.filter(isOnPeer).map((copy) => `${copy.finding} ${copyName(copy)}`),
    ...errors.map(({ code, path }) => `${code} ${path}`),
  ];
}
