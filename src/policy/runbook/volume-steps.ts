import type { StepList } from './step.js';

/** A log directory that must be created, or given to the node's user. */
export interface VolumeFix {
  readonly node: string;
  readonly root: string;
  readonly exists: boolean;
  /** `UID:GID`; `null` if the node runs as root. */
  readonly owner: string | null;
}

export function addVolumeFixes(steps: StepList, fixes: readonly VolumeFix[]): void {
  for (const { node, root, exists, owner } of fixes) {
    steps.add('volume', {
      nodes: [node],
      layout: exists ? 'wrong_owner' : 'no_log_directory',
      commands: [
        ...(exists ? [] : [['mkdir', root]]),
        ...(owner === null ? [] : [['chown', '-R', owner, root]]),
      ],
    });
  }
}
