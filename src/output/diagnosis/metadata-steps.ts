/* The text of the steps that fetch or refresh the metadata. */
import { STALENESS_TEXT, UNKNOWN_RULES_TEXT } from '../../policy/metadata/staleness.js';
import type { Step, StepCause } from '../../policy/runbook/step.js';

const MORE_METADATA =
  'Diagnose again with the Raft directories of all nodes, or fetch the metadata from a running node';
const NEWER_TOOL = 'Upgrade malachi and diagnose again, or fetch the metadata from a running node';
const REFRESH = 'Refresh the metadata from a running node';
const DIAGNOSE_AGAIN =
  'If the metadata has changed, run malachi diagnose again: the remaining steps depend on it.';
export const UNREPAIRABLE =
  'No repair can fix this, and diagnose will continue to report it. A node treats a copy that is smaller ' +
  'than the sealed size as corrupt and may delete it, so keep a backup of the copies.';
const NO_NODE =
  'If no node is running, read it from the disks with malachi metadata --ra-dir DIR --out FILE.';

export function fetchMetadataText(segments: string, nodes: string, { raftState }: Step): string {
  if (raftState === 'saved')
    return (
      `Save the metadata as a file, which inventories require. If possible, copy the Raft state of ${nodes} to this host and add ` +
      '--ra-dir for each copy: a minority of the nodes can lack recent changes. Delete the copies afterwards, because they contain ' +
      'password hashes. If all volumes are mounted on this host, diagnose their parent directory instead.'
    );
  if (segments !== '')
    return `${REFRESH}: it does not list ${segments}. Nodes delete copies that the control plane does not list.`;
  return `Fetch the metadata from a running node. It is required to check that the copies are complete. ${NO_NODE}`;
}

export function refreshText(segments: string, step: Step): string {
  const { cause, doubt, raftState } = step;
  if (raftState === 'newer')
    return 'Refresh the metadata file from the Raft state on disk, which is newer. No node needs to be running.';
  if (step.unknownRules)
    return `${NEWER_TOOL}: ${segments} ${UNKNOWN_RULES_TEXT} and cannot be changed until then.`;
  if (doubt === 'uncertain')
    return `${MORE_METADATA}: ${segments} ${STALENESS_TEXT.uncertain} and cannot be changed until then.`;
  if (doubt)
    return `${REFRESH}, then run malachi diagnose again: ${segments} ${STALENESS_TEXT[doubt]}. If the result is the same, continue with the next step.${raftState ? '' : ` ${NO_NODE}`}`;
  if (cause === 'outdated' && raftState)
    return `${MORE_METADATA}: the Raft state that was read does not list ${segments}. Until then, only the listed segments can be repaired.`;
  return causeText(segments, cause);
}

function causeText(segments: string, cause: StepCause | undefined): string {
  switch (cause) {
    case 'running':
      return 'If a node is running, fetch the metadata before you stop it.';
    case 'outdated':
      return `${REFRESH}: it was saved before the creation of ${segments}. ${NO_NODE} Then diagnose again. Without new metadata, the steps below repair only the segments that it lists.`;
    case 'unowned':
      return `${REFRESH}: the records after the sealed length of ${segments} belong to no listed segment. ${DIAGNOSE_AGAIN}`;
    case 'not_known':
      return `${REFRESH}: no copy of ${segments} ends at the sealed length, and the sealed size could not be verified. ${DIAGNOSE_AGAIN}`;
    case undefined:
      return `${REFRESH}: the copies of ${segments} agree with each other but not with the metadata. ${DIAGNOSE_AGAIN} Otherwise continue. ${UNREPAIRABLE}`;
  }
}
