/* Describes the copies that a survey has read, so that the rule for exceeded seals need not read them again. */
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import { isBadSector } from '../../engine/runtime/bad-sectors.js';
import { isDamage } from '../../format/scan/tail.js';
import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import type { CopyProbe, SealSample } from '../../policy/metadata/cluster-files.js';
import type { ReplicaCopy } from '../../policy/metadata/exceeded-seals.js';
import { intactEndOf, type CopyHolding } from '../../policy/segment/model/copy-holding.js';
import type { Seal } from '../../control-plane/seal.js';

/** By node. */
type Readings = ReadonlyMap<string, CopyReading>;

/** Only an intact overrun or a read error can protect a copy, so any other fault needs no further read. */
export function mayBeExceeded(
  copies: ComparedFacts['copies'],
  readings: Readings,
  seal: Seal,
): boolean {
  return [...copies].some(
    ([node, holding]) =>
      hasReadError(holding, readings.get(node)) || compareWithSeal(holding, seal) === 'exceeds',
  );
}

/** The nodes that have an intact record beyond the seal. */
export function overrunNodes({ copies }: ComparedFacts, seal: Seal): string[] {
  return [...copies].flatMap(([node, holding]) =>
    compareWithSeal(holding, seal) === 'exceeds' ? node : [],
  );
}

/** @param probes are asked only about a copy with a read error, or about the frames in a corrupt tail. */
export function surveyedReplicas(
  { copies, strays }: ComparedFacts,
  readings: Readings,
  probes: readonly CopyProbe[],
): ReplicaCopy[] {
  const replicas: ReplicaCopy[] = [];
  for (const [node, holding] of [...copies, ...strays]) {
    const probe = probes.find((one) => one.node === node);
    if (hasReadError(holding, readings.get(node))) {
      replicas.push({ node, bytes: probe?.logicalBytes() ?? null, records: probe });
    } else if (probe) {
      const sampleSeal = (seal: Seal) => compareWithSeal(holding, seal);
      const endOffset = () => intactEndOf(holding);
      const { framesEndOffset } = probe;
      replicas.push({ node, records: { sampleSeal, endOffset, framesEndOffset } });
    }
  }
  return replicas;
}

function hasReadError({ status }: CopyHolding, reading: CopyReading | undefined): boolean {
  return status === 'unreadable' || reading?.problems.some(isBadSector) === true;
}

function compareWithSeal(holding: CopyHolding, seal: Seal): SealSample {
  const end = intactEndOf(holding);
  if (end === null) return 'ends';
  if (end > seal.endOffset) return 'exceeds';
  return isDamage(holding.status) && !holding.unfinishedWrite ? 'undecided' : 'ends';
}
