import { nodeDisk } from '../disk/node-disk.js';
import { readRaft, type RaftMetadata } from '../engine/raft/read-raft.js';
import { listOf, type OneOrMore } from './cluster-options.js';

/**
 * Reads the cluster metadata from the Raft directories of stopped nodes, like
 * `malachi metadata --ra-dir`. Check `faults`, `conflicts` and `uncertainties` before relying on the result.
 *
 * @throws InvalidInputError if a directory does not exist, or two belong to the same node.
 */
export function readRaftMetadata(directories: OneOrMore): RaftMetadata {
  const state = readRaft(nodeDisk, listOf('directories', directories));
  const { topics, groups, uncertainties, faults, conflicts } = state;
  return { topics, groups, uncertainties, faults, conflicts };
}
