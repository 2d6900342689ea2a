/* The text of the steps that fetch or refresh the metadata. */
import { STALENESS_TEXT, UNKNOWN_RULES_TEXT } from '../../policy/metadata/staleness.js';
import type { Step } from '../../policy/advice/steps/step.js';
import type { StepTexts } from './step-phrases.js';
import { BACKUP_LACKS } from '../../policy/common/old-raft-state.js';

const MORE_METADATA =
  'Diagnose again with the Raft directories of all nodes, or fetch the metadata from a running node';
const NEWER_TOOL = 'Upgrade malachi and diagnose again, or fetch the metadata from a running node';
const REFRESH = 'Refresh the metadata from a running node';
const DIAGNOSE_AGAIN =
  'If the metadata has changed, run malachi diagnose again: the remaining steps depend on it.';
export const UNREPAIRABLE =
  'No repair can fix this, and diagnose will continue to report it. A node treats a copy that is smaller ' +
  'than the sealed size as corrupt and may delete it, so keep a backup of the copies.';
const CHECK_SEAL =
  'If the snapshot was written by hand, check length, byte_size and lost: length counts offsets.';
const NO_NODE =
  'If the Raft directories are stored elsewhere, pass them with --ra-dir instead. If the snapshot was written by hand, correct it.';

export const METADATA_TEXT = {
  refresh_metadata: (step, { segments }) =>
    canFetch(step) ? refreshText(segments, step) : ownStateText(segments, step),
  omit_metadata: ({ clusterFile }) =>
    'The supplied metadata may be stale, and the nodes boot from their own Raft state. ' +
    (clusterFile
      ? `Remove "metadata" and "ra_dirs" from ${clusterFile}.`
      : 'Omit --metadata and --ra-dir.'),
  fetch_metadata: (step, { segments }) => fetchMetadataText(segments, step),
  replace_metadata: () =>
    'Until you can upgrade, check the segments against a snapshot from a running node, in place of the Raft state.',
  save_metadata: (_, { nodes }) =>
    `Save the metadata as a file, which inventories require. If possible, copy the Raft state of ${nodes} to this host and add ` +
    '--ra-dir for each copy: a minority of the nodes can lack recent changes. Delete the copies afterwards, because they contain ' +
    'password hashes. If all volumes are mounted on this host, diagnose their parent directory instead.',
} satisfies Partial<StepTexts>;

/** A metadata step has no fetch command if no node may start, because no node can then supply other metadata. */
export function canFetch({ commands, isFetchNext }: Step): boolean {
  return commands.length > 0 || isFetchNext === true;
}

function ownStateText(segments: string, { manualCopySign }: Step): string {
  const evidence =
    manualCopySign === 'minority'
      ? 'only a minority of the nodes has them'
      : 'they look like copies of listed segments';
  if (manualCopySign)
    return `Review ${segments}. The Raft state does not list the files, and ${evidence}. If the cluster needs the records, back up the files first: a running node deletes them within minutes. Then, with all nodes stopped, restore a newer backup of ra/ or plan a salvage. ${BACKUP_LACKS}.`;

  return (
    `Correct the Raft state: it does not match the files of ${segments}, and a refresh cannot help. ` +
    `Restore a newer backup of ra/, or use the plan that is offered below. ${BACKUP_LACKS}.`
  );
}

function fetchMetadataText(segments: string, step: Step<'fetch_metadata'>): string {
  if (step.mayLackVnode)
    return (
      `No vnode group lists ${segments}, so the nodes would delete the files. ` +
      'Unless the topic was deleted, its group has lost every member: ' +
      `restore ra/ from a backup, or export the records with malachi dump. ${BACKUP_LACKS}. ` +
      'A salvage cannot recreate a vnode. To confirm, fetch the metadata from a running node.'
    );
  if (!canFetch(step)) return ownStateText(segments, step);
  if (segments !== '')
    return `${REFRESH}: it does not list ${segments}. Nodes delete copies that the control plane does not list.`;
  return (
    'Supply the metadata, which is required to check that the copies are complete. ' +
    `If you have a snapshot, pass it with --metadata FILE. ${NO_NODE} If a node is already running, fetch the metadata from it.`
  );
}

function refreshText(segments: string, step: Step<'refresh_metadata'>): string {
  const { cause, doubt, raftState } = step;
  if (step.unknownRules)
    return `${NEWER_TOOL}: ${segments} ${UNKNOWN_RULES_TEXT} and cannot be changed until then.`;
  if (doubt === 'uncertain')
    return `${MORE_METADATA}: ${segments} ${STALENESS_TEXT.uncertain} and cannot be changed until then.`;
  const sealTime =
    doubt === 'reused' && !raftState
      ? ' The time of a seal is its sealed_at, in milliseconds since 1970.'
      : '';
  if (doubt)
    return (
      `${REFRESH}, then run malachi diagnose again: ${segments} ${STALENESS_TEXT[doubt]}.${sealTime} ` +
      `If the result is the same, continue with the next step.${raftState ? '' : ` ${NO_NODE}`}`
    );
  if (cause === 'outdated' && raftState)
    return (
      `${MORE_METADATA}: the Raft state that was read does not list ${segments}. ` +
      'Until then, only the listed segments can be repaired.'
    );
  return causeText(segments, cause, !raftState);
}

function causeText(
  segments: string,
  cause: Step<'refresh_metadata'>['cause'],
  isSnapshot: boolean,
): string {
  switch (cause) {
    case 'running':
      return 'If a node is running, fetch the metadata before you stop it.';
    case 'outdated':
      return (
        `${REFRESH}: it was saved before the creation of ${segments}. ` +
        `Until then, only the listed segments can be repaired. ${NO_NODE}`
      );
    case 'unowned':
      return `${REFRESH}: the records after the sealed length of ${segments} belong to no listed segment. ${DIAGNOSE_AGAIN}`;
    case 'not_known':
      return `${REFRESH}: no copy of ${segments} ends at the sealed length, and the sealed size could not be verified. ${DIAGNOSE_AGAIN}`;
    case undefined:
      return (
        `${REFRESH}: the copies of ${segments} agree with each other but not with the metadata. ` +
        (isSnapshot ? `${CHECK_SEAL} ` : '') +
        `${DIAGNOSE_AGAIN} Otherwise continue. ${UNREPAIRABLE}`
      );
  }
}
