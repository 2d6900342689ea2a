/* The reasons why a saved batch may lack overruns. Each one keeps `settle --plan` from exiting 0. */
import type { NodeCopies } from '../../documents/inventory.js';
import type { SavedOverrunPlan } from '../../documents/overrun-plan-document.js';
import { metadataProblem } from '../../engine/cluster/cluster-files.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { segmentsOf } from '../../policy/metadata/batch-findings.js';
import { measuredNothing } from '../../policy/overruns/remaining-work.js';

type GivenNode = NodeCopies & { readonly errors: readonly Problem[] };

/**
 * @param path of the batch.
 * @param nodes the given nodes, as they are now.
 */
export function planningProblems(
  path: string,
  batch: SavedOverrunPlan,
  nodes: readonly GivenNode[],
): Problem[] {
  const rolled = batch.rolledSegments.filter((segment) =>
    nodes.some(({ copies }) => copies.has(segment)),
  );
  return [
    ...savedErrors(batch, nodes),
    ...rolled.map(rolledProblem),
    ...coverageProblems(path, batch, nodes),
  ];
}

/** An error that persists keeps its exit code. Any other one is remaining work: the operator must plan again. */
function savedErrors(
  { errors, refused, hiddenOverruns = [] }: SavedOverrunPlan,
  nodes: readonly GivenNode[],
): Problem[] {
  // Refusals and hidden overruns are listed by copy, and count only on the given nodes.
  const listed = new Set(segmentsOf([...refused, ...hiddenOverruns]));
  const current = new Map(nodes.flatMap((node) => node.errors).map((one) => [one.path, one]));

  return errors
    .filter(({ path }) => !listed.has(path))
    .map((error) => {
      const message = `the batch may lack overruns, so plan again once this error of plan-overrun is resolved: ${error.message}`;
      return current.get(error.path) ?? { ...error, message, exitCode: 1 };
    });
}

function rolledProblem(segment: string): Problem {
  return metadataProblem(
    segment,
    `${segment} was not compared with a seal: the metadata of the batch lists it as active, but a later segment is on disk. Run plan-overrun again with newer metadata`,
  );
}

function coverageProblems(
  path: string,
  batch: SavedOverrunPlan,
  nodes: readonly GivenNode[],
): Problem[] {
  const unread = nodes.map(({ node }) => node).filter((node) => batch.missingNodes.includes(node));
  if (unread.length > 0) {
    const message = `the batch was planned without ${unread.join(', ')}. Run plan-overrun again with all nodes`;
    return [metadataProblem(path, message)];
  }

  // Skipped overruns and unverified copies already explain an empty batch.
  const isExplained = batch.skippedOverruns > 0 || batch.unverifiedCopies.length > 0;
  if (isExplained || !measuredNothing(batch)) return [];

  const message =
    'the batch compared no copy with its sealed size. Run plan-overrun without --json to see why';
  return [metadataProblem(path, message)];
}
