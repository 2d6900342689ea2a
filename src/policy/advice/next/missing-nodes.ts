/* The commands that add the nodes that were not given, or go on without them. */
import { sentenceList } from '../../../basics/counting.js';
import type { Candidate } from '../../commands/candidate.js';
import {
  hasNodesFromClusterFile,
  optionsOf,
  withOptions,
  type CommandCall,
} from '../../commands/command-call.js';

/** Guessed targets, one for each node. A list is `null` unless every node has such a target. */
export interface GuessedTargets {
  /** Directories that exist on this machine. */
  readonly local: readonly string[] | null;
  readonly remote: readonly string[] | null;
}

/** @param purpose a sentence that says why the nodes are needed. */
export function addingTargets(
  diagnose: CommandCall,
  { local, remote }: GuessedTargets,
  purpose: string,
): Candidate[] {
  // A target replaces the nodes of a cluster file: `diagnose v/n1 --cluster peers.json` reads only n1.
  if (hasNodesFromClusterFile(diagnose)) {
    const reason = `${purpose} Update the cluster file first.`;
    return [{ commands: [diagnose], dataLoss: false, reason, followsEdit: true }];
  }

  const adding = (texts: readonly string[] | null, advice: string): Candidate[] => {
    const targets = texts?.map((text) => ({ flag: '--node', target: { text, nodes: 1 } }));
    if (!targets) return [];
    return [
      { commands: [withOptions(diagnose, targets)], dataLoss: false, reason: purpose + advice },
    ];
  };
  const hint = ' The HOST:PATH targets are guessed from the node names: correct them if necessary.';
  return local ? adding(local, '') : adding(remote, hint);
}

export function includingNodes(
  diagnose: CommandCall,
  nodes: readonly string[],
  targets: GuessedTargets,
): Candidate[] {
  const names = sentenceList(nodes);
  return [
    ...addingTargets(diagnose, targets, `Include ${names}.`),
    {
      commands: [withOptions(diagnose, optionsOf('--without', nodes))],
      dataLoss: true,
      reason: `Only if the ${nodes.length === 1 ? 'disk' : 'disks'} of ${names} ${nodes.length === 1 ? 'is' : 'are'} permanently lost, go on without the records stored only there. Their number is unknown.`,
    },
  ];
}
