/* Applies the rule for exceeded seals to the copies that a repair rewrites, and thereby ends at the seal. */
import { isMajority } from '../../basics/majority.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import type { SealEvidence } from '../../policy/metadata/authorize.js';
import type { ReplicaCopy } from '../../policy/metadata/exceeded-seals.js';
import { findExceededSeal, type ExceededSeal } from '../../policy/metadata/protected-overruns.js';
import { isTrusted } from '../../policy/metadata/staleness.js';

/**
 * Returns `null` unless a copy on one of `nodes` belongs to a majority that exceeds the seal.
 *
 * @param unknown further replicas that count as unreadable.
 */
export function exceededAmong(
  evidence: SealEvidence,
  { segment, copies }: RepairTask,
  nodes: readonly string[],
  unknown: readonly string[] = [],
): ExceededSeal | null {
  const entry = evidence.snapshot?.byName.get(segment);
  if (entry?.state !== 'sealed' || nodes.length === 0) return null;

  const probes = evidence.files.copiesOf(segment);
  const probeOn = (node: string) => probes.find((probe) => probe.node === node);
  if (nodes.every((node) => probeOn(node)?.logicalBytes() === entry.byteSize)) return null;

  const replicas = copies
    .filter(({ exists, readError }) => exists || readError)
    .map(({ node }): ReplicaCopy => {
      const records = probeOn(node);
      return { node, bytes: records?.logicalBytes() ?? null, records };
    });
  for (const node of unknown) replicas.push({ node, bytes: null });

  const exceeded = findExceededSeal(evidence, { segment }, replicas);
  return nodes.some((node) => exceeded?.excesses.has(node)) ? exceeded : null;
}

/**
 * The replicas that were not given, if they could complete a majority with a copy on one of `nodes`.
 * Example: n2 and n3 exceed the seal. If a repair of n1 and n3 rewrote n3, the next `settle` would truncate n2 too.
 *
 * A repair of a minority does not wait, because it runs on each host in turn and can never see a majority.
 */
export function awaitedReplicas(
  evidence: SealEvidence,
  task: RepairTask,
  nodes: readonly string[],
): string[] {
  const { segment, replicas, absent, without } = task;
  if (replicas === undefined || !isMajority(replicas - absent.length, replicas)) return [];
  if (isTrusted(segment, evidence.trusted, evidence.snapshot)) return [];

  const awaited = absent.filter((node) => !without.includes(node));
  return awaited.length > 0 && exceededAmong(evidence, task, nodes, awaited) ? awaited : [];
}
