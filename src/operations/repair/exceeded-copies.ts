/* Applies the rule for exceeded seals to the copies that a repair rewrites, and thereby ends at the seal. */
import type { RepairTask } from '../../engine/repair/repair-task.js';
import type { SealEvidence } from '../../policy/metadata/authorize.js';
import type { ReplicaCopy } from '../../policy/metadata/exceeded-seals.js';
import { findExceededSeal, type ExceededSeal } from '../../policy/metadata/protected-overruns.js';

/**
 * Returns `null` unless a copy on one of `nodes` belongs to a majority that exceeds the seal, or may exceed it.
 *
 * @param absent the replicas that were not given.
 */
export function exceededAmong(
  evidence: SealEvidence,
  { segment, copies, without }: RepairTask,
  nodes: readonly string[],
  absent: readonly string[] = [],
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

  // `--without` declares that a node's copy is lost, so that copy completes no majority.
  const isAwaited = (node: string): boolean => !without.includes(node);
  const { unmountedNodes = [] } = evidence.files;
  const files = { ...evidence.files, unmountedNodes: unmountedNodes.filter(isAwaited) };
  const claim = { segment, unreadNodes: absent.filter(isAwaited) };

  const exceeded = findExceededSeal({ ...evidence, files }, claim, replicas);
  return nodes.some((node) => exceeded?.excesses.has(node)) ? exceeded : null;
}
