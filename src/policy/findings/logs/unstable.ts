import type { SealedFinding } from '../finding.js';
import type { ScrubFinding, SealedFacts } from '../sealed-facts.js';

export const unstableFile: SealedFinding = {
  term: 'unstable',
  summary: 'two reads of the same bytes differ, and nobody wrote to them',
  what:
    'Before a finding the file is read again. The second read said something else, while neither the size nor ' +
    'the time of the file changed. Memory, a cable or a controller is at fault, more likely than the disk.',
  node: 'It hands out what it reads; its readers see checksums fail now and then.',
  next: "Look at the system's log and test the memory. Move the node's work to another host meanwhile.",
};

export interface SealedRead {
  /** `null` if the device failed. */
  readonly facts: SealedFacts | null;
  readonly findings: readonly ScrubFinding[];
}

/** How two reads of a file differ that nobody wrote to; `null` if they do not. */
export function instabilityOf(first: SealedRead, second: SealedRead): ScrubFinding | null {
  if (fingerprint(first) === fingerprint(second)) return null;
  const detail = `two reads differ: ${tell(first)}; then ${tell(second)}`;
  return { kind: 'unstable', position: null, offset: null, detail };
}

/** What stands next to a file may come or go, and says nothing of its bytes. */
export function restsOnFileAlone({ kind }: ScrubFinding): boolean {
  return kind !== 'gaps' && kind !== 'short';
}

function fingerprint({ facts, findings }: SealedRead): string | null {
  const places = findings
    .filter(restsOnFileAlone)
    .map(({ kind, position, offset }) => [kind, position, offset]);
  return facts && [facts.digest.toString('hex'), facts.file.classification, ...places].join();
}

function tell({ facts, findings }: SealedRead): string {
  if (!facts) return 'unreadable';
  return (
    findings.map(({ kind, position }) => `${kind} at ${position ?? '?'}`).join(', ') || 'sound'
  );
}
