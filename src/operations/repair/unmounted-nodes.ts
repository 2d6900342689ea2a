/* Keeps a repair from filling an empty log directory that could hide a majority. See `segmentsAwaitingMount`. */
import { namesText } from '../../basics/counting.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { shellWord } from '../../basics/safe-text.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { SealEvidence } from '../../policy/metadata/authorize.js';
import { segmentsHiddenBy } from '../../policy/metadata/protected-overruns.js';
import { TRUST_FLAG } from '../../policy/metadata/staleness.js';
import type { CopyRebuild } from '../../policy/segment/model/rebuild.js';

/**
 * Returns a function that gives the refusal for a rebuild, or `null`. Any copy makes the directory look mounted, so
 * every seal of the node counts, whichever segments the repair selects.
 *
 * @param without the nodes whose disks the operator has declared lost.
 */
export function refillGuard(
  evidence: SealEvidence,
  without: readonly string[],
): (rebuild: CopyRebuild) => Problem | null {
  const hidden = new Map<string, string[]>();
  return ({ node, directory }) => {
    if (!evidence.files.unmountedNodes?.includes(node) || without.includes(node)) return null;

    const segments = hidden.getOrInsertComputed(node, () => segmentsHiddenBy(node, evidence));
    if (segments.length === 0) return null;

    const message =
      `the log directory is empty, and its volume could complete a majority with records beyond the seal of ${namesText(segments)}. ` +
      `Mount that volume, and run the command again. ${adviceIfReplaced(segments, evidence)}`;
    return { path: directory, code: 'EMETADATA', message, exitCode: 4 };
  };
}

function adviceIfReplaced(segments: readonly string[], { snapshot }: SealEvidence): string {
  // No option confirms a seal that the surviving Raft state leaves uncertain. A rebuild decides it.
  if (segments.some((segment) => snapshot?.byName.get(segment)?.uncertain))
    return 'If the disk was replaced, follow "malachi diagnose" on all volumes';

  const trust = segments.map((segment) => `${TRUST_FLAG} ${shellWord(segment)}`).join(' ');
  return `${DATA_LOSS}only if the disk was replaced, add ${trust} to confirm each seal`;
}
