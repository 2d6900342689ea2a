import type { StepList } from './step.js';

/** A log directory that must be created, or given to the node's user. */
export interface VolumeFix {
  readonly node: string;
  readonly root: string;
  readonly exists: boolean;
  /** `UID:GID`; `null` if the node runs as root. */
  readonly owner: string | null;
}

export function addVolumeFixes(
  steps: StepList,
  fixes: readonly VolumeFix[],
  isRemote: boolean,
): void {
  for (const { node, root, exists, owner } of fixes) {
    steps.add('volume', {
      host: isRemote ? node : null,
      nodes: [node],
      layout: exists ? 'wrong_owner' : 'no_log_directory',
      commands: [
        ...(exists ? [] : [['mkdir', root]]),
        ...(owner === null ? [] : [['chown', '-R', owner, root]]),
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
  if (suspects.size > 0) steps.add('volume', { nodes: [...suspects] });
}
