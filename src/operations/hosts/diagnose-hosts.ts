/* Diagnoses a cluster whose nodes may be on other hosts, without writing a plan. */
import { autoRunner } from '../../engine/runtime/auto-runner.js';
import { diagnose, type Diagnosis } from '../diagnose/diagnose.js';
import type { DiagnoseRequest } from '../diagnose/survey.js';
import type { Controller } from '../../remote/transport/host.js';
import { withScratch } from '../plan/scratch.js';
import { surveyHosts, type ClusterRequest } from './survey-hosts.js';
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
    const scope = segments && { segments, readsRaft: cluster.hosts.size > 0 };
    const { request, hosts } = await surveyHosts(controller, cluster, scratch, false, scope);
    const nodes = hosts.map(({ host }) => host.target);
    const resurvey = resurveyor(controller, { ...cluster, nodes, failedHosts: undefined });
    const result = await operation(cluster.hosts.size > 0 ? { ...request, resurvey } : request);
    return { ...result, diagnosis: offeringPlan(controller, result.diagnosis, cluster, out) };
  });
}

function resurveyor(
  controller: Controller,
  cluster: ClusterRequest,
): NonNullable<DiagnoseRequest['resurvey']> {
  // The first survey has already printed the notes about the metadata.
  const silent = { ...controller, note: () => undefined };
  return (scope, use) =>
    withScratch(controller, null, async (scratch) => {
      const withMetadata = { ...cluster, metadata: scope.readsRaft ? cluster.metadata : [] };
      return use((await surveyHosts(silent, withMetadata, scratch, false, scope)).request);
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
