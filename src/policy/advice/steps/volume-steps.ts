import type { StepList } from './step-list.js';
import type { VolumeFix } from '../../nodes/start/assess-volumes.js';

const ACTIONS = {
  no_log_directory: 'create_log_directory',
  wrong_owner: 'chown_log_directory',
  unwritable_raft: 'chown_raft',
} as const;

export function addVolumeFixes(
  steps: StepList,
  fixes: readonly VolumeFix[],
  isRemote: boolean,
): void {
  for (const { node, path, problem, owner } of fixes) {
    steps.add({
      action: ACTIONS[problem],
      host: isRemote ? node : null,
      nodes: [node],
      commands: [
        ...(problem === 'no_log_directory' ? [['mkdir', path]] : []),
        ...(owner === null ? [] : [['chown', '-R', owner, path]]),
        ...(problem === 'unwritable_raft' ? [['chmod', '-R', 'u+w', path]] : []),
      ],
    });
  }
}

/** Asks whether the right volumes are mounted, if nodes have few intact copies or none. */
export function addMountCheck(
  steps: StepList,
  inputs: Readonly<Record<'mostlyDamagedNodes' | 'emptyNodes', readonly string[]>>,
): void {
  const suspects = new Set([...inputs.mostlyDamagedNodes, ...inputs.emptyNodes]);
  if (suspects.size > 0) steps.add({ action: 'check_mount', nodes: [...suspects] });
}
