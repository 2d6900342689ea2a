import type { SealedFinding } from '../finding.js';
import type { ScrubFinding, SealedFacts } from '../sealed-facts.js';

export const unstableFile: SealedFinding = {
  term: 'unstable',
  summary: 'two reads of an unmodified file returned different data',
  what:
    'Scrub rereads a file before reporting a finding. The second read differed although the size and modification time ' +
    'were unchanged. Faulty memory, a cable or a controller is more likely than a faulty disk.',
  node: 'The node serves the data as read, so consumers see intermittent checksum failures.',
  next: 'Check the system log and test the memory. Move the workload to another host in the meantime.',
};

export interface SealedRead {
  /** `null` if the device failed. */
  readonly facts: SealedFacts | null;
  readonly findings: readonly ScrubFinding[];
}

/** Compares two reads of an unmodified file. Returns `null` if they match. */
export function instabilityOf(first: SealedRead, second: SealedRead): ScrubFinding | null {
  if (fingerprint(first) === fingerprint(second)) return null;
  const detail = `two reads differ: ${describeRead(first)}; then ${describeRead(second)}`;
  return { kind: 'unstable', position: null, offset: null, detail };
}

/** Excludes findings that depend on neighbouring files, which can change between reads. */
export function dependsOnlyOnFile({ kind }: ScrubFinding): boolean {
  return kind !== 'gaps' && kind !== 'short';
}

function fingerprint({ facts, findings }: SealedRead): string | null {
  const places = findings
    .filter(dependsOnlyOnFile)
    .map(({ kind, position, offset }) => [kind, position, offset]);
  return facts && [facts.digest.toString('hex'), facts.file.classification, ...places].join();
}

function describeRead({ facts, findings }: SealedRead): string {
  if (!facts) return 'unreadable';
  return (
    findings.map(({ kind, position }) => `${kind} at ${position ?? '?'}`).join(', ') || 'intact'
  );
}
