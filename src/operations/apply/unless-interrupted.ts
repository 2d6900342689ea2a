/* Every route to a diagnosis passes through here, so that each reports an interrupted plan in the same way. */
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { isInterruptedPlan } from '../../engine/copies/plan-traces.js';
import { isStorageError, orNull } from '../../errors.js';
import { DEFAULT_PLAN, appliedFileOf } from '../../policy/commands/plan-defaults.js';
import type { Controller } from '../../remote/transport/host.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';

export interface DiagnosisRoute<T> {
  /** Where a new plan would be written. */
  readonly out?: string | undefined;
  readonly diagnose: () => Promise<T>;
  /** Called only if a plan may have been interrupted. */
  readonly connect: () => Promise<{ controller: Controller; cluster: ClusterRequest }>;
  readonly report: (interruption: Diagnosis) => NoInfer<T>;
}

export async function unlessInterrupted<T>(disk: Disk, route: DiagnosisRoute<T>): Promise<T> {
  const { out = DEFAULT_PLAN } = route;
  const applied = [...new Set([out, DEFAULT_PLAN])].filter((path) =>
    orNull(() => pathExists(disk, appliedFileOf(path)), isStorageError),
  );
  if (applied.length > 0) {
    const { controller, cluster } = await route.connect();
    const { diagnoseUnmarked } = await import('./diagnose-interrupted.js');
    const interruption = await diagnoseUnmarked(controller, cluster, applied, out);
    if (interruption) return route.report(interruption);
  }
  try {
    return await route.diagnose();
  } catch (error) {
    if (!isInterruptedPlan(error)) throw error;
    const { controller, cluster } = await route.connect();
    const { diagnoseInterrupted } = await import('./diagnose-interrupted.js');
    const interruption = await diagnoseInterrupted(controller, cluster, out);
    return interruption ? route.report(interruption) : route.diagnose();
  }
}
