/* Diagnoses a cluster whose nodes may be on other hosts, without writing a plan. */
import { autoRunner } from '../../engine/runtime/auto-runner.js';
import { isRemote } from '../cluster/cluster.js';
import { diagnose } from '../diagnose/diagnose.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { DiagnoseRequest } from '../diagnose/survey.js';
import type { Controller } from '../../remote/transport/host.js';
import { withScratch } from '../plan/scratch.js';
import { surveyHosts, withResurvey, type ClusterRequest } from './survey-hosts.js';
import { offeringPlan } from '../plan/advise.js';

/**
 * Takes every host's inventory and runs `operation`, which diagnoses from them. No record leaves
 * a host. Steps that change copies are replaced with the step that creates a plan.
 *
 * @param out the path that this step suggests for the plan.
 * @throws MultipleErrors if hosts fail; InvalidInputError.
 */
export function withInventories<Result extends { readonly diagnosis: Diagnosis }>(
  controller: Controller,
  cluster: ClusterRequest,
  operation: (request: DiagnoseRequest) => Promise<Result>,
  out?: string,
): Promise<Result> {
  return withScratch(controller, null, async (scratch) => {
    const { segments } = cluster;
    const scope = segments && { segments, readsRaft: isRemote(cluster) };
    const survey = await surveyHosts(controller, cluster, scratch, false, scope);
    const result = await operation(withResurvey(controller, cluster, survey));
    return { ...result, diagnosis: offeringPlan(controller, result.diagnosis, cluster, out) };
  });
}

export async function diagnoseHosts(
  controller: Controller,
  cluster: ClusterRequest,
  out?: string,
): Promise<Diagnosis> {
  const { disk, jobs, progress } = controller;
  const operation = async (request: DiagnoseRequest) => ({
    diagnosis: await diagnose(disk, request, autoRunner(disk, jobs, progress), progress),
  });
  return (await withInventories(controller, cluster, operation, out)).diagnosis;
}
