import { nodeDisk } from '../../../src/disk/node-disk.js';
import { confirmations } from '../../../src/operations/plan/plan-commands.js';
import { readPlanFile } from '../../../src/operations/plan/plan-file.js';

/** The `--confirm-volume` arguments of the printed command that applies a plan. */
export function confirmVolumes(planPath: string): string[] {
  const options = confirmations(readPlanFile(nodeDisk, planPath));
  return options.flatMap(({ flag, value }) => [flag, String(value)]);
}
